package reconciler

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// UseArchive lets the reconciler read archived orders. Call it before any other method.
func (r *Reconciler) UseArchive(v *views.Views) { r.views = v }

// archivedRows holds an order's archived rows. They are immutable, so they are read outside transactions.
type archivedRows struct {
	reservations []ledger.Reservation
	facts        []fact.Row
}

// archiveFiles returns the numbers of the archive files that contain the order's benefits.
func (o *order) archiveFiles() (numbers []uint64) {
	for i := range o.Reservations {
		if n := o.Reservations[i].Archive; n != 0 && !slices.Contains(numbers, n) {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// archivedToCompare returns o if the order is archived and must be compared again, and nil otherwise. An archived order
// is compared again if the imported order file lists it (inFile), if it has an open case, or if it changed after it was
// archived.
func (r *Reconciler) archivedToCompare(tx kv.Reader, o *order, inFile bool) (*order, error) {
	files := o.archiveFiles()
	switch {
	case len(files) == 0 || r.views == nil:
		return nil, nil
	case inFile || len(o.Open) > 0:
		return o, nil
	case o.Changed().IsZero():
		return nil, nil
	}
	k := r.keys.ArchiveFile(slices.Max(files))
	raw, err := db.RequireRow(tx.Get(k), "archive file record")
	if err != nil {
		return nil, err
	}
	if f, err := r.keys.ReadArchiveFile(k, raw); err != nil || o.Changed().Before(f.Until) {
		return nil, err
	}
	return o, nil
}

// compareArchived reads an order's archived rows, compares the whole order and updates its cases. An unreadable file is
// reported in res.Err.
func (r *Reconciler) compareArchived(ctx context.Context, o *order, opts Look, res *Result) (err error) {
	archived, err := r.readArchived(ctx, o)
	if err != nil {
		res.Err = err
		return ctx.Err()
	}
	opts.archived = archived
	o.restore(archived)
	if err := r.db.Read(ctx, func(tx kv.Reader) error { return r.loadWallets(tx, o, opts.Files[res.Key]) }); err != nil {
		return err
	}
	v := o.compare(r.db.Now(), opts, opts.Files[res.Key])
	v.report(res)
	if v.needsWrite(o.Open) {
		res.Opened, err = r.changeCases(ctx, res.Key, opts)
	}
	return err
}

func (r *Reconciler) readArchived(ctx context.Context, o *order) (*archivedRows, error) {
	reader := r.views.ReadArchive()
	defer reader.Close()
	var unprefixed schema.Keys
	archived := &archivedRows{}
	for _, number := range o.archiveFiles() {
		file, err := reader.File(ctx, number)
		if err != nil {
			return nil, err
		}
		for row, err := range file.Orders(ctx, unprefixed.OrderPrefix(o.Tenant, o.ID)) {
			if err != nil {
				return nil, fmt.Errorf("read file %d of the archive: %w", number, err)
			}
			row = row.Clone()
			res, err := unprefixed.DecodeReservationRow(kv.KeyValue(row.Row))
			if err != nil {
				return nil, err
			}
			res.Archive = number
			archived.reservations = append(archived.reservations, *res)
			for _, relatedRow := range row.More {
				if unprefixed.IsAllocation(relatedRow.Key) {
					continue
				}
				f, err := unprefixed.DecodeFactRow(kv.KeyValue(relatedRow))
				if err != nil {
					return nil, err
				}
				archived.facts = append(archived.facts, f)
			}
		}
	}
	return archived, nil
}

// restore replaces the order's stubs (the placeholders left by archiving) with its archived rows. It does nothing if
// rows is nil.
func (o *order) restore(rows *archivedRows) {
	if rows == nil {
		return
	}
	for i := range o.Reservations {
		stub := &o.Reservations[i]
		if j := slices.IndexFunc(rows.reservations, func(res ledger.Reservation) bool { return res.Key == stub.Key && res.Archive == stub.Archive }); j >= 0 {
			*stub = rows.reservations[j]
		}
	}
	for _, f := range rows.facts {
		if !slices.ContainsFunc(o.Facts, func(g fact.Row) bool { return g.ID == f.ID }) {
			o.Facts = append(o.Facts, f)
		}
	}
}

// lacksArchivedRows reports whether the order has an archived benefit that was not restored.
func (o *order) lacksArchivedRows() bool {
	return slices.ContainsFunc(o.Reservations, func(r ledger.Reservation) bool { return r.Archive != 0 && len(r.Attempts) == 0 })
}
