package privacy

import (
	"context"
	"errors"
	"io/fs"
	"maps"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// attributeFiles is an archive that keeps attributes apart. *files.Files implements it.
type attributeFiles interface {
	DropAttributes(ctx context.Context, name string, drop func(*ledger.Reservation) bool) (dropped int, err error)
}

// errKeepsAttributes stops an erasure, which must not count as complete while an archive may keep the data.
var errKeepsAttributes = errors.New("the archive cannot remove attributes")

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

// surveyFile surveys the orders of a file, and reports whether it has any of the subject.
func (r *run) surveyFile(ctx context.Context, f hints.File) (found bool, err error) {
	err = hints.EachOrder(ctx, r.views.Archive(), f, func(res *ledger.Reservation) error {
		r.rowsLeft--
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

	return r.eachFile(ctx, files, func(f hints.File) (err error) {
		if f.Step != schema.ArchivePlanned {
			_, err = r.surveyFile(ctx, f)
		}
		return err
	})
}

// anonymizeArchive runs after the orders in the store are anonymized, so only a file that is being written can still
// gain their attributes.
func (r *run) anonymizeArchive(ctx context.Context) error {
	files, err := r.findFiles(ctx)
	if err != nil {
		return err
	}
	return r.eachFile(ctx, files, func(f hints.File) error { return r.anonymizeFile(ctx, f) })
}

func (r *run) anonymizeFile(ctx context.Context, f hints.File) error {
	if f.Step == schema.ArchivePlanned {
		r.wait("archive file %d is being written", f.Number)
		r.sweepAgainFrom(r.swept)
		return nil
	}

	if _, err := r.surveyFile(ctx, f); err != nil || r.export != nil {
		return err
	}
	if err := r.dropAttributes(ctx, f.ArchiveFile); err != nil || r.sweeps() {
		return err
	}

	found, err := r.surveyFile(ctx, f)
	if found {
		note(&r.task.Remaining, "archive file "+f.Name()+", whose digest covers its attributes")
	}
	return err
}

func (r *run) dropAttributes(ctx context.Context, f *schema.ArchiveFile) error {
	location, ok := r.views.Archive().(attributeFiles)
	if !ok {
		return errKeepsAttributes
	}

	gone := hints.Set{}
	dropped, err := location.DropAttributes(ctx, f.Name(), func(res *ledger.Reservation) bool {
		selected, _ := r.survey(res)
		drop := len(selected) > 0 || r.erases() && r.names(res)
		if drop {
			gone.AddAttributes(f.Number, res)
		}
		return drop
	})
	if err != nil || dropped == 0 {
		return err
	}

	if err := r.unhintFile(ctx, f, gone); err != nil || r.sweeps() {
		return err
	}
	return r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return r.save(tx, *r.task, uint64(dropped)) })
}

// unhintFile deletes the hints of dropped attributes, except those that the file's orders still need.
func (r *run) unhintFile(ctx context.Context, f *schema.ArchiveFile, gone hints.Set) error {
	needed, whole := hints.Set{}, hints.File{ArchiveFile: f, Prefixes: [][]byte{nil}}
	err := hints.EachOrder(ctx, r.views.Archive(), whole, func(res *ledger.Reservation) error {
		needed.AddAttributes(f.Number, res)
		return nil
	})
	if err != nil {
		return err
	}

	maps.DeleteFunc(gone, func(key string, _ bool) bool { return needed[key] })
	return hints.Delete(ctx, r.db, gone)
}
