package privacy

import (
	"context"
	"errors"
	"io/fs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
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

// eachFile calls visit for the tenant's archive files from the task's cursor on.
func (r *run) eachFile(ctx context.Context, visit func(*schema.ArchiveFile) error) error {
	return r.scan(ctx, []kv.Range{r.keys.ArchiveFiles().All()}, func(rows []kv.KeyValue) error {
		for _, row := range rows {
			f, err := r.keys.ReadArchiveFile(row.Key, row.Value)
			if err != nil {
				return err
			}
			if f.Budget.Tenant != r.task.Tenant {
				continue
			}
			err = fs.ErrNotExist
			if r.views.Archive() != nil {
				err = visit(f)
			}
			if errors.Is(err, fs.ErrNotExist) {
				note(&r.task.Remaining, "archive files that are missing (coffer audit); repeat this once they are back")
			} else if err != nil {
				return views.Unreachable(f, err)
			}
			if err := r.passed(row.Key, fileRows); err != nil {
				return err
			}
		}
		return nil
	})
}

// surveyFile surveys the orders of a file, and reports whether it has any of the subject.
func (r *run) surveyFile(ctx context.Context, f *schema.ArchiveFile) (found bool, err error) {
	file, err := r.views.Archive().Open(ctx, f.Name())
	if err != nil {
		return false, err
	}
	defer file.Close() //nolint:errcheck // it was only read
	var unprefixed schema.Keys
	for o, err := range file.Orders(ctx, nil) {
		if err != nil {
			return false, err
		}
		res, err := unprefixed.DecodeReservationRow(kv.KeyValue(o.Row))
		if err != nil {
			return false, err
		}
		r.rowsLeft--
		if selected, _ := r.survey(res); len(selected) == 0 {
			continue
		}
		found = true
		if err := r.show(Record{Kind: KindOrder, ID: res.Key.Order}); err != nil {
			return false, err
		}
	}
	return found, nil
}

func (r *run) surveyArchive(ctx context.Context) error {
	return r.eachFile(ctx, func(f *schema.ArchiveFile) (err error) {
		if f.Step != schema.ArchivePlanned {
			_, err = r.surveyFile(ctx, f)
		}
		return err
	})
}

// anonymizeArchive runs after the orders in the store are anonymized, so only a file that is being written can still
// gain their attributes.
func (r *run) anonymizeArchive(ctx context.Context) error {
	return r.eachFile(ctx, func(f *schema.ArchiveFile) error {
		if f.Step == schema.ArchivePlanned {
			r.wait("archive file %d is being written", f.Number)
			return nil
		}
		if err := r.dropAttributes(ctx, f); err != nil || r.sweeps() {
			return err
		}
		found, err := r.surveyFile(ctx, f)
		if found && r.erases() {
			note(&r.task.Remaining, "archive file "+f.Name()+", whose digest covers its attributes")
		}
		return err
	})
}

func (r *run) dropAttributes(ctx context.Context, f *schema.ArchiveFile) error {
	if r.export != nil {
		return nil
	}
	location, ok := r.views.Archive().(attributeFiles)
	if !ok {
		return errKeepsAttributes
	}

	dropped, err := location.DropAttributes(ctx, f.Name(), func(res *ledger.Reservation) bool {
		selected, _ := r.survey(res)
		return len(selected) > 0 || r.erases() && r.names(res)
	})
	if err != nil || dropped == 0 || r.sweeps() {
		return err
	}
	return r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return r.save(tx, *r.task, uint64(dropped)) })
}
