package server

import (
	"context"
	"errors"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// cartReads gives a fixed answer to each read of a cart.
type cartReads struct {
	Reader
	check                         store.CodeCheck
	checkErr, walletErr, orderErr error
}

func (r cartReads) CheckCode(context.Context, store.CodeQuery) (store.CodeCheck, error) {
	return r.check, r.checkErr
}

func (r cartReads) Budget(context.Context, ledger.BudgetID) (*views.Budget, error) {
	return nil, r.walletErr
}

func (r cartReads) OrderSummary(context.Context, string, string) (*order.Summary, error) {
	return nil, r.orderErr
}

// holdCounter counts the commands that it gets, and rejects each with errHeld.
type holdCounter struct{ holds int }

var errHeld = &ledger.Rejection{Code: ledger.PaymentInProgress}

func (e *holdCounter) DoAll(_ context.Context, cmds []ledger.Command) []ledger.Reply {
	e.holds += len(cmds)
	return []ledger.Reply{{Err: errHeld}}
}

func TestCartIsHeldOnlyOnceItsPriceIsKnown(t *testing.T) {
	outage, missing := &ledger.Rejection{Code: ledger.Unavailable}, &ledger.Rejection{Code: ledger.ReservationNotFound}
	unknownCode := store.CodeCheck{Refusal: ledger.RefuseCode(ledger.CodeUnknown)}
	codeAbroad := store.CodeCheck{Refusal: &ledger.Rejection{Code: ledger.WrongRegion, Field: "code"}}
	homeAbroad := store.CodeCheck{Refusal: &ledger.Rejection{Code: ledger.WrongRegion, Field: "attributes." + ledger.HomeAttribute}}

	for _, c := range []struct {
		name  string
		reads cartReads
		// want is errHeld if the cart goes on without its code and wallet.
		want *ledger.Rejection
	}{
		{"an unknown code", cartReads{check: unknownCode}, errHeld},
		{"a check that fails", cartReads{checkErr: outage}, outage},
		{"a check that is refused for now", cartReads{check: store.CodeCheck{Refusal: outage}}, outage},
		{"a wallet that cannot be read", cartReads{check: unknownCode, walletErr: outage}, outage},

		{"a code abroad in a new order", cartReads{check: codeAbroad, orderErr: missing}, codeAbroad.Refusal},
		{"a code abroad in an order that has begun", cartReads{check: codeAbroad}, errHeld},
		{"a code abroad in an order that cannot be read", cartReads{check: codeAbroad, orderErr: outage}, outage},
		{"a home abroad", cartReads{check: homeAbroad}, homeAbroad.Refusal},
	} {
		t.Run(c.name, func(t *testing.T) {
			var executor holdCounter
			deps := &Deps{Reader: c.reads, CodeChecker: c.reads}

			m := shoesOnSale()
			m.Customer, m.UseWallet = "ann", true
			cart, _ := pricing.New(m)
			_, err := newCartService(deps, &executor, nil).serveCart(withCaller(t.Context(), &caller{tenant: "t"}), m, cart)

			if !errors.Is(err, c.want) {
				t.Errorf("the error is %v, want %s", err, c.want.Code)
			}
			if held, want := executor.holds > 0, c.want == errHeld; held != want {
				t.Errorf("a hold was sent: %t, want %t", held, want)
			}
		})
	}
}

func TestCartWithAValidCodeStaysInItsRegion(t *testing.T) {
	s := &cartService{orders: cartReads{orderErr: &ledger.Rejection{Code: ledger.ReservationNotFound}}}
	redirect := &ledger.Rejection{Code: ledger.WrongRegion, Field: "code"}
	ctx := withCaller(t.Context(), &caller{tenant: "t"})

	if err := s.checkStaysHere(ctx, "o", redirect, []store.CodeCheck{{Refusal: redirect}, {}}); err != nil {
		t.Errorf("the error is %v, want none", err)
	}
}

func TestCartThatAPaymentHasOvertakenIsRejected(t *testing.T) {
	cart, _ := pricing.New(shoesOnSale())
	_, err := respondToCart(cart.Price(), &cofferv1.Order{OrderId: "o", Revision: 2, VerdictRevision: 1})

	r, rejected := errors.AsType[*ledger.Rejection](err)
	if !rejected || r.Code != ledger.OrderPaid {
		t.Fatalf("the error is %v, want ORDER_PAID", err)
	}
	if r.Value != "1" {
		t.Errorf("the paid revision is %s, want 1", r.Value)
	}
}
