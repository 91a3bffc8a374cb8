package store

import (
	"iter"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// This file plans a batch's reads. It issues every read that it can name before it waits for any, so that a remote
// engine answers them in one round trip. A decision that needs a row outside the plan reads it when it runs.

// load reads the rows that the batch is certain to need: the incarnation, the buckets and their budgets, one row per
// command, and the wallets of carts. It predicts the reads of limits and counters.
func (b *batch) load(bucketIDs []ledger.BucketID, cmds []*ledger.Command) error {
	return b.loadWorkload(&workload{at: bucketIDs, cmds: cmds})
}

// loadWorkload implements load. It may leave commands out of w.
func (b *batch) loadWorkload(w *workload) (err error) {
	bucketIDs, cmds := w.at, withGrants(w.remaining())

	start, incarnation := time.Now(), b.tx.Get(b.s.keys.Meta(schema.MetaIncarnation))
	b.prefetchBuckets(bucketIDs, cmds)
	b.prefetchNamedWallets(cmds)
	var leader kv.Value
	if slices.ContainsFunc(cmds, func(c *ledger.Command) bool { return c.Term != 0 }) {
		leader = b.tx.Get(b.s.keys.Leader())
	}
	b.rows.Prefetch(cmds)
	b.rows.PrefetchPlaces(b.rememberedPlacement)
	b.review.Prefetch(cmds)
	b.usage.Expected = 2 * b.rows.Len()
	b.predictLimits(cmds)
	withCodes := redeem.Reserves(cmds, b.books.Issued)
	b.predictCodes(bucketIDs, withCodes, b.rememberedCart)

	if err := b.loadIncarnation(incarnation, start); err != nil {
		return err
	}
	if leader != nil {
		if b.leader, err = db.AwaitLeader(leader); err != nil {
			return err
		}
	}
	if err := b.ownBuckets(w); err != nil {
		return err
	}
	if err := b.rows.Load(cmds); err != nil {
		return err
	}
	if b.rows.HasOrders() { // the remembered carts may have been wrong
		withCodes = b.predictCodes(bucketIDs, withCodes, b.storedCart)
	}
	voids, err := b.loadRedeemedGrants(cmds)
	if err != nil {
		return err
	}
	b.prefetchHeldWallets(cmds)
	if err := b.takeWallets(); err != nil {
		return err
	}
	b.blameSharedRows(w)

	b.books.Expected = b.rows.Len()
	if err := b.prefetchUsage(bucketIDs, cmds, withCodes); err != nil {
		return err
	}
	if err := b.prefetchLots(append(slices.Clip(cmds), voids...)); err != nil {
		return err
	}
	return b.usage.PrefetchDeferred()
}

// prefetchBuckets issues the reads of the batch's buckets, and of all those that its budget commands need.
func (b *batch) prefetchBuckets(bucketIDs []ledger.BucketID, cmds []*ledger.Command) {
	for _, c := range cmds {
		if c.Op == ledger.OpFund || c.Op == ledger.OpReshard {
			b.books.PrefetchAll(c.Budget)
		}
	}

	prefetch := b.books.PrefetchBucket
	if b.previous != nil { // a retry must not conflict on the buckets that it leaves out
		prefetch = b.books.PrefetchPeek
	}
	for _, id := range bucketIDs {
		prefetch(id)
	}
}

// loadSteps reads the budgets, buckets and limits of all steps, in one round trip per kind of row, and adds the steps'
// buckets to the batch. A bucket is new to the batch only in a preview, or in a change that swaps one benefit for
// another.
func (b *batch) loadSteps(steps []ledger.Command) error {
	cmds := make([]*ledger.Command, len(steps))
	for i := range steps {
		cmds[i] = &steps[i]
		b.books.PrefetchBudget(steps[i].Budget)
	}
	bucketIDs := make([]ledger.BucketID, 0, ledger.MaxCartBenefits)
	for _, c := range cmds {
		if _, err := b.books.Budget(c.Budget); err != nil {
			return err
		}
		if id, ok := b.bucketOfStep(c); ok {
			b.books.PrefetchBucket(id)
			bucketIDs = append(bucketIDs, id)
		}
	}
	withCodes := b.predictCodes(nil, redeem.Reserves(cmds, b.books.Issued), b.storedCart)
	if err := b.prefetchUsage(nil, cmds, withCodes); err != nil {
		return err
	}
	return b.books.Own(bucketIDs...)
}

// prefetchUsage waits for the codes and limits of cmds, and issues the reads of the counters that were not predicted.
// withCodes is the result of predictCodes.
func (b *batch) prefetchUsage(bucketIDs []ledger.BucketID, cmds, withCodes []*ledger.Command) error {
	if err := b.codes.PrefetchCounters(withCodes, bucketIDs, &b.s.sharedCodes); err != nil {
		return err
	}
	return b.prefetchLimits(cmds)
}

// loadIncarnation decodes the store's incarnation and format from v, the batch's first read, which was issued at start.
func (b *batch) loadIncarnation(v kv.Value, start time.Time) error {
	raw, ok, err := v.Wait()
	if err != nil {
		return err
	}
	if b.stale { // the attempt reused a read version, so the time since start is one round trip to the engine
		b.s.hints.observe(time.Since(start))
	}
	if !ok {
		return schema.Corrupt("incarnation", schema.ErrNoLedger)
	}
	if b.incarnation, b.format, err = schema.DecodeIncarnation(raw); b.format > schema.MaxFormat {
		return err // this node is too old for the store; the caller can retry on another
	} else if err != nil {
		return schema.Corrupt("incarnation", err)
	}
	b.s.db.ObserveFormat(b.format)
	b.books.Format = b.format
	return nil
}

func (b *batch) rememberedCart(k ledger.OrderKey) openCart {
	if !b.rows.HasOrders() {
		return openCart{}
	}
	return b.s.hints.carts.of(k, b.now)
}

func (b *batch) storedCart(k ledger.OrderKey) openCart {
	return describeCart(b.rows.Order(wholeOrder(k)))
}

func (b *batch) rememberedPlacement(o *rows.Order) rows.Placement {
	return b.rememberedCart(ledger.OrderKey{Tenant: o.Tenant, Order: o.ID}).placement
}

// predictCodes issues the reads of the codes of reserves, and returns the reserves whose code is new to their cart. Only
// those are guesses, and take a use. On a remote engine it also predicts their counters, so that a command with a code
// takes no extra round trip.
func (b *batch) predictCodes(bucketIDs []ledger.BucketID, reserves []*ledger.Command, cartOf func(ledger.OrderKey) openCart) []*ledger.Command {
	b.codes.PrefetchCodes(reserves)

	isHeld := func(c *ledger.Command) bool { return cartOf(c.Key).holds(c) }
	reserves = slices.DeleteFunc(slices.Clone(reserves), isHeld)

	b.codes.PrefetchGuesses(reserves)
	if b.s.hints.remote() {
		b.codes.PredictCounters(reserves, bucketIDs, &b.s.sharedCodes)
	}
	return reserves
}

// demand is the part of a command that can open or raise the hold of one benefit.
type demand struct {
	key    ledger.OrderKey
	budget ledger.BudgetID
	amount int64
}

// demands yields the demands of cmds, each with its command.
func demands(cmds []*ledger.Command) iter.Seq2[*ledger.Command, demand] {
	return func(yield func(*ledger.Command, demand) bool) {
		for _, c := range cmds {
			if (c.Op.Opens() || c.Op == ledger.OpAdjust) && !yield(c, demand{c.Key, c.Budget, c.Amount}) {
				return
			}
			for i := 0; c.Op == ledger.OpHoldOrder && i < len(c.Cart.Benefits); i++ {
				b, key := &c.Cart.Benefits[i], c.Key
				key.Benefit = b.Key
				if !yield(c, demand{key, b.Budget, b.Amount}) {
					return
				}
			}
		}
	}
}

// predictLimits prefetches limits and counters in the first round trip to a remote engine. It predicts the keys from
// the limit definitions that a budget's previous batch cached. Decisions never use the cached definitions. If the stored
// definitions have changed, prefetchLimits reads the right counters in a further round trip.
func (b *batch) predictLimits(cmds []*ledger.Command) {
	if !b.s.hints.remote() {
		return
	}
	for id := range b.books.Budgets() {
		h := b.s.hints.of(id)
		if len(h.limits) == 0 {
			continue
		}
		var active ledger.ActiveLimits
		for c, d := range demands(cmds) {
			if d.budget != id || c.Op == ledger.OpAdjust {
				continue
			}
			if active == nil {
				active = ledger.ActiveAt(h.limits, b.now)
				b.usage.PrefetchLimits(id.Tenant, h.budget.Limits...)
			}
			views, _ := active.Views(c.Attributes) // a rejected command has no views
			b.prefetchCounters(h.budget.Route(d.key), c.Attributes, views)
		}
	}
}

// prefetchLimits issues the reads of the limits and counters that the commands need in the batch's budgets. Limits are
// read first because they determine the counters.
func (b *batch) prefetchLimits(cmds []*ledger.Command) error {
	var last *ledger.Budget
	for c, d := range demands(cmds) {
		if !c.Op.Opens() {
			b.prefetchIncrease(b.rows.Reservation(d.key), d.amount)
		}
		if bg := b.limitedBudget(c, d); bg != nil && bg != last {
			b.usage.PrefetchLimits(bg.ID.Tenant, bg.Limits...)
			last = bg
		}
	}
	b.prefetchRetakes(cmds)
	b.prefetchSettlements(cmds)
	b.prefetchRefundedCards(cmds)
	if last == nil {
		return nil
	}
	for c, d := range demands(cmds) {
		bg, row := b.limitedBudget(c, d), b.rows.Row(d.key)
		if a := row.Value.Attempt(c.Attempt); bg == nil || a != nil && !a.Removed() {
			continue
		}
		views, _, err := b.limitViews(bg, c, row) // a rejection is reported when the command runs
		if err != nil {
			return err
		}
		b.prefetchCounters(bg.Route(d.key), c.Attributes, views)
	}
	return nil
}

// limitedBudget returns the budget of a demand if it is loaded and c may open an attempt under its limits.
func (b *batch) limitedBudget(c *ledger.Command, d demand) *ledger.Budget {
	bg, _ := b.books.Cached(d.budget)
	if bg == nil || len(bg.Limits) == 0 || c.Op == ledger.OpAdjust || bg.State != ledger.BudgetOpen && c.Step == nil {
		return nil
	}
	return bg
}

// prefetchIncrease issues the reads that a benefit needs if amount increases its hold.
func (b *batch) prefetchIncrease(res *ledger.Reservation, amount int64) {
	for i := range res.Attempts {
		if a := &res.Attempts[i]; amount > a.Leg.Held+a.Leg.Committed {
			b.prefetchUses(a)
		}
	}
}

// prefetchRetakes issues the reads that commits of whole orders need to take expired holds again. Late payments come in
// bursts, as after an outage.
func (b *batch) prefetchRetakes(cmds []*ledger.Command) {
	for _, c := range cmds {
		if c.Op != ledger.OpCommitOrder {
			continue
		}
		for _, res := range b.rows.Order(c.Key).Benefits {
			for i := range res.Attempts {
				if a := &res.Attempts[i]; a.Lapsed() && !a.Removed() {
					b.prefetchUses(a)
				}
			}
		}
	}
}

// prefetchSettlements issues the reads that settlements and reclaims need if they take more than is still held.
func (b *batch) prefetchSettlements(cmds []*ledger.Command) {
	for _, c := range cmds {
		if c.Op != ledger.OpSettle && c.Op != ledger.OpReclaimCharge {
			continue
		}

		a := b.rows.Reservation(c.Key).Attempt(c.Attempt)
		if a == nil || len(a.Uses) == 0 {
			continue
		}

		aboveHold := a.State == ledger.StateReserved && c.Amount > a.Leg.Held
		if aboveHold || a.Returned() > 0 {
			b.prefetchUses(a)
		}
	}
}

// prefetchUses issues the reads of the code, limits and counters that decide whether an attempt can hold more.
func (b *batch) prefetchUses(a *ledger.Attempt) {
	id := a.Leg.Bucket
	if !b.books.Issued(id.Budget) {
		return
	}
	b.codes.PrefetchHeld(id.Budget.Tenant, a)
	for _, u := range a.Uses {
		if !u.Money && a.State.HoldsMoney() {
			continue // the attempt has its one use
		}
		if u.CodeID() == "" {
			b.usage.PrefetchLimits(id.Budget.Tenant, u.Limit)
		}
		b.prefetchCounters(id, a.Attributes, []ledger.LimitView{{Limit: b.rememberedLimit(id.Budget, u.Limit), Use: u}})
	}
}

// rememberedLimit returns a limit as a budget's previous batch has read it, or nil.
func (b *batch) rememberedLimit(budget ledger.BudgetID, name string) *ledger.Limit {
	for _, l := range b.s.hints.of(budget).limits {
		if l.Name == name {
			return l
		}
	}
	return nil
}

// prefetchCounters issues the reads of the counters and shares that a benefit uses in a bucket.
func (b *batch) prefetchCounters(bucket ledger.BucketID, attributes []ledger.Attribute, views []ledger.LimitView) {
	for i := range views {
		switch u := &views[i].Use; {
		case !u.Pooled():
			b.usage.PrefetchSubject(bucket.Budget.Tenant, &views[i], attributes)
		case b.s.hints.remote() || b.books.NumBuckets() > 1:
			b.usage.PrefetchShare(u, bucket)
		}
	}
}

// saveHints remembers the budgets and limits that the batch has read, for the plans of later batches.
func (b *batch) saveHints() {
	scarce := b.books.Scarce()
	for id, bg := range b.books.Budgets() {
		b.s.hints.update(id, func(h *hint) {
			if bg == nil || isPlainWallet(bg) {
				h.budget, h.limits = nil, nil
				return
			}
			h.budget = bg
			if !b.dryRun {
				h.scarce = slices.Contains(scarce, id)
			}
			if limits := b.usage.Loaded(bg); limits != nil { // otherwise no command needed them
				h.limits = limits
			}
		})
	}
}

// limitViews returns the budget's limits that apply to a command that opens an attempt of row.
func (b *batch) limitViews(bg *ledger.Budget, c *ledger.Command, row *rows.Row) ([]ledger.LimitView, *ledger.Rejection, error) {
	if last := &row.Limits; last.Views != nil && last.Budget == bg && slices.Equal(last.Attributes, c.Attributes) {
		return last.Views, nil, nil
	}
	active, err := b.usage.Active(bg)
	if err != nil {
		return nil, nil, err
	}
	views, r := active.Views(c.Attributes)
	row.Limits = rows.LimitViews{Budget: bg, Attributes: c.Attributes, Views: views}
	return views, r, nil
}
