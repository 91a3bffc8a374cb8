package display

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Order prints the result of a command on a whole order.
func Order(c *cli.Context, o *cofferv1.Order) error {
	if o.GetRefund() != nil {
		return orderRefund(c, o)
	}
	if o.GetNote() != "" {
		c.Notef("warning: %s\n", o.GetNote())
	}
	return c.Show(o, func() {
		if o.GetReplayed() {
			c.Printf("already done; this is the order's current state\n\n")
		}
		if len(o.GetBenefits()) == 0 {
			c.Printf("order %s holds nothing\n", o.GetOrderId())
			bill(c, o)
			return
		}
		t := c.Table([]string{"order", "revision", "benefit", "budget", "state", "held", "committed", "currency", "expires"}, "revision", "held", "committed")
		for _, b := range o.GetBenefits() {
			expires, cur := "", b.GetCurrency()
			if b.GetState() == cofferv1.ReservationState_RESERVATION_STATE_RESERVED {
				expires = terminal.Timestamp(b.GetExpireTime())
			}
			t.Row(o.GetOrderId(), o.GetRevision(), b.GetBenefitKey(), b.GetBudget(), StateName(b.GetState()),
				terminal.Major(b.GetHeldMinor(), cur), terminal.Major(b.GetCommittedMinor(), cur), cur, expires)
		}
		t.Print()
		bill(c, o)
	})
}
