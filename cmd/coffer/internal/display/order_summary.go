package display

import (
	"strings"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// OrderSummary prints the result of GetOrder.
func OrderSummary(c *cli.Context, res *cofferv1.GetOrderResponse) {
	o := res.GetOrder()
	c.Printf("order %s is %s", o.GetOrderId(), terminal.Enum(res.GetStatus(), "ORDER_STATUS_"))
	if o.GetRevision() != 0 {
		c.Printf(" at revision %d", o.GetRevision())
	}
	if ids := res.GetPaymentIds(); len(ids) > 0 {
		c.Printf(", paid by %s", strings.Join(ids, ", "))
	}
	if paid := res.GetPaidRevision(); paid != 0 && paid != o.GetRevision() {
		c.Printf("; only revision %d is paid", paid)
	}
	if res.GetLastRevision() > o.GetRevision() {
		c.Printf("; the next revision must exceed %d", res.GetLastRevision())
	}
	if res.GetChanging() {
		c.Printf("; a change is in progress")
	}
	if res.GetArchived() {
		c.Printf("; read from the archive")
	}
	c.Printf("\n")
	if o.GetNote() != "" {
		c.Printf("%s\n", o.GetNote())
	}
	if len(o.GetBenefits()) > 0 {
		c.Printf("\n")
		benefitTable(c, o.GetBenefits())
	}
	if len(res.GetLines()) > 0 {
		c.Printf("\n")
		lineTable(c, res)
	}
	if len(res.GetPayments()) > 0 && o.TotalMinor != nil {
		c.Printf("\n")
		paymentTable(c, res.GetPayments())
	}
	if len(res.GetRefunds()) > 0 {
		c.Printf("\n")
		refundTable(c, res.GetRefunds()...)
		returnNotes(c, o.GetCurrency(), res.GetRefunds()...)
		storeCredits(c, res)
	}
	bill(c, o)
}

func benefitTable(c *cli.Context, benefits []*cofferv1.BenefitState) {
	columns := []string{"benefit", "budget", "state", "held", "committed", "refunded", "currency", "expires"}
	t := c.Table(columns, "held", "committed", "refunded")
	for _, b := range benefits {
		expires, cur := "", b.GetCurrency()
		if b.GetState() == cofferv1.ReservationState_RESERVATION_STATE_RESERVED {
			expires = terminal.Timestamp(b.GetExpireTime())
		}
		t.Row(b.GetBenefitKey(), b.GetBudget(), StateName(b.GetState()), terminal.Major(b.GetHeldMinor(), cur),
			terminal.Major(b.GetCommittedMinor(), cur), terminal.Major(b.GetReversedMinor(), cur), cur, expires)
	}
	t.Print()
}

// orderRefund prints the result of RefundOrder.
func orderRefund(c *cli.Context, o *cofferv1.Order) error {
	return c.Show(o, func() {
		if o.GetReplayed() {
			c.Printf("already done; this is the refund's current state\n\n")
		}
		refundTable(c, o.GetRefund())
		returnNotes(c, o.GetCurrency(), o.GetRefund())
		bill(c, o)
	})
}

// refundTable prints the shares of refunds, and then their notes.
func refundTable(c *cli.Context, refunds ...*cofferv1.OrderRefund) {
	t := c.Table([]string{"refund", "state", "benefit", "budget", "amount", "currency"}, "amount")
	for _, r := range refunds {
		state := terminal.Enum(r.GetState(), "ORDER_REFUND_STATE_")
		if len(r.GetShares()) == 0 {
			t.Row(r.GetRefundId(), state, "", "", "", "")
		}
		for _, s := range r.GetShares() {
			amount := terminal.Major(s.GetAmountMinor(), s.GetCurrency())
			t.Row(r.GetRefundId(), state, s.GetBenefitKey(), s.GetBudget(), amount, s.GetCurrency())
		}
	}
	t.Print()
	for _, r := range refunds {
		if r.GetNote() != "" {
			c.Printf("\nnote on %s: %s\n", r.GetRefundId(), r.GetNote())
		}
	}
}
