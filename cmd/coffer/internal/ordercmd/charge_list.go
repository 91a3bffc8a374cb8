package ordercmd

import (
	"cmp"
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type chargeList struct {
	Name          string            `arg:"" optional:"" name:"wallet" help:"Name of the wallet: KEY or FUNDER/KEY. Optional with --attribute."`
	Wallet        string            `help:"The same as the argument, as in the other charge commands." placeholder:"WALLET"`
	Attribute     map[string]string `help:"Only charges with this attribute, such as member=ann; repeatable." placeholder:"NAME=VALUE" mapsep:"none"`
	State         string            `help:"Only charges in this state: ${enum}." enum:"any,held,charged,partly_refunded,refunded,released,expired" default:"any"`
	OlderThan     time.Duration     `help:"Only charges that began more than this long ago." placeholder:"10m" range:"more than 0s"`
	NewerThan     time.Duration     `help:"Only charges that began within this period." placeholder:"1h" range:"more than 0s"`
	Newest        bool              `help:"List the newest charges first instead of the oldest."`
	cli.PageFlags `embed:""`
}

// chargeStates maps the values of --state to the states under which the index lists jobs.
var chargeStates = map[string]cofferv1.ReservationState{
	"held":            cofferv1.ReservationState_RESERVATION_STATE_RESERVED,
	"charged":         cofferv1.ReservationState_RESERVATION_STATE_COMMITTED,
	"partly_refunded": cofferv1.ReservationState_RESERVATION_STATE_PARTLY_REVERSED,
	"refunded":        cofferv1.ReservationState_RESERVATION_STATE_REVERSED,
	"released":        cofferv1.ReservationState_RESERVATION_STATE_RELEASED,
	"expired":         cofferv1.ReservationState_RESERVATION_STATE_EXPIRED,
}

func (chargeList) Help() string {
	return `Lists charges and holds in their current state; "charged" includes delivered work. Changes from
the last two seconds may be missing. "coffer order list" also shows the orders that a wallet
has paid.

Examples:
  coffer charge list acme --newest
  coffer charge list acme --state held --older-than 10m
  coffer charge list --attribute member=ann`
}

// Check requires one wallet or --attribute.
func (j *chargeList) Check(map[string]bool) error {
	switch {
	case j.Name != "" && j.Wallet != "" && j.Name != j.Wallet:
		return errors.New("name one wallet, as the argument or with --wallet")
	case j.Name == "" && j.Wallet == "" && len(j.Attribute) == 0:
		return errors.New("specify a wallet, or pass --attribute, such as --attribute member=ann")
	}
	return nil
}

func (j *chargeList) Run(c *cli.Context) error {
	req := &cofferv1.ListReservationsRequest{
		Budget: cmp.Or(j.Name, j.Wallet), State: chargeStates[j.State], Attributes: j.Attribute, NewestFirst: j.Newest,
		PageSize: j.Rows, PageToken: j.Page,
	}
	if j.OlderThan != 0 {
		req.OlderThan = durationpb.New(j.OlderThan)
	}
	if j.NewerThan != 0 {
		req.NewerThan = durationpb.New(j.NewerThan)
	}

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListReservationsResponse, error) {
		return s.ListReservations(ctx, req)
	})
	if err != nil {
		return err
	}

	orders := len(res.GetReservations())
	res.Reservations = nil
	return c.Show(res, func() {
		if res.GetIncomplete() {
			c.Printf("the index is still being built; older jobs are missing\n\n")
		}
		printMatches(c, nil, res.GetJobs())
		if orders > 0 {
			c.Printf("orders match too, and are not listed (coffer order list)\n")
		}
		if res.GetArchiveOmitted() {
			c.Printf("archived jobs are not listed\n")
		}
		c.PrintNextPage(res.GetNextPageToken())
	})
}
