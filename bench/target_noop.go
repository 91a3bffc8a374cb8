package bench

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/bare"
)

// noop is an executor that accepts every command and stores nothing. It measures the RPC stack alone, with
// a node's limits and timeouts.
type noop struct{}

// openNoop serves the API over loopback as a node does. The server's store stays empty.
func openNoop(ctx context.Context, cfg Config, deps Deps) (Target, error) {
	if deps.ServeAPI == nil {
		return nil, errors.New("Deps.ServeAPI is not set")
	}

	deps.Expire = nil // the scanner would take processor time
	empty, err := newExecutor(ctx, cfg, deps)
	if err != nil {
		return nil, err
	}

	url, stop, err := serveNoop(ctx, deps, empty.store)
	if err != nil {
		return nil, errors.Join(err, empty.Close())
	}

	r := newRemote(url, cfg, nil, "")
	r.engine, r.hasLedger = "none: every command is accepted and discarded", false
	r.stop = func() error { return errors.Join(stop(), empty.Close()) }
	return r, nil
}

func serveNoop(ctx context.Context, deps Deps, st *store.Store) (url string, stop func() error, err error) {
	api, err := server.NewServer(server.DefaultConfig(), bare.Deps(st, noop{}))
	if err != nil {
		return "", nil, err
	}

	mux := http.NewServeMux()
	api.Mount(mux)
	return deps.ServeAPI(ctx, mux)
}

// accepted returns a successful result of typical size.
func accepted(c *ledger.Command) ledger.Result {
	now := time.Now()
	r := ledger.Result{Key: c.Key, Attempt: 1, Budget: c.Budget}
	if c.Op.OnBudget() {
		r.Definition = &ledger.Budget{ID: c.Budget, Currency: currency, State: ledger.BudgetOpen, Created: now}
		return r
	}
	r.Outcome = ledger.Outcome{State: ledger.StateReserved, Amount: c.Amount, Held: c.Amount, At: now, Expires: now.Add(c.TTL), Seq: 1 << 20}
	r.Outcome.Bucket.Budget = c.Budget
	return r
}

// DoAll implements server.Executor.
func (noop) DoAll(_ context.Context, cs []ledger.Command) []ledger.Reply {
	out := make([]ledger.Reply, len(cs))
	for i := range cs {
		out[i].Result = accepted(&cs[i])
	}
	return out
}
