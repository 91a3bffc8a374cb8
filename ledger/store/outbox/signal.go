package outbox

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// WaitEvents blocks until the partition's write counter differs from since or limit elapses, and returns the counter
// to pass next time (initially 0). It may return spuriously. If watch is false or watches are unavailable, limit acts
// as the polling interval.
func (s *Outbox) WaitEvents(ctx context.Context, partition, since uint64, limit time.Duration, watch bool) (uint64, error) {
	return s.waitChange(ctx, s.keys.Signal(partition), since, limit, watch)
}

// WaitSinks is like WaitEvents for changes to sinks and their parked events.
func (s *Outbox) WaitSinks(ctx context.Context, since uint64, limit time.Duration, watch bool) (uint64, error) {
	return s.waitChange(ctx, s.keys.SinkChanges(), since, limit, watch)
}

// Quiet reports whether delivery is suspended because the store is a restored copy in standby; see [db.DB.InStandby].
// WaitSinks returns when standby ends.
func (s *Outbox) Quiet(ctx context.Context) (standby bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		standby, err = s.db.InStandby(r)
		return err
	})
	return standby, err
}

// waitChange sets the watch before reading, so that it misses no change.
func (s *Outbox) waitChange(ctx context.Context, k schema.Key, since uint64, limit time.Duration, watch bool) (current uint64, err error) {
	wctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var changed <-chan struct{}
	if watch {
		if w, err := s.db.KV.Watch(wctx, k); err == nil {
			changed = w.Done()
		}
	}
	read := func() error {
		return s.db.Read(ctx, func(r kv.Reader) error {
			v, _, err := r.Get(k).Wait()
			current = uint64(schema.DecodeCount(v))
			return err
		})
	}
	if err := read(); err != nil || current != since || limit <= 0 {
		return current, err
	}
	t := time.NewTimer(limit)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return current, ctx.Err()
	case <-t.C:
		return current, nil
	case <-changed:
		err = read()
		return current, err
	}
}
