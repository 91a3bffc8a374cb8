package store

import (
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// A view of a cart runs the cart's hold in a batch that writes nothing, so it has no rules of its own. It does so in up to
// two trials.
//
// The quick trial takes the rows that all shoppers share from cartMemory, and treats the order as new. So it reads only
// the shopper's counters and wallets. Its result counts only if each benefit gets all that it asks for.
//
// The exact trial reads everything. It decides every refusal, and every amount that the order's own hold could raise.

// CartView tries the holds of one view of a cart. It is not safe for concurrent use.
type CartView struct {
	s *Store
	// expected is the argument of Expect, or nil.
	expected *ledger.Command
	// ownRows holds what CustomerWallet has read, or is nil.
	ownRows *knownRows
}

// NewCartView begins the view of a cart. It reads nothing yet.
func (s *Store) NewCartView() *CartView { return &CartView{s: s} }

// Expect lets CustomerWallet also read what a hold will need, which saves TryHold its round trips.
func (v *CartView) Expect(ctx context.Context, hold ledger.Command) {
	if err := v.prepare(ctx, &hold); err == nil { // TryHold reports an error
		v.expected = &hold
	}
}

// CustomerWallet is like [views.Views.CustomerWallet]. The quick trials of TryHold use the same rows.
func (v *CartView) CustomerWallet(ctx context.Context, tenant, customer string) (wallet *views.Budget, err error) {
	var shared []*knownRows
	if v.expected != nil {
		if shared, err = v.s.recallRows(ctx, v.expected); err != nil {
			return nil, err
		}
	}

	var notFound error
	err = v.s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		reads := newSharedReads(tx.Snapshot(), shared...)
		if v.expected != nil {
			if _, err := v.loadQuickly(tx, reads, v.expected); err != nil {
				return err
			}
		}

		wallet, notFound = v.s.ReadCustomerWallet(reads, tenant, customer)
		if _, rejected := errors.AsType[*ledger.Rejection](notFound); notFound != nil && !rejected {
			return notFound
		}

		v.ownRows, err = reads.keep()
		return err
	})
	if err != nil {
		return nil, db.Rejection(err)
	}
	return wallet, notFound
}

// TryHold returns the reply that a HoldOrder would get. It writes nothing, except to tell other regions of a shortage.
//
// It counts no guess. So each code of the hold must have passed [Store.CheckCodes], or state its terms.
func (v *CartView) TryHold(ctx context.Context, hold ledger.Command) (reply ledger.Reply) {
	if err := v.prepare(ctx, &hold); err != nil {
		return ledger.Reply{Err: err}
	}

	known, err := v.s.recallRows(ctx, &hold)
	if err != nil {
		return ledger.Reply{Err: err}
	}
	if v.ownRows != nil {
		known = append(known, v.ownRows)
	}

	err = v.s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		// Rows of different ages can contradict each other. The exact trial repeats any other error.
		reply, err = v.tryQuickly(tx, known, &hold)
		if err == nil && holdsAll(&hold, &reply) {
			return nil
		}

		reply, err = v.tryExactly(tx, &hold)
		return err
	})
	if err != nil {
		return ledger.Reply{Err: db.Rejection(err)}
	}
	return reply
}

// prepare does what the executors do with a command before its batch.
func (v *CartView) prepare(ctx context.Context, hold *ledger.Command) error {
	*hold = hold.Normalize()
	if r := hold.Validate(); r != nil {
		return r
	}
	return v.s.IdentifyCode(ctx, hold)
}

func (v *CartView) tryQuickly(tx kv.Tx, known []*knownRows, hold *ledger.Command) (ledger.Reply, error) {
	b, err := v.loadQuickly(tx, newSharedReads(tx.Snapshot(), known...), hold)
	if err != nil {
		return ledger.Reply{}, err
	}
	return b.tryHold(hold)
}

// loadQuickly returns the batch of a quick trial, which has issued its reads.
func (v *CartView) loadQuickly(tx kv.Tx, reads *sharedReads, hold *ledger.Command) (*batch, error) {
	keys, tenant, order := v.s.keys, hold.Key.Tenant, hold.Key.Order
	reads.assumeEmpty(keys.OrderPrefix(tenant, order).All())
	reads.assumeEmpty(keys.HistoryOf(tenant, order).All())
	reads.assumeAbsent(keys.Order(tenant, order))

	b := v.s.newDryBatch(sharingTx{dryTx{tx}, reads}, v.s.db.Now(), "")
	if err := b.skipUnlockedGuesses(reads, hold); err != nil {
		return nil, err
	}
	b.predictBuckets(hold)
	return b, b.load(nil, []*ledger.Command{hold})
}

// predictBuckets issues the reads of a hold's budgets, and of the buckets to which this node would route it.
func (b *batch) predictBuckets(hold *ledger.Command) {
	for _, request := range holdRequests([]*ledger.Command{hold}) {
		b.books.PrefetchBudget(request.budget)
		if budget := b.s.hints.of(request.budget).budget; budget != nil {
			b.books.PrefetchBucket(budget.Route(request.key))
		}
	}
}

// skipUnlockedGuesses saves the reads of a shopper's wrong guesses unless they may have reached their limit.
func (b *batch) skipUnlockedGuesses(reads *sharedReads, hold *ledger.Command) error {
	// Nodes of release 0.9.0 mark no locks.
	hasCode := slices.ContainsFunc(hold.Order.Benefits, func(b ledger.CartBenefit) bool { return b.CodeID != "" })
	if !hasCode || !b.hasFormat10() {
		return nil
	}

	subjects := b.s.guesses.Subjects(hold)
	locked, err := b.codes.MayBeLocked(hold.Key.Tenant, subjects)
	if err != nil || locked {
		return err
	}

	for _, subject := range subjects {
		reads.assumeAbsent(b.s.keys.Guesses(hold.Key.Tenant, subject.Hash))
	}
	return nil
}

// holdsAll reports whether each benefit of a hold has got its whole amount.
//
// A wallet of 50.00 gives a new order only 20.00, because 30.00 are on hold. If they are this order's, it gives all 50.00.
func holdsAll(hold *ledger.Command, reply *ledger.Reply) bool {
	if reply.Err != nil {
		return false
	}

	var missing int64
	for _, b := range hold.Order.Benefits {
		missing += b.Amount
	}
	for _, b := range reply.Result.Order.Benefits {
		missing -= b.Leg.Held
	}
	return missing == 0
}

func (v *CartView) tryExactly(tx kv.Tx, hold *ledger.Command) (ledger.Reply, error) {
	b := v.s.newDryBatch(tx, v.s.db.Now(), "")
	for _, benefit := range hold.Order.Benefits {
		b.books.PrefetchAll(benefit.Budget) // a refusal takes all buckets
	}
	if err := b.loadDryRun(hold); err != nil {
		return ledger.Reply{}, err
	}
	if err := b.resumeChecked(new(ledger.ResumeOrder(hold.Key.Tenant, hold.Key.Order))); err != nil {
		return ledger.Reply{}, err
	}

	reply, err := b.tryHold(hold)
	if err != nil {
		return reply, err
	}

	b.saveHints()
	writeDemand(tx, b.demand)
	return reply, nil
}

// tryHold runs a hold in a dry batch that has loaded it.
func (b *batch) tryHold(hold *ledger.Command) (ledger.Reply, error) {
	// A real hold is routed to the bucket in which it confirms the terms of its code.
	for i := range hold.Order.Benefits {
		benefit := &hold.Order.Benefits[i]
		if benefit.Terms == "" {
			continue
		}
		if err := b.loadSteps([]ledger.Command{benefit.Reserve(hold)}); err != nil {
			return ledger.Reply{}, err
		}
	}

	var out Applied
	err := b.run(hold, &out)
	return out.Reply, err
}
