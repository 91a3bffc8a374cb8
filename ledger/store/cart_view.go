package store

import (
	"context"
	"errors"
	"maps"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// A view of a cart tries the cart's hold in a batch that writes nothing, so the ledger's own rules decide it.
//
// The quick trial of cart_quick.go reads only the shopper's counters and wallets, and says yes only if each benefit would get
// its whole amount. The exact trial reads everything, and runs the whole command. It decides every refusal, and every
// amount that the order's own hold could raise.

// CartView tries the holds of one view of a cart. It is not safe for concurrent use.
type CartView struct {
	s *Store
	// expected is the argument of Expect, or nil.
	expected *ledger.Command
	// ownRows holds what CustomerWallet has read, by key.
	ownRows map[string]kv.Value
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
func (v *CartView) CustomerWallet(ctx context.Context, tenant, customer, currency string) (wallet *views.Budget, err error) {
	var shared *recalled
	if v.expected != nil {
		if shared, err = v.s.recallFor(ctx, v.expected); err != nil {
			return nil, err
		}
	}

	var rejection error
	err = v.s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		reads := newSharedReads(tx.Snapshot())
		if shared != nil {
			if err := v.s.newQuickTrial(sharingTx{tx, reads}, v.expected, shared).prefetch(); err != nil {
				return err
			}
		}

		wallet, rejection = v.s.ReadCustomerWallet(reads, tenant, customer, currency)
		if _, rejected := errors.AsType[*ledger.Rejection](rejection); !rejected && rejection != nil {
			return rejection
		}

		v.ownRows, err = reads.copyValues()
		return err
	})
	if err != nil {
		return nil, db.Rejection(err)
	}
	return wallet, rejection
}

// TryHold returns the reply that a HoldOrder would get. It writes nothing, except to tell other regions of a shortage.
//
// It counts no guess. So each code of the hold must have passed [Store.CheckCodes], or state its terms.
func (v *CartView) TryHold(ctx context.Context, hold ledger.Command) (reply ledger.Reply) {
	if err := v.prepare(ctx, &hold); err != nil {
		return ledger.Reply{Err: err}
	}

	shared, err := v.s.recallFor(ctx, &hold)
	if err != nil {
		return ledger.Reply{Err: err}
	}

	err = v.s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		if shared != nil && v.passesQuickly(tx, &hold, shared) {
			reply = ledger.Reply{Result: wholeResult(&hold)}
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

// FundsForAnyone returns what each of some campaigns had within the last second, if it was open and no limit could keep its
// funds from a shopper.
func (v *CartView) FundsForAnyone(ctx context.Context, tenant string, campaigns []string) (map[string]int64, error) {
	now := v.s.db.Now()

	// The reads of all memories run at once.
	memories := make([]*memory, len(campaigns))
	for i, name := range campaigns {
		memories[i] = v.s.recall(ctx, memoryKey{tenant: tenant, campaign: ledger.ParseBudget(tenant, name)}, now)
	}

	funds := map[string]int64{}
	for i, m := range memories {
		if err := m.await(ctx); err != nil {
			return nil, err
		}
		if m.campaign != nil && m.campaign.State == ledger.BudgetOpen && len(m.limits) == 0 {
			funds[campaigns[i]] = m.funds
		}
	}
	return funds, nil
}

// prepare does what the executors do with a command before its batch.
func (v *CartView) prepare(ctx context.Context, hold *ledger.Command) error {
	*hold = hold.Normalize()
	if r := hold.Validate(); r != nil {
		return r
	}
	return v.s.IdentifyCode(ctx, hold)
}

// passesQuickly reports whether the quick trial says yes. After an error it says no, and the exact trial repeats the error.
func (v *CartView) passesQuickly(tx kv.Tx, hold *ledger.Command, shared *recalled) bool {
	reads := newSharedReads(tx.Snapshot())
	maps.Copy(reads.values, v.ownRows)

	passes, err := v.s.newQuickTrial(sharingTx{tx, reads}, hold, shared).passes(tx.Snapshot())
	return passes && err == nil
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

	// A real hold is routed to the bucket in which it confirms the terms of its code.
	var confirming []ledger.Command
	for _, benefit := range hold.Order.Benefits {
		if benefit.Terms != "" {
			confirming = append(confirming, benefit.Reserve(hold))
		}
	}
	if err := b.loadSteps(confirming); err != nil {
		return ledger.Reply{}, err
	}

	var out Applied
	if err := b.run(hold, &out); err != nil {
		return ledger.Reply{}, err
	}

	b.saveHints()
	writeDemand(tx, b.demand)
	return out.Reply, nil
}
