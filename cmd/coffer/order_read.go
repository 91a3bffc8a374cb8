package main

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type orderGet struct {
	Order     string `arg:"" help:"Order ID."`
	Benefit   string `arg:"" help:"Benefit key."`
	watchFlag `embed:""`
}

// Help returns the extended help text.
func (orderGet) Help() string { return "Example:\n  coffer order get o-1001 coupon:SPRING" }

// Run executes "coffer order get".
func (o *orderGet) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		res, err := s.GetReservation(ctx, o.Order, o.Benefit)
		if err != nil {
			return s.explain(err)
		}
		if c.JSON {
			return c.PrintMessage(&cofferv1.GetReservationResponse{Attempts: res})
		}
		c.reservationTable(res)
		return nil
	})
}

func (c *cli) reservationTable(list []*cofferv1.Reservation) {
	t := c.Table([]string{"benefit", "attempt", "budget", "bucket", "state", "amount", "held", "committed", "reversed", "currency", "created", "expires", "operations"},
		"attempt", "bucket", "amount", "held", "committed", "reversed", "operations")
	for _, r := range list {
		cur, bucket, expires := r.GetCurrency(), "", ""
		if !neverHeld[r.GetState()] {
			bucket, expires = fmt.Sprint(r.GetBucket()), terminal.Clock(r.GetExpireTime())
			if r.GetOverdue() {
				expires += " (overdue)"
			}
		}
		amount := amountFormatter(r.GetState(), cur)
		t.Row(r.GetBenefitKey(), r.GetAttempt(), r.GetBudget(), bucket, stateName(r.GetState()),
			amount(r.GetAmountMinor()), amount(r.GetHeldMinor()), amount(r.GetCommittedMinor()),
			amount(r.GetReversedMinor()), cur, terminal.Clock(r.GetCreateTime()), expires, len(r.GetReceipts()))
	}
	t.Print()
	for _, r := range list {
		if r.GetAllocation() != nil {
			c.allocationTable(r)
		}
	}
}

type orderExplain struct {
	Order     string `arg:"" help:"Order ID."`
	Benefit   string `help:"Only this benefit." placeholder:"KEY"`
	watchFlag `embed:""`
}

// Help returns the extended help text.
func (orderExplain) Help() string {
	return `Shows the commands that took effect, and the duplicate and rejected ones with their reasons,
counts and correlation IDs. Those from the last few seconds may be missing. Without
--benefit, it also shows the order's payments.

Example:
  coffer order explain o-1001`
}

// Run shows the timeline of an order.
func (o *orderExplain) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		res, err := s.ExplainOrder(ctx, o.Order, o.Benefit)
		if err != nil {
			return s.explain(err)
		}
		if c.JSON {
			return c.PrintMessage(res)
		}
		c.printExplanation(res)
		return nil
	})
}

// printExplanation prints an order's reservations and timeline.
func (c *cli) printExplanation(res *cofferv1.ExplainOrderResponse) {
	c.Printf("order %s\n\n", res.OrderId)
	if len(res.Reservations) > 0 {
		c.reservationTable(res.Reservations)
		c.Printf("\n")
	}
	c.printTimeline(res.Timeline)
}

// printTimeline prints an order's timeline as a table.
func (c *cli) printTimeline(events []*cofferv1.TimelineEvent) {
	t := c.Table([]string{"time", "benefit", "attempt", "what happened", "entry"}, "attempt", "entry")
	for _, e := range events {
		entry := ""
		if e.Entry != nil {
			entry = e.Entry.GetBudget() + "#" + entryName(e.Entry.GetBucket(), e.Entry.GetSeq())
		}
		t.Row(terminal.Clock(e.Time), e.BenefitKey, orEmpty(int(e.Attempt)), e.Text, entry)
	}
	t.Print()
}

// entryName formats an entry's position in its budget as BUCKET/SEQ.
func entryName(bucket uint32, seq uint64) string { return fmt.Sprintf("%d/%d", bucket, seq) }
