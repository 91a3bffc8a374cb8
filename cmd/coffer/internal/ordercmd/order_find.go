package ordercmd

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/search"
)

type orderFind struct {
	ID            string `arg:"" help:"An ID, a code, the last four characters of a gift card, or an attribute as NAME=VALUE."`
	cli.PageFlags `embed:""`
}

func (orderFind) Help() string {
	return `Finds what the console's search finds: orders and jobs by any related ID, including the IDs
of duplicate and rejected commands, and customers, codes, budgets, wallets and limits. For a
customer, a code or an attribute, it lists the orders. Use "coffer order explain" for details.

Examples:
  coffer order find r-1
  coffer order find SAVE20
  coffer order find 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01`
}

// findings is the result of "coffer order find".
type findings struct {
	orders   *cofferv1.FindReservationsResponse
	refusals *cofferv1.ListRefusalsResponse
	matches  []search.Match
}

// MarshalJSON returns the fields of both responses, and the matches.
func (f *findings) MarshalJSON() ([]byte, error) {
	fields := map[string]any{"matches": f.matches}
	for _, m := range []proto.Message{f.orders, f.refusals} {
		text, err := protojson.MarshalOptions{UseProtoNames: true, EmitDefaultValues: true}.Marshal(m)
		if err := errors.Join(err, json.Unmarshal(text, &fields)); err != nil {
			return nil, err
		}
	}
	return json.Marshal(fields)
}

func (o *orderFind) Run(c *cli.Context) error {
	f, err := cli.OnServer(c, o.find)
	if err != nil {
		return err
	}
	if len(f.matches) == 0 {
		return c.Show(f.orders, func() { f.print(c) })
	}
	return c.Show(f, func() { f.print(c) })
}

func (o *orderFind) find(ctx context.Context, s *cli.Server) (f *findings, err error) {
	f = &findings{}
	// The first page decides which list a page token belongs to.
	byID := &cofferv1.FindReservationsRequest{Id: o.ID, PageSize: o.Rows}
	if f.orders, err = s.FindReservations(ctx, byID); err != nil {
		return nil, err
	}
	services := search.Services{
		Budgets: s.Budgets(), Coupons: s.Coupons(), Ledger: s.Ledger(), Limits: s.Limits(), Reservations: s.Reservations(),
		Payments: s.Payments(),
	}
	if f.matches, err = services.Find(ctx, o.ID); err != nil {
		return nil, err
	}
	if len(f.matches) > 0 && f.matches[0].Kind == "customer" && f.matches[0].ID == o.ID {
		if f.refusals, err = s.Ledger().ListRefusals(ctx, &cofferv1.ListRefusalsRequest{Customer: o.ID}); err != nil {
			return nil, err
		}
	}
	if req := o.related(f); req != nil {
		res, err := s.ListReservations(ctx, req)
		f.orders.Reservations, f.orders.Jobs, f.orders.NextPageToken = res.GetReservations(), res.GetJobs(), res.GetNextPageToken()
		if err == nil && o.Page == "" {
			err = f.addOrdersWith(ctx, s, req.GetAttributes())
		}
		return f, err
	}
	if o.Page != "" {
		byID.PageToken = o.Page
		f.orders, err = s.FindReservations(ctx, byID)
	}
	return f, err
}

// addOrdersWith adds the orders that have one of the attributes, but no benefit with it.
func (f *findings) addOrdersWith(ctx context.Context, s *cli.Server, attributes map[string]string) error {
	for name, value := range attributes {
		res, err := s.FindReservations(ctx, &cofferv1.FindReservationsRequest{Attribute: name, Id: value})
		if err != nil {
			return err
		}
		f.orders.OrderIds = append(f.orders.OrderIds, res.GetOrderIds()...)
	}
	return nil
}

// related returns the request for the orders of the customer, code or attribute that was found instead of orders, or nil.
func (o *orderFind) related(f *findings) *cofferv1.ListReservationsRequest {
	req := &cofferv1.ListReservationsRequest{NewestFirst: true, PageSize: o.Rows, PageToken: o.Page}
	codes := slices.DeleteFunc(slices.Clone(f.matches), func(m search.Match) bool { return m.Kind != "code" })
	switch name, value, ok := search.Attribute(o.ID); {
	case len(f.orders.GetReservations())+len(f.orders.GetJobs()) > 0:
		return nil
	case f.refusals != nil:
		req.Attributes = map[string]string{ledger.CustomerAttribute: o.ID}
	case len(codes) == 1:
		req.CodeId = codes[0].ID
	case ok && ledger.CheckAttributes([]ledger.Attribute{{Name: name, Value: value}}) == nil:
		req.Attributes = map[string]string{name: value}
	default:
		return nil
	}
	return req
}

func (f *findings) print(c *cli.Context) {
	if len(f.matches) > 0 {
		t := c.Table([]string{"kind", "id", "details"})
		for _, m := range f.matches {
			t.Row(m.Kind, m.ID, m.Description)
		}
		t.Print()
		c.Printf("\n")
	}
	res := f.orders
	if len(res.Reservations)+len(res.Jobs) > 0 || len(res.RefusedOrderIds)+len(res.OrderIds)+len(f.matches) == 0 {
		printMatches(c, res.Reservations, res.Jobs)
	}
	for _, order := range res.OrderIds {
		c.Printf("order %s: coffer order get %s shows it\n", order, order)
	}
	if res.ArchiveOmitted {
		c.Printf("archived orders were searched only by order id and payment id\n")
	}
	for _, order := range res.RefusedOrderIds {
		c.Printf("a command on %s was refused: coffer order explain %s shows why\n", order, order)
	}
	for _, r := range f.refusals.GetRefusals() {
		c.Printf("refused at %s: %s\n", terminal.Timestamp(r.GetLastTime()), r.GetText())
	}
	c.PrintNextPage(res.NextPageToken)
}
