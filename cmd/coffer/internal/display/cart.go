package display

import (
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// warnOfRegion tells the user that a command has succeeded in the wrong region. region may be empty.
func warnOfRegion(c *cli.Context, region string) {
	if region != "" {
		c.Notef("warning: region %s has this order, so nothing has changed there; send the command to that region\n", region)
	}
}

// Order prints the result of a command on a whole order.
func Order(c *cli.Context, o *cofferv1.Order) error {
	if o.GetRefund() != nil {
		return orderRefund(c, o)
	}
	if o.GetNote() != "" {
		c.Notef("warning: %s\n", o.GetNote())
	}
	warnOfRegion(c, o.GetRegion())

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
