package privacy

import (
	"context"
	"errors"
	"io/fs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// fileRows is the number of rows that opening a file counts as.
const fileRows = 1000

// findFiles looks up the archived orders that the run selects.
func (r *run) findFiles(ctx context.Context) (*hints.Files, error) {
	terms := r.orderTerms()
	if terms == nil {
		return hints.AllFiles(r.db), nil
	}
	return hints.FindFiles(ctx, r.db, terms, hints.MaxMatches)
}

// eachFile calls visit for the tenant's among some archive files, from the task's cursor on.
func (r *run) eachFile(ctx context.Context, files *hints.Files, visit func(hints.File) error) error {
	return files.Each(ctx, r.task.Cursor, func(f hints.File) error {
		if err := r.visitFile(f, visit); err != nil || f.Budget.Tenant != r.task.Tenant {
			return err
		}
		return r.passed(r.keys.ArchiveFile(f.Number), fileRows)
	})
}

// visitFile calls visit if a file is the tenant's, and notes if it is missing.
func (r *run) visitFile(f hints.File, visit func(hints.File) error) error {
	if f.Budget.Tenant != r.task.Tenant {
		return nil
	}

	err := fs.ErrNotExist
	if r.views.Archive() != nil {
		err = visit(f)
	}
	if errors.Is(err, fs.ErrNotExist) {
		note(&r.task.Remaining, "archive files that are missing (coffer audit); repeat this once they are back")
	} else if err != nil {
		return views.Unreachable(f.ArchiveFile, err)
	}
	return nil
}

// filter chooses among the reservations of a file.
type filter func(*ledger.Reservation) bool

func everyOrder(*ledger.Reservation) bool { return true }

// surveyFile surveys some orders of a file, and reports whether the run selects any.
func (r *run) surveyFile(ctx context.Context, f hints.File, among filter) (found bool, err error) {
	err = hints.EachOrder(ctx, r.views.Archive(), f, func(res *ledger.Reservation) error {
		r.rowsLeft--
		if !among(res) {
			return nil
		}
		if selected, _ := r.survey(res); len(selected) == 0 {
			return nil
		}
		found = true
		return r.show(Record{Kind: KindOrder, ID: res.Key.Order})
	})
	if err != nil {
		return false, err
	}
	return found, r.keepCounters(ctx)
}

func (r *run) surveyArchive(ctx context.Context) error {
	files, err := r.findFiles(ctx)
	if err != nil {
		return err
	}

	return r.eachFile(ctx, files, func(f hints.File) error {
		if f.Step == schema.ArchivePlanned {
			return nil
		}
		if _, err := r.surveyFile(ctx, f, everyOrder); err != nil {
			return err
		}
		return r.followOrders(ctx)
	})
}

// anonymizeArchive runs after the orders in the store are anonymized, so only a file that is being written can still
// gain their attributes.
func (r *run) anonymizeArchive(ctx context.Context) error {
	if err := r.noteNextFile(ctx); err != nil {
		return err
	}

	files, err := r.findFiles(ctx)
	if err != nil {
		return err
	}
	err = r.eachFile(ctx, files, func(f hints.File) error { return r.anonymizeFile(ctx, f) })
	if err != nil || r.sweeps() {
		return err
	}
	return r.noteSuperseded(ctx)
}

// noteNextFile records from which file on the run need not wait. In a busy cluster, some file is always being written.
func (r *run) noteNextFile(ctx context.Context) error {
	if r.task.CleanFrom != 0 {
		return nil
	}

	return r.db.Read(ctx, func(rd kv.Reader) error {
		rows, _, err := rd.Range(r.keys.ArchiveFiles().All(), kv.RangeOptions{Limit: 1, Reverse: true}).Wait()
		if err != nil || len(rows) == 0 {
			return err
		}

		newest, err := r.keys.ReadArchiveFile(rows[0].Key, rows[0].Value)
		if err == nil {
			r.task.CleanFrom = newest.Number + 1
		}
		return err
	})
}

func (r *run) anonymizeFile(ctx context.Context, f hints.File) error {
	if f.Step == schema.ArchivePlanned {
		if isClean := r.task.CleanFrom != 0 && f.Number >= r.task.CleanFrom; isClean {
			return nil
		}

		r.wait("archive file %d is being written", f.Number)
		r.sweepAgainFrom(r.swept)
		return nil
	}

	if _, err := r.surveyFile(ctx, f, everyOrder); err != nil {
		return err
	}
	if err := r.followOrders(ctx); err != nil || r.export != nil {
		return err
	}
	return r.editFile(ctx, f, everyOrder)
}
