package scan

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// sharesFiles reports whether wallets are archived together. An archived order cannot be refunded, so a store whose small
// wallets used to stay keeps them until its operator decides otherwise.
func (a *Archive) sharesFiles(ctx context.Context) (bool, error) {
	if a.cfg.KeepSmallWallets {
		return false, nil
	}

	possible, err := a.archiver.SharesFiles(ctx)
	if err != nil || !possible {
		return false, err
	}
	if a.cfg.SmallWallets {
		return true, nil
	}

	upgraded, err := a.archiver.PredatesSharedFiles(ctx)
	return err == nil && !upgraded, err
}

// unqueuedBudgets reads a page of the budgets that the archiver's queue of wallets does not cover.
func (a *Archive) unqueuedBudgets(ctx context.Context, from []byte, limit int, filter func(*ledger.Budget) bool) (views.BudgetPage, error) {
	shares, err := a.sharesFiles(ctx)
	if err != nil {
		return views.BudgetPage{}, err
	}
	if shares {
		return a.archiver.Campaigns(ctx, from, limit, filter)
	}
	return a.archiver.AllBudgets(ctx, from, limit, filter)
}

// dueWallets returns the first wallet of each tenant and retention, if it is due.
func (a *Archive) dueWallets(ctx context.Context) ([]schema.QueuedWallet, error) {
	if shares, err := a.sharesFiles(ctx); !shares {
		return nil, err
	}

	heads, err := a.archiver.QueueHeads(ctx)
	return slices.DeleteFunc(heads, func(w schema.QueuedWallet) bool { return !w.Since.Before(a.cutoffFor(w.Retention)) }), err
}

// archiveWallets writes files for the wallets from head on, while they have at least MinEntries to archive together.
func (a *Archive) archiveWallets(ctx context.Context, head schema.QueuedWallet) error {
	queue, cutoff := walletQueue{head.ID.Tenant, head.Retention}, a.cutoffFor(head.Retention)
	if cutoff.Before(a.filling[queue].until) {
		return nil
	}

	retention := cmp.Or(head.Retention, a.cfg.Retention)
	entriesBefore := a.Status().Entries

	var failures error
	for {
		p, alone, err := a.archiver.PlanWallets(ctx, head, cutoff, a.minShared(ctx), a.pace())
		if err != nil {
			return errors.Join(failures, err)
		}

		failures = errors.Join(failures, db.Overlap(ctx, len(alone), 1, func(i int) error {
			_, err := a.archiveBudget(ctx, alone[i], cutoff)
			return ignoreTransient(err)
		}))

		written, err := a.writeFile(ctx, p, retention)

		// Only entries are certain to leave the store, and wallets with files of their own to leave the head of the queue.
		progressed := written && p.Entries() > 0 || len(alone) > 0
		interrupted := err != nil || a.left.paused
		if progressed && !interrupted {
			continue
		}

		if entries := a.Status().Entries - entriesBefore; entries > 0 && !interrupted {
			covered := fillingFile{ledger.Later(head.Since, a.filling[queue].from), p.Until}
			a.filling[queue] = covered.next(entries, retention)
		}
		a.left.note(p, a.cutoffFor(head.Retention))
		return errors.Join(failures, ignoreTransient(err))
	}
}

// minShared returns this node's part of MinEntries, so that wallets leave as soon with many nodes as with one. It is more than
// the entry that a file itself adds.
func (a *Archive) minShared(ctx context.Context) int {
	return max(2, a.cfg.MinEntries*len(db.Owned(ctx))/schema.Partitions)
}
