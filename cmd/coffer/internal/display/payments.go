package display

import (
	"strconv"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// PaymentState returns the short name of a payment state.
func PaymentState(s cofferv1.PaymentState) string { return terminal.Enum(s, "PAYMENT_STATE_") }

// PaymentTable prints payments.
func PaymentTable(c *cli.Context, payments []*cofferv1.Payment) {
	t := c.Table([]string{"payment", "order", "revision", "part", "state", "amount", "left", "currency", "channel", "reference", "started", "next query"}, "revision", "amount", "left")
	for _, p := range payments {
		left := ""
		if p.GetRestMinor() > 0 && p.GetRestMinor() < p.GetAmountMinor() {
			left = terminal.Major(p.GetRestMinor(), p.GetCurrency())
		}
		t.Row(p.GetPaymentId(), p.GetOrderId(), Revision(p.GetRevision()), p.GetPart(), PaymentState(p.GetState()), terminal.Major(p.GetAmountMinor(), p.GetCurrency()), left, p.GetCurrency(),
			p.GetChannel(), p.GetChannelReference(), terminal.Timestamp(p.GetStartTime()), terminal.Timestamp(p.GetDueTime()))
	}
	t.Print()
}

// Revision formats the revision that a payment is for. It returns "" for 0, which means none.
func Revision(n uint64) string {
	if n == 0 {
		return ""
	}
	return strconv.FormatUint(n, 10)
}
