package relay

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
)

// Waiter waits for writes to a partition. *outbox.Outbox implements it.
type Waiter interface {
	// WaitEvents blocks until the partition's write counter differs from lastSeen or the timeout elapses, and returns
	// the counter. If watch is false, it notices a change only when it is called again.
	WaitEvents(ctx context.Context, partition, lastSeen uint64, timeout time.Duration, watch bool) (uint64, error)
}

// signalSource is a Waiter that reads many signals in one transaction.
type signalSource interface {
	ReadSignals(ctx context.Context, signals []uint64) ([]uint64, error)
	WatchSignal(ctx context.Context, signal uint64, onSet func()) error
}

var _ signalSource = (*outbox.Outbox)(nil)

// plainWaiter makes any other Waiter a source of the partitions' signals.
type plainWaiter struct{ Waiter }

func (w plainWaiter) ReadSignals(ctx context.Context, partitions []uint64) (values []uint64, err error) {
	values = make([]uint64, len(partitions))
	err = db.Overlap(ctx, len(partitions), len(partitions), func(i int) (err error) {
		values[i], err = w.WaitEvents(ctx, partitions[i], 0, 0, false)
		return err
	})
	return values, err
}

func (w plainWaiter) WatchSignal(ctx context.Context, signal uint64, onSet func()) error {
	if signal == outbox.SignalToAll { // WaitEvents includes it
		<-ctx.Done()
		return nil
	}

	current, err := w.WaitEvents(ctx, signal, 0, 0, false)
	if err != nil {
		return err
	}

	onSet()
	_, err = w.WaitEvents(ctx, signal, current, watchLifetime/2, true)
	return err
}
