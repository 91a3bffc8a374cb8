package views

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Budget returns a consistent snapshot of a budget and its buckets. A wallet's balances exclude expired grants.
func (s *Views) Budget(ctx context.Context, id ledger.BudgetID) (*Budget, error) {
	return s.budget(ctx, id, nextGrants)
}

func (s *Views) budget(ctx context.Context, id ledger.BudgetID, detail grantDetail) (*Budget, error) {
	var view *Budget
	err := s.db.Read(ctx, func(r kv.Reader) error {
		budgetRow := r.Get(s.keys.Budget(id))
		rows := r.Range(s.keys.BucketsOf(id), kv.RangeOptions{})
		var codes kv.Rows
		if detail == allGrants {
			codes = r.Range(s.keys.CodesOf(id, coupon.GiftCard).All(), kv.RangeOptions{Limit: 1})
		}

		var err error
		view, err = s.awaitCurrent(r, id, budgetRow, rows, detail)
		if err != nil || codes == nil {
			return err
		}

		found, _, err := codes.Wait()
		view.Codeless = len(found) == 0
		return err
	})
	return view, err
}

// BudgetsNamed is like [Views.Budget] for each of ids.
func (s *Views) BudgetsNamed(ctx context.Context, ids []ledger.BudgetID) ([]*Budget, error) {
	return db.ReadEach(ctx, s.db, ids, db.MaxPageSize, func(r kv.Reader, id ledger.BudgetID) (*Budget, error) {
		return s.awaitCurrent(r, id, r.Get(s.keys.Budget(id)), r.Range(s.keys.BucketsOf(id), kv.RangeOptions{}), nextGrants)
	})
}

func (s *Views) awaitCurrent(r kv.Reader, id ledger.BudgetID, budgetRow kv.Value, buckets kv.Rows, detail grantDetail) (*Budget, error) {
	b, err := AwaitBudget(budgetRow, id)
	if err != nil {
		return nil, err
	}
	view, err := s.View(b, buckets)
	if err != nil {
		return nil, err
	}
	return view, s.makeCurrent(r, view, detail)
}

// AwaitBudget waits for and decodes a budget's row. It returns BUDGET_NOT_FOUND if the row is absent.
func AwaitBudget(budgetRow kv.Value, id ledger.BudgetID) (*ledger.Budget, error) {
	v, ok, err := budgetRow.Wait()
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, ledger.BudgetMissing(id)
	}
	b, err := schema.DecodeBudget(id, v)
	if err != nil {
		return nil, schema.Corrupt("budget "+id.String(), err)
	}
	return b, nil
}

// View combines b with its bucket rows, which must come from the same transaction.
func (s *Views) View(b *ledger.Budget, rows kv.Rows) (*Budget, error) {
	kvs, _, err := rows.Wait()
	if err != nil {
		return nil, err
	}
	view := &Budget{Budget: *b}
	for _, row := range kvs {
		r := s.keys.Read(row.Key, schema.TableBucket)
		bucketID := r.Bucket()
		if err := r.End(); err != nil {
			return nil, schema.Corrupt("bucket key", err)
		}
		bucket, err := schema.DecodeBucket(bucketID, row.Value)
		if err != nil {
			return nil, schema.Corrupt("bucket "+bucketID.String(), err)
		}
		view.Buckets = append(view.Buckets, bucket)
		total, ok := view.Total.Add(bucket.Balances)
		if !ok {
			return nil, schema.Corrupt("budget "+b.ID.String(), errors.New("the sum of its buckets overflows"))
		}
		view.Total = total
	}
	return view, nil
}

// Definition returns a budget without its buckets, which is enough for routing.
func (s *Views) Definition(ctx context.Context, id ledger.BudgetID) (*ledger.Budget, error) {
	var b *ledger.Budget
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		b, err = AwaitBudget(r.Get(s.keys.Budget(id)), id)
		return err
	})
	return b, err
}

// Reservation returns the reservation for k, reading the archive if necessary. It returns GONE if the archive file is
// unreadable.
func (s *Views) Reservation(ctx context.Context, k ledger.OrderKey) (*ledger.Reservation, error) {
	rows, err := s.Locate(ctx, []ledger.OrderKey{k})
	if err != nil {
		return nil, err
	}
	if rows[0] == nil {
		return nil, &ledger.Rejection{
			Code: ledger.ReservationNotFound, Field: "order_id", Value: fmt.Sprintf("%.40q", k.Order),
			Message: fmt.Sprintf("has no reservation of benefit %.40q", k.Benefit),
		}
	}
	if fileNumber := rows[0].Archive; fileNumber != 0 {
		archived, _, err := s.readArchived(ctx, fileNumber, k.Tenant, k.Order, k.Benefit)
		if err == nil && len(archived) == 0 {
			err = rows[0].Archived()
		}
		if err != nil {
			return nil, err
		}
		return &archived[0], nil
	}
	return rows[0], nil
}

// Locate returns the stored reservation for each key, or nil where there is none. It does not read the archive.
func (s *Views) Locate(ctx context.Context, keys []ledger.OrderKey) (out []*ledger.Reservation, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		out, err = s.ReservationsIn(r, keys)
		return err
	})
	return out, err
}

// ReservationsIn returns the reservation for each key, nil if absent, within a transaction.
func (s *Views) ReservationsIn(r kv.Reader, keys []ledger.OrderKey) ([]*ledger.Reservation, error) {
	values, err := history.ReadBenefits(s.keys, r, keys)
	if err != nil {
		return nil, err
	}

	out := make([]*ledger.Reservation, len(keys))
	for i, v := range values {
		raw, ok, err := v.Wait()
		if err != nil {
			return nil, err
		}
		if !ok {
			continue
		}
		if out[i], err = schema.DecodeReservation(keys[i], raw); err != nil {
			return nil, schema.Corrupt("reservation "+keys[i].String(), err)
		}
	}
	return out, nil
}

// Entries lists a budget's entries by bucket and sequence number. If bucket is not nil, it lists only that bucket,
// which must exist.
func (s *Views) Entries(ctx context.Context, id ledger.BudgetID, bucket *uint16, p db.Page) (entries []Entry, next string, err error) {
	listName := "entries/" + id.Tenant + "/" + id.String()
	rng := s.keys.Table(schema.TableBlock).Budget(id).All()
	if bucket != nil {
		listName = fmt.Sprintf("%s#%d", listName, *bucket)
		rng = s.keys.Table(schema.TableBlock).Bucket(ledger.BucketID{Budget: id, Index: *bucket}).All()
	}
	budget, err := s.Definition(ctx, id)
	if err == nil && bucket != nil {
		err = s.checkBucketExists(ctx, budget, *bucket)
	}
	if err != nil {
		return nil, "", err
	}
	rest, size, err := s.db.OpenPage(p, listName, rng)
	if err != nil {
		return nil, "", err
	}
	var startSeq uint64
	if p.Token != "" {
		k := s.keys.Read(rest.Begin[:len(rest.Begin)-1], schema.TableBlock)
		k.Bucket()
		if startSeq = k.Uint(); k.End() != nil {
			return nil, "", db.BadToken(p.Token)
		}
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		from := rest
		if startSeq > 0 { // start at the block that contains the token's entry
			rows, _, err := r.Range(kv.Range{Begin: rng.Begin, End: rest.Begin}, kv.RangeOptions{Limit: 1, Reverse: true}).Wait()
			if err != nil {
				return err
			}
			if len(rows) == 0 {
				return db.BadToken(p.Token)
			}
			from.Begin = rows[0].Key
		}
		entries, next, err = s.entriesFrom(r, from, startSeq, size, listName)
		return err
	})
	return entries, next, err
}

// checkBucketExists rejects a bucket that the budget never had. A retired bucket keeps its row and entries.
func (s *Views) checkBucketExists(ctx context.Context, b *ledger.Budget, index uint16) error {
	if int(index) < b.Buckets() || index == ledger.Unallocated {
		return nil
	}
	return s.db.Read(ctx, func(r kv.Reader) error {
		_, ok, err := r.Get(s.keys.Bucket(ledger.BucketID{Budget: b.ID, Index: index})).Wait()
		if err != nil || ok {
			return err
		}
		allowed := "0"
		if last := b.Buckets() - 1; last > 0 {
			allowed = fmt.Sprintf("0 to %d", last)
		}
		return &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "bucket", Value: fmt.Sprint(index), Limit: allowed,
			Message: fmt.Sprintf("is not a bucket of %s, which has %d", b.ID, b.Buckets()),
		}
	})
}

// entriesFrom returns a page of entries from a range of blocks, and the token of the next page. In the first block it
// skips the entries whose sequence number is below startSeq.
func (s *Views) entriesFrom(r kv.Reader, from kv.Range, startSeq uint64, size int, listName string) (entries []Entry, next string, err error) {
	for row, err := range blockRows(r, nil, from, size+1) {
		if err != nil {
			return nil, "", err
		}
		b, err := s.keys.DecodeBlock(row.Key, row.Value)
		if err != nil {
			return nil, "", schema.Corrupt("ledger block", err)
		}
		for _, en := range b.Entries {
			if en.Seq < startSeq {
				continue
			}
			if len(entries) == size {
				return entries, s.db.PageToken(listName, s.keys.Block(b.Bucket, en.Seq)), nil
			}
			entries = append(entries, Entry{Entry: en, Bucket: b.Bucket, Time: b.Time})
		}
		startSeq = 0
	}
	return entries, "", nil
}

// blockRows iterates over the blocks in rng. If leading is not nil, it is a pending read whose blocks are yielded
// first. wantEntries is roughly how many entries the caller needs. Block sizes vary widely, so each read's limit is
// estimated from the blocks read so far.
func blockRows(r kv.Reader, leading kv.Rows, rng kv.Range, wantEntries int) iter.Seq2[kv.KeyValue, error] {
	const firstLimit, growth, maxLimit = 16, 8, 1024
	return func(yield func(kv.KeyValue, error) bool) {
		blocks, entriesSeen := 0, 0
		for limit := min(wantEntries, firstLimit); ; {
			pending := r.Range(rng, kv.RangeOptions{Limit: limit})
			var rows []kv.KeyValue
			var err error
			if leading != nil && blocks == 0 {
				rows, _, err = leading.Wait()
			}
			page, more, pageErr := pending.Wait()
			if err = cmp.Or(err, pageErr); err != nil {
				yield(kv.KeyValue{}, err)
				return
			}
			for _, row := range slices.Concat(rows, page) {
				if !yield(row, nil) {
					return
				}
				h, _ := schema.ReadHeader(row.Value) // cannot fail: the caller has just decoded the block
				blocks, entriesSeen = blocks+1, entriesSeen+max(1, int(h.Count))
			}
			if !more {
				return
			}
			rng.Begin, limit = kv.After(page[len(page)-1].Key), min(limit*growth, maxLimit)
			if entriesSeen < wantEntries {
				limit = min(limit, (wantEntries-entriesSeen)*blocks/entriesSeen+firstLimit)
			}
		}
	}
}
