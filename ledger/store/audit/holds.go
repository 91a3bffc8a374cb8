package audit

import (
	"cmp"
	"context"
	"hash/maphash"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// maxOpenHolds is the number of holds kept in memory, at 16 bytes each. The expiry index is scanned once per batch of
// this size.
const maxOpenHolds = 1 << 21

// dueSlack is the maximum delay, in seconds, between a hold's expiry and its due time in the index: the coarsest
// granularity of schema.DueAt plus rounding.
const dueSlack = 61

// openHold is a hold found in a reservation row.
type openHold struct {
	hash uint64
	// due is the earliest valid due second, or 0 once the hold is found in the index.
	due int64
}

// openHolds collects holds between scans of the expiry index.
type openHolds struct {
	list []openHold
	// begin and end delimit the reservation rows that the holds came from.
	begin, end []byte
}

// collectHolds records a reservation's open holds. The audit reads reservations before the expiry index, so it will
// find each hold in the index unless the hold is settled or extended in between.
func (a *audit) collectHolds(res *ledger.Reservation) {
	for i := range res.Attempts {
		if at := &res.Attempts[i]; at.State == ledger.StateReserved {
			a.count(1, checkExpiry)
			a.open.list = append(a.open.list, openHold{a.holdHash(res.Key.Tenant, res.Key.Order, res.Key.Benefit, at.Number), schema.DueSecond(at.Expires)})
		}
	}
}

// endHoldsPage is called after each page of reservations. It scans the index once enough holds are collected.
func (a *audit) endHoldsPage(ctx context.Context, rows []kv.KeyValue) error {
	if !a.firstReading() {
		return nil
	}
	o := &a.open
	if o.begin == nil {
		o.begin = append([]byte(nil), rows[0].Key...)
	}
	o.end = kv.After(rows[len(rows)-1].Key)
	if len(o.list) < maxOpenHolds {
		return nil
	}
	return a.checkHolds(ctx)
}

func (a *audit) holdHash(tenant, order, benefit string, attempt uint32) uint64 {
	return maphash.Bytes(a.fp.seeds[0], a.fp.start('X').str(tenant).str(order).str(benefit).num(uint64(attempt)).buf)
}

// checkHolds scans the expiry index for the holds collected so far.
func (a *audit) checkHolds(ctx context.Context) error {
	o := &a.open
	if len(o.list) == 0 {
		return nil
	}
	slices.SortFunc(o.list, func(x, y openHold) int { return cmp.Compare(x.hash, y.hash) })
	var n uint64
	err := a.s.db.Scan(ctx, a.s.keys.Table(schema.TableExpiry).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			n++
			due, bucket, err := a.s.keys.DueOf(row.Key, a.interned)
			if err == nil {
				err = schema.EachDue(row.Value, a.interned, func(it schema.DueItem) {
					o.markIndexed(a.holdHash(bucket.Budget.Tenant, it.Order, it.Benefit, it.Attempt), due)
				})
			}
			if err != nil {
				a.report(checkReadable, "expiry row %x cannot be read: %v", row.Key, err)
			}
		}
		a.progress("expiry", n)
		return nil
	})
	if err != nil {
		return err
	}
	err = a.recheckHolds(ctx)
	a.open = openHolds{list: a.open.list[:0]}
	return err
}

// markIndexed marks a hold as found if the index row's due time is valid for it.
func (o *openHolds) markIndexed(hash uint64, due int64) {
	i, _ := slices.BinarySearchFunc(o.list, hash, func(h openHold, v uint64) int { return cmp.Compare(h.hash, v) })
	for ; i < len(o.list) && o.list[i].hash == hash; i++ {
		if h := &o.list[i]; h.due != 0 && due >= h.due && due <= h.due+dueSlack {
			h.due = 0
		}
	}
}

// recheckHolds rereads the holds that were not found in the index and checks each with checkHold.
func (a *audit) recheckHolds(ctx context.Context) error {
	missing := map[uint64]bool{}
	for _, h := range a.open.list {
		if h.due != 0 {
			missing[h.hash] = true
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return a.s.db.Scan(ctx, kv.Range{Begin: a.open.begin, End: a.open.end}, func(rows []kv.KeyValue) error {
		held, _ := a.s.decodeHolds(rows)
		for _, h := range held {
			if !missing[a.holdHash(h.key.Tenant, h.key.Order, h.key.Benefit, h.attempt.Number)] {
				continue
			}
			if err := a.checkHold(ctx, h.key, h.attempt.Number); err != nil {
				return err
			}
		}
		return nil
	})
}

// checkHold reads a hold and its index rows in one transaction and reports the hold if it is not indexed.
func (a *audit) checkHold(ctx context.Context, k ledger.OrderKey, number uint32) error {
	var at *ledger.Attempt
	var indexed bool
	err := a.s.db.Read(ctx, func(r kv.Reader) error {
		at, indexed = nil, false
		v, ok, err := r.Get(a.s.keys.Reservation(k)).Wait()
		if err != nil || !ok {
			return err
		}
		res, err := schema.DecodeReservation(k, v)
		if err != nil {
			return schema.Corrupt("reservation "+k.String(), err)
		}
		if at = res.Attempt(number); at == nil || at.State != ledger.StateReserved {
			return nil
		}
		indexed, err = a.s.isIndexed(r, k, at)
		return err
	})
	if err != nil {
		return err
	}
	if at != nil && at.State == ledger.StateReserved && !indexed {
		a.report(checkExpiry, "reservation %s of tenant %s, attempt %d holds %d of bucket %s until %s but is missing from the expiry index",
			k, k.Tenant, number, at.Leg.Held, at.Leg.Bucket, views.FormatExpiry(&ledger.Outcome{Expires: at.Expires}))
	}
	return nil
}

// isIndexed reports whether a hold is in the expiry index under any valid due time, and any bucket of its order.
func (s *Auditor) isIndexed(r kv.Reader, k ledger.OrderKey, at *ledger.Attempt) (bool, error) {
	buckets, err := s.bucketsOfOrder(r, k)
	if err != nil {
		return false, err
	}

	var reads []kv.Rows
	for _, bucket := range buckets {
		for _, second := range schema.DueSeconds(at.Expires) {
			reads = append(reads, s.readDue(r, bucket, second))
		}
	}

	for _, read := range reads {
		indexed, err := awaitDueItem(read, schema.DueItem{Order: k.Order, Benefit: k.Benefit, Attempt: at.Number})
		if err != nil || indexed {
			return indexed, err
		}
	}
	return false, nil
}

func (s *Auditor) bucketsOfOrder(r kv.Reader, k ledger.OrderKey) (buckets []ledger.BucketID, err error) {
	rows, _, err := r.Range(s.keys.OrderPrefix(k.Tenant, k.Order).All(), kv.RangeOptions{}).Wait()
	for _, row := range rows {
		res, err := s.keys.DecodeReservationRow(row)
		if err != nil {
			continue // the scan of reservations reports it
		}

		for i := range res.Attempts {
			if a := &res.Attempts[i]; a.State.HasLeg() && !slices.Contains(buckets, a.Leg.Bucket) {
				buckets = append(buckets, a.Leg.Bucket)
			}
		}
	}
	return buckets, err
}

// hasDueItem reports whether a bucket's expiry rows for the given second list an item.
func (s *Auditor) hasDueItem(r kv.Reader, b ledger.BucketID, second int64, it schema.DueItem) (bool, error) {
	return awaitDueItem(s.readDue(r, b, second), it)
}

func (s *Auditor) readDue(r kv.Reader, b ledger.BucketID, second int64) kv.Rows {
	prefix := s.keys.Table(schema.TableExpiry).Uint(schema.SlotOf(b)).Uint(uint64(second)).Bucket(b)
	return r.Range(prefix.All(), kv.RangeOptions{})
}

func awaitDueItem(due kv.Rows, it schema.DueItem) (bool, error) {
	rows, _, err := due.Wait()
	if err != nil {
		return false, err
	}
	for _, row := range rows {
		if items, err := schema.DecodeExpiry(row.Value); err == nil && slices.Contains(items, it) {
			return true, nil
		}
	}
	return false, nil
}
