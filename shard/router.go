package shard

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
)

const (
	// maxCached is the maximum number of cached budget definitions. The cache is cleared when it is full.
	maxCached = 16384
	// unroutedQueues is the number of queues per tenant for orders that have no bucket. Each holds Config.QueueLimit.
	unroutedQueues = 16
)

const _ = uint16(unroutedQueues - 1) // compile-time check: a queue number must fit in a bucket index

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

// route sets the queue or the routing error of every ticket. Budget-level commands go to bucket 0, and moves to their
// source bucket. A command that specifies a budget goes to the bucket that the budget's current epoch assigns to it. So
// do the later commands in its chain that have the same attempt number. All other commands go to their reservation's
// bucket, which takes one read to look up. For commands on whole orders, see carts.go.
func (r *router) route(ctx context.Context, chains []chain) {
	r.locate(ctx, chains)

	// The first pass uses the cache, and collects what that lacks for a single read.
	defs := definitions{router: r}
	defs.assign(chains)
	if len(defs.missing) > 0 {
		defs.fetch(ctx)
		defs.assign(chains)
	}

	for i := range chains {
		for _, t := range chains[i].tickets {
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
	if def != nil || id.IsZero() {
		return def
	}

	if d.missing == nil {
		d.missing = map[ledger.BudgetID]*ledger.Budget{}
	}
	d.missing[id] = nil
	return nil
}

// fetch reads the requested budgets. Those that do not exist are not cached.
func (d *definitions) fetch(ctx context.Context) {
	ids := slices.Collect(maps.Keys(d.missing))
	defs, err := d.router.store.RecentDefinitions(ctx, ids)
	d.err = err

	for i, def := range defs {
		d.missing[ids[i]] = def
		d.router.updateCache(def)
	}
}

// assign routes the tickets as far as the known definitions allow.
func (d *definitions) assign(chains []chain) {
	for i := range chains {
		for n, t := range chains[i].tickets {
			c := &t.cmd
			if c.Op.OnBudget() { // c.From is a move's source bucket, and 0 for other budget-level commands
				t.bucket = ledger.BucketID{Budget: c.Budget, Index: c.From}
				continue
			}

			if c.Op.OnOrder() {
				d.placeCart(t)
			}

			id := budgetOf(chains[i].tickets[:n+1])
			d.assignBucket(t, id)
		}
	}
}

// assignBucket routes a ticket within a budget, whose ID is zero if the ticket was located instead.
func (d *definitions) assignBucket(t *ticket, id ledger.BudgetID) {
	if id.IsZero() {
		nodeDependsOnEpoch := d.router.peers != nil && t.bucket.Index > 0
		if nodeDependsOnEpoch {
			d.request(t.bucket.Budget)
		}
		return
	}

	// A charge goes to a wallet, which has one bucket. There are too many wallets to cache.
	if t.cmd.Key.IsCharge() {
		t.bucket = ledger.BucketID{Budget: id}
		return
	}

	def := d.request(id)
	if def == nil {
		t.bucket = unroutedQueue(t.cmd.Key)
		t.routeErr = d.err
		return
	}
	t.bucket = def.Route(t.cmd.RouteKey())
}

// budgetOf returns the budget specified by the last ticket or by an earlier ticket of the same attempt, or the zero ID if
// there is none.
func budgetOf(tickets []*ticket) ledger.BudgetID {
	last := &tickets[len(tickets)-1].cmd
	if last.Op.OnOrder() {
		return last.Budget
	}

	for _, t := range slices.Backward(tickets) {
		if t.cmd.Attempt == last.Attempt && !t.cmd.Budget.IsZero() {
			return t.cmd.Budget
		}
	}
	return ledger.BudgetID{}
}

// unroutedQueue returns the queue ID for an order that has no bucket. The budget key is empty, so the ID cannot
// collide with a real bucket. These queues are per tenant, so one tenant's load cannot delay or overload another.
func unroutedQueue(k ledger.OrderKey) ledger.BucketID {
	index := ledger.Hash64(0, k.Order) % unroutedQueues
	return ledger.BucketID{Budget: ledger.BudgetID{Tenant: k.Tenant}, Index: uint16(index)}
}

// unrouted reports whether a queue ID came from unroutedQueue.
func unrouted(bucket ledger.BucketID) bool { return bucket.Budget.IsZero() }

// locate routes the commands that specify no budget, by reading the rows of their reservations.
func (r *router) locate(ctx context.Context, chains []chain) {
	var tickets []*ticket
	var cmds []*ledger.Command
	for i := range chains {
		for n, t := range chains[i].tickets {
			hasRoute := t.cmd.Op.OnBudget() || t.located() || !budgetOf(chains[i].tickets[:n+1]).IsZero()
			if !hasRoute {
				tickets = append(tickets, t)
				cmds = append(cmds, &t.cmd)
			}
		}
	}
	if len(tickets) == 0 {
		return
	}

	routes, err := r.store.Routes(ctx, cmds)

	// One corrupt row must not fail the other commands. The store reads each row again and fails only the affected
	// command.
	if errors.Is(err, &ledger.Rejection{Code: ledger.Corrupt}) {
		err = nil
	}

	for i, t := range tickets {
		t.bucket = cmp.Or(routes[i], unroutedQueue(t.cmd.Key))
		t.routeErr = err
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
		isCharge := out.Result.Key.IsCharge() // its wallet is routed without a definition
		if out.Budget != last && !isCharge {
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
	for _, seg := range segments {
		id := seg.tickets[0].bucket.Budget
		if defs.isCampaign(id) {
			defs.missing[id] = nil
		}
	}

	if len(defs.missing) > 0 {
		defs.fetch(ctx)
	}
}

// updateCache caches b if it is non-nil and newer than the cached definition.
func (r *router) updateCache(b *ledger.Budget) {
	if b == nil {
		return
	}

	old := r.cached(b.ID)
	if old != nil && !isNewer(b, old) {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	r.defs.Put(b.ID, b, maxCached)
}

func isNewer(b, old *ledger.Budget) bool {
	if b.Version != old.Version {
		return b.Version > old.Version
	}

	// Older releases changed budgets without incrementing Version.
	return b.Epoch.Number > old.Epoch.Number
}
