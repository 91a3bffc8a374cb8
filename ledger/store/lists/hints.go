package lists

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// backfillHintRows is the number of rows per transaction of backfillHints.
const backfillHintRows = 256

// hintedTable is a table that the backfill visits. visit reports whether it has written anything. It ignores index
// entries, and rows that the audit reports.
type hintedTable struct {
	name  string
	visit func(k *schema.Keys, tx kv.Tx, row kv.KeyValue) bool
}

// hintedTables is in key order.
var hintedTables = []hintedTable{
	{schema.TableFact, hintText(schema.Facts)},
	{schema.TableOutbox, stripPointer},
	{schema.TableReservation, func(k *schema.Keys, tx kv.Tx, row kv.KeyValue) bool {
		res, err := k.DecodeReservationRow(row)
		return err == nil && hint(k, tx, row, schema.ReservationTerms(res))
	}},
	{schema.TableCount, func(k *schema.Keys, tx kv.Tx, row kv.KeyValue) bool {
		return hint(k, tx, row, k.CounterTerms(row.Key))
	}},
	{schema.TablePastUse, func(k *schema.Keys, tx kv.Tx, row kv.KeyValue) bool {
		counter, _, err := k.ReadPastUse(row)
		return err == nil && hint(k, tx, row, k.CounterTerms(counter))
	}},
	{schema.TableCode, hintText(schema.Codes)},
	{schema.TablePayment, hintText(schema.Payments)},
	{schema.TableOrder, hintText(schema.Orders)},
	{schema.TableActivity, hintText(schema.Activities)},
}

func hint(k *schema.Keys, tx kv.Tx, row kv.KeyValue, terms []schema.Term) bool {
	k.Rehint(tx, row.Key, nil, terms)
	return len(terms) > 0
}

func hintText[R any](t *schema.Table[R]) func(*schema.Keys, kv.Tx, kv.KeyValue) bool {
	return func(k *schema.Keys, tx kv.Tx, row kv.KeyValue) bool {
		r, err := t.Decode(k, row)
		return err == nil && hint(k, tx, row, t.TextTerms(r))
	}
}

// backfillHints writes the hints of some rows that predate the index or store format 5, and reports whether more remain.
func (x *Lists) backfillHints(ctx context.Context) (more bool, err error) {
	err = x.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		more = false
		followed, cursor := tx.Get(x.keys.IndexCursor(0)), tx.Get(x.keys.HintBackfill())
		if _, ok, err := followed.Wait(); err != nil || !ok { // without a follower, later rows would get no hints
			return err
		}
		from, started, err := cursor.Wait()
		if err != nil || started && len(from) == 0 {
			return err
		}

		next, err := x.hintPage(tx, x.keys.Absolute(from), db.BatchSize(ctx, backfillHintRows))
		more = next != nil
		tx.Set(x.keys.HintBackfill(), next)
		return err
	})
	return more, err
}

// hintPage visits up to limit rows from a key on, and returns the relative key to continue at, or nil at the end.
func (x *Lists) hintPage(tx kv.Tx, from []byte, limit int) (next []byte, err error) {
	for i, t := range hintedTables {
		rng := x.keys.Table(t.name).All()
		if bytes.Compare(from, rng.End) >= 0 {
			continue
		}
		if bytes.Compare(from, rng.Begin) > 0 {
			rng.Begin = from
		}

		rows, more, err := tx.Snapshot().Range(rng, kv.RangeOptions{Limit: limit}).Wait()
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			// The conflict keeps a concurrent erasure or trim from being undone. A counter may be too busy for one.
			if t.visit(x.keys, tx, row) && t.name != schema.TableCount {
				tx.AddReadConflict(kv.KeyRange(row.Key))
			}
		}

		if more {
			return x.keys.Relative(kv.After(rows[len(rows)-1].Key)), nil
		}
		return x.firstRowOf(tx.Snapshot(), hintedTables[i+1:])
	}
	return nil, nil
}

// firstRowOf returns the relative key of the first row in some tables, or nil.
func (x *Lists) firstRowOf(r kv.Reader, tables []hintedTable) ([]byte, error) {
	firsts, err := db.Gather(r, tables, func(r kv.Reader, t hintedTable) ([]kv.KeyValue, error) {
		rows, _, err := r.Range(x.keys.Table(t.name).All(), kv.RangeOptions{Limit: 1}).Wait()
		return rows, err
	})
	if rows := slices.Concat(firsts...); len(rows) > 0 {
		return x.keys.Relative(rows[0].Key), nil
	}
	return nil, err
}

// hintAttempt files a new attempt by its day, and by the attributes that a search for their folded form would miss.
func (x indexer) hintAttempt(tx kv.Tx, key ledger.OrderKey, a *ledger.Attempt) {
	personal := func(at ledger.Attribute) bool { return at.Personal(nil) }
	if !slices.ContainsFunc(a.Attributes, personal) {
		return
	}

	terms := make([]schema.Term, 0, 1+ledger.MaxAttributes)
	if x.byDay {
		terms = append(terms, schema.DayTerm(key.Tenant, a.Created))
	}
	for _, at := range a.Attributes {
		folded := ledger.Attribute{Name: at.Name, Value: schema.Folded(at.Value)}
		if personal(at) && folded != at {
			terms = append(terms, schema.AttributeTerm(key.Tenant, folded))
		}
	}
	if len(terms) > 0 {
		x.keys.Rehint(tx, x.keys.Reservation(key), nil, terms)
	}
}

// stripPointers starts to remove the attributes from the pointers of a page. It reads them again, so as not to bring
// back one that was trimmed.
func (x *Lists) stripPointers(tx kv.Tx, page *outbox.BlockPage) (finish func() error) {
	var keys [][]byte
	var reads []kv.Value
	for i, pointer := range page.Pointers {
		if schema.HasAttributes(pointer) {
			key := x.keys.PointersFrom(page.Ends[i]).Begin
			keys, reads = append(keys, key), append(reads, tx.Get(key))
		}
	}

	return func() error {
		for i, read := range reads {
			value, _, err := read.Wait()
			if err != nil {
				return err
			}
			stripPointer(x.keys, tx, kv.KeyValue{Key: keys[i], Value: value})
		}
		return nil
	}
}

func stripPointer(_ *schema.Keys, tx kv.Tx, row kv.KeyValue) bool {
	bucket, first, err := schema.DecodePointer(row.Value)
	if err != nil || !schema.HasAttributes(row.Value) {
		return false
	}
	tx.Set(row.Key, schema.EncodePointer(bucket, first))
	return true
}
