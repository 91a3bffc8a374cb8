package outbox

import (
	"bytes"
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

// Restore makes the events again that a bucket's entries lack, from one on up to the next that has its event, and tells how
// many. They get a place between those before and after them. A sink that is past it gets them as if its receiver had
// refused them: so they come before what waits behind them. It may be called again, also by two at once.
func (s *Outbox) Restore(ctx context.Context, id ledger.BucketID, from uint64) (events int, err error) {
	for {
		before, b, err := s.around(ctx, id, from)
		if err != nil || b == nil {
			return events, err
		}
		if _, there, err := s.placeOf(ctx, b); err != nil || there {
			return events, err
		}
		after, there, err := s.placeOf(ctx, before)
		if err == nil && !there {
			err = schema.Corrupt("outbox", fmt.Errorf("block %d of bucket %s has no event either", before.First, id))
		}
		if err != nil {
			return events, err
		}
		made, err := s.restore(ctx, b, after)
		if err != nil {
			return events, err
		}
		if made {
			events += len(b.Entries)
		}
		from = b.First + uint64(len(b.Entries))
	}
}

// around gives the first block of a bucket that begins at an entry or later, nil for none, and the one before it. Where that
// has left for the archive, its event was trimmed, and it is an empty one.
func (s *Outbox) around(ctx context.Context, id ledger.BucketID, from uint64) (before, b *ledger.Block, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		before, b = &ledger.Block{Bucket: id}, nil
		all := s.keys.Table(schema.TableBlock).Bucket(id).All()
		earlier := r.Range(kv.Range{Begin: all.Begin, End: s.keys.Block(id, from)}, kv.RangeOptions{Limit: 1, Reverse: true})
		later := r.Range(kv.Range{Begin: s.keys.Block(id, from), End: all.End}, kv.RangeOptions{Limit: 1})
		for _, q := range []struct {
			rows kv.Rows
			to   **ledger.Block
		}{{earlier, &before}, {later, &b}} {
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
	return before, b, err
}

// placeOf finds the pointer to a block, around the time at which it was written. Of one that was trimmed it is where the
// partition was trimmed.
func (s *Outbox) placeOf(ctx context.Context, b *ledger.Block) (at event.Position, there bool, err error) {
	partition := schema.PartitionOf(b.Bucket)
	from, err := s.EventsAt(ctx, partition, b.Time.Add(-db.MaxClockLead))
	if err != nil {
		return at, false, err
	}
	for {
		var page EventPage
		last := time.Time{}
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
				if there = b.First <= first; there {
					at, err = s.keys.PositionIn(r.Get(s.keys.Trimmed(partition)), partition)
					return err
				}
			}
			page = EventPage{Next: from}
			end, err := s.endOf(r, partition)
			if err != nil {
				return err
			}
			pointers, err := s.pointersAfter(r, &page, end.Incarnation, TrimPage)
			if err != nil || len(pointers) == 0 {
				return err
			}
			i := pointerTo(b, pointers)
			if there = i >= 0; there {
				at = pointers[i].at
				return nil
			}
			last, err = s.blockTime(r, &pointers[len(pointers)-1])
			if schema.IsCorrupt(err) {
				err = nil // the next page tells
			}
			return err
		})
		if err != nil || there || !page.More || last.After(b.Time.Add(db.MaxClockLead)) {
			return at, there, err
		}
		from = page.Next
	}
}

// pointerTo is the index of the pointer that names a block, -1 for none.
func pointerTo(b *ledger.Block, pointers []pointer) int {
	return slices.IndexFunc(pointers, func(p pointer) bool { return p.bucket == b.Bucket && p.first == b.First })
}

// restore writes the pointer to a block in the first free place after another one. The block had a place there, so one is free
// before that of the next block. made is false where somebody else was faster.
func (s *Outbox) restore(ctx context.Context, b *ledger.Block, after event.Position) (made bool, err error) {
	tenant := b.Bucket.Budget.Tenant
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		page := EventPage{Next: SameOrder(after)}
		pointers, err := s.pointersAfter(tx.Snapshot(), &page, after.Incarnation, TrimPage)
		if err != nil {
			return err
		}
		if pointerTo(b, pointers) >= 0 {
			made = made && a.MayHaveCommitted // by an attempt whose answer was lost
			return nil
		}
		free := behind(after)
		for _, p := range pointers {
			if p.at != free {
				break
			}
			free = behind(free)
		}
		k := s.keys.PointersFrom(free).Begin
		_, taken, err := tx.Get(k).Wait() // of two that restore at once, one runs again
		if err != nil {
			return err
		}
		if taken {
			return schema.Corrupt("outbox", fmt.Errorf("no place is free for the events of block %d of bucket %s", b.First, b.Bucket))
		}
		made = true
		tx.Set(k, schema.EncodePointer(b.Bucket, b.First))
		for i := range b.Entries {
			if order := b.Entries[i].Order; order != "" && b.Entries[i].Benefit != ledger.JobBenefit {
				tx.Set(s.keys.ChangedOrder(s.db.Now(), tenant, order), nil) // nobody has compared it since
			}
		}
		if err := s.indexAgain(tx, b); err != nil {
			return err
		}
		return s.handOut(tx, tenant, &pointer{at: free, bucket: b.Bucket, first: b.First})
	})
	return made, err
}

// indexAgain has the index of orders read the ledger again from a block on, whose place among the events it may have passed.
func (s *Outbox) indexAgain(tx kv.Tx, b *ledger.Block) error {
	block := s.keys.Relative(s.keys.Block(b.Bucket, b.First))
	next, reading, err := tx.Get(s.keys.IndexBackfill()).Wait()
	if err == nil && (!reading || bytes.Compare(block, next) < 0) {
		tx.Set(s.keys.IndexBackfill(), block)
	}
	return err
}

// behind is the place right behind a pointer's.
func behind(p event.Position) event.Position {
	low := binary.BigEndian.Uint64(p.Stamp[4:]) + 1
	binary.BigEndian.PutUint64(p.Stamp[4:], low)
	if low == 0 {
		binary.BigEndian.PutUint32(p.Stamp[:], binary.BigEndian.Uint32(p.Stamp[:])+1)
	}
	p.Index = 0
	return p
}

// handOut parks the events of a pointer for the sinks that are past it and want them, to be tried at once.
func (s *Outbox) handOut(tx kv.Tx, tenant string, p *pointer) error {
	rows, _, err := tx.Range(s.keys.SinksOf(tenant).All(), kv.RangeOptions{Limit: MaxSinks}).Wait()
	if err != nil || len(rows) == 0 {
		return err
	}
	events, err := s.eventsOf(tx, p, tx.Get(s.keys.Block(p.bucket, p.first)))
	if err != nil {
		return err
	}
	for _, row := range rows {
		sink, err := s.sinkRow(row)
		if err != nil {
			return err
		}
		id := sink.SinkID
		c, ok, err := s.cursorIn(id, p.at.Partition, tx.Get(s.keys.Cursor(id, p.at.Partition)))
		if err != nil {
			return err
		}
		if !ok || !p.at.Before(c.At) {
			continue // it comes by
		}
		var late Advance
		for _, e := range events {
			if sink.Filter.Wants(e) {
				late.Park = append(late.Park, Park{Event: e, First: true, Reason: "nobody was told of it", Retry: true})
			}
		}
		if err := s.park(tx, id, &late, &c); errors.Is(err, ErrParkedFull) {
			return &ledger.Rejection{Code: ledger.SinkLimit, Field: "sink", Value: id.Name, Limit: fmt.Sprintf("%d parked events", MaxParked), Message: "has no room for the events", Instead: "deliver or skip some of them first (coffer events parked)"}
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
