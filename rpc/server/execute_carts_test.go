package server

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

func socksFor(order string) *cofferv1.HoldCartRequest {
	return &cofferv1.HoldCartRequest{OrderId: order, Currency: "BRL", Lines: []*cofferv1.CartLine{{LineId: "socks", PriceMinor: new(int64(100))}}}
}

// holdTogether holds a cart for each order in one request.
func holdTogether(t *testing.T, c *client.Client, orders ...string) (reasons string) {
	t.Helper()
	req := &cofferv1.ExecuteRequest{}
	for _, order := range orders {
		req.HoldCarts = append(req.HoldCarts, socksFor(order))
	}

	res, err := c.Reservations().Execute(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}

	var all []string
	for _, result := range res.GetCartResults() {
		if result.GetCart() != nil {
			all = append(all, "ok")
		} else {
			all = append(all, result.GetError().GetDetail().GetReason())
		}
	}
	return strings.Join(all, " ")
}

// holdsAnyOrder accepts the hold of a cart.
func holdsAnyOrder(c ledger.Command) (ledger.Result, error) {
	return ledger.Result{Key: c.Key, Order: &ledger.Order{}}, nil
}

func TestCartFailsAloneAndAsItsSingleCall(t *testing.T) {
	w := newEnv(t)
	w.exec.do = func(c ledger.Command) (ledger.Result, error) {
		switch c.Key.Order {
		case "panics":
			panic("a bug")
		case "fails":
			return ledger.Result{}, fmt.Errorf("the disk at %s is gone", "/secret")
		case "busy":
			return ledger.Result{}, &ledger.Rejection{Code: ledger.Overloaded, RetryAfter: time.Second}
		default:
			return holdsAnyOrder(c)
		}
	}
	api := w.client(t).Reservations()

	lacksCurrency, quotesCode := socksFor("o"), socksFor("o")
	lacksCurrency.Currency = ""
	quotesCode.Lines = []*cofferv1.CartLine{{LineId: "CARD-3WPN-8RTY-6BVC"}, {LineId: "CARD-3WPN-8RTY-6BVC"}}
	carts := []*cofferv1.HoldCartRequest{socksFor("first"), lacksCurrency, quotesCode, socksFor(""), socksFor("panics"), socksFor("fails"), socksFor("busy"), socksFor("last")}

	res, err := api.Execute(t.Context(), &cofferv1.ExecuteRequest{HoldCarts: carts})
	if err != nil {
		t.Fatal(err)
	}
	if logged := strings.Count(w.logs.String(), `"level":"error"`); logged != 2 {
		t.Errorf("%d errors are logged, want the panic and the disk:\n%s", logged, w.logs)
	}

	for i, cart := range carts {
		alone, err := api.HoldCart(t.Context(), cart)
		want := &cofferv1.CartResult{Result: &cofferv1.CartResult_Cart{Cart: alone}}
		if err != nil {
			e := toClientError(err)
			want.Result = &cofferv1.CartResult_Error{Error: &cofferv1.CommandError{Code: e.Code.String(), Detail: e.Detail}}
		}

		isGood := i == 0 || i == len(carts)-1
		if got := res.GetCartResults()[i]; !proto.Equal(got, want) || isGood != (err == nil) {
			t.Errorf("cart %d gets %v among others, and %v alone", i, got, want)
		}
	}
}

func TestExecuteTakesOneKindOfItem(t *testing.T) {
	api := newEnv(t).client(t).Reservations()
	cart := []*cofferv1.HoldCartRequest{socksFor("o")}
	commit := []*cofferv1.Command{{Command: &cofferv1.Command_CommitOrder{CommitOrder: &cofferv1.CommitOrderRequest{OrderId: "o"}}}}

	for req, want := range map[*cofferv1.ExecuteRequest]string{
		{}:                                   "commands 0 must not be empty (allowed: 1 to 1000)",
		{Commands: commit, PriceCarts: cart}: "1 commands, 1 price_carts and 0 hold_carts mixes kinds",
		{PriceCarts: cart, HoldCarts: cart}:  "0 commands, 1 price_carts and 1 hold_carts mixes kinds",
		{HoldCarts: make([]*cofferv1.HoldCartRequest, 65)}: "hold_carts 65 exceeds the maximum count",
	} {
		if _, err := api.Execute(t.Context(), req); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestCombinedCartsNeedTheRoleOfTheirCall(t *testing.T) {
	w, tokens := newAuthEnv(t)
	w.exec.do = holdsAnyOrder

	// All of these may call Execute.
	for role, want := range map[access.Roles]string{
		access.Checkout: "ok ok",
		access.Support:  "PERMISSION_DENIED PERMISSION_DENIED",
		access.Proposer: "PERMISSION_DENIED PERMISSION_DENIED",
	} {
		c := w.client(t, client.WithToken(tokens.add(role.String(), "shop", role, time.Time{})))
		if got := holdTogether(t, c, "a", "b"); got != want {
			t.Errorf("%s gets %s, want %s", role, got, want)
		}
	}

	ran := w.exec.commands()
	if len(ran) != 2 || ran[0].Key.Tenant != "shop" || ran[0].By.Person == "" {
		t.Errorf("ran %+v, want two holds in the name of the checkout", ran)
	}
}

func TestCombinedCartsTakeOneCallEachFromAKey(t *testing.T) {
	carts := &cofferv1.ExecuteRequest{PriceCarts: []*cofferv1.HoldCartRequest{socksFor("a"), socksFor("b")}}
	if got := callsIn(carts) + callsIn(socksFor("a")) + callsIn(socksFor("b")); got != 2 {
		t.Errorf("two carts and their request take %d calls, want 2", got)
	}
}

func TestDroppedResponseOfACartDropsNoOther(t *testing.T) {
	var first sync.Once
	dropsOneCart := func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			if spec.Procedure == cofferv1connect.ReservationServiceHoldCartProcedure {
				first.Do(func() { panic(http.ErrAbortHandler) })
			}
			return next(ctx, spec, stream)
		}
	}
	w := newEnvWithDeps(t, func(d *Deps) { d.Outermost = dropsOneCart })
	w.exec.do = holdsAnyOrder

	if got := holdTogether(t, w.client(t), "a", "b"); got != "OUTCOME_UNKNOWN ok" && got != "ok OUTCOME_UNKNOWN" {
		t.Errorf("got %s, want one unknown outcome", got)
	}
}

func TestCombinedCartsRunAtOnce(t *testing.T) {
	w := newEnv(t)
	orders := strings.Fields(strings.Repeat("o ", 64))

	var arrived sync.WaitGroup
	arrived.Add(len(orders))
	w.exec.do = func(c ledger.Command) (ledger.Result, error) {
		arrived.Done()
		arrived.Wait()
		return holdsAnyOrder(c)
	}

	if got := holdTogether(t, w.client(t), orders...); strings.Count(got, "ok") != len(orders) {
		t.Errorf("got %s, want no error", got)
	}
}

// crowd makes concurrent calls, and counts their reasons. It returns when all of them have ended or are waiting.
func (s *sale) crowd(all *sync.WaitGroup, label string, callers int, call func(order string) error) {
	for i := range callers {
		all.Go(func() { s.count(label+" "+string(client.ReasonOf(call(fmt.Sprint(label, i)))), 1) })
	}
	synctest.Wait()
}

func (s *sale) holdsWithin(timeout time.Duration, c *client.Client) func(order string) error {
	return func(order string) error {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		return failureOf(c.HoldCart(ctx, socksFor(order)))
	}
}

func TestConcurrentCartsShareRequests(t *testing.T) {
	onSale(t, 1, func(t *testing.T, s *sale) {
		if err := s.holdsWithin(time.Second, s.Client)("lone"); err != nil {
			t.Fatal(err)
		}
		s.want(t, "HoldCart", 1, 1)
		s.want(t, "Execute", 0, 0)

		var all sync.WaitGroup
		s.crowd(&all, "crowd", 60, s.holdsWithin(time.Second, s.Client))
		all.Wait()

		// Three go alone, and the others wait for one of them.
		s.want(t, "crowd ", 60, 60)
		s.want(t, "HoldCart", 4, 4)
		s.want(t, "Execute", 1, 1)
	})
}

// The gate refuses a cart in time for its caller, who so knows that nothing is held.
func TestCombinedCartsKeepTheirDeadlinesAtTheGate(t *testing.T) {
	onSale(t, 1, func(t *testing.T, s *sale) {
		if err := s.holdsWithin(time.Second, s.Client)("paying"); err != nil {
			t.Fatal(err)
		}
		s.fillGate(t)
		synctest.Wait()

		var all sync.WaitGroup
		s.crowd(&all, "patient", 30, s.holdsWithin(4*time.Second, s.Client))
		s.crowd(&all, "hasty", 30, s.holdsWithin(time.Second, s.Client))
		s.crowd(&all, "view", 30, func(order string) error { return failureOf(s.PriceCart(t.Context(), socksFor(order))) })

		began := time.Now()
		payment := &cofferv1.CommitOrderRequest{OrderId: "paying", Revision: 1, PaymentId: "p", Paid: true, AmountMinor: new(int64(100))}
		if err := failureOf(s.CommitOrder(t.Context(), payment)); err != nil || time.Since(began) > 2*saleCost {
			t.Errorf("the commit gets %v after %v of fake time, want it to wait for no cart", err, time.Since(began))
		}

		time.Sleep(time.Second)
		s.want(t, "hasty OVERLOADED", 30, 30)
		s.want(t, "patient OVERLOADED", 0, 0)

		all.Wait()
		s.want(t, "patient OVERLOADED", 30, 30)
		s.want(t, "view OVERLOADED", 30, 30)
		s.want(t, "Execute", 4, 4)
	})
}

func TestResentCartsPassAFullGateTogether(t *testing.T) {
	onSale(t, 1, func(t *testing.T, s *sale) {
		s.fillGate(t)
		synctest.Wait()

		if got := holdTogether(t, s.Client, "a", "b"); got != "ok ok" {
			t.Errorf("got %s, want no error", got)
		}
	}, client.WithResent())
}
