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
	readBuilds := x.readBuilds
	if !db.OwnsRest(ctx) {
		readBuilds = x.readSharedBuilds
	}

	err = x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		awaitBuilds := readBuilds(tx.Snapshot())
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

// readSharedBuilds issues the reads that a node needs although another runs the backfills, and returns a function that waits
// for them. Each node totals its own charges, and must learn when the indexes of budgets start over.
func (x *Lists) readSharedBuilds(r kv.Reader) func() (backlog, error) {
	catalogRow, awaitCharges := r.Get(x.keys.CatalogBackfill()), charges.ReadBacklog(r, x.db)

	return func() (backlog, error) {
		cataloged, catalogErr := catalog.AwaitComplete(x.db, catalogRow)
		ofCharges, chargesErr := awaitCharges()
		return backlog{budgets: !cataloged, charges: ofCharges}, cmp.Or(catalogErr, chargesErr)
	}
}

// readBuilds is like readSharedBuilds for the cursors of all backfills.
func (x *Lists) readBuilds(r kv.Reader) func() (backlog, error) {
	awaitShared, awaitSums := x.readSharedBuilds(r), x.sums.ReadBacklog(r)
	blocksRow, codesRow, hintsRow := r.Get(x.keys.IndexBackfill()), r.Get(x.keys.CodeBackfill()), r.Get(x.keys.HintBackfill())

	return func() (backlog, error) {
		b, sharedErr := awaitShared()
		_, lacksBlocks, blocksErr := blocksRow.Wait()
		nextCode, codesStarted, codesErr := codesRow.Wait()
		nextHint, hintsStarted, hintsErr := hintsRow.Wait()
		ofSums, sumsErr := awaitSums()

		b.backfill, b.sums = lacksBlocks, ofSums
		b.codes = !codesStarted || len(nextCode) > 0
		b.hints = !hintsStarted || len(nextHint) > 0
		return b, cmp.Or(sharedErr, blocksErr, codesErr, hintsErr, sumsErr)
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
