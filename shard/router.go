package shard

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/capped"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// maxCached is the maximum number of cached budget definitions. The cache is cleared when it is full.
const maxCached = 16384

// router selects the queue for each command. Its cache may be stale: the store validates every route inside the
// transaction, and a wrong route only costs a reroute. Definitions are therefore cached until the store returns a
// newer one.
type router struct {
	store *store.Store
	peers Peers // nil on a single node
	mu    sync.RWMutex
	defs  capped.Map[ledger.BudgetID, *ledger.Budget]
	// scarceUntil holds the marks of scarce.go.
	scarceUntil capped.Map[ledger.BudgetID, time.Time]
}

// route sets the queue or the routing error of every task. Budget-level commands go to bucket 0, and moves to their
// source bucket. A command that specifies a budget goes to the bucket that the budget's current epoch assigns to it. So
// do the later commands in its chain that have the same attempt number. All other commands go to their reservation's
// bucket, which takes one read to look up. For commands on whole orders, see carts.go.
func (r *router) route(ctx context.Context, chains []chain) {
	r.locate(ctx, chains)
	defs := definitions{router: r}
	defs.assign(chains)
	if len(defs.missing) > 0 {
		defs.fetch(ctx)
		defs.assign(chains)
	}

	for i := range chains {
		for _, t := range chains[i].tasks {
			defs.findOthers(t)
		}
	}
}

// definitions looks up the budgets of one call. It collects those that are not cached, to read them all at once.
type definitions struct {
	router *router
	last   *ledger.Budget
	// missing holds the budgets that were not cached. They are nil before fetch, and afterwards if they do not exist.
	missing map[ledger.BudgetID]*ledger.Budget
	err     error // of fetch
}

// known returns a budget's definition if that needs no read.
func (d *definitions) known(id ledger.BudgetID) *ledger.Budget {
	if d.last == nil || d.last.ID != id {
		d.last = cmp.Or(d.router.cached(id), d.missing[id])
	}
	return d.last
}

// isCampaign reports whether a budget is known not to be a wallet.
func (d *definitions) isCampaign(id ledger.BudgetID) bool {
	def := d.known(id)
	return def != nil && def.Kind != ledger.KindWallet
}

// request is like known, and leaves an unknown budget for fetch.
func (d *definitions) request(id ledger.BudgetID) *ledger.Budget {
	def := d.known(id)
	if def == nil && !id.IsZero() {
		if d.missing == nil {
			d.missing = map[ledger.BudgetID]*ledger.Budget{}
		}
		d.missing[id] = nil
	}
	return def
}

// fetch reads the requested budgets. Those that do not exist are not cached.
func (d *definitions) fetch(ctx context.Context) {
	var defs []*ledger.Budget
	ids := slices.Collect(maps.Keys(d.missing))
	defs, d.err = d.router.store.RecentDefinitions(ctx, ids)
	for i, def := range defs {
		d.missing[ids[i]] = def
		d.router.updateCache(def)
	}
}

// assign routes the tasks as far as the known definitions allow.
func (d *definitions) assign(chains []chain) {
	for i := range chains {
		for n, t := range chains[i].tasks {
			c := &t.cmd
			if c.Op.OnBudget() { // c.From is a move's source bucket, and 0 for other budget-level commands
				t.bucket = ledger.BucketID{Budget: c.Budget, Index: c.From}
				continue
			}
			if c.Op.OnOrder() {
				d.placeCart(t)
			}
			id := budgetOf(chains[i].tasks[:n+1])
			d.assignBucket(t, id)
		}
	}
}

// assignBucket routes a task within a budget, whose ID is zero if the task was located instead.
func (d *definitions) assignBucket(t *task, id ledger.BudgetID) {
	switch {
	case id.IsZero():
		if d.router.peers != nil && t.bucket.Index > 0 { // its node depends on the epoch
			d.request(t.bucket.Budget)
		}
	case t.cmd.Key.IsJob(): // a wallet has one bucket, and there are too many wallets to cache
		t.bucket = ledger.BucketID{Budget: id}
	default:
		if def := d.request(id); def != nil {
			t.bucket = def.Route(t.cmd.RouteKey())
		} else {
			t.bucket, t.routeErr = unroutedQueue(t.cmd.Key), d.err
		}
	}
}

// budgetOf returns the budget specified by the last task or by an earlier task of the same attempt, or the zero ID if
// there is none.
func budgetOf(tasks []*task) ledger.BudgetID {
	attempt := tasks[len(tasks)-1].cmd.Attempt
	if last := &tasks[len(tasks)-1].cmd; last.Op.OnOrder() {
		return last.Budget
	}
	for _, t := range slices.Backward(tasks) {
		if t.cmd.Attempt == attempt && !t.cmd.Budget.IsZero() {
			return t.cmd.Budget
		}
	}
	return ledger.BudgetID{}
}

// unroutedQueue returns the queue ID for an order that has no bucket. The budget key is empty, so the ID cannot
// collide with a real bucket. These queues are per tenant, so one tenant's load cannot delay or overload another.
func unroutedQueue(k ledger.OrderKey) ledger.BucketID {
	return ledger.BucketID{Budget: ledger.BudgetID{Tenant: k.Tenant}, Index: uint16(ledger.Hash64(0, k.Order) % unroutedQueues)}
}

// unrouted reports whether a queue ID came from unroutedQueue.
func unrouted(bucket ledger.BucketID) bool { return bucket.Budget.IsZero() }

// locate routes the commands that specify no budget, by reading the rows of their reservations.
func (r *router) locate(ctx context.Context, chains []chain) {
	var tasks []*task
	var cmds []*ledger.Command
	for i := range chains {
		for n, t := range chains[i].tasks {
			if !t.cmd.Op.OnBudget() && !t.located() && budgetOf(chains[i].tasks[:n+1]).IsZero() {
				tasks, cmds = append(tasks, t), append(cmds, &t.cmd)
			}
		}
	}
	if len(tasks) == 0 {
		return
	}
	routes, err := r.store.Routes(ctx, cmds)
	// One corrupt row must not fail the other commands. The store reads each row again and fails only the affected
	// command.
	if errors.Is(err, &ledger.Rejection{Code: ledger.Corrupt}) {
		err = nil
	}
	for i, t := range tasks {
		t.bucket, t.routeErr = cmp.Or(routes[i], unroutedQueue(t.cmd.Key)), err
	}
}

func (r *router) cached(id ledger.BudgetID) *ledger.Budget {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.defs[id]
}

// learn caches the definitions that a batch has read or changed.
func (r *router) learn(results []store.Applied) {
	var last *ledger.Budget
	for i := range results {
		out := &results[i]
		if out.Budget != last && !out.Result.Key.IsJob() {
			last = out.Budget
			r.updateCache(last)
		}
		if out.Err == nil {
			r.updateCache(out.Result.Definition)
		}
	}
}

// refresh reads the cached definitions of the campaigns of segments again.
func (r *router) refresh(ctx context.Context, segments []segment) {
	defs := definitions{router: r, missing: map[ledger.BudgetID]*ledger.Budget{}}
	for _, p := range segments {
		if id := p.tasks[0].bucket.Budget; defs.isCampaign(id) {
			defs.missing[id] = nil
		}
	}

	if len(defs.missing) > 0 {
		defs.fetch(ctx)
	}
}

// updateCache caches b if it is non-nil and newer than the cached definition. Epochs are compared too, because older
// releases changed budgets without incrementing Version.
func (r *router) updateCache(b *ledger.Budget) {
	if b == nil {
		return
	}
	if old := r.cached(b.ID); old != nil && cmp.Or(cmp.Compare(old.Version, b.Version), cmp.Compare(old.Epoch.Number, b.Epoch.Number)) >= 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.defs.Put(b.ID, b, maxCached)
}
