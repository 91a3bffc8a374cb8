package archiver

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// sweepRows is the number of reservations scanned per Sweep call.
const sweepRows = 4096

// Sweep scans one page of reservations for rejected orders, which have no ledger entries and so would not otherwise be
// archived. The parameter from is the cursor to start at, or nil for the first page. An order that was rejected
// earlier than cutoffOf(budget) is marked for the budget's next file. Sweep returns the next cursor (nil at the end)
// and the number of rows scanned.
func (a *Archiver) Sweep(ctx context.Context, from []byte, cutoffOf func(*ledger.Budget) time.Time) (next []byte, scanned int, err error) {
	rng := a.keys.Table(schema.TableReservation).All()
	if from != nil {
		rng.Begin = from
	}
	var markers []marker
	err = a.db.Read(ctx, func(r kv.Reader) error {
		next, markers = nil, nil
		rows, more, err := r.Range(rng, kv.RangeOptions{Limit: sweepRows}).Wait()
		if err != nil || len(rows) == 0 {
			return err
		}
		if scanned = len(rows); more {
			next = kv.After(bytes.Clone(rows[len(rows)-1].Key))
		}
		markers, err = a.oldRejections(r, rows, cutoffOf)
		return err
	})
	if err != nil || len(markers) == 0 {
		return next, scanned, err
	}
	return next, scanned, a.markRejections(ctx, markers)
}

// SweepBefore is like Sweep, but reads only the orders that were rejected before about the given time, if the order
// index can list them.
func (a *Archiver) SweepBefore(
	ctx context.Context, from []byte, before time.Time, cutoffOf func(*ledger.Budget) time.Time,
) (next []byte, scanned int, err error) {
	if bytes.HasPrefix(from, a.keys.Table(schema.TableReservation)) { // the cursor is from Sweep
		return a.Sweep(ctx, from, cutoffOf)
	}
	rejected, next, err := a.rejectedBefore(ctx, from, before)
	if errors.Is(err, hints.ErrUnusable) {
		return a.Sweep(ctx, nil, cutoffOf)
	}
	if err != nil {
		return nil, 0, err
	}

	return next, len(rejected), hints.Fetch(ctx, a.db, rejected, func(rows []kv.KeyValue) error {
		var markers []marker
		err := a.db.Read(ctx, func(r kv.Reader) (err error) {
			markers, err = a.oldRejections(r, rows, cutoffOf)
			return err
		})
		if err != nil || len(markers) == 0 {
			return err
		}
		return a.markRejections(ctx, markers)
	})
}

// rejectedBefore reads a page of the hints of rejected orders.
func (a *Archiver) rejectedBefore(ctx context.Context, from []byte, before time.Time) (rejected hints.Set, next []byte, err error) {
	rng := kv.Range{Begin: a.keys.Hints(0), End: a.keys.Hints(schema.RejectionTerm(before) + 1)}
	if from != nil && bytes.Compare(from, rng.End) < 0 {
		rng.Begin = from
	}

	err = hints.Read(ctx, a.db, func(r kv.Reader) error {
		rejected, next = hints.Set{}, nil
		rows, more, err := r.Range(rng, kv.RangeOptions{Limit: sweepRows}).Wait()
		for _, row := range rows {
			key, err := a.keys.ReadHint(row.Key)
			if err != nil {
				return err
			}
			rejected[string(a.keys.Relative(key))] = true
		}
		if more {
			next = kv.After(bytes.Clone(rows[len(rows)-1].Key))
		}
		return err
	})
	return rejected, next, err
}

func (a *Archiver) markRejections(ctx context.Context, markers []marker) error {
	return a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		markerReads := make([]kv.Value, len(markers))
		for i, m := range markers {
			markerReads[i] = tx.Get(m.key)
		}
		for i, m := range markers {
			if _, ok, err := markerReads[i].Wait(); err != nil {
				return err
			} else if !ok { // do not overwrite a marker, which may record that the order is deferred
				a.mark(tx, m)
			}
		}
		return nil
	})
}

// marker is the row that marks a rejected order for its budget's next file.
type marker struct {
	key    schema.Key
	budget *ledger.Budget
}

func (a *Archiver) mark(tx kv.Tx, m marker) {
	tx.Set(m.key, []byte{schema.CodecVersion})
	a.keys.QueueForArchive(tx, nil, m.budget) // a wallet without entries has left the queue
}

// oldRejections finds the orders in rows that were rejected earlier than cutoffOf(budget).
func (a *Archiver) oldRejections(r kv.Reader, rows []kv.KeyValue, cutoffOf func(*ledger.Budget) time.Time) (markers []marker, err error) {
	type rejection struct {
		order  ledger.OrderKey
		budget ledger.BudgetID
		at     time.Time
	}
	var rejections []rejection
	var res ledger.Reservation
	names, budgetReads := schema.Names{}, map[ledger.BudgetID]kv.Value{}
	for _, row := range rows {
		if a.keys.ReadReservation(row, names, &res) != nil {
			continue // the audit reports unreadable rows
		}
		if id, at := rejectedBy(&res); !id.IsZero() {
			if rejections = append(rejections, rejection{res.Key, id, at}); budgetReads[id] == nil {
				budgetReads[id] = r.Get(a.keys.Budget(id))
			}
		}
	}
	budgets := map[ledger.BudgetID]*ledger.Budget{}
	for id, row := range budgetReads {
		b, err := views.AwaitBudget(row, id)
		if schema.IsCorrupt(err) { // the audit reports unreadable rows
			continue
		}
		if err != nil {
			return nil, err
		}
		budgets[id] = b
	}
	for _, o := range rejections {
		if b := budgets[o.budget]; b != nil && o.at.Before(cutoffOf(b)) {
			markers = append(markers, marker{a.keys.LateOrder(o.budget, o.order), b})
		}
	}
	return markers, nil
}

// rejectedBy returns the budget that rejected an order and the time of the order's last receipt. The ID is zero if
// the order has an entry or was not rejected.
func rejectedBy(res *ledger.Reservation) (id ledger.BudgetID, last time.Time) {
	for i := range res.Attempts {
		at := &res.Attempts[i]
		for j := range at.Receipts {
			o := &at.Receipts[j].Outcome
			if o.Seq != 0 {
				return ledger.BudgetID{}, last
			}
			last = ledger.Later(last, o.At)
		}
		if at.State == ledger.StateRejected {
			id = at.Leg.Bucket.Budget
		}
	}
	return id, last
}
