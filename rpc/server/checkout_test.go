package server

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/shard"
)

// sale is a client and a server in fake time, with the code SALE. Each command and check takes saleCost of one processor.
type sale struct {
	*client.Client
	server *Server
	store  *storetest.Store
	exec   *shard.Executor

	mu        sync.Mutex
	busyUntil time.Time
	counts    map[string]int // of requests by method, and of what the test adds
}

const saleCost = 2 * time.Millisecond

func onSale(t *testing.T, funds int64, test func(*testing.T, *sale), opts ...client.Option) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			if err != nil {
				t.Fatal(err)
			}
		}
		st, budget := storetest.New(t), storetest.Budget("sale")
		st.Must(storetest.Create("sale", 1, ledger.Policy{}))
		st.Must(storetest.OnBudget(ledger.OpFund, "sale", "fund", funds))
		_, _, err := st.Coupons.Create(t.Context(), coupon.Request{Budget: budget, Text: "SALE", Terms: coupon.Terms{Uses: coupon.Unlimited}})
		must(err)

		s := &sale{store: st, counts: map[string]int{}}
		s.exec, err = shard.New(shard.DefaultConfig(), st.Store)
		must(err)

		// Each check reads the benefits of its order once.
		served, engine := hookReads(st)
		engine.onRead(func(key []byte) error {
			if bytes.HasPrefix(key, st.Keys.Table(schema.TableReservation)) {
				s.work(1)
			}
			return nil
		})

		deps := BareDeps(served, s)
		deps.Shard = s.exec
		s.server, err = NewServer(DefaultConfig(), deps)
		must(err)

		s.Client = s.newClient(opts...)
		test(t, s)
	})
}

func (s *sale) newClient(opts ...client.Option) *client.Client {
	defaults := []client.Option{client.WithHTTPClient(&http.Client{Transport: s}), client.WithTenant(storetest.Budget("sale").Tenant), client.WithMaxAttempts(1)}
	return client.New("http://127.0.0.1", append(defaults, opts...)...)
}

func (s *sale) RoundTrip(r *http.Request) (*http.Response, error) {
	method, w := path.Base(r.URL.Path), httptest.NewRecorder()
	s.count(method, 1)
	s.server.ServeHTTP(w, r)
	return w.Result(), r.Body.Close()
}

func (s *sale) count(what string, n int) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts[what] += n
	return s.counts[what]
}

func (s *sale) want(t *testing.T, what string, least, most int) {
	t.Helper()
	if got := s.count(what, 0); got < least || got > most {
		t.Errorf("%s: got %d, want %d to %d", what, got, least, most)
	}
}

func (s *sale) work(items int) {
	s.mu.Lock()
	s.busyUntil = ledger.Later(s.busyUntil, time.Now()).Add(time.Duration(items) * saleCost)
	wait := time.Until(s.busyUntil)
	s.mu.Unlock()
	time.Sleep(wait)
}

func (s *sale) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	s.count("commands", len(cmds))
	s.work(len(cmds))
	return s.exec.DoAll(ctx, cmds)
}

func saleCart(order int) *cofferv1.HoldOrderRequest {
	return &cofferv1.HoldOrderRequest{
		TotalMinor: new(int64(10_000)),
		OrderId:    fmt.Sprint(order), Revision: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour),
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "code", Code: "SALE", CodeType: cofferv1.CodeType_CODE_TYPE_COUPON, AmountMinor: 1}},
	}
}

// checkout returns how a checkout ended.
func (s *sale) checkout(ctx context.Context, order int) string {
	cart := saleCart(order)
	check, err := s.CheckCode(ctx, &cofferv1.CheckCodeRequest{Code: "SALE", OrderId: cart.GetOrderId()})
	if !check.GetValid() {
		return "check " + string(client.ReasonOf(err)) + check.GetRejection().GetReason()
	}
	if _, err := s.HoldOrder(ctx, cart); err != nil {
		return "hold " + string(client.ReasonOf(err))
	}

	payment := &cofferv1.CommitOrderRequest{OrderId: cart.GetOrderId(), Revision: 1, PaymentId: "p", AmountMinor: new(int64(9_999))}
	if _, err := s.CommitOrder(ctx, payment); err != nil {
		return "commit refused"
	}
	return "paid"
}

func TestSaleAtThreeTimesTheCapacity(t *testing.T) {
	long.Test(t)
	const offered, funds = 4500, 1200 // 80 % of the 1,500 checkouts for which there is time
	onSale(t, funds, func(t *testing.T, s *sale) {
		var customers sync.WaitGroup
		for i := range offered {
			customers.Go(func() { s.count(s.checkout(t.Context(), i), 1) })
			time.Sleep(saleCost)
		}
		s.want(t, "paid", funds, funds)

		customers.Wait()
		s.want(t, "commit refused", 0, 0)
		s.want(t, "hold OVERLOADED", 0, 0)
		s.want(t, "check OVERLOADED", offered/4, offered) // the others wait, and find it sold out
	})
}

// The callers make a queue of six seconds, which is longer than one attempt may wait.
func TestCrowdWithDefaultRetriesIsServed(t *testing.T) {
	long.Test(t)
	const callers, carts = 3000, 15000
	onSale(t, carts, func(t *testing.T, s *sale) {
		var crowd sync.WaitGroup
		for range callers {
			crowd.Go(func() {
				for order := s.count("begun", 1); order <= carts; order = s.count("begun", 1) {
					_, err := s.HoldOrder(t.Context(), saleCart(order))
					if err != nil {
						s.count("failed", 1)
					}
				}
			})
		}
		crowd.Wait()

		s.want(t, "failed", 0, 0)
		s.want(t, "commands", carts, carts) // none ran for a caller who had given up
	}, client.WithMaxAttempts(client.DefaultMaxAttempts))
}

func TestBulkHoldsAreNotShed(t *testing.T) {
	onSale(t, 2400, func(t *testing.T, s *sale) {
		var loaders sync.WaitGroup
		for n := range 24 {
			var cmds []*cofferv1.Command
			for i := range 100 {
				cmds = append(cmds, &cofferv1.Command{Command: &cofferv1.Command_HoldOrder{HoldOrder: saleCart(100*n + i)}})
			}
			loaders.Go(func() {
				results, _ := s.Execute(t.Context(), cmds)
				for _, r := range results {
					s.count("held"+r.GetError().GetCode(), 1)
				}
			})
		}
		loaders.Wait()
		s.want(t, "held", 2400, 2400)
	})
}

func TestCombinedChecksAnswerLikeSingleOnes(t *testing.T) {
	requests := []*cofferv1.CheckCodeRequest{
		{Code: "SALE", OrderId: "a"},
		{Code: "WRONG", OrderId: "b"},
		{OrderId: "c"},
		{Code: "SALE", OrderId: "4H7N-2W9R-K7PA\x01"},
		{Code: "SALE", Budget: "a/b/c"},
		{Code: "\xff"},
		nil,
	}
	for name, protocol := range map[string]client.Protocol{"connect": client.ProtocolConnect, "web": client.ProtocolGRPCWeb} {
		t.Run(name, func(t *testing.T) {
			onSale(t, 1, func(t *testing.T, s *sale) {
				var want []string
				for _, req := range requests {
					want = append(want, fmt.Sprint(s.CheckCode(t.Context(), req)))
				}
				s.want(t, "CheckCodes", 0, 0)

				var callers sync.WaitGroup
				for n := range 10 * len(requests) {
					i := n % len(requests)
					callers.Go(func() {
						if got := fmt.Sprint(s.CheckCode(t.Context(), requests[i])); got != want[i] {
							t.Errorf("got %s, want %s", got, want[i])
						}
					})
					time.Sleep(time.Microsecond)
				}
				callers.Wait()
				s.want(t, "CheckCodes", 1, 2)
			}, client.WithProtocol(protocol))
		})
	}
}
