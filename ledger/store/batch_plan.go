package store

import (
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
//
// To prefetch is to issue a read, and to load is to wait for it. To predict is to prefetch by what earlier batches have
// seen (the hints), which may be out of date: a wrong prediction costs a round trip, and never changes a decision.

// load reads the rows that the batch is certain to need: the incarnation, the buckets and their budgets, one row per
// command, and the wallets of carts. It predicts the reads of limits and counters.
func (b *batch) load(bucketIDs []ledger.BucketID, cmds []*ledger.Command) error {
	return b.loadWorkload(&workload{at: bucketIDs, cmds: cmds})
}

// loadWorkload implements load. It may leave commands out of w.
func (b *batch) loadWorkload(w *workload) error {
	bucketIDs := w.at
	cmds := withGrants(w.remaining())

	// Issue the reads that the commands name.
	start := time.Now()
	incarnation := b.tx.Get(b.s.keys.Meta(schema.MetaIncarnation))
	b.prefetchBuckets(bucketIDs, cmds)
	b.prefetchNamedWallets(cmds)
	leader := b.prefetchLeader(cmds)
	b.rows.Prefetch(cmds)
	b.rows.PrefetchPlaces(b.rememberedPlacement)
	b.review.Prefetch(cmds)

	// Issue those that the hints predict.
	b.usage.Expected = 2 * b.rows.Len()
	b.predictLimits(cmds)
	withCodes := redeem.Reserves(cmds, b.books.Issued)
	b.predictCodes(bucketIDs, withCodes, b.rememberedCart)

	// Wait for this first round.
	if err := b.loadIncarnation(incarnation, start); err != nil {
		return err
	}
	if err := b.loadLeader(leader); err != nil {
		return err
	}
	if err := b.ownBuckets(w); err != nil {
		return err
	}
	if err := b.rows.Load(cmds); err != nil {
		return err
	}

	return b.loadDependentRows(w, bucketIDs, cmds, withCodes)
}

// loadDependentRows reads what the rows of the first round refer to. If the predictions were right, most of it is there
// already. withCodes lists the reserves that have a code.
func (b *batch) loadDependentRows(w *workload, bucketIDs []ledger.BucketID, cmds, withCodes []*ledger.Command) error {
	if b.rows.HasOrders() { // the remembered carts may have been wrong
		withCodes = b.predictCodes(bucketIDs, withCodes, b.storedCart)
	}

	cmds = b.planTotals(cmds)

	voids, err := b.loadRedeemedGrants(cmds)
	if err != nil {
		return err
	}

	b.prefetchHeldWallets(cmds)
	if err := b.takeWallets(); err != nil {
		return err
	}

	// Only now have all buckets been compared with those of the previous attempt.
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

		id, exists := b.bucketOfStep(c)
		if exists {
			b.books.PrefetchBucket(id)
			bucketIDs = append(bucketIDs, id)
		}
	}

	withCodes := redeem.Reserves(cmds, b.books.Issued)
	withCodes = b.predictCodes(nil, withCodes, b.storedCart)
	if err := b.prefetchUsage(nil, cmds, withCodes); err != nil {
		return err
	}

	return b.books.Own(bucketIDs...)
}

// prefetchBuckets issues the reads of the batch's buckets, and of all those that its budget commands need.
func (b *batch) prefetchBuckets(bucketIDs []ledger.BucketID, cmds []*ledger.Command) {
	for _, c := range cmds {
		if c.Op == ledger.OpFund || c.Op == ledger.OpReshard {
			b.books.PrefetchAll(c.Budget)
		}
	}

	// A retry may leave buckets out, and must not conflict on those.
	isRetry := b.previous != nil
	for _, id := range bucketIDs {
		if isRetry {
			b.books.PrefetchPeek(id)
		} else {
			b.books.PrefetchBucket(id)
		}
	}
}

// prefetchLeader issues the read of the leader row, or returns nil if no command has a term to check.
func (b *batch) prefetchLeader(cmds []*ledger.Command) kv.Value {
	hasTerm := func(c *ledger.Command) bool { return c.Term != 0 }
	if !slices.ContainsFunc(cmds, hasTerm) {
		return nil
	}
	return b.tx.Get(b.s.keys.Leader())
}

// loadLeader waits for the result of prefetchLeader.
func (b *batch) loadLeader(read kv.Value) (err error) {
	if read == nil {
		return nil
	}

	b.leader, err = db.AwaitLeader(read)
	return err
}

// loadIncarnation decodes the store's incarnation and format from the batch's first read, which was issued at start.
func (b *batch) loadIncarnation(read kv.Value, start time.Time) error {
	raw, exists, err := read.Wait()
	if err != nil {
		return err
	}

	// The attempt has not waited for a read version, so the time since start is one round trip to the engine.
	if b.stale {
		b.s.hints.observe(time.Since(start))
	}

	if !exists {
		return schema.Corrupt("incarnation", schema.ErrNoLedger)
	}

	incarnation, format, err := schema.DecodeIncarnation(raw)
	if format > schema.MaxFormat {
		return err // this node is too old for the store; the caller can retry on another
	}
	if err != nil {
		return schema.Corrupt("incarnation", err)
	}

	b.incarnation = incarnation
	b.s.db.ObserveFormat(format)
	return nil
}

// predictCodes issues the reads of the codes of reserves, and returns the reserves whose code is new to their cart. Only
// those are guesses, and take a use. On a remote engine it also predicts their counters, so that a command with a code
// takes no extra round trip.
func (b *batch) predictCodes(bucketIDs []ledger.BucketID, reserves []*ledger.Command, cartOf func(ledger.OrderKey) openCart) []*ledger.Command {
	b.codes.PrefetchCodes(reserves)

	isHeld := func(c *ledger.Command) bool { return cartOf(c.Key).holds(c) }
	reserves = slices.DeleteFunc(slices.Clone(reserves), isHeld)

	b.codes.PrefetchGuesses(reserves, &b.s.sharedCodes)
	if b.s.hints.remote() {
		b.codes.PredictCounters(reserves, bucketIDs, &b.s.sharedCodes)
	}
	return reserves
}

// prefetchUsage waits for the codes and limits of cmds, and issues the reads of the counters that were not predicted.
// withCodes is the result of predictCodes.
func (b *batch) prefetchUsage(bucketIDs []ledger.BucketID, cmds, withCodes []*ledger.Command) error {
	if err := b.codes.PrefetchCounters(withCodes, bucketIDs, &b.s.sharedCodes); err != nil {
		return err
	}
	return b.prefetchLimits(cmds)
}

// storedCart describes an order as the batch has loaded it.
func (b *batch) storedCart(k ledger.OrderKey) openCart {
	return describeCart(b.rows.Order(wholeOrder(k)))
}

// rememberedCart describes an order as this node's earlier batches have left it.
func (b *batch) rememberedCart(k ledger.OrderKey) openCart {
	if !b.rows.HasOrders() {
		return openCart{}
	}
	return b.s.hints.carts.of(k, b.now)
}

func (b *batch) rememberedPlacement(o *rows.Order) rows.Placement {
	return b.rememberedCart(ledger.OrderKey{Tenant: o.Tenant, Order: o.ID}).placement
}

// saveHints remembers the budgets and limits that the batch has read, for the plans of later batches.
func (b *batch) saveHints() {
	scarce := b.books.Scarce()

	for id, budget := range b.books.Budgets() {
		b.s.hints.update(id, func(h *hint) {
			nothingToPredict := budget == nil || isPlainWallet(budget)
			if nothingToPredict {
				h.budget, h.limits = nil, nil
				return
			}

			h.budget = budget
			if !b.dryRun {
				h.scarce = slices.Contains(scarce, id)
			}

			limits := b.usage.Loaded(budget)
			if limits != nil { // otherwise no command needed them
				h.limits = limits
			}
		})
	}
}
