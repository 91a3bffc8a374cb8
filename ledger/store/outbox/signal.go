package outbox

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// The signal of a partition has that partition's number. These follow.
const (
	// SignalToAll changes instead of the partitions' own signals if a batch reaches many of them.
	SignalToAll = schema.Partitions + iota
	// SignalOfSinks changes with the sinks and their parked events.
	SignalOfSinks
)

func (s *Outbox) signalKey(signal uint64) schema.Key {
	if signal == SignalOfSinks {
		return s.keys.SinkChanges()
	}
	return s.keys.Signal(signal)
}

// ReadSignals returns the values of signals, in one transaction. That of a partition includes SignalToAll.
func (s *Outbox) ReadSignals(ctx context.Context, signals []uint64) ([]uint64, error) {
	keys := []schema.Key{s.keys.SignalToAll()}
	for _, signal := range signals {
		keys = append(keys, s.signalKey(signal))
	}
	numbers, err := s.readNumbers(ctx, keys)
	if err != nil {
		return nil, err
	}

	toAll, values := numbers[0], numbers[1:]
	for i, signal := range signals {
		if signal < schema.Partitions {
			values[i] += toAll
		}
	}
	return values, nil
}

// WatchSignal sets a watch, calls onSet, and blocks until the signal may have changed since then or ctx is done. The watch of
// a partition does not include SignalToAll.
func (s *Outbox) WatchSignal(ctx context.Context, signal uint64, onSet func()) error {
	w, err := s.db.KV.Watch(ctx, s.signalKey(signal))
	if err != nil {
		return err
	}
	defer w.Cancel()

	onSet()
	select {
	case <-ctx.Done():
	case <-w.Done():
	}
	return nil
}

// WaitEvents blocks until the partition's signal differs from lastSeen or the timeout elapses. The signal is a number
// that changes whenever events are written to the partition. WaitEvents returns the signal, which is the lastSeen for
// the next call; pass 0 at first. It may return spuriously. If watch is false or the engine has no watches, it does
// not notice a change while it waits, so the timeout acts as the polling interval.
func (s *Outbox) WaitEvents(ctx context.Context, partition, lastSeen uint64, timeout time.Duration, watch bool) (uint64, error) {
	return s.waitChange(ctx, []schema.Key{s.keys.Signal(partition), s.keys.SignalToAll()}, lastSeen, timeout, watch)
}

// Quiet reports whether delivery is suspended because the store is a restored copy in standby; see [db.DB.InStandby].
// [SignalOfSinks] changes when standby ends.
func (s *Outbox) Quiet(ctx context.Context) (standby bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		standby, err = s.db.InStandby(r)
		return err
	})
	return standby, err
}

// waitChange implements WaitEvents for the sum of the numbers at one or two keys. It sets the watches before
// it reads the numbers, so that it misses no change.
func (s *Outbox) waitChange(ctx context.Context, keys []schema.Key, lastSeen uint64, timeout time.Duration, watch bool) (uint64, error) {
	watching, cancel := context.WithCancel(ctx)
	defer cancel()

	var changed [2]<-chan struct{}
	for i := 0; watch && i < len(keys); i++ {
		w, err := s.db.KV.Watch(watching, keys[i])
		if err == nil {
			changed[i] = w.Done()
		}
	}

	current, err := s.readSum(ctx, keys)
	if err != nil || current != lastSeen || timeout <= 0 {
		return current, err
	}

	t := time.NewTimer(timeout)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return current, ctx.Err()
	case <-t.C:
		return current, nil
	case <-changed[0]:
	case <-changed[1]:
	}
	return s.readSum(ctx, keys)
}

func (s *Outbox) readSum(ctx context.Context, keys []schema.Key) (sum uint64, err error) {
	numbers, err := s.readNumbers(ctx, keys)
	for _, n := range numbers {
		sum += n
	}
	return sum, err
}

func (s *Outbox) readNumbers(ctx context.Context, keys []schema.Key) ([]uint64, error) {
	return db.ReadEach(ctx, s.db, keys, len(keys), func(r kv.Reader, key schema.Key) (uint64, error) {
		value, _, err := r.Get(key).Wait()
		return uint64(schema.DecodeCount(value)), err
	})
}
