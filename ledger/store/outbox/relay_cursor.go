package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// MaxParked is the maximum number of parked events per sink and partition.
const MaxParked = 10_000

// Errors returned by AdvanceSink.
var (
	// ErrCursorMoved means that the cursor has changed or the sink was deleted. The relay must reread it.
	ErrCursorMoved = errors.New("the sink's cursor was moved")
	// ErrParkedChanged means that an event was to be appended to a key that is no longer parked.
	ErrParkedChanged = errors.New("a key is no longer parked")
	// ErrParkedFull means that the limit on parked events has been reached.
	ErrParkedFull = errors.New("too many events of the sink are parked")
)

// Park is a request to park an event.
type Park struct {
	Event *event.Event
	// First is set if this event's own delivery failed, which parks its key. Reason is then the last error and Tries
	// is the number of attempts. If First is not set, the event is appended to a key that is already parked.
	First  bool
	Reason string
	Tries  int
	// Retry is true if the relay keeps retrying the key. Otherwise the key waits for an operator.
	Retry bool
}

// Advance describes a move of a sink's cursor in one partition.
type Advance struct {
	From schema.Cursor // the cursor as the relay last read it
	To   event.Position
	// Delivered counts the events that the receiver accepted.
	Delivered int
	Park      []Park
	// Room is the maximum total number of parked events. Zero means MaxParked.
	Room uint64
	// Trouble is the error that blocks delivery, or empty if the sink is healthy.
	Trouble string
}

// AdvanceSink moves a cursor, parks events and records the sink's error in one transaction that also verifies the
// relay's lease. It returns ErrLeaseLost, ErrCursorMoved, ErrParkedChanged, ErrParkedFull or a store error.
func (s *Outbox) AdvanceSink(ctx context.Context, f Fence, id schema.SinkID, a Advance) (c schema.Cursor, err error) {
	if len(a.Park) > 0 { // parking is large, and changes a case that all partitions have in common
		ctx = context.WithValue(ctx, sharingKey{}, nil)
	}

	err = s.advances.run(ctx, s.db, func(in share) (err error) {
		tx := in.tx
		cursorRead := in.reader.Get(s.keys.Cursor(id, f.Partition))
		s.prefetchParked(tx, id, a.Park)
		if err := s.checkLease(in.reader, f); err != nil {
			return err
		}
		var ok bool
		if c, ok, err = s.awaitCursor(id, f.Partition, cursorRead); err != nil {
			return err
		}
		if !ok || c.Moves != a.From.Moves {
			return ErrCursorMoved
		}
		if in.attempt.MayHaveCommitted && c.At == a.To && a.To != a.From.At {
			return nil // an earlier attempt committed
		}
		if c.At != a.From.At {
			return ErrCursorMoved
		}
		if err := s.park(tx, id, &a, &c); err != nil {
			return err
		}
		c.At = a.To
		c.Delivered += uint64(a.Delivered)
		s.recordError(&c, a.Trouble)
		tx.Set(s.keys.Cursor(id, f.Partition), schema.EncodeCursor(&c))
		return nil
	})
	return c, relayError(err)
}

// recordError stores the sink's current error and the time at which it began failing.
func (s *Outbox) recordError(c *schema.Cursor, errText string) {
	switch {
	case errText == "":
		c.Since = time.Time{}
	case c.Trouble == "":
		c.Since = s.db.Now()
	}
	c.Trouble = ledger.Truncate(errText, maxReason)
}

// relayTx runs a transaction and returns this package's sentinel errors unwrapped.
func (s *Outbox) relayTx(ctx context.Context, fn func(kv.Tx, kv.Attempt) error) error {
	return relayError(s.db.Run(ctx, fn))
}

func relayError(err error) error {
	for _, sentinel := range []error{ErrLeaseLost, ErrCursorMoved, ErrParkedChanged, ErrParkedFull} {
		if errors.Is(err, sentinel) {
			return sentinel
		}
	}
	if err != nil {
		return db.Rejection(err)
	}
	return nil
}

// prefetchParked starts the reads that park will need.
func (s *Outbox) prefetchParked(tx kv.Tx, id schema.SinkID, parks []Park) {
	for i := range parks {
		at, name := parks[i].Event.At, parks[i].Event.Key()
		db.Prefetch(tx, s.keys.ParkedKeyRow(id, at.Partition, name))
		db.Prefetch(tx, s.keys.ParkedEvent(id, name, at))
	}
}

// park stores parked events in outbox order. Call prefetchParked first.
func (s *Outbox) park(tx kv.Tx, id schema.SinkID, a *Advance, c *schema.Cursor) error {
	if len(a.Park) == 0 {
		return nil
	}
	if limit := min(a.Room, MaxParked); c.Parked+uint64(len(a.Park)) > cmp.Or(limit, MaxParked) {
		return ErrParkedFull
	}
	keys := map[string]*schema.ParkedKey{}
	var names []string
	for i := range a.Park {
		p := &a.Park[i]
		at, name := p.Event.At, p.Event.Key()
		k := keys[name]
		if k == nil {
			row, ok, err := s.awaitParkedKey(tx.Get(s.keys.ParkedKeyRow(id, at.Partition, name)), at.Partition, name)
			if err != nil {
				return err
			}
			if !ok && !p.First {
				return ErrParkedChanged
			}
			if !ok {
				row = schema.ParkedKey{Partition: at.Partition, Key: name, Since: s.db.Now(), Reason: ledger.Truncate(p.Reason, maxReason), Tries: uint32(p.Tries)}
				if p.Retry {
					tx.Add(s.keys.Retry(id, at.Partition, name), schema.One)
				} else if err := s.openParkedCase(tx, id); err != nil {
					return err
				}
			}
			k = &row
			keys[name], names = k, append(names, name)
		}
		eventKey := s.keys.ParkedEvent(id, name, at)
		_, exists, err := tx.Get(eventKey).Wait()
		if err != nil {
			return err
		}
		if !exists { // a rewound sink may park the same event again
			tx.Set(eventKey, parkedValue(p.Event))
			k.Events++
			c.Parked++
		}
	}
	for _, name := range names {
		k := keys[name]
		tx.Set(s.keys.ParkedKeyRow(id, k.Partition, name), schema.EncodeParkedKey(k))
	}
	return nil
}

func (s *Outbox) awaitParkedKey(v kv.Value, partition uint64, name string) (k schema.ParkedKey, ok bool, err error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return k, false, err
	}
	if k, err = schema.DecodeParkedKey(partition, name, raw); err != nil {
		return k, false, schema.Corrupt(fmt.Sprintf("parked key %.80q", name), err)
	}
	return k, true, nil
}

// Released is the outcome of redelivering a parked key.
type Released struct {
	Retry
	// Delivered lists the events that the receiver accepted.
	Delivered []event.Position
	// Failed reports that the next event failed with Reason, so the key stays parked. GiveUp stops automatic retries;
	// the key then needs an operator.
	Failed, GiveUp bool
	Reason         string
}

// ReleaseParked removes delivered events from a parked key, and unparks the key once it has no events left.
func (s *Outbox) ReleaseParked(ctx context.Context, f Fence, id schema.SinkID, rel Released) error {
	return s.relayTx(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		if err := s.checkLease(tx, f); err != nil {
			return err
		}
		k, ok, err := s.awaitParkedKey(tx.Get(s.keys.ParkedKeyRow(id, f.Partition, rel.Key)), f.Partition, rel.Key)
		if err != nil {
			return err
		}
		if !ok {
			tx.Clear(s.keys.Retry(id, f.Partition, rel.Key))
			return nil
		}
		n, err := s.unpark(tx, id, &k, rel.Delivered)
		if err != nil {
			return err
		}
		if rel.Failed && k.Events > 0 {
			k.Tries++
			k.Reason = ledger.Truncate(rel.Reason, maxReason)
		}
		if rel.GiveUp && k.Events > 0 {
			retryKey := s.keys.Retry(id, f.Partition, rel.Key)
			requests, _, err := tx.Get(retryKey).Wait()
			if err != nil {
				return err
			}
			if uint64(schema.DecodeCount(requests)) == rel.Asked { // no new retry was requested during the delivery
				tx.Clear(retryKey)
				if err := s.openParkedCase(tx, id); err != nil {
					return err
				}
			}
		}
		return s.putParked(tx, id, &k, n, n)
	})
}

// unpark removes events from a parked key and returns how many of them were still parked.
func (s *Outbox) unpark(tx kv.Tx, id schema.SinkID, k *schema.ParkedKey, events []event.Position) (n uint64, err error) {
	db.Prefetch(tx, s.keys.Cursor(id, k.Partition)) // putParked reads the cursor next
	for _, at := range events {
		db.Prefetch(tx, s.keys.ParkedEvent(id, k.Key, at))
	}
	for _, at := range events {
		eventKey := s.keys.ParkedEvent(id, k.Key, at)
		_, exists, err := tx.Get(eventKey).Wait()
		if err != nil {
			return n, err
		}
		if exists {
			tx.Clear(eventKey)
			n++
		}
	}
	k.Events -= min(n, k.Events)
	return n, nil
}

// putParked writes or deletes a parked key and updates its sink's counters.
func (s *Outbox) putParked(tx kv.Tx, id schema.SinkID, k *schema.ParkedKey, removed, delivered uint64) error {
	c, ok, err := s.awaitCursor(id, k.Partition, tx.Get(s.keys.Cursor(id, k.Partition)))
	if err != nil {
		return err
	}
	if !ok {
		return ErrCursorMoved
	}
	c.Parked -= min(removed, c.Parked)
	c.Delivered += delivered
	tx.Set(s.keys.Cursor(id, k.Partition), schema.EncodeCursor(&c))
	if k.Events == 0 {
		tx.Clear(s.keys.ParkedKeyRow(id, k.Partition, k.Key))
		tx.Clear(s.keys.Retry(id, k.Partition, k.Key))
		return s.closeParkedCase(tx, id, "all parked events were delivered or skipped")
	}
	tx.Set(s.keys.ParkedKeyRow(id, k.Partition, k.Key), schema.EncodeParkedKey(k))
	return nil
}
