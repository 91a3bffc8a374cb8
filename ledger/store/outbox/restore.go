package outbox

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Restore recreates a bucket's missing events and returns the number created. It starts at the given sequence number
// and stops at the next entry that has an event. The events are inserted in order. A sink that has already passed
// their position gets them as parked events. These are retried immediately, ahead of any later parked events with the
// same key. Restore is idempotent and safe to call concurrently.
func (s *Outbox) Restore(ctx context.Context, id ledger.BucketID, from uint64) (events int, err error) {
	for {
		prev, b, err := s.adjacentBlocks(ctx, id, from)
		if err != nil || b == nil {
			return events, err
		}
		if _, exists, err := s.findPointer(ctx, b); err != nil || exists {
			return events, err
		}
		prevPos, exists, err := s.findPointer(ctx, prev)
		if err == nil && !exists {
			err = schema.Corrupt("outbox", fmt.Errorf("the preceding block %d of bucket %s has no outbox pointer either", prev.First, id))
		}
		if err == nil && s.indexer != nil { // index before writing the pointer, because a retry skips blocks that have one
			err = s.indexer.Reindex(ctx, b)
		}
		if err != nil {
			return events, err
		}
		created, err := s.restorePointer(ctx, b, prevPos)
		if err != nil {
			return events, err
		}
		if created {
			events += len(b.Entries)
		}
		from = b.First + uint64(len(b.Entries))
	}
}

// adjacentBlocks returns the first block b that starts at or after sequence number seq (nil if there is none), and its
// predecessor prev. If the predecessor was archived, prev is an empty block.
func (s *Outbox) adjacentBlocks(ctx context.Context, id ledger.BucketID, seq uint64) (prev, b *ledger.Block, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		prev, b = &ledger.Block{Bucket: id}, nil
		bucketBlocks := s.keys.Table(schema.TableBlock).Bucket(id).All()
		earlier := r.Range(kv.Range{Begin: bucketBlocks.Begin, End: s.keys.Block(id, seq)}, kv.RangeOptions{Limit: 1, Reverse: true})
		later := r.Range(kv.Range{Begin: s.keys.Block(id, seq), End: bucketBlocks.End}, kv.RangeOptions{Limit: 1})
		for _, q := range []struct {
			rows kv.Rows
			to   **ledger.Block
		}{{earlier, &prev}, {later, &b}} {
			rows, _, err := q.rows.Wait()
			if err != nil {
				return err
			}
			if len(rows) == 0 {
				continue
			}
			if *q.to, err = s.keys.ReadBlock(rows[0].Key, rows[0].Value); err != nil {
				return schema.Corrupt("block", err)
			}
		}
		return nil
	})
	return prev, b, err
}

// findPointer searches for b's pointer near the block's time. For a trimmed pointer it returns the partition's trim
// point.
func (s *Outbox) findPointer(ctx context.Context, b *ledger.Block) (at event.Position, exists bool, err error) {
	partition := schema.PartitionOf(b.Bucket)
	from, err := s.EventsAt(ctx, partition, b.Time.Add(-db.MaxClockLead))
	if err != nil {
		return at, false, err
	}
	for {
		var page EventPage
		lastBlockTime := time.Time{}
		err := s.db.Read(ctx, func(r kv.Reader) error {
			raw, _, err := r.Get(s.keys.TrimmedBlock(b.Bucket)).Wait()
			if err != nil {
				return err
			}
			if len(raw) > 0 {
				first, err := schema.DecodeTrimmedBlock(raw)
				if err != nil {
					return schema.Corrupt("trim mark of "+b.Bucket.String(), err)
				}
				if exists = b.First <= first; exists {
					at, err = s.keys.AwaitPosition(r.Get(s.keys.Trimmed(partition)), partition)
					return err
				}
			}
			page = EventPage{Next: from}
			end, err := s.partitionEnd(r, partition)
			if err != nil {
				return err
			}
			pointers, err := s.pointersAfter(r, &page, end.Incarnation, TrimPage)
			if err != nil || len(pointers) == 0 {
				return err
			}
			i := pointerTo(b, pointers)
			if exists = i >= 0; exists {
				at = pointers[i].at
				return nil
			}
			lastBlockTime, err = s.blockTime(r, &pointers[len(pointers)-1])
			if schema.IsCorrupt(err) {
				err = nil // the block's time is unknown, so the search continues with the next page
			}
			return err
		})
		if err != nil || exists || !page.More || lastBlockTime.After(b.Time.Add(db.MaxClockLead)) {
			return at, exists, err
		}
		from = page.Next
	}
}

// pointerTo returns the index of the pointer to b, or -1.
func pointerTo(b *ledger.Block, pointers []pointer) int {
	return slices.IndexFunc(pointers, func(p pointer) bool { return p.bucket == b.Bucket && p.first == b.First })
}

// restorePointer writes an outbox pointer to b at the first free position after prevPos, the position of the previous
// block's pointer. There must be a free position before the next block's pointer, because the lost pointer occupied
// one. created is false if another process restored the pointer first.
func (s *Outbox) restorePointer(ctx context.Context, b *ledger.Block, prevPos event.Position) (created bool, err error) {
	tenant := b.Bucket.Budget.Tenant
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		page := EventPage{Next: EndOfBlock(prevPos)}
		pointers, err := s.pointersAfter(tx.Snapshot(), &page, prevPos.Incarnation, TrimPage)
		if err != nil {
			return err
		}
		if pointerTo(b, pointers) >= 0 {
			created = created && a.MayHaveCommitted // stays true only if an earlier attempt of this transaction wrote it
			return nil
		}
		free := nextPosition(prevPos)
		for _, p := range pointers {
			if p.at != free {
				break
			}
			free = nextPosition(free)
		}
		k := s.keys.PointersFrom(free).Begin
		_, occupied, err := tx.Get(k).Wait() // this read makes concurrent restores conflict
		if err != nil {
			return err
		}
		if occupied {
			return schema.Corrupt("outbox", fmt.Errorf("no position is free for the events of block %d of bucket %s", b.First, b.Bucket))
		}
		created = true
		tx.Set(k, schema.EncodePointer(b.Bucket, b.First))
		for i := range b.Entries {
			if order := b.Entries[i].Order; order != "" && b.Entries[i].Benefit != ledger.ChargeBenefit {
				s.db.MarkChanged(tx, s.db.Now(), tenant, order)
			}
		}
		return s.parkForPassedSinks(tx, tenant, &pointer{at: free, bucket: b.Bucket, first: b.First})
	})
	return created, err
}

// Indexer maintains an index from the outbox's events. *lists.Lists implements it.
type Indexer interface {
	// Reindex indexes a block that the indexer's cursor may already have passed. It must be idempotent.
	Reindex(ctx context.Context, b *ledger.Block) error
}

// UseIndexer makes Restore index the blocks that it restores. Call it before any other method.
func (s *Outbox) UseIndexer(x Indexer) { s.indexer = x }

// nextPosition returns the position immediately after p.
func nextPosition(p event.Position) event.Position {
	low := binary.BigEndian.Uint64(p.Stamp[4:]) + 1
	binary.BigEndian.PutUint64(p.Stamp[4:], low)
	if low == 0 {
		binary.BigEndian.PutUint32(p.Stamp[:], binary.BigEndian.Uint32(p.Stamp[:])+1)
	}
	p.Index = 0
	return p
}

// parkForPassedSinks parks p's events, for immediate retry, in each matching sink whose cursor is already past p.
func (s *Outbox) parkForPassedSinks(tx kv.Tx, tenant string, p *pointer) error {
	rows, _, err := tx.Range(s.keys.SinksOf(tenant).All(), kv.RangeOptions{Limit: MaxSinks}).Wait()
	if err != nil || len(rows) == 0 {
		return err
	}
	events, err := s.eventsOf(tx, p, tx.Get(s.keys.Block(p.bucket, p.first)))
	if err != nil {
		return err
	}
	ids, parks, cursorReads := make([]schema.SinkID, len(rows)), make([][]Park, len(rows)), make([]kv.Value, len(rows))
	for i, row := range rows {
		sink, err := s.decodeSinkRow(row)
		if err != nil {
			return err
		}
		for _, e := range events {
			if sink.Filter.Wants(e) {
				parks[i] = append(parks[i], Park{Event: e, First: true, Reason: "the event was restored after the sink had passed it", Retry: true})
			}
		}
		ids[i], cursorReads[i] = sink.SinkID, tx.Get(s.keys.Cursor(sink.SinkID, p.at.Partition))
		s.prefetchParked(tx, ids[i], parks[i])
	}
	for i, id := range ids {
		c, ok, err := s.awaitCursor(id, p.at.Partition, cursorReads[i])
		if err != nil {
			return err
		}
		if !ok || !p.at.Before(c.At) {
			continue // the sink will reach it normally
		}
		late := Advance{Park: parks[i]}
		if err := s.park(tx, id, &late, &c); errors.Is(err, ErrParkedFull) {
			return &ledger.Rejection{Code: ledger.SinkLimit, Field: "sink", Value: id.Name, Limit: fmt.Sprintf("%d parked events", MaxParked), Message: "has too many parked events", Instead: "deliver or skip some of them first (coffer events parked)"}
		} else if err != nil {
			return err
		}
		for i := range late.Park {
			tx.Add(s.keys.Retry(id, p.at.Partition, late.Park[i].Event.Key()), schema.One)
		}
		tx.Set(s.keys.Cursor(id, p.at.Partition), schema.EncodeCursor(&c))
	}
	tx.Add(s.keys.SinkChanges(), schema.One)
	return nil
}
