package reports

import (
	"context"
	"errors"
	"io/fs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// lookUp asks the order index for the query's stored orders and archive files. stored is nil if all must be read.
func (o *orderReader) lookUp(ctx context.Context) (stored hints.Set, files *hints.Files, err error) {
	if o.q.Budget.IsZero() {
		return nil, hints.AllFiles(o.db), nil
	}

	period := &o.q.Period
	if o.anyAge {
		period = nil
	}
	stored, err = hints.OfBudget(ctx, o.db, o.q.Budget, lists.States, period)
	if err != nil && !errors.Is(err, hints.ErrUnusable) {
		return nil, nil, err
	}

	// Files come second, so that an order that is archived in between is in both results rather than neither.
	files, err = hints.FindFiles(ctx, o.db, []schema.Term{schema.BudgetTerm(o.q.Budget)}, hints.MaxMatches)
	return stored, files, err
}

// readArchive visits the orders of finished files. Those of other files are left to their rows in the store.
func (o *orderReader) readArchive(ctx context.Context, files *hints.Files, stored hints.Set) error {
	o.lastFile = files.Indexed
	return files.Each(ctx, nil, func(f hints.File) error {
		o.lastFile = max(o.lastFile, f.Number)
		if !o.mayBeIn(f) {
			return nil
		}
		if f.Step != schema.ArchiveDone {
			o.unfinished[f.Number] = true
			return o.addLeaving(ctx, f, stored)
		}

		for _, prefix := range f.Prefixes {
			if err := o.readFile(ctx, f.Number, prefix, nil); err != nil {
				return err
			}
		}
		return nil
	})
}

// mayBeIn reports whether a file may have orders that the query selects.
func (o *orderReader) mayBeIn(f hints.File) bool {
	hasBudget := f.Indexed || f.Shared != nil || o.q.matchesID(f.Budget)
	return hasBudget && f.Budget.Tenant == o.q.Tenant && f.Until.After(o.q.From)
}

// addLeaving adds the orders of an unfinished file to stored, because some may have left the index already.
func (o *orderReader) addLeaving(ctx context.Context, f hints.File, stored hints.Set) error {
	if stored == nil || f.Step != schema.ArchiveCut {
		return nil
	}

	err := fs.ErrNotExist
	if location := o.views.Archive(); location != nil {
		err = hints.EachOrder(ctx, location, f, func(res *ledger.Reservation) error {
			if o.relevant(res) {
				stored.Add(res.Key)
			}
			return nil
		})
	}
	if err != nil {
		return views.Unreachable(f.ArchiveFile, err)
	}
	return nil
}
