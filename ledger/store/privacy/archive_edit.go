package privacy

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// errKeepsAttributes stops an erasure, which must not count as complete while an archive may keep the data.
var errKeepsAttributes = errors.New("the archive cannot remove attributes")

// editFile anonymizes some orders of a file, and deletes the hints of the attributes that they lose.
//
// The file and the store cannot change together. Once the file has changed, nothing tells which hints it had, so an
// erasure deletes them first. The subject's own go last, because they lead an interrupted erasure back to the file.
func (r *run) editFile(ctx context.Context, f hints.File, among filter) error {
	location := r.views.Archive()
	if location == nil {
		return errKeepsAttributes
	}

	// gone collects the hints of the orders that change. The dry run of forgetTotals fills it.
	gone := hints.Set{}
	anonymize := func(res *ledger.Reservation) bool { return among(res) && r.anonymizeArchived(f, res, gone) }
	if err := r.forgetTotals(ctx, location, f, anonymize); err != nil {
		return err
	}
	if r.erases() {
		if err := r.prepareEdit(ctx, f, anonymize, gone); err != nil {
			return err
		}
	}

	edited, err := location.EditAttributes(ctx, f.Name(), anonymize)
	if err != nil {
		return err
	}
	if err := charges.MarkEdit(ctx, r.db, f.ArchiveFile, false); err != nil {
		return err
	}
	if edited > 0 {
		if err := r.countEdit(ctx, edited); err != nil {
			return err
		}
	}
	if err := r.unhintFile(ctx, f, gone, nil); err != nil || r.sweeps() {
		return err
	}

	found, err := r.surveyFile(ctx, f, among)
	if found {
		note(&r.task.Remaining, "archive file "+f.Name()+", whose digest covers its attributes")
	}
	return err
}

// anonymizeArchived reports whether it has changed a reservation, and then adds its former hints to gone.
func (r *run) anonymizeArchived(f hints.File, res *ledger.Reservation, gone hints.Set) bool {
	before := ledger.Reservation{Key: res.Key, Attempts: slices.Clone(res.Attempts)}
	selected, _ := r.survey(res)
	changed := r.anonymizeAttempts(res, selected)
	if changed {
		gone.AddAttributes(f.Number, &before)
	}
	return changed
}

// forgetTotals makes a dry run of an edit, and deletes the totals of wallets that the edit will outdate.
func (r *run) forgetTotals(ctx context.Context, location archive.Files, f hints.File, anonymize filter) error {
	outdated := map[charges.Leaf]bool{}
	_, err := location.EditAttributes(ctx, f.Name(), func(res *ledger.Reservation) bool {
		if anonymize(res) {
			for _, leaf := range charges.LeavesOf(res) {
				outdated[leaf] = true
			}
		}
		return false
	})
	if err != nil || len(outdated) == 0 {
		return err
	}
	if err := charges.MarkEdit(ctx, r.db, f.ArchiveFile, true); err != nil {
		return err
	}

	for leaves := range slices.Chunk(slices.Collect(maps.Keys(outdated)), db.BatchSize(ctx, changesPerTx)) {
		err := r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return charges.Forget(tx, tx, r.db, leaves) })
		if err != nil {
			return err
		}
	}
	return nil
}

// prepareEdit does what a crash after the edit would make impossible: it stores the values that the file has taught the
// task, and deletes their hints. It leaves the subject's hints, and adds them to gone.
func (r *run) prepareEdit(ctx context.Context, f hints.File, anonymize filter, gone hints.Set) error {
	own, err := hints.InFile(ctx, r.db, schema.AttributeTerm(r.task.Tenant, r.subject()), f.Number)
	if err != nil {
		return err
	}
	others := maps.Clone(gone)
	maps.DeleteFunc(others, func(key string, _ bool) bool { return own[key] })
	maps.Copy(gone, own)
	if len(others) == 0 {
		return nil
	}

	err = r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error { return r.save(tx, *r.task, 0) })
	if err != nil {
		return err
	}
	return r.unhintFile(ctx, f, others, anonymize)
}

// countEdit also stops an indexer that has read the file before the edit, and would bring its hints back.
func (r *run) countEdit(ctx context.Context, orders int) error {
	return r.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		if r.writesHints() {
			tx.Add(r.keys.FileEdits(), schema.One)
		}
		if r.sweeps() {
			return nil
		}
		return r.save(tx, *r.task, uint64(orders))
	})
}

// unhintFile deletes hints, except those that the file's orders need after a pending edit, which may be nil.
func (r *run) unhintFile(ctx context.Context, f hints.File, gone hints.Set, pending filter) error {
	if len(gone) == 0 {
		return nil
	}

	needed, whole := hints.Set{}, hints.File{ArchiveFile: f.ArchiveFile, Prefixes: [][]byte{nil}}
	err := hints.EachOrder(ctx, r.views.Archive(), whole, func(res *ledger.Reservation) error {
		if pending != nil {
			pending(res)
		}
		needed.AddAttributes(f.Number, res)
		return nil
	})
	if err != nil {
		return err
	}

	maps.DeleteFunc(gone, func(key string, _ bool) bool { return needed[key] })
	return hints.Delete(ctx, r.db, gone)
}
