package ordercmd

import (
	"context"
	"errors"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type orderList struct {
	Budget         string `arg:"" optional:"" help:"Campaign or wallet whose benefits to list: KEY or FUNDER/KEY."`
	paidOrderFlags `embed:""`
	Attribute      map[string]string `help:"Only orders reserved with this attribute, such as customer=c-17; repeatable." placeholder:"NAME=VALUE" mapsep:"none"`
	State          string            `help:"Only orders in this state: ${enum}." enum:"any,reserved,committed,partly_reversed,reversed,released,expired" default:"any"`
	OlderThan      time.Duration     `help:"Only orders reserved more than this long ago." placeholder:"10m" range:"more than 0s"`
	NewerThan      time.Duration     `help:"Only orders reserved within this period." placeholder:"1h" range:"more than 0s"`
	Newest         bool              `help:"List the newest orders first instead of the oldest."`
	cli.PageFlags  `embed:""`
}

func (orderList) Help() string {
	return `Lists the paid orders, newest first, until they are archived. It also lists an ID whose
reservations were committed together.

With a budget or --attribute, it lists reservations instead, in their current state. Changes
from the last two seconds may be missing.

The index lags further under large batches. An order whose first event was lost stays absent
after "coffer events restore".

Examples:
  coffer order list
  coffer order list --customer c-17 --from 2026-04
  coffer order list SPRING --newest
  coffer order list SPRING --state reserved --older-than 10m
  coffer order list --attribute customer=c-17`
}

func (o *orderList) ofBenefits() bool { return o.Budget != "" || len(o.Attribute) > 0 }

// Check rejects a filter of the other list.
func (o *orderList) Check(given map[string]bool) error {
	filtersBenefits := given["state"] || given["older-than"] || given["newer-than"]
	switch {
	case !o.ofBenefits() && filtersBenefits:
		return errors.New("specify a budget or wallet, or pass --attribute, such as --attribute customer=c-17")
	case o.ofBenefits() && o.paidOrderFlags != paidOrderFlags{}:
		return errors.New("--customer, --from, --to and --time-zone select paid orders; omit the budget and --attribute")
	}
	return nil
}

func (o *orderList) Run(c *cli.Context) error {
	if !o.ofBenefits() {
		return o.listPaid(c)
	}

	req := &cofferv1.ListReservationsRequest{
		Budget: o.Budget, State: cofferv1.ReservationState(cofferv1.ReservationState_value["RESERVATION_STATE_"+strings.ToUpper(o.State)]),
		Attributes: o.Attribute, NewestFirst: o.Newest, PageSize: o.Rows, PageToken: o.Page,
	}
	if o.OlderThan != 0 {
		req.OlderThan = durationpb.New(o.OlderThan)
	}
	if o.NewerThan != 0 {
		req.NewerThan = durationpb.New(o.NewerThan)
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.ListReservations(ctx, req)
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			if res.Incomplete {
				c.Printf("the index is still being built; older orders are missing\n\n")
			}
			printMatches(c, res.Reservations, res.Jobs)
			if res.ArchiveOmitted {
				c.Printf("archived orders are not listed\n")
			}
			c.PrintNextPage(res.NextPageToken)
		})
	})
}

// printMatches prints the reservations and charges that a search returned.
func printMatches(c *cli.Context, orders []*cofferv1.Reservation, jobs []*cofferv1.Job) {
	if len(orders)+len(jobs) == 0 {
		c.Printf("nothing was found\n")
	}
	if len(orders) > 0 {
		t := c.Table([]string{"order", "benefit", "attempt", "budget", "state", "amount", "held", "committed", "reversed", "currency", "created"},
			"attempt", "amount", "held", "committed", "reversed")
		for _, r := range orders {
			amount := display.AmountFormatter(r.GetState(), r.GetCurrency())
			t.Row(r.GetOrderId(), r.GetBenefitKey(), r.GetAttempt(), r.GetBudget(), display.StateName(r.GetState()), amount(r.GetAmountMinor()), amount(r.GetHeldMinor()),
				amount(r.GetCommittedMinor()), amount(r.GetReversedMinor()), r.GetCurrency(), terminal.Timestamp(r.GetCreateTime()))
		}
		t.Print()
	}
	if len(jobs) > 0 {
		display.ChargeTable(c, jobs)
	}
}
