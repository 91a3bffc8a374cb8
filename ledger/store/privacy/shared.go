package privacy

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// firstSample is the number of orders with a value among which the search for somebody else's begins.
const firstSample = 8

// findShared finds out which values other orders have too.
func (r *run) findShared(ctx context.Context) error {
	err := hints.ErrUnusable
	if len(r.task.Cursor) == 0 { // only a scan leaves a cursor
		err = r.sampleValues(ctx)
	}
	if !errors.Is(err, hints.ErrUnusable) {
		return err
	}

	mark := func(rows []kv.KeyValue) error {
		r.markOthersIn(rows)
		return r.passed(rows[len(rows)-1].Key, len(rows))
	}

	// Reservations, the records of files and the rows of orders sort in this sequence, so one cursor serves all.
	if err := r.scan(ctx, r.keys.TenantReservations(r.task.Tenant), mark); err != nil {
		return err
	}
	if err := r.eachFile(ctx, hints.AllFiles(r.db), func(f hints.File) error { return r.markOthersInFile(ctx, f) }); err != nil {
		return err
	}
	return r.scan(ctx, slotted(schema.TableOrder)(r.keys, r.task.Tenant), mark)
}

// sampleValues reads ever more orders with each value, until one is somebody else's or none is left.
func (r *run) sampleValues(ctx context.Context) error {
	unindexed, err := r.unindexed(ctx)
	if err == nil {
		err = r.markOthersAmong(ctx, unindexed)
	}

	for i := range r.task.Values {
		v := &r.task.Values[i]
		for size, more := firstSample, true; err == nil && more && !v.Shared; size *= firstSample {
			more, err = r.sample(ctx, v, size)
		}
	}
	return err
}

func (r *run) sample(ctx context.Context, v *schema.PersonalValue, size int) (more bool, err error) {
	if size >= hints.MaxMatches {
		return false, hints.ErrUnusable
	}
	stored, more, err := hints.WithAttribute(ctx, r.db, r.task.Tenant, v.Attribute, size)
	if err == nil {
		err = r.markOthersAmong(ctx, stored)
	}
	if err != nil || v.Shared {
		return false, err
	}

	files, err := hints.FindFiles(ctx, r.db, []schema.Term{schema.AttributeTerm(r.task.Tenant, v.Attribute)}, size)
	if err != nil {
		return false, err
	}
	return more || files.More, files.Each(ctx, nil, func(f hints.File) error {
		if v.Shared || r.compared[f.Number] {
			return nil
		}
		return r.visitFile(f, func(f hints.File) error { return r.markOthersInFile(ctx, f) })
	})
}

func (r *run) markOthersAmong(ctx context.Context, keys hints.Set) error {
	return hints.Fetch(ctx, r.db, keys, func(rows []kv.KeyValue) error {
		r.markOthersIn(hints.Existing(rows))
		return nil
	})
}

func (r *run) markOthersIn(rows []kv.KeyValue) {
	for _, row := range rows {
		if res, err := hints.Decode(r.keys, row); err == nil { // the audit reports unreadable rows
			r.markOthers(res)
		}
	}
}

func (r *run) markOthersInFile(ctx context.Context, f hints.File) error {
	if f.Step < schema.ArchiveCut { // its orders are still in the store
		return nil
	}

	if r.compared == nil {
		r.compared = map[uint64]bool{}
	}
	r.compared[f.Number] = !f.Indexed
	return hints.EachOrder(ctx, r.views.Archive(), f, func(res *ledger.Reservation) error {
		r.markOthers(res)
		return nil
	})
}

// markOthers records the attributes of the attempts that are not the subject's.
func (r *run) markOthers(res *ledger.Reservation) {
	named := r.names(res) || r.isGuest(res)
	for i := range res.Attempts {
		if a := &res.Attempts[i]; !named || namesAnother(a.Attributes, r.subjectIn(a)) {
			r.markShared(a.Attributes)
		}
	}
}
