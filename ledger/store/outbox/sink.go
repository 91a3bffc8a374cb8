package outbox

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// MaxSinks and MaxAllSinks limit the sinks per tenant and per store.
	MaxSinks    = 16
	MaxAllSinks = 256
	// MaxSinkConfig is the maximum size of a sink's driver configuration, in bytes.
	MaxSinkConfig = 80 << 10
	// maxReason is the maximum length of a stored reason or error message.
	maxReason = 512
)

// From is the starting point of a new or rewound sink. The zero value is the oldest retained event.
type From struct {
	// Now starts after all existing events.
	Now bool
	// Time starts at the events written at that time, subject to clock skew.
	Time time.Time
	// Cursors sets the start of individual partitions. The other partitions start as Now and Time specify. In a rewind
	// that sets only Cursors, the other partitions stay unchanged.
	Cursors []event.Position
}

func errSinkNotFound(id schema.SinkID) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.SinkNotFound, Field: "sink", Value: fmt.Sprintf("%.40q", id.Name), Message: "does not exist"}
}

// CreateSink adds a running sink. It is idempotent, and returns a conflict if the sink exists with a different
// configuration or filter.
func (s *Outbox) CreateSink(ctx context.Context, in schema.Sink, from From) (out schema.Sink, replayed bool, err error) {
	if r := checkSink(&in); r != nil {
		return out, false, r
	}
	start, err := s.startOf(ctx, from)
	if err != nil {
		return out, false, err
	}
	err = s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		old, err := s.awaitSink(in.SinkID, tx.Get(s.keys.Sink(in.SinkID)))
		if err != nil {
			return err
		}
		if old != nil {
			if diff := sinkDiff(old, &in); len(diff) > 0 {
				return &ledger.Rejection{Code: ledger.IdempotencyConflict, Fields: diff, Message: fmt.Sprintf("sink %s exists with different values for %s", in.Name, strings.Join(diff, ", "))}
			}
			out, replayed = *old, !a.MayHaveCommitted
			return nil
		}
		if err := s.checkSinkLimits(tx, in.Tenant); err != nil {
			return err
		}
		out, replayed = in, false
		out.State, out.Version, out.Reason = schema.SinkRunning, 1, ""
		out.Created, out.Changed = s.db.Now(), s.db.Now()
		changes, _, err := tx.Snapshot().Get(s.keys.SinkChanges()).Wait()
		if err != nil {
			return err
		}
		// A relay can advance a cursor only if the cursor's Moves field is unchanged. The count of changes to sinks
		// exceeds the Moves of every earlier cursor, so starting Moves at that count locks out any relay that still
		// serves a deleted sink with this name.
		err = db.Interleave(tx, schema.Partitions, func(r kv.Reader, p int) error {
			return s.placeCursor(tx, r, in.SinkID, schema.Cursor{At: start[p], Moves: uint64(schema.DecodeCount(changes))})
		})
		if err != nil {
			return err
		}
		s.putSink(tx, &out)
		return nil
	})
	return out, replayed, err
}

func checkSink(in *schema.Sink) *ledger.Rejection {
	if r := ledger.CheckID("sink", in.Name); r != nil {
		return r
	}
	if n := len(in.Config); n > MaxSinkConfig {
		return &ledger.Rejection{Code: ledger.InvalidArgument, Field: "config", Value: fmt.Sprintf("%d bytes", n), Limit: fmt.Sprint(MaxSinkConfig), Message: "is too large"}
	}
	in.Filter.Tenant = in.Tenant
	return in.Filter.Validate()
}

// sinkDiff returns the names of the fields that differ between a and b.
func sinkDiff(a, b *schema.Sink) (diff []string) {
	if !bytes.Equal(a.Config, b.Config) {
		diff = append(diff, "config")
	}
	if !slices.Equal(a.Filter.Budgets, b.Filter.Budgets) {
		diff = append(diff, "budgets")
	}
	if !slices.Equal(a.Filter.Types, b.Filter.Types) {
		diff = append(diff, "types")
	}
	if a.Filter.Internal != b.Filter.Internal {
		diff = append(diff, "internal")
	}
	if a.Filter.Attributes != b.Filter.Attributes {
		diff = append(diff, "attributes")
	}
	return diff
}

// checkSinkLimits returns SINK_LIMIT if another sink would exceed a limit.
func (s *Outbox) checkSinkLimits(tx kv.Tx, tenant string) error {
	for _, c := range []struct {
		prefix schema.Key
		limit  int
		scope  string
	}{{s.keys.SinksOf(tenant), MaxSinks, "per tenant"}, {s.keys.Table(schema.TableSink).Uint(schema.SinkRows), MaxAllSinks, "in total"}} {
		rows, _, err := tx.Range(c.prefix.All(), kv.RangeOptions{Limit: c.limit}).Wait()
		if err != nil {
			return err
		}
		if len(rows) >= c.limit {
			return &ledger.Rejection{Code: ledger.SinkLimit, Field: "sink", Value: fmt.Sprint(len(rows) + 1), Limit: fmt.Sprintf("%d sinks %s", c.limit, c.scope), Message: "would exceed the limit"}
		}
	}
	return nil
}

// startOf converts a starting point to a position in each partition.
func (s *Outbox) startOf(ctx context.Context, from From) (start [schema.Partitions]event.Position, err error) {
	var g errgroup.Group
	g.SetLimit(db.MaxParallel)
	for p := range uint64(schema.Partitions) {
		g.Go(func() (err error) {
			switch {
			case from.Now:
				start[p], err = s.EndOfEvents(ctx, p)
			case !from.Time.IsZero():
				start[p], err = s.EventsAt(ctx, p, from.Time)
			default:
				start[p] = StartOfEvents(p)
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return start, err
	}
	for _, c := range from.Cursors {
		if c.Partition >= schema.Partitions {
			return start, badCursor(c, fmt.Sprintf("names an unknown partition (allowed: 0 to %d)", schema.Partitions-1))
		}
		start[c.Partition] = c
	}
	return start, nil
}

// placeCursor validates and writes a cursor chosen by an operator. The validation conflicts with a concurrent trim.
func (s *Outbox) placeCursor(tx kv.Tx, r kv.Reader, id schema.SinkID, c schema.Cursor) error {
	if _, _, err := s.checkCursor(tx, r, c.At); err != nil {
		return err
	}
	tx.Set(s.keys.Cursor(id, c.At.Partition), schema.EncodeCursor(&c))
	return nil
}

// putSink writes a sink and notifies the relays.
func (s *Outbox) putSink(tx kv.Tx, sink *schema.Sink) {
	tx.Set(s.keys.Sink(sink.SinkID), schema.EncodeSink(sink))
	tx.Add(s.keys.SinkChanges(), schema.One)
}

// awaitSink waits for and decodes a sink's row. It returns nil if the row is absent.
func (s *Outbox) awaitSink(id schema.SinkID, v kv.Value) (*schema.Sink, error) {
	raw, ok, err := v.Wait()
	if err != nil || !ok {
		return nil, err
	}
	sink, err := schema.DecodeSink(id, raw)
	if err != nil {
		return nil, schema.Corrupt("sink "+id.String(), err)
	}
	return sink, nil
}

// decodeSinkRow decodes a sink from its key and value.
func (s *Outbox) decodeSinkRow(row kv.KeyValue) (*schema.Sink, error) {
	id, err := s.keys.ReadSink(row.Key)
	if err != nil {
		return nil, schema.Corrupt("sink key", err)
	}
	sink, err := schema.DecodeSink(id, row.Value)
	if err != nil {
		return nil, schema.Corrupt("sink "+id.String(), err)
	}
	return sink, nil
}

// Sink returns the sink with the given ID.
func (s *Outbox) Sink(ctx context.Context, id schema.SinkID) (out schema.Sink, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		sink, err := s.awaitSink(id, r.Get(s.keys.Sink(id)))
		if err != nil {
			return err
		}
		if sink == nil {
			return errSinkNotFound(id)
		}
		out = *sink
		return nil
	})
	return out, err
}

// Sinks returns a tenant's sinks by name, or all sinks if tenant is empty. There are at most MaxAllSinks.
func (s *Outbox) Sinks(ctx context.Context, tenant string) (sinks []schema.Sink, err error) {
	prefix := s.keys.Table(schema.TableSink).Uint(schema.SinkRows)
	if tenant != "" {
		prefix = s.keys.SinksOf(tenant)
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		sinks = nil
		rows, _, err := r.Range(prefix.All(), kv.RangeOptions{Limit: MaxAllSinks}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			sink, err := s.decodeSinkRow(row)
			if err != nil {
				return err
			}
			sinks = append(sinks, *sink)
		}
		return nil
	})
	return sinks, err
}

// ChangeSink updates a sink's configuration, filter, state or reason by calling the function change on a copy of the
// sink. If version is not 0, it must be the sink's current version.
func (s *Outbox) ChangeSink(ctx context.Context, id schema.SinkID, version uint64, change func(*schema.Sink)) (out schema.Sink, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		sink, err := s.awaitSink(id, tx.Get(s.keys.Sink(id)))
		if err != nil {
			return err
		}
		if sink == nil {
			return errSinkNotFound(id)
		}
		out = *sink
		change(&out)
		out.SinkID, out.Version, out.Reason = id, sink.Version, ledger.Truncate(out.Reason, maxReason)
		if out.State == sink.State && out.Reason == sink.Reason && len(sinkDiff(sink, &out)) == 0 {
			return nil // no change
		}
		if version != 0 && version != sink.Version {
			return &ledger.Rejection{Code: ledger.SinkChanged, Field: "version", Value: fmt.Sprint(version), Limit: fmt.Sprint(sink.Version), Message: "is not the sink's current version"}
		}
		if r := checkSink(&out); r != nil {
			return r
		}
		out.Version, out.Changed = sink.Version+1, s.db.Now()
		s.putSink(tx, &out)
		return nil
	})
	return out, err
}

// DeleteSink deletes a sink with its cursors and parked events.
func (s *Outbox) DeleteSink(ctx context.Context, id schema.SinkID) error {
	return s.db.Transact(ctx, func(tx kv.Tx, a kv.Attempt) error {
		sink, err := s.awaitSink(id, tx.Get(s.keys.Sink(id)))
		if err != nil {
			return err
		}
		if sink == nil {
			if a.MayHaveCommitted {
				return nil
			}
			return errSinkNotFound(id)
		}
		tx.Clear(s.keys.Sink(id))
		for p := range uint64(schema.Partitions) {
			tx.Clear(s.keys.Cursor(id, p))
		}
		tx.ClearRange(s.keys.ParkedOf(id).All())
		tx.Add(s.keys.SinkChanges(), schema.One)
		return s.closeParkedCase(tx, id, "the sink was deleted")
	})
}

// RewindSink moves a sink's cursors backward or forward. If only from.Cursors is set, the other partitions are
// unchanged. Parked events stay parked.
func (s *Outbox) RewindSink(ctx context.Context, id schema.SinkID, from From) error {
	start, err := s.startOf(ctx, from)
	if err != nil {
		return err
	}
	selected := map[uint64]bool{}
	if len(from.Cursors) > 0 && !from.Now && from.Time.IsZero() {
		for _, c := range from.Cursors {
			selected[c.Partition] = true
		}
	}
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Add(s.keys.SinkChanges(), schema.One)
		return db.Interleave(tx, schema.Partitions, func(r kv.Reader, i int) error {
			p := uint64(i)
			if len(selected) > 0 && !selected[p] {
				return nil
			}
			c, ok, err := s.awaitCursor(id, p, r.Get(s.keys.Cursor(id, p)))
			if err != nil {
				return err
			}
			if !ok {
				return errSinkNotFound(id)
			}
			c.At, c.Moves = start[p], c.Moves+1
			return s.placeCursor(tx, r, id, c)
		})
	})
}
