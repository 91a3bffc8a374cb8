package relay

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// totals holds a sink's counters since the relay started.
type totals struct{ delivered, failed, parked atomic.Uint64 }

func (r *Relay) totalsFor(id schema.SinkID) *totals {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.totals[id] == nil {
		r.totals[id] = &totals{}
	}
	return r.totals[id]
}

// SinkStatus describes a sink in the partitions that this relay holds.
type SinkStatus struct {
	schema.SinkID
	// Delivered and Parked count events, and Failed counts attempts, since the relay started.
	Delivered, Failed, Parked uint64
	// Behind counts undelivered blocks, up to 1,000 per partition. Lag is the age of the oldest such block.
	Behind int
	Lag    time.Duration
}

// Status is a snapshot of a relay's counters.
type Status struct {
	Partitions int    // number of partitions that the relay holds
	Trimmed    uint64 // outbox rows deleted since the relay started
	Delivered  uint64 // events delivered since the relay started, including those of deleted sinks
	Sinks      []SinkStatus
}

// Status returns the relay's counters and the lag of its sinks. It reads the store for lagging sinks; if that fails,
// Behind and Lag are zero.
func (r *Relay) Status(ctx context.Context) Status {
	r.mu.Lock()
	st := Status{Partitions: len(r.fences), Trimmed: r.trimmed, Delivered: r.deliveredToDeleted}
	pumps := make([]*pump, 0, len(r.pumps))
	for _, p := range r.pumps {
		pumps = append(pumps, p)
	}
	sinks := map[schema.SinkID]*SinkStatus{}
	for id, t := range r.totals {
		sinks[id] = &SinkStatus{SinkID: id, Delivered: t.delivered.Load(), Failed: t.failed.Load(), Parked: t.parked.Load()}
	}
	r.mu.Unlock()
	for _, p := range pumps {
		position, s := p.position.Load(), sinks[p.sink.SinkID]
		if position == nil || s == nil || p.caughtUp.Load() {
			continue
		}
		lag, err := r.st.Lag(ctx, *position, lagBlocks)
		if err != nil || lag.Blocks == 0 {
			continue
		}
		s.Behind += lag.Blocks
		s.Lag = max(s.Lag, r.st.Now().Sub(lag.Oldest))
	}
	for _, s := range sinks {
		st.Delivered += s.Delivered
		st.Sinks = append(st.Sinks, *s)
	}
	return st
}
