package display

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// bill prints what is due and the verdict, if there is a total.
func bill(c *cli.Context, o *cofferv1.Order) {
	if o == nil || o.TotalMinor == nil {
		return
	}

	total := terminal.Money(o.GetTotalMinor(), o.GetCurrency())
	if o.GetVerdict() == cofferv1.OrderVerdict_ORDER_VERDICT_UNSPECIFIED {
		c.Printf("\ntotal %s; reservations have no verdict\n", total)
		return
	}

	due := "unknown"
	if o.DueMinor != nil {
		due = terminal.Money(o.GetDueMinor(), o.GetCurrency())
	}
	c.Printf("\ntotal %s, due %s\n", total, due)

	if o.GetOwedMinor() > 0 {
		c.Printf("owed to the customer: %s\n", terminal.Money(o.GetOwedMinor(), o.GetCurrency()))
	}
	if o.GetToCollectMinor() > 0 {
		c.Printf("to collect: %s, by %s\n", terminal.Money(o.GetToCollectMinor(), o.GetCurrency()), terminal.Timestamp(o.GetCollectByTime()))
	}
	if o.GetWrittenOffMinor() > 0 {
		c.Printf("written off: %s\n", terminal.Money(o.GetWrittenOffMinor(), o.GetCurrency()))
	}
	if o.GetHoldsEnded() && o.GetDueMinor() > o.GetToCollectMinor() {
		c.Printf("the holds have ended; hold a new revision before you charge\n")
	}

	c.Printf("verdict: %s", terminal.Enum(o.GetVerdict(), "ORDER_VERDICT_"))
	if o.GetDifferenceMinor() != 0 {
		c.Printf(" by %s", terminal.Money(o.GetDifferenceMinor(), o.GetCurrency()))
	}
	if o.GetVerdictRevision() != 0 {
		c.Printf(", revision %d", o.GetVerdictRevision())
	}
	c.Printf("\n")
}

// paymentTable prints the payments of an order.
func paymentTable(c *cli.Context, payments []*cofferv1.OrderPayment) {
	t := c.Table([]string{"payment", "revision", "amount", "stands", "currency"}, "revision", "amount", "stands")
	for _, p := range payments {
		amount, standing := "unknown", "unknown"
		if p.AmountMinor != nil {
			amount, standing = terminal.Major(p.GetAmountMinor(), p.GetCurrency()), terminal.Major(p.GetStandingMinor(), p.GetCurrency())
		}
		t.Row(p.GetPaymentId(), p.GetRevision(), amount, standing, p.GetCurrency())
	}
	t.Print()

	for _, p := range payments {
		if rest := p.GetUncapturedMinor(); rest > 0 {
			c.Printf("the statements lack %s of payment %q, which may not be captured yet\n", terminal.Money(rest, p.GetCurrency()), p.GetPaymentId())
		}
	}
}
