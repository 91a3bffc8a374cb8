package store

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// This file prepares the settlements that state a charge's total.

// maxMerges bounds the chain of merged wallets that a total follows.
const maxMerges = 64

// resolveTotal returns the total c as the ledger decides it: for the store's format, its attempt and its wallet.
func (b *batch) resolveTotal(c *ledger.Command, row *rows.Row) (*ledger.Command, error) {
	if b.s.db.KnownFormat() < schema.Format11 {
		if plain := c.AsPlainSettlement(&row.Value); plain != nil {
			return plain, nil
		}
		if err := b.s.db.Require(b.tx, schema.Format11, "a total that does not end a live hold"); err != nil {
			return nil, err
		}
	}

	resolved := *row.Value.Retarget(c)
	if err := b.followMerges(&resolved, row.Value.Attempt(resolved.Attempt)); err != nil {
		return nil, err
	}
	if resolved.Op != ledger.OpCharge {
		return &resolved, nil
	}

	wallet, err := b.books.Budget(resolved.Budget)
	if err != nil || wallet == nil {
		return &resolved, err
	}

	limits, err := b.usage.Active(wallet)
	resolved.Attributes = limits.Complete(resolved.Attributes)
	return &resolved, err
}

// followMerges replaces the wallet that c names with its successors, until it is that of the attempt, which may be nil, or is
// not merged. The batch owns each successor, as it does for any charge of a merged wallet.
func (b *batch) followMerges(c *ledger.Command, a *ledger.Attempt) error {
	if c.Budget.IsZero() || c.Op != ledger.OpCharge && !hasBucket(a) {
		return nil
	}

	for range maxMerges {
		if hasBucket(a) && a.Leg.Bucket.Budget == c.Budget {
			return nil
		}

		wallet, err := b.books.Budget(c.Budget)
		if err != nil || wallet == nil || wallet.State != ledger.BudgetClosed || wallet.Kind != ledger.KindWallet {
			return err
		}

		bucket, err := b.books.Bucket(ledger.BucketID{Budget: c.Budget})
		if err != nil || bucket.Value.MergedInto().IsZero() {
			return err
		}

		c.Budget = bucket.Value.MergedInto()
		if err := b.books.Own(ledger.BucketID{Budget: c.Budget}); err != nil {
			return err
		}
	}
	return nil
}

// planTotals issues the reads that totals need to correct a billed charge, which only its row tells. It returns cmds with the
// charges that totals open in place of those totals, for the rest of the plan.
func (b *batch) planTotals(cmds []*ledger.Command) []*ledger.Command {
	isTotal := func(c *ledger.Command) bool { return c.Stage > ledger.StageRunning }
	if !slices.ContainsFunc(cmds, isTotal) {
		return cmds
	}

	cmds = slices.Clone(cmds)
	for i, c := range cmds {
		if !isTotal(c) {
			continue
		}

		row := b.rows.Reservation(c.Key)
		cmds[i] = row.Retarget(c)

		a := row.Attempt(cmds[i].Attempt)
		if a.IsBilledPlainly() {
			b.rows.PrefetchCorrection(c.Key)
		}
		if a != nil && a.Paid() {
			b.review.PrefetchTotal(cmds[i])
		}
	}
	return cmds
}
