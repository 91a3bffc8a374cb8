package scripts

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv/memkv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/blobstore"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/bare"
	"github.com/coffer-ledger/coffer/shard/executors"
	"github.com/coffer-ledger/coffer/shard/facts"
	"github.com/coffer-ledger/coffer/shard/payments"
)

const tenant = "default"

// start is the time at which each script begins.
var start = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// services is a server without its listeners and background loops. It is slow to build, so the nodes of one format
// take turns with it.
type services struct {
	ctx     context.Context
	current *node

	engine memkv.Store
	store  *store.Store
	chain  executors.Chain
	api    *server.Server
	client *connect.Client
	// staff returns the server for commands that a person sends, which few scripts need.
	staff func() (*staff, error)
	// openedStaff is nil until the first call of staff.
	openedStaff *staff

	work   *scan.Work
	expiry *scan.Expiry
	// lateExpiry finds what is due but indexed for later.
	lateExpiry *scan.Expiry
}

// forgetOffers makes the API forget the automatic campaigns between steps, because the next step may be another node's.
func (s *services) forgetOffers() {
	s.api.ForgetOffers()
	if s.openedStaff != nil {
		s.openedStaff.api.ForgetOffers()
	}
}

func (s *services) open(format uint64) (err error) {
	archive, err := blobstore.New(s.current.script.t.TempDir(), nil)
	if err != nil {
		return err
	}

	now := func() time.Time { return s.current.now }
	s.store, err = store.Open(s.ctx, &s.engine, store.Options{MaxFormat: format, Now: now, Archive: archive})
	if err != nil {
		return err
	}

	config := executors.DefaultConfig()
	config.Meter = func(facts.Executor) facts.Executor { return s }
	s.chain, err = executors.New(config, s.store, zerolog.Nop())
	if err != nil {
		return err
	}

	registered := payments.New(s.store.Due, s.chain.Facts, s.chain.Internal, nil, zerolog.Nop())
	return errors.Join(s.openAPI(registered), s.openScanners(registered))
}

func (s *services) openAPI(registered *payments.Payments) (err error) {
	config := server.DefaultConfig()
	config.DefaultTenant, config.Reflection = tenant, false

	deps := bare.Deps(s.store, s.chain.Internal)
	deps.Facts, deps.Payments = s.chain.Facts, registered
	deps.TestClock, deps.Outermost, deps.Log = s, s.intercept, zerolog.Nop()

	s.staff = sync.OnceValues(func() (_ *staff, err error) {
		s.openedStaff, err = openStaff(config, deps)
		return s.openedStaff, err
	})

	s.api, err = server.NewServer(config, deps)
	if err == nil {
		s.client = s.api.InProcess()
	}
	return err
}

func (s *services) openScanners(registered *payments.Payments) error {
	st, exec, log := s.store, s.chain.Internal, zerolog.Nop()

	var errs [3]error
	s.work, errs[0] = scan.NewWork(scan.DefaultWorkConfig(), st.Due, s.chain.Facts, log)
	s.expiry, errs[1] = scan.New(scan.DefaultConfig(), st, exec, log)
	s.lateExpiry, errs[2] = scan.New(scan.DefaultConfig(), lookahead{st}, exec, log)
	if err := errors.Join(errs[:]...); err != nil {
		return err
	}

	s.work.Handle(due.LaneOrders, s.chain.Orders.Due)
	s.work.Handle(due.LaneCodes, st.Coupons.Expire)
	s.work.Handle(due.LaneApprovals, st.Approvals.Expire)
	s.expiry.BeforeExpire(registered.ExtendHolds)
	s.lateExpiry.BeforeExpire(registered.ExtendHolds)
	return nil
}

// DoAll is the innermost executor of the chain.
func (s *services) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	n := s.current
	replies := n.exec.DoAll(ctx, cmds)

	n.runInterlude()
	return replies
}

func (n *node) runInterlude() {
	if interlude := n.interlude; interlude != nil {
		n.interlude = nil
		interlude()
	}
}

// RoundTrip serves a request of the command line without a network.
func (s *services) RoundTrip(r *http.Request) (*http.Response, error) {
	// An update of a code passes no executor, so its interlude comes before it.
	if strings.HasSuffix(r.URL.Path, "/UpdateCode") {
		s.current.runInterlude()
	}

	w := httptest.NewRecorder()
	if s.current.person == "" {
		s.api.ServeHTTP(w, r)
		return w.Result(), nil
	}

	staff, err := s.staff()
	if err != nil {
		return nil, err
	}
	staff.serve(s.current.person, w, r)
	return w.Result(), nil
}

// Ahead implements server.TestClock.
func (s *services) Ahead() time.Duration { return time.Until(s.current.now) }

// Advance implements server.TestClock. Like the clock of "coffer dev", it stops wherever something expires or renews.
func (s *services) Advance(_ context.Context, d time.Duration, _ string) (replayed bool, _ error) {
	n := s.current
	target := n.now.Add(d)

	for {
		due, found, err := s.store.OldestDue(s.ctx)
		if err != nil {
			return false, err
		}

		if !found || due.After(target) || n.now.Equal(target) {
			n.now = target
			if found && due.Sub(target) <= ledger.RenewalSpread {
				err = s.lateExpiry.Pass(s.ctx)
			}
			return false, errors.Join(err, s.work.CatchUp(s.ctx))
		}

		const maxStops = 400
		n.now = n.now.Add(min(max(due.Sub(n.now), d/maxStops), target.Sub(n.now)))
		if err := s.expiry.Pass(s.ctx); err != nil {
			return false, err
		}
	}
}

// lookahead is a scan.Index that shows rows ledger.RenewalSpread early. The ledger rejects what is not due.
type lookahead struct{ *store.Store }

func (l lookahead) Now() time.Time { return l.Store.Now().Add(ledger.RenewalSpread) }

func (lookahead) DropDue(context.Context, []schema.DueBlock) error { return nil }

// reconcile does what a server does in the background: it evaluates open facts again, and reconciles the orders.
func (n *node) reconcile() error {
	for _, id := range n.orders {
		if err := n.settleFacts(id); err != nil {
			return err
		}

		results, _, err := n.store.Reconciler.Orders(n.ctx, []reconciler.Key{{Tenant: tenant, Order: id}}, reconciler.Look{})
		if err != nil {
			return err
		}
		if results[0].Err != nil {
			return results[0].Err
		}
	}
	return nil
}

func (s *services) settleFacts(order string) error {
	view, err := s.store.Due.OrderFacts(s.ctx, tenant, order)
	if err != nil || !slices.ContainsFunc(view.Facts, func(f fact.Row) bool { return f.State.Open() }) {
		return err
	}
	return s.chain.Facts.Settle(s.ctx, tenant, order)
}
