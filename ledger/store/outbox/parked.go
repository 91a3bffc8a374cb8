package outbox

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// MaxParkedPage is the maximum number of parked (undeliverable) events read or removed per call.
const MaxParkedPage = 256

func errNotParked(k string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.ParkedNotFound, Field: "key", Value: fmt.Sprintf("%.80q", k), Message: "is not parked"}
}

// ParkedKeys lists a sink's parked keys, ordered by partition. A key (see [event.Event.Key]) groups the events that
// must be delivered in order. The other methods on parked events call the key "name".
func (s *Outbox) ParkedKeys(ctx context.Context, id schema.SinkID, p db.Page) (keys []schema.ParkedKey, next string, err error) {
	keys, next, err = db.List[schema.ParkedKey]{
		Name: "parked/" + id.Tenant + "\x00" + id.Name, Range: s.keys.ParkedOf(id).Uint(schema.ParkedKeys).All(),
		Read: func(r kv.Reader, row kv.KeyValue) (k schema.ParkedKey, _ bool, _ error) {
			partition, name, err := s.keys.ReadParked(row.Key)
			if err == nil {
				k, err = schema.DecodeParkedKey(partition, name, row.Value)
			}
			if err != nil {
				return k, false, schema.Corrupt("parked key", err)
			}
			_, k.Retrying, err = r.Get(s.keys.Retry(id, partition, name)).Wait()
			return k, true, err
		},
	}.Page(ctx, s.db, p)
	if err == nil {
		_, err = s.Sink(ctx, id)
	}
	return keys, next, err
}

// ParkedNames returns the set of keys that a sink has parked in a partition.
func (s *Outbox) ParkedNames(ctx context.Context, id schema.SinkID, partition uint64) (names map[string]bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		names = map[string]bool{}
		rows, _, err := r.Range(s.keys.ParkedKeysOf(id, partition).All(), kv.RangeOptions{Limit: MaxParked}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			_, name, err := s.keys.ReadParked(row.Key)
			if err != nil {
				return schema.Corrupt("parked key", err)
			}
			names[name] = true
		}
		return nil
	})
	return names, err
}

// ParkedEvents returns a parked key and up to limit of its events, in delivery order and in the form in which the sink
// receives them.
func (s *Outbox) ParkedEvents(ctx context.Context, id schema.SinkID, partition uint64, name string, limit int) (k schema.ParkedKey, events []*event.Event, err error) {
	limit = min(max(limit, 1), MaxParkedPage)
	var sink *schema.Sink
	err = s.db.Read(ctx, func(r kv.Reader) error {
		sinkRead := r.Get(s.keys.Sink(id))
		retryRead, eventsRead := r.Get(s.keys.Retry(id, partition, name)), r.Range(s.keys.ParkedEventsOf(id, partition, name).All(), kv.RangeOptions{Limit: limit})
		var ok bool
		if k, ok, err = s.awaitParkedKey(r.Get(s.keys.ParkedKeyRow(id, partition, name)), partition, name); err != nil {
			return err
		}
		if !ok {
			return errNotParked(name)
		}
		if _, k.Retrying, err = retryRead.Wait(); err != nil {
			return err
		}
		if sink, err = s.awaitSink(id, sinkRead); err != nil {
			return err
		}
		rows, _, err := eventsRead.Wait()
		if err == nil {
			events, err = db.Gather(r, rows, s.parkedEvent)
		}
		return err
	})
	if err == nil {
		err = s.revealReasons(ctx, events)
	}
	if err == nil && sink != nil && sink.Filter.Attributes {
		err = s.AddAttributes(ctx, events)
	}
	return k, events, err
}

// parkedEvent reads the event that a parked row refers to.
func (s *Outbox) parkedEvent(r kv.Reader, row kv.KeyValue) (*event.Event, error) {
	_, at, err := s.keys.ReadParkedEvent(row.Key)
	if err != nil {
		return nil, schema.Corrupt("parked event key", err)
	}
	bucket, first, err := schema.DecodePointer(row.Value)
	if err != nil {
		return nil, schema.Corrupt("parked event", err)
	}
	p := &pointer{at: at, bucket: bucket, first: first, value: row.Value}
	blockEvents, err := s.eventsOf(r, p, s.readBlock(r, p))
	if err != nil {
		return nil, err
	}
	if p.hasMilestones() { // a parked row has only its own
		return blockEvents[0], nil
	}
	if int(at.Index) >= len(blockEvents) {
		return nil, schema.Corrupt("parked event", fmt.Errorf("its block has %d entries, but its index is %d", len(blockEvents), at.Index))
	}
	return blockEvents[at.Index], nil
}

// ParkedIn returns the partitions in which a sink has parked a key. There can be several if an order's attempts used
// different budgets.
func (s *Outbox) ParkedIn(ctx context.Context, id schema.SinkID, name string) (partitions []uint64, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		partitions = nil
		var reads [schema.Partitions]kv.Value
		for p := range reads {
			reads[p] = r.Get(s.keys.ParkedKeyRow(id, uint64(p), name))
		}
		for p, v := range reads {
			_, ok, err := v.Wait()
			if err != nil {
				return err
			}
			if ok {
				partitions = append(partitions, uint64(p))
			}
		}
		if len(partitions) == 0 {
			return errNotParked(name)
		}
		return nil
	})
	return partitions, err
}

// RetryParked asks the relays to redeliver a parked key's events.
func (s *Outbox) RetryParked(ctx context.Context, id schema.SinkID, partition uint64, name string) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		_, ok, err := s.awaitParkedKey(tx.Get(s.keys.ParkedKeyRow(id, partition, name)), partition, name)
		if err != nil {
			return err
		}
		if !ok {
			return errNotParked(name)
		}
		tx.Add(s.keys.Retry(id, partition, name), schema.One)
		tx.Add(s.keys.SinkChanges(), schema.One)
		return nil
	})
}

// Retry is a parked key that is due for redelivery. Asked counts the retry requests so far, so that a request made
// during a delivery attempt is detected and triggers another attempt.
type Retry struct {
	Key   string
	Asked uint64
}

// ParkedRetries returns up to limit keys of a partition that are due for redelivery.
func (s *Outbox) ParkedRetries(ctx context.Context, id schema.SinkID, partition uint64, limit int) (retries []Retry, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		retries = nil
		rows, _, err := r.Range(s.keys.RetriesOf(id, partition).All(), kv.RangeOptions{Limit: limit}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			name, err := s.keys.ReadRetry(row.Key)
			if err != nil {
				return schema.Corrupt("retry key", err)
			}
			retries = append(retries, Retry{Key: name, Asked: uint64(schema.DecodeCount(row.Value))})
		}
		return nil
	})
	return retries, err
}

// SkipParked discards the first event of a parked key and records the reason. If the parameter all is true, it
// discards up to MaxParkedPage events. The remaining events are retried.
func (s *Outbox) SkipParked(ctx context.Context, id schema.SinkID, partition uint64, name, reason string, all bool) (skipped []event.Position, err error) {
	limit := 1
	if all {
		limit = MaxParkedPage
	}
	return s.skipParked(ctx, id, partition, name, reason, limit, nil)
}

// SkipEvent discards the event at the given position, which must be the first of its parked key. It is idempotent.
func (s *Outbox) SkipEvent(ctx context.Context, id schema.SinkID, name, reason string, at event.Position) error {
	_, err := s.skipParked(ctx, id, at.Partition, name, reason, 1, &at)
	return err
}

// skipParked discards up to limit events of a key. If the position want is not nil, the first event must be at that
// position.
func (s *Outbox) skipParked(
	ctx context.Context, id schema.SinkID, partition uint64, name, reason string, limit int, want *event.Position,
) (skipped []event.Position, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		if a.MayHaveCommitted {
			if done, err := s.skipCommitted(tx, id, name, skipped); err != nil || done {
				return err
			}
		}
		skipped = nil
		if want != nil {
			if done, err := s.alreadySkipped(tx, id, name, *want); err != nil || done {
				return err
			}
		}
		k, ok, err := s.awaitParkedKey(tx.Get(s.keys.ParkedKeyRow(id, partition, name)), partition, name)
		if err != nil {
			return err
		}
		if !ok {
			return errNotParked(name)
		}
		rows, _, err := tx.Range(s.keys.ParkedEventsOf(id, partition, name).All(), kv.RangeOptions{Limit: limit}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			_, at, err := s.keys.ReadParkedEvent(row.Key)
			if err != nil {
				return schema.Corrupt("parked event key", err)
			}
			if want != nil && at != *want {
				return &ledger.Rejection{
					Code: ledger.ParkedNotFound, Field: "event_id", Value: want.String(), Limit: at.String(),
					Message: "is not the first parked event of the key",
				}
			}
			bucket, first, err := schema.DecodePointer(row.Value)
			if err != nil {
				return schema.Corrupt("parked event", err)
			}
			sk := schema.SkippedEvent{At: at, Key: name, Reason: ledger.Truncate(reason, maxReason), Time: s.db.Now(), Bucket: bucket, First: first}
			tx.Set(s.keys.Skip(id, at), schema.EncodeSkip(&sk))
			skipped = append(skipped, at)
		}
		n, err := s.unpark(tx, id, &k, skipped)
		if err != nil {
			return err
		}
		if k.Events > 0 {
			tx.Add(s.keys.Retry(id, partition, name), schema.One)
		}
		tx.Add(s.keys.SinkChanges(), schema.One)
		return s.putParked(tx, id, &k, n, 0)
	})
	return skipped, err
}

// alreadySkipped reports whether the event was already skipped.
func (s *Outbox) alreadySkipped(tx kv.Tx, id schema.SinkID, name string, at event.Position) (bool, error) {
	v, ok, err := tx.Get(s.keys.Skip(id, at)).Wait()
	if err != nil || !ok {
		return false, err
	}
	sk, err := schema.DecodeSkip(at, v)
	if err != nil {
		return false, schema.Corrupt("skipped event", err)
	}
	return sk.Key == name, nil
}

// skipCommitted reports whether an earlier attempt of the transaction committed. Skipping is atomic, so it checks only
// the first event.
func (s *Outbox) skipCommitted(tx kv.Tx, id schema.SinkID, name string, events []event.Position) (bool, error) {
	if len(events) == 0 {
		return false, nil
	}
	_, parked, err := tx.Get(s.keys.ParkedEvent(id, name, events[0])).Wait()
	if err != nil || parked {
		return false, err
	}
	_, done, err := tx.Get(s.keys.Skip(id, events[0])).Wait()
	return done, err
}

// Skipped lists a sink's skipped events.
func (s *Outbox) Skipped(ctx context.Context, id schema.SinkID, p db.Page) (out []schema.SkippedEvent, next string, err error) {
	return db.List[schema.SkippedEvent]{
		Name: "skipped/" + id.Tenant + "\x00" + id.Name, Range: s.keys.SkipsOf(id).All(),
		Read: func(_ kv.Reader, row kv.KeyValue) (sk schema.SkippedEvent, _ bool, _ error) {
			at, err := s.keys.ReadSkip(row.Key)
			if err == nil {
				sk, err = schema.DecodeSkip(at, row.Value)
			}
			return sk, true, schema.CorruptIf("skipped event", err)
		},
	}.Page(ctx, s.db, p)
}
