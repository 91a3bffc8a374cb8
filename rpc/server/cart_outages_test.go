package server

import (
	"context"
	"errors"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// refusingLocator gives each refused code another refusal, unless that is nil.
type refusingLocator struct {
	Locator
	refusal *ledger.Rejection
}

func (l refusingLocator) Redirect(_ context.Context, _ []ledger.Command, replies []ledger.Reply) {
	if l.refusal == nil {
		return
	}
	for i := range replies {
		replies[i].Err = l.refusal
	}
}

// holdCounter counts the commands that it gets, and rejects each with errHeld.
type holdCounter struct{ holds int }

var errHeld = &ledger.Rejection{Code: ledger.PaymentInProgress}

func (e *holdCounter) DoAll(_ context.Context, cmds []ledger.Command) []ledger.Reply {
	e.holds += len(cmds)
	return []ledger.Reply{{Err: errHeld}}
}

func TestCartIsHeldOnlyOnceItsPriceIsKnown(t *testing.T) {
	outage := &ledger.Rejection{Code: ledger.Unavailable}
	codeAbroad := &ledger.Rejection{Code: ledger.WrongRegion, Field: "code"}
	homeAbroad := &ledger.Rejection{Code: ledger.WrongRegion, Field: "attributes." + ledger.HomeAttribute}

	codes := func(k *schema.Keys) []byte { return k.Table(schema.TableCode) }
	wallet := func(k *schema.Keys) []byte { return k.Budget(ledger.BudgetID{Tenant: "t", Key: "ann"}) }
	order := func(k *schema.Keys) []byte { return k.Order("t", "o") }

	for _, c := range []struct {
		name string
		// refusal, if set, replaces that of the cart's unknown code.
		refusal *ledger.Rejection
		// unreadable, if set, returns the prefix of the keys that cannot be read.
		unreadable func(*schema.Keys) []byte
		begun      bool
		// want is errHeld if the cart goes on without its code and wallet.
		want *ledger.Rejection
	}{
		{name: "an unknown code", want: errHeld},
		{name: "a check that fails", unreadable: codes, want: outage},
		{name: "a check that is refused for now", refusal: outage, want: outage},
		{name: "a wallet that cannot be read", unreadable: wallet, want: outage},

		{name: "a code abroad in a new order", refusal: codeAbroad, want: codeAbroad},
		{name: "a code abroad in an order that has begun", refusal: codeAbroad, begun: true, want: errHeld},
		{name: "a code abroad in an order that cannot be read", refusal: codeAbroad, unreadable: order, want: outage},
		{name: "a home abroad", refusal: homeAbroad, begun: true, want: homeAbroad},
	} {
		t.Run(c.name, func(t *testing.T) {
			st := storetest.New(t)
			if budget := (ledger.BudgetID{Tenant: "t", Key: "sale"}); c.begun {
				openBudget(st, budget)
				st.Must(holdOf(budget, "o", 10))
			}

			served, engine := hookReads(st)
			if c.unreadable != nil {
				engine.failReads(c.unreadable(st.Keys), outage)
			}

			var executor holdCounter
			deps := BareDeps(served, &executor)
			deps.Locator = refusingLocator{Locator: deps.Locator, refusal: c.refusal}

			m := shoesOnSale()
			m.Customer, m.UseWallet = "ann", true
			cart, _ := pricing.New(m)
			s := newCartService(&deps, &executor, nil)
			_, err := s.serveCart(withCaller(t.Context(), &caller{tenant: "t"}), m, cart, heldCart{s})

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
	s := &cartService{store: storetest.New(t).Store}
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
