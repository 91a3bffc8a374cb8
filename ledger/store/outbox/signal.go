package outbox

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// WaitEvents blocks until the partition's signal differs from lastSeen or the timeout elapses. The signal is a number
// that changes whenever events are written to the partition. WaitEvents returns the signal, which is the lastSeen for
// the next call; pass 0 at first. It may return spuriously. If watch is false or the engine has no watches, it does
// not notice a change while it waits, so the timeout acts as the polling interval.
func (s *Outbox) WaitEvents(ctx context.Context, partition, lastSeen uint64, timeout time.Duration, watch bool) (uint64, error) {
	return s.waitChange(ctx, s.keys.Signal(partition), lastSeen, timeout, watch)
}

// WaitSinks is like WaitEvents for changes to sinks and their parked events.
func (s *Outbox) WaitSinks(ctx context.Context, lastSeen uint64, timeout time.Duration, watch bool) (uint64, error) {
	return s.waitChange(ctx, s.keys.SinkChanges(), lastSeen, timeout, watch)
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

// waitChange implements WaitEvents and WaitSinks for the number at key k. It sets the watch before it reads the
// number, so that it misses no change.
func (s *Outbox) waitChange(ctx context.Context, k schema.Key, lastSeen uint64, timeout time.Duration, watch bool) (current uint64, err error) {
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
	if err := read(); err != nil || current != lastSeen || timeout <= 0 {
		return current, err
	}
	t := time.NewTimer(timeout)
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
