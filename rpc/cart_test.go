package rpc

import (
	"errors"
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// holdOfCart holds a cart, and returns the call that a shop would resend.
func (s *sale) holdOfCart(t *testing.T) *cofferv1.HoldOrderRequest {
	t.Helper()
	cart, err := s.HoldCart(t.Context(), &cofferv1.HoldCartRequest{
		OrderId: "o", Currency: saleCart(0).GetCurrency(),
		Lines:     []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: 100}},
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

		results, err := s.Execute(t.Context(), []*cofferv1.Command{{Command: &cofferv1.Command_HoldOrder{HoldOrder: hold}}})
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
