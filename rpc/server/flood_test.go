package server

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/internal/singleconn"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/h2filter"
)

// The sale serves 500 commands a second, so 250 of these tasks: each opens something, and then pays it.
const taskCapacity = 250

// floodedTask returns the errors of its two calls. The second is made only if the first succeeds.
type floodedTask func(ctx context.Context, c *client.Client, id string) (opened, paid error)

func cartTask(ctx context.Context, c *client.Client, id string) (opened, paid error) {
	cart, err := c.HoldCart(ctx, &cofferv1.HoldCartRequest{OrderId: id, Currency: "BRL", Lines: []*cofferv1.CartLine{{LineId: "socks", PriceMinor: new(int64(100))}}})
	if err != nil {
		return err, nil
	}

	payment := &cofferv1.CommitOrderRequest{OrderId: id, Revision: cart.GetRevision(), PaymentId: id, Paid: true, AmountMinor: new(int64(100))}
	return nil, failureOf(c.CommitOrder(context.WithoutCancel(ctx), payment))
}

func reserveTask(ctx context.Context, c *client.Client, id string) (opened, paid error) {
	if err := failureOf(c.Reserve(ctx, saleReserve("sale", id))); err != nil {
		return err, nil
	}
	return nil, failureOf(c.Commit(context.WithoutCancel(ctx), &cofferv1.CommitRequest{OrderId: id, BenefitKey: "code"}))
}

func meteredTask(ctx context.Context, c *client.Client, id string) (opened, paid error) {
	if err := failureOf(c.Hold(ctx, &cofferv1.HoldRequest{Wallet: "credits", JobId: id, AmountMinor: 2, Currency: "BRL", Ttl: durationpb.New(time.Hour)})); err != nil {
		return err, nil
	}
	return nil, failureOf(c.Settle(context.WithoutCancel(ctx), &cofferv1.SettleRequest{JobId: id, AmountMinor: new(int64(1))}))
}

func saleReserve(budget, id string) *cofferv1.ReserveRequest {
	return &cofferv1.ReserveRequest{OrderId: id, BenefitKey: "code", Budget: budget, AmountMinor: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour)}
}

func failureOf(_ any, err error) error { return err }

// run runs a task whose shopper waits for five seconds, and counts how it ends under the label.
func (s *sale) run(c *client.Client, task floodedTask, label string) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()

	opened, paid := task(ctx, c, fmt.Sprint("task-", s.count("tasks", 1)))
	switch e, _ := opened.(*client.Error); { //nolint:errorlint // the client does not wrap its errors
	case paid != nil:
		s.count("failed", 1)
	case opened == nil:
		s.count(label+" paid", 1)
	case e.Reason() != ledger.Overloaded:
		s.count("failed", 1)
	case e.Attempts == 0:
		s.count(label+" throttled", 1)
	default:
		s.count(label+" refused", 1)
	}
}

// arrive starts tasks at a steady rate, whatever happens to the earlier ones.
func (s *sale) arrive(all *sync.WaitGroup, c *client.Client, task floodedTask, label string, perSecond, seconds int) {
	for range perSecond * seconds {
		all.Go(func() { s.run(c, task, label) })
		time.Sleep(time.Second / time.Duration(perSecond))
	}
}

func (s *sale) openWallet() {
	wallet := storetest.Create("credits", 1, ledger.Policy{})
	wallet.Kind = ledger.KindWallet
	s.store.Must(wallet, storetest.OnBudget(ledger.OpFund, "credits", "pack", 1e6))
}

// viewTask only looks. Its discount is large for the campaign's funds, so the view reads its order, which takes a command's time.
func viewTask(ctx context.Context, c *client.Client, id string) (opened, paid error) {
	return failureOf(c.PriceCart(ctx, &cofferv1.HoldCartRequest{
		OrderId: id, Currency: "BRL",
		Lines:     []*cofferv1.CartLine{{LineId: "coat", PriceMinor: new(int64(10_000))}},
		Discounts: []*cofferv1.CartDiscount{{Campaign: "sale", AmountMinor: 5000}},
	})), nil
}

func TestViewsYieldToHolds(t *testing.T) {
	onSale(t, 1e6, func(t *testing.T, s *sale) {
		const seconds = 6

		// A new client has learned nothing of a flood, so the node gets every view.
		look := func(ctx context.Context, _ *client.Client, id string) (opened, paid error) {
			c := s.newClient()
			defer c.Close()
			return viewTask(ctx, c, id)
		}

		// The buyers take half of the node's time, and the views would take twice all of it.
		var all sync.WaitGroup
		all.Go(func() { s.arrive(&all, nil, look, "view", 4*taskCapacity, seconds) })
		s.arrive(&all, s.Client, cartTask, "buyer", taskCapacity/2, seconds)
		all.Wait()

		s.want(t, "buyer paid", seconds*taskCapacity/2, seconds*taskCapacity/2)
		s.want(t, "view refused", 3000, 5000)
		s.want(t, "failed", 0, 0)
	})
}

func TestFloodKeepsTheSales(t *testing.T) {
	for name, task := range map[string]floodedTask{"carts": cartTask, "reserves": reserveTask, "metered calls": meteredTask} {
		t.Run(name, func(t *testing.T) {
			if name != "carts" {
				long.Test(t)
			}

			onSale(t, 1e6, func(t *testing.T, s *sale) {
				s.openWallet()

				var all sync.WaitGroup
				s.arrive(&all, s.Client, task, "onset", 3*taskCapacity, 4)
				s.arrive(&all, s.Client, task, "flood", 3*taskCapacity, 4)
				s.arrive(&all, s.Client, task, "ebb", taskCapacity/2, 1)
				s.arrive(&all, s.Client, task, "after", taskCapacity/2, 2)
				all.Wait()

				// Of 3,000 tasks, the node has time for 1,000. The client sends a tenth more, and refuses the others.
				s.want(t, "flood paid", 900, 1100)
				s.want(t, "flood refused", 1, 200)
				s.want(t, "flood throttled", 1700, 2100)

				s.want(t, "after paid", taskCapacity, taskCapacity)
				s.want(t, "failed", 0, 0)
			}, client.WithMaxAttempts(client.DefaultMaxAttempts))
		})
	}
}

func TestBurstOfThreeSecondsIsServedWhole(t *testing.T) {
	onSale(t, 1, func(t *testing.T, s *sale) {
		var all sync.WaitGroup
		for range 3 * taskCapacity {
			all.Go(func() { s.run(s.Client, cartTask, "burst") })
		}
		s.arrive(&all, s.Client, cartTask, "regular", taskCapacity/2, 4)
		all.Wait()

		s.want(t, "burst paid", 3*taskCapacity, 3*taskCapacity)
		s.want(t, "regular paid", 2*taskCapacity, 2*taskCapacity)
	})
}

func TestFloodRefusesNoOtherTenant(t *testing.T) {
	onSale(t, 1, func(t *testing.T, s *sale) {
		var all sync.WaitGroup
		all.Go(func() { s.arrive(&all, s.ForTenant("quiet"), cartTask, "quiet", 20, 5) })
		s.arrive(&all, s.Client, cartTask, "flood", 3*taskCapacity, 5)
		all.Wait()

		s.want(t, "flood throttled", 500, 2500)
		s.want(t, "quiet paid", 100, 100)
		s.want(t, "failed", 0, 0)
	})
}

func TestWhatPassesAFullGate(t *testing.T) {
	onSale(t, 10, func(t *testing.T, s *sale) {
		s.openWallet()
		s.store.Must(storetest.Create("lenient", 1, ledger.Policy{OnUnavailable: ledger.SkipBenefit}))
		s.store.Must(storetest.OnBudget(ledger.OpFund, "lenient", "lenient", 10))

		ctx := t.Context()
		hold := &cofferv1.HoldRequest{Wallet: "credits", JobId: "held", AmountMinor: 2, Currency: "BRL", Ttl: durationpb.New(time.Hour)}
		if err := failureOf(s.Hold(ctx, hold)); err != nil {
			t.Fatal(err)
		}
		if err := failureOf(s.Reserve(ctx, saleReserve("lenient", "earlier"))); err != nil {
			t.Fatal(err)
		}

		s.fillGate(t)
		time.Sleep(time.Millisecond)

		resender := s.newClient(client.WithResent())
		for name, tc := range map[string]struct {
			err  error
			want ledger.Code
		}{
			"Reserve":          {failureOf(s.Reserve(ctx, saleReserve("sale", "new"))), ledger.Overloaded},
			"Hold":             {failureOf(s.Hold(ctx, hold)), ledger.Overloaded},
			"Charge":           {failureOf(s.Charge(ctx, &cofferv1.ChargeRequest{Wallet: "credits", JobId: "new", AmountMinor: new(int64(1)), Currency: "BRL"})), ledger.Overloaded},
			"Settle":           {failureOf(s.Settle(ctx, &cofferv1.SettleRequest{JobId: "held", AmountMinor: new(int64(1))})), ""},
			"Refund":           {failureOf(s.Refund(ctx, &cofferv1.RefundRequest{JobId: "held", RefundId: "r", AmountMinor: 1})), ""},
			"a resent Reserve": {failureOf(resender.Reserve(ctx, saleReserve("sale", "resent"))), ""},
		} {
			if got := client.ReasonOf(tc.err); got != tc.want {
				t.Errorf("%s: got %v, want the reason %q", name, tc.err, tc.want)
			}
		}

		if outcome, err := s.Reserve(ctx, saleReserve("lenient", "later")); !outcome.GetSkipped() {
			t.Errorf("a reserve under skip-benefit gets %v, %v; want it skipped", outcome, err)
		}
	}, client.WithoutBatching())
}

// During a flood, a refusal does not decode its request. So an empty request gets the refusal, and not INVALID_ARGUMENT.
func TestFloodIsRefusedBeforeItsMessageIsRead(t *testing.T) {
	onSale(t, 1, func(t *testing.T, s *sale) {
		var all sync.WaitGroup
		defer all.Wait()

		// Callers that neither retry nor throttle keep the queue full.
		unthrottled := func(ctx context.Context, _ *client.Client, id string) (opened, paid error) {
			return cartTask(ctx, s.newClient(), id)
		}
		s.arrive(&all, nil, unthrottled, "flood", 4*taskCapacity, 3)

		// Half a second of work is at most 250 carts, so these leave no room. They come between two milliseconds, when no
		// work ends.
		time.Sleep(137 * time.Microsecond)
		for range 400 {
			all.Go(func() { s.run(nil, unthrottled, "flood") })
		}
		synctest.Wait()

		send := func(baseURL, protocol, resent string) *httptest.ResponseRecorder {
			r := httptest.NewRequest(http.MethodPost, baseURL+cofferv1connect.ReservationServiceHoldCartProcedure, strings.NewReader("{}"))
			r.Proto = protocol
			r.Header.Set("Content-Type", "application/json")
			r.Header.Set(client.TenantHeader, storetest.Budget("sale").Tenant)
			r.Header.Set(client.ResentHeader, resent)

			w := httptest.NewRecorder()
			s.server.ServeHTTP(w, r)
			return w
		}
		post := func(resent string) string { return send("http://node", "HTTP/1.1", resent).Body.String() }

		refusal := post("false")
		for _, want := range []string{`"code":"unavailable"`, `"reason":"OVERLOADED"`, `"retry_after_ms":6000`, `"flood":true`} {
			if !strings.Contains(refusal, want) {
				t.Errorf("the refusal lacks %s: %s", want, refusal)
			}
		}
		if got := post("true"); !strings.Contains(got, "INVALID_ARGUMENT") {
			t.Errorf("a resent call gets %s, want INVALID_ARGUMENT", got)
		}

		s.wantRepeatedRefusals(t)

		// Once refusals cost more than the node can afford, they end their connections, except those that also carry commits.
		hangsUp := func(baseURL, protocol string) bool {
			return send(baseURL, protocol, "false").Header().Get("Connection") == "close"
		}
		if hangsUp("https://node", "HTTP/1.1") {
			t.Error("the node hangs up while it has refused only a few calls")
		}

		for range 1000 {
			post("false")
		}
		if !hangsUp("https://node", "HTTP/1.1") {
			t.Error("the node keeps a connection after a thousand refusals without a sale")
		}
		if hangsUp("https://node", "HTTP/2.0") {
			t.Error("the node hangs up on HTTP/2")
		}
		if !hangsUp("http://node", "HTTP/1.1") {
			t.Error("the node keeps a connection without TLS")
		}

		// Until work has paid for those refusals, the node accepts no connection without TLS.
		if affords, _ := s.server.ChargeConnection(); affords {
			t.Error("the node accepts a connection while it is overrun")
		}
		all.Wait()
		if affords, _ := s.server.ChargeConnection(); !affords {
			t.Error("the node accepts no connection after the flood")
		}
	})
}

// wantRepeatedRefusals checks that an HTTP/2 connection learns the refusal of a full gate, in each protocol.
func (s *sale) wantRepeatedRefusals(t *testing.T) {
	var handled atomic.Int64
	counted := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		handled.Add(1)
		s.server.ServeHTTP(w, r)
	})

	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	srv := &http.Server{Handler: h2filter.Handler(counted), Protocols: protocols, ConnContext: h2filter.WithConn}
	defer srv.Close()

	cfg := &h2filter.Config{Headers: RefusalHeaders, MaxHeaderBytes: 1 << 16, IsBehind: func(net.Conn) bool { return false }}
	transport := &http.Transport{Protocols: protocols, DialContext: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		singleconn.Serve(srv, h2filter.New(far, cfg))
		return near, nil
	}}
	defer transport.CloseIdleConnections()

	answer := func(mediaType, tenant string) string {
		r, _ := http.NewRequest(http.MethodPost, "http://node"+cofferv1connect.ReservationServiceHoldCartProcedure, strings.NewReader("{}"))
		r.Header.Set("Content-Type", mediaType)
		r.Header.Set(client.TenantHeader, tenant)

		res, err := transport.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()

		body, _ := io.ReadAll(res.Body)
		synctest.Wait()
		res.Header.Del("Date")
		res.Header.Del("Content-Length")
		return fmt.Sprint(res.StatusCode, res.Header, string(body), res.Trailer)
	}

	flooded := storetest.Budget("sale").Tenant
	for _, mediaType := range []string{"application/json", "application/proto", "application/grpc", "application/grpc-web"} {
		before, first := handled.Load(), answer(mediaType, flooded)
		for range 5 {
			if got := answer(mediaType, flooded); got != first || !strings.Contains(got, "OVERLOADED") {
				t.Errorf("%s: got  %s\nafter %s", mediaType, got, first)
			}
		}
		if got := handled.Load() - before; got != 2 {
			t.Errorf("%s: the handler has seen %d of 6 requests, want 2", mediaType, got)
		}
	}

	if got := answer("application/json", "quiet"); !strings.Contains(got, "INVALID_ARGUMENT") {
		t.Errorf("another tenant gets %s, want INVALID_ARGUMENT", got)
	}
}
