package server

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connecthttp"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// noop responds immediately, so benchmarks measure only the RPC stack.
type noop struct {
	cofferv1connect.UnimplementedReservationServiceHandler
	Executor
}

func (noop) Do(_ context.Context, c ledger.Command) (ledger.Result, error) {
	return accepted(c.Normalize()), nil
}

func (n noop) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	out := make([]ledger.Reply, len(cmds))
	for i := range cmds {
		out[i].Result, out[i].Err = n.Do(ctx, cmds[i])
	}
	return out
}

func (noop) Reserve(_ context.Context, m *cofferv1.ReserveRequest) (*cofferv1.ReserveResponse, error) {
	c, _ := convert.ReserveOf("default", m)
	r := accepted(c.Normalize())
	return &cofferv1.ReserveResponse{Outcome: convert.ResultOf(&r)}, nil
}

// BenchmarkReserve compares the full server with the bare transport to measure the cost of interceptors and
// validation.
func BenchmarkReserve(b *testing.B) {
	bare := http.NewServeMux()
	s := connect.NewServer()
	cofferv1connect.RegisterReservationServiceHandler(s, noop{})
	connecthttp.Mount(bare, s)
	full := func(tokens auth.Tokens) http.Handler {
		deps := emptyDeps(b, noop{})
		deps.Registerer, deps.Tokens = prometheus.NewRegistry(), tokens
		s, err := NewServer(DefaultConfig(), deps)
		if err != nil {
			b.Fatal(err)
		}
		return s
	}
	r := &tokenStore{t: b}
	token := r.add("checkout", "shop", access.Service, time.Time{})
	for name, h := range map[string]http.Handler{"bare": bare, "full": full(nil), "tokens": full(r.tokens)} {
		b.Run(name, func(b *testing.B) {
			hs := httptest.NewServer(h)
			defer hs.Close()
			c := client.New(hs.URL, client.WithToken(token))
			defer c.Close()
			b.SetParallelism(32)
			b.ReportAllocs()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if _, err := c.Reservations().Reserve(context.Background(), reserveRequest()); err != nil {
						b.Error(err)
						return
					}
				}
			})
		})
	}
}

// BenchmarkClient measures a command's cost for one caller and for many callers that share batches.
func BenchmarkClient(b *testing.B) {
	deps := emptyDeps(b, noop{})
	deps.Registerer = prometheus.NewRegistry()
	s, err := NewServer(DefaultConfig(), deps)
	if err != nil {
		b.Fatal(err)
	}
	hs := httptest.NewServer(s)
	defer hs.Close()
	c := client.New(hs.URL)
	defer c.Close()
	var next atomic.Int64
	for _, callers := range []int{1, 16, 256} {
		b.Run(fmt.Sprint(callers), func(b *testing.B) {
			b.ReportAllocs()
			var wg sync.WaitGroup
			left := atomic.Int64{}
			left.Store(int64(b.N))
			for range callers {
				wg.Go(func() {
					for left.Add(-1) >= 0 {
						r := reserveRequest()
						r.OrderId = strconv.FormatInt(next.Add(1), 10)
						if _, err := c.Reserve(context.Background(), r); err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			wg.Wait()
		})
	}
}

// BenchmarkAdmit measures the cost of token checks per call.
func BenchmarkAdmit(b *testing.B) {
	r := &tokenStore{t: b}
	values := []string{"Bearer " + r.add("checkout", "shop", access.Service, time.Now().Add(time.Hour))}
	g, info := newGate(DefaultConfig(), new(r.deps())), &connect.CallInfo{}
	info.RequestHeader().SetValues(auth.Header, values)
	b.ReportAllocs()
	for b.Loop() {
		const procedure = cofferv1connect.ReservationServiceReserveProcedure
		if _, tenant, rej := g.authorize(b.Context(), info.RequestHeader(), procedure); rej != nil || tenant != "shop" {
			b.Fatal(tenant, rej)
		}
	}
}

// BenchmarkValidate is the cost of the schema's rules for one Reserve.
func BenchmarkValidate(b *testing.B) {
	all, err := newRules()
	if err != nil {
		b.Fatal(err)
	}
	m := reserveRequest()
	b.ReportAllocs()
	for b.Loop() {
		if r := all.check(m); r != nil {
			b.Fatal(r)
		}
	}
}
