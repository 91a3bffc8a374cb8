package bench

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	"github.com/coffer-ledger/coffer/rpc/server"
)

// noop is an executor and reader that accepts every command and stores nothing. It measures the RPC stack alone, with
// a node's limits and timeouts.
type noop struct{}

// openNoop serves the API over loopback as a node does.
func openNoop(ctx context.Context, cfg Config, deps Deps) (Target, error) {
	if deps.ServeAPI == nil {
		return nil, errors.New("Deps.ServeAPI is not set")
	}
	api, err := server.NewServer(server.DefaultConfig(), server.Deps{
		Executor: noop{}, Reader: noop{}, Lists: noop{}, Previewer: struct{ server.Previewer }{}, Maintainer: struct{ server.Maintainer }{}, Log: zerolog.Nop(),
		Status: func(context.Context) server.Status { return server.Status{} },
	})
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	api.Mount(mux)
	url, stop, err := deps.ServeAPI(ctx, mux)
	if err != nil {
		return nil, err
	}
	r := newRemote(url, cfg, nil, "")
	r.engine, r.stop, r.hasLedger = "none: every command is accepted and discarded", stop, false
	return r, nil
}

// Now implements server.Reader.
func (noop) Now() time.Time { return time.Now() }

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

// errNoReads is returned by the read methods of targets that store no ledger.
var errNoReads = errors.New("this target stores no data")

// Budget implements server.Reader.
func (noop) Budget(context.Context, ledger.BudgetID) (*views.Budget, error) {
	return nil, errNoReads
}

// Budgets implements server.Reader.
func (noop) Budgets(context.Context, string, db.Page) ([]views.Budget, string, error) {
	return nil, "", errNoReads
}

// Reservation implements server.Reader.
func (noop) Reservation(context.Context, ledger.OrderKey) (*ledger.Reservation, error) {
	return nil, errNoReads
}

// Entries implements server.Reader.
func (noop) Entries(context.Context, ledger.BudgetID, *uint16, db.Page) ([]views.Entry, string, error) {
	return nil, "", errNoReads
}

// Replay implements server.Reader.
func (noop) Replay(context.Context, ledger.BudgetID, time.Time) (*audit.Replay, error) {
	return nil, errNoReads
}

// VerifyChain implements server.Reader.
func (noop) VerifyChain(context.Context, ledger.BudgetID) (*audit.Replay, error) {
	return nil, errNoReads
}

// Explain implements server.Reader.
func (noop) Explain(context.Context, string, string, string) (*views.Explanation, error) {
	return nil, errNoReads
}
