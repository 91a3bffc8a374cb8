package audit

import (
	"context"
	"errors"
	"math/rand/v2"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// RebuildExpiry drops the expiry index and rebuilds it from the reservations and wallet grants. Run it again if it is
// interrupted.
//
// It is safe to run while commands run. A hold that is created or extended after the drop gets its index row from its
// own command, the scan finds every other hold, and a row for a settled hold is harmless. The keys that RebuildExpiry
// writes end with a random nonzero run ID, and the keys that commands write end with 0, so neither overwrites the
// other.
//
// Unreadable reservations are skipped, and the first such error is returned at the end.
//
// RebuildExpiry also reschedules tasks, leases and facts that were delayed by a clock running far ahead. It does not
// change the expiry of any hold, because callers have already been told that expiry.
func (s *Auditor) RebuildExpiry(ctx context.Context, progress func(scanned, written uint64)) error {
	err := s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.ClearRange(s.keys.Table(schema.TableExpiry).All())
		return nil
	})
	if err != nil {
		return db.Rejection(err)
	}
	runID := rand.Uint64()>>2 | 1
	var scanned, written uint64
	var unreadable error
	err = s.db.Scan(ctx, s.keys.Table(schema.TableReservation).All(), func(rows []kv.KeyValue) error {
		holds, err := s.decodeHolds(rows)
		if unreadable == nil {
			unreadable = err
		}
		if err := s.writeDue(ctx, holds, runID); err != nil {
			return err
		}
		scanned += uint64(len(rows))
		written += uint64(len(holds))
		if progress != nil {
			progress(scanned, written)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := s.rebuildGrants(ctx); err != nil {
		return err
	}
	return errors.Join(unreadable, s.due.RepairDueTimes(ctx))
}

// writeDue writes expiry rows for holds. The rows are the same as those that commands write, except that their keys
// end with runID.
func (s *Auditor) writeDue(ctx context.Context, holds []Hold, runID uint64) error {
	if len(holds) == 0 {
		return nil
	}
	type groupKey struct {
		due    int64
		bucket ledger.BucketID
	}
	now := s.db.Now()
	groups := map[groupKey][]Hold{}
	for _, h := range holds {
		group := groupKey{schema.DueAt(now, h.attempt.Expires), h.attempt.Leg.Bucket}
		groups[group] = append(groups[group], h)
	}
	err := s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		for group, hs := range groups {
			for len(hs) > 0 {
				n := min(len(hs), schema.MaxDueItems)
				items := make([]schema.DueItem, n)
				for i, h := range hs[:n] {
					items[i] = schema.DueItem{Order: h.key.Order, Benefit: h.key.Benefit, Attempt: h.attempt.Number}
				}
				tx.Set(s.keys.Expiry(group.due, group.bucket, hs[0].seq, runID), schema.EncodeExpiry(items))
				hs = hs[n:]
			}
		}
		return nil
	})
	if err != nil {
		return db.Rejection(err)
	}
	return nil
}

// Hold is a RESERVED attempt with its reservation key.
type Hold struct {
	key     ledger.OrderKey
	attempt *ledger.Attempt
	seq     uint64 // entry that created the hold; unique within the bucket
}

// decodeHolds returns the holds in a page of reservation rows, and the first decoding error.
func (s *Auditor) decodeHolds(rows []kv.KeyValue) (holds []Hold, unreadable error) {
	for _, row := range rows {
		res, err := s.keys.DecodeReservationRow(row)
		if err != nil {
			if unreadable == nil {
				unreadable = err
			}
			continue
		}
		holds = append(holds, holdsOf(res)...)
	}
	return holds, unreadable
}

// holdsOf returns a reservation's holds. A valid reservation has at most one.
func holdsOf(res *ledger.Reservation) (holds []Hold) {
	for i := range res.Attempts {
		a := &res.Attempts[i]
		if a.State != ledger.StateReserved {
			continue
		}
		h := Hold{key: res.Key, attempt: a}
		for i := range a.Receipts {
			if rc := &a.Receipts[i]; rc.Op.Opens() && rc.Outcome.Seq > 0 {
				h.seq = rc.Outcome.Seq
			}
		}
		holds = append(holds, h)
	}
	return holds
}

// rebuildGrants writes the expiry index rows of all wallet grants and plans.
func (s *Auditor) rebuildGrants(ctx context.Context) error {
	runID := rand.Uint64()>>2 | 1 // a nonzero key suffix that keeps the new rows from overwriting existing ones
	return s.db.Scan(ctx, s.keys.Table(schema.TableBucket).All(), func(rows []kv.KeyValue) error {
		type due struct {
			bucket ledger.BucketID
			at     int64
		}
		found := map[due]uint64{}
		for _, row := range rows {
			k := s.keys.Read(row.Key, schema.TableBucket)
			id := k.Bucket()
			b, err := schema.DecodeBucket(id, row.Value)
			if err != nil || k.End() != nil {
				continue // skip the unreadable row; an audit reports it
			}
			for _, d := range b.DueTimes() {
				found[due{id, schema.DueSecond(d.At)}] = d.Seq
			}
		}
		if len(found) == 0 {
			return nil
		}
		return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			for d, seq := range found {
				tx.Set(s.keys.Expiry(d.at, d.bucket, seq, runID), schema.EncodeExpiry([]schema.DueItem{schema.DueGrants}))
			}
			return nil
		})
	})
}
