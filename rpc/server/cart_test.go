package server

import (
	"errors"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
	"github.com/coffer-ledger/coffer/rpc/server/internal/shedding"
)

// holdOfCart holds a cart, and returns the call that a shop would resend.
func (s *sale) holdOfCart(t *testing.T) *cofferv1.HoldOrderRequest {
	t.Helper()
	cart, err := s.HoldCart(t.Context(), &cofferv1.HoldCartRequest{
		OrderId: "o", Currency: saleCart(0).GetCurrency(),
		Lines:     []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(100))}},
		Discounts: []*cofferv1.CartDiscount{{Campaign: "sale", AmountMinor: 10}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return cart.GetHold()
}

func wantRejectedField(t *testing.T, err error, field string) {
	t.Helper()
	if e, rejected := errors.AsType[*client.Error](err); !rejected || e.Detail.GetField() != field {
		t.Errorf("the error is %v, want one for the field %s", err, field)
	}
}

func TestFromCartNeedsAResentCall(t *testing.T) {
	onSale(t, 100, func(t *testing.T, s *sale) {
		hold := s.holdOfCart(t)
		_, err := s.HoldOrder(t.Context(), hold)
		wantRejectedField(t, err, "from_cart")

		command := &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: hold}}
		_, err = s.Preview(t.Context(), &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: command}})
		wantRejectedField(t, err, "from_cart")

		results, err := s.Execute(t.Context(), []*cofferv1.Command{command})
		if err != nil {
			t.Fatal(err)
		}
		if got := results[0].GetError().GetDetail().GetField(); got != "commands[0].from_cart" {
			t.Errorf("Execute rejects the field %q, want from_cart", got)
		}
	}, client.WithoutBatching())
}

func TestFromCartNeedsARevision(t *testing.T) {
	onSale(t, 100, func(t *testing.T, s *sale) {
		hold := s.holdOfCart(t)
		hold.Revision = 0

		_, err := s.HoldOrder(t.Context(), hold)
		wantRejectedField(t, err, "from_cart")
	}, client.WithoutBatching(), client.WithResent())
}

func TestResentCartKeepsItsMark(t *testing.T) {
	onSale(t, 100, func(t *testing.T, s *sale) {
		hold := s.holdOfCart(t)

		for _, id := range []string{"o", "lost"} {
			hold.OrderId = id
			o, err := s.HoldOrder(t.Context(), hold)
			if err != nil {
				t.Fatal(err)
			}
			if o.GetDueMinor() != 90 {
				t.Errorf("order %s has %d due, want 90", id, o.GetDueMinor())
			}

			_, err = s.CommitOrder(t.Context(), &cofferv1.CommitOrderRequest{OrderId: id})
			wantRejectedField(t, err, "revision")
		}
	}, client.WithoutBatching(), client.WithResent())
}

// shoesOnSale has a discount of 10, and one of 50 for which the campaign lacks the funds.
func shoesOnSale() *cofferv1.HoldCartRequest {
	return &cofferv1.HoldCartRequest{
		OrderId: "o", Currency: "BRL", Codes: []string{"SALE"},
		Lines:     []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(100))}},
		Discounts: []*cofferv1.CartDiscount{{Campaign: "sale", AmountMinor: 10}, {Campaign: "sale", AmountMinor: 50}},
	}
}

// fillGate lets a crowd arrive that takes all room in the gate until the test ends.
func (s *sale) fillGate(t *testing.T) {
	gate := s.server.carts.of(storetest.Budget("sale").Tenant)
	go func() { _ = gate.Do(t.Context(), shedding.NewWork, 1<<20, func() { <-t.Context().Done() }) }()
}

func TestCartEntersTheGateOnce(t *testing.T) {
	onSale(t, 10, func(t *testing.T, s *sale) {
		time.AfterFunc(saleCost/2, func() { s.fillGate(t) }) // during the check of the code

		cart, err := s.HoldCart(t.Context(), shoesOnSale())
		if got := cart.GetDueMinor(); got != 90 {
			t.Errorf("%d are due, %v; want 90", got, err)
		}
		s.want(t, "commands", 2, 2)

		_, err = s.HoldCart(t.Context(), shoesOnSale())
		if client.ReasonOf(err) != ledger.Overloaded {
			t.Errorf("the next cart gets the error %v, want OVERLOADED", err)
		}
		s.want(t, "commands", 2, 2)
	})
}

func TestOverloadNeverRaisesAPrice(t *testing.T) {
	for _, code := range []ledger.Code{ledger.Overloaded, ledger.Unavailable, ledger.OutcomeUnknown, ledger.PaymentInProgress} {
		cause := &ledger.Rejection{Code: code}
		cart, _ := pricing.New(shoesOnSale())
		if cart.Codes[0].Refuse(cause) {
			t.Errorf("%s in a check leaves out the code", code)
		}

		ofBenefit := &ledger.Rejection{Code: code, Refusals: []ledger.Refusal{{Benefit: "discount:sale", Rejection: cause}}}
		for _, r := range []*ledger.Rejection{cause, ofBenefit} {
			if cart.Price().Reject(r) {
				t.Errorf("%s in a hold leaves out a benefit", code)
			}
		}
	}
}
