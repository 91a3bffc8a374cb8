package outbox

import (
	"context"
	"sort"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/bundles"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// TrimPage is the maximum number of pointers deleted per trim.
const TrimPage = 256

// KeepFor makes TrimOutbox wait for a follower as it does for a sink. cursorKey names the follower's cursors. Call KeepFor
// before the outbox is in use.
func (s *Outbox) KeepFor(cursorKey func(partition uint64) schema.Key) {
	s.followers = append(s.followers, cursorKey)
}

// TrimOutbox deletes a page of a partition's oldest pointers, if all sinks have passed them and their blocks were
// written before the given time. It returns the number of pointers deleted; the blocks stay. It waits until there is a
// full page, except at the end of an earlier incarnation, which cannot gain more pointers. Paused sinks hold back
// trimming indefinitely. Nothing is trimmed while there is no sink, so that the first sink can start from the
// beginning.
//
// The trim point is recorded per partition and per bucket, so that lagging readers get an error and the audit knows
// which blocks have no pointer.
func (s *Outbox) TrimOutbox(ctx context.Context, f Fence, before time.Time) (trimmed int, err error) {
	err = s.relayTx(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		trimmed = 0

		db.Prefetch(tx.Snapshot(), s.keys.Trimmed(f.Partition))

		// A follower's cursor only moves forward, so a snapshot read suffices.
		var followers []kv.Value
		for _, cursorKey := range s.followers {
			followers = append(followers, tx.Snapshot().Get(cursorKey(f.Partition)))
		}

		if err := s.checkLease(tx, f); err != nil {
			return err
		}
		slowest, ok, err := s.slowestCursor(tx, f.Partition)
		if err != nil || !ok {
			return err
		}
		for _, cursor := range followers {
			at, err := s.keys.AwaitPosition(cursor, f.Partition)
			if err != nil {
				return err
			}
			if at.Before(slowest) {
				slowest = at
			}
		}

		page := EventPage{Next: StartOfEvents(f.Partition)}
		pointers, err := s.pointersAfter(tx.Snapshot(), &page, slowest.Incarnation, TrimPage)
		if err != nil || len(pointers) == 0 || len(pointers) < TrimPage && page.Next.Incarnation >= slowest.Incarnation {
			return err
		}
		last := &pointers[len(pointers)-1]
		if slowest.Before(EndOfBlock(last.at)) {
			return nil
		}
		at, err := s.blockTime(tx.Snapshot(), last)
		if err != nil || !at.Before(before) {
			return err
		}
		trimmed = len(pointers)
		return s.trim(tx, pointers)
	})
	return trimmed, err
}

// slowestCursor returns the partition's earliest sink cursor. Relays only move cursors forward, so a snapshot read
// suffices. An operator can move a cursor backward or add a sink, but doing so updates the counter of sink changes, on
// which slowestCursor adds a read conflict.
func (s *Outbox) slowestCursor(tx kv.Tx, partition uint64) (slowest event.Position, ok bool, err error) {
	tx.AddReadConflict(kv.KeyRange(s.keys.SinkChanges()))
	rows, _, err := tx.Snapshot().Range(s.keys.CursorsOf(partition).All(), kv.RangeOptions{}).Wait()
	if err != nil {
		return slowest, false, err
	}
	for _, row := range rows {
		c, err := schema.DecodeCursor(partition, row.Value)
		if err != nil {
			return slowest, false, schema.Corrupt("cursor", err)
		}
		if !ok || c.At.Before(slowest) {
			slowest, ok = c.At, true
		}
	}
	return slowest, ok, nil
}

// trim deletes pointers, which must be the oldest of their incarnation, and records the trim point.
func (s *Outbox) trim(tx kv.Tx, pointers []pointer) error {
	last := EndOfBlock(pointers[len(pointers)-1].at)
	tx.AddReadConflict(kv.KeyRange(s.keys.Trimmed(last.Partition))) // a relay and the archiver may trim concurrently

	// The range must not overlap those of earlier trims, which would take the embedded engine quadratic time.
	begin, end := s.keys.PointersFrom(pointers[0].at).Begin, s.keys.PointersFrom(last).Begin
	tx.ClearRange(kv.Range{Begin: begin, End: kv.After(end)})
	tx.Set(s.keys.Trimmed(last.Partition), schema.EncodePosition(last))
	lastBlock := map[ledger.BucketID]uint64{}
	for i := range pointers {
		if !pointers[i].hasMilestones() {
			lastBlock[pointers[i].bucket] = pointers[i].first
		}
	}
	for b, first := range lastBlock {
		tx.Set(s.keys.TrimmedBlock(b), schema.EncodeTrimmedBlock(first))
	}
	return bundles.Trim(s.keys, tx)
}

// TrimConsumed deletes a page of outbox pointers that all sinks and internal consumers have read and whose blocks were
// written before the given time. consumers holds the keys of the internal consumers' cursors. It is the archiver's
// variant of TrimOutbox: it also trims partial pages, and partitions without sinks.
func (s *Outbox) TrimConsumed(ctx context.Context, partition uint64, before time.Time, consumers ...schema.Key) (trimmed int, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		trimmed = 0
		for _, k := range consumers {
			db.Prefetch(tx, k)
		}
		db.Prefetch(tx.Snapshot(), s.keys.Meta(schema.MetaIncarnation))
		slowest, ok, err := s.slowestCursor(tx, partition)
		if err != nil {
			return err
		}
		for _, k := range consumers {
			at, err := s.keys.AwaitPosition(tx.Get(k), partition)
			if err != nil {
				return err
			}
			if !ok || at.Before(slowest) {
				slowest, ok = at, true
			}
		}
		end, err := s.partitionEnd(tx.Snapshot(), partition)
		if err != nil {
			return err
		}
		page := EventPage{Next: StartOfEvents(partition)}
		pointers, err := s.pointersAfter(tx.Snapshot(), &page, end.Incarnation, TrimPage)
		if err != nil {
			return err
		}
		consumed := sort.Search(len(pointers), func(i int) bool { return ok && slowest.Before(EndOfBlock(pointers[i].at)) })
		n, err := s.countBefore(tx.Snapshot(), pointers[:consumed], before)
		if err != nil || n == 0 {
			return err
		}
		trimmed = n
		return s.trim(tx, pointers[:n])
	})
	return trimmed, err
}

// countBefore returns the number of leading pointers whose blocks were written before t.
func (s *Outbox) countBefore(r kv.Reader, pointers []pointer, t time.Time) (int, error) {
	low, high := 0, len(pointers)
	for low < high {
		probes := make([]int, min(searchProbes, high-low))
		for i := range probes {
			probes[i] = low + (high-low)*(i+1)/len(probes) - 1
			db.Prefetch(r, s.keys.Block(pointers[probes[i]].bucket, pointers[probes[i]].first))
		}
		for _, i := range probes {
			at, err := s.blockTime(r, &pointers[i])
			if err != nil {
				return 0, err
			}
			if !at.Before(t) {
				high = i
				break
			}
			low = i + 1
		}
	}
	return low, nil
}

// TrimmedBefore returns the time of the earliest block that heads a partition, or limit if that is earlier.
func (s *Outbox) TrimmedBefore(ctx context.Context, limit time.Time) (time.Time, error) {
	err := s.db.Read(ctx, func(r kv.Reader) error {
		incarnation, err := s.db.Incarnation(r)
		if err != nil {
			return err
		}

		return db.Interleave(r, schema.Partitions, func(r kv.Reader, p int) error {
			oldest, err := s.pointersAfter(r, &EventPage{Next: StartOfEvents(uint64(p))}, incarnation, 1)
			if err != nil || len(oldest) == 0 {
				return err
			}

			at, err := s.blockTime(r, &oldest[0])
			if err == nil && at.Before(limit) {
				limit = at
			}
			return err
		})
	})
	return limit, err
}

// ParkedBlocks returns, per bucket, the first block with an event that one of the tenant's sinks has parked.
func (s *Outbox) ParkedBlocks(ctx context.Context, tenant string) (map[ledger.BucketID]uint64, error) {
	sinks, err := s.Sinks(ctx, tenant)
	out := map[ledger.BucketID]uint64{}
	for i := 0; err == nil && i < len(sinks); i++ {
		err = s.db.Scan(ctx, s.keys.AllParkedEvents(sinks[i].SinkID), func(rows []kv.KeyValue) error {
			for _, row := range rows {
				b, first, err := schema.DecodePointer(row.Value)
				if err != nil {
					return schema.Corrupt("parked event", err)
				}
				if prev, ok := out[b]; !ok || first < prev {
					out[b] = first
				}
			}
			return nil
		})
	}
	return out, err
}
