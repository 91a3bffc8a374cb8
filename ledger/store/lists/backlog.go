package lists

import (
	"cmp"
	"context"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/catalog"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
)

// backlog is the work that Follow has to do.
type backlog struct {
	// missing is set if there is no index. backfill is set if blocks that predate the index remain.
	missing, backfill bool
	// hints is set if rows remain that lack their hints.
	hints bool
	// codes is set if codes remain to be backfilled.
	codes bool
	// budgets is the same for the indexes of budgets.
	budgets bool
	sums    sums.Backlog
	charges charges.Backlog
	// cursors holds the index's position in each partition that has unread events.
	cursors []event.Position
}

// backlog finds the pending work in the partitions of ctx. It uses one transaction, so polling an idle index is cheap.
// If a cursor is damaged, it returns the others with that error.
func (x *Lists) backlog(ctx context.Context) (b backlog, err error) {
	err = x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		awaitBuilds := x.readBuilds(tx.Snapshot())
		cursors, missing, err := x.outbox.Lagging(tx, x.keys.IndexCursor, db.Owned(ctx))
		if err != nil || missing {
			b = backlog{missing: missing, cursors: cursors}
			return err
		}

		b, err = awaitBuilds()
		b.cursors = cursors
		return err
	})
	return b, err
}

// readBuilds issues the reads of the backfills' cursors, and returns a function that waits for them.
func (x *Lists) readBuilds(r kv.Reader) func() (backlog, error) {
	awaitSums := x.sums.ReadBacklog(r)
	blocksRow, codesRow := r.Get(x.keys.IndexBackfill()), r.Get(x.keys.CodeBackfill())
	catalogRow, hintsRow := r.Get(x.keys.CatalogBackfill()), r.Get(x.keys.HintBackfill())
	awaitCharges := charges.ReadBacklog(r, x.db)

	return func() (backlog, error) {
		_, lacksBlocks, blocksErr := blocksRow.Wait()
		nextCode, codesStarted, codesErr := codesRow.Wait()
		cataloged, catalogErr := catalog.AwaitComplete(x.db, catalogRow)
		nextHint, hintsStarted, hintsErr := hintsRow.Wait()
		ofSums, sumsErr := awaitSums()
		ofCharges, chargesErr := awaitCharges()

		lacksCodes := !codesStarted || len(nextCode) > 0
		lacksHints := !hintsStarted || len(nextHint) > 0
		return backlog{
			backfill: lacksBlocks, hints: lacksHints, sums: ofSums, charges: ofCharges,
			codes: lacksCodes, budgets: !cataloged,
		}, cmp.Or(blocksErr, codesErr, catalogErr, hintsErr, sumsErr, chargesErr)
	}
}

// buildSteps returns the next step of each build that does not count entries. A step reports whether more remain.
func (x *Lists) buildSteps(b *backlog) (steps []func(context.Context) (bool, error)) {
	steps = append(steps, func(ctx context.Context) (bool, error) { return x.sums.Work(ctx, b.sums) })
	if b.budgets {
		steps = append(steps, func(ctx context.Context) (bool, error) { return catalog.Backfill(ctx, x.db) })
	}
	if b.charges.Backfill {
		steps = append(steps, func(ctx context.Context) (bool, error) { return charges.Backfill(ctx, x.db) })
	}
	if b.hints {
		steps = append(steps, x.backfillHints)
	}
	if b.codes {
		steps = append(steps, x.backfillCodes)
	}
	return steps
}
