package sums

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Limits on one step of the worker. It always takes whole blocks.
const (
	stepBuckets = 256
	stepEntries = 1000
)

// Backlog is what [Store.Work] has to do.
type Backlog struct {
	state            state
	backfill, queued bool
}

// ReadBacklog issues the reads of the backlog, and returns a function that waits for them.
func (s *Store) ReadBacklog(r kv.Reader) func() (Backlog, error) {
	stateRow, backfill := r.Get(s.key(subState)), r.Get(s.key(subBackfill))
	queue := r.Range(s.backgroundQueues(), kv.RangeOptions{Limit: 1})

	return func() (b Backlog, err error) {
		if b.state, err = awaitState(stateRow); err != nil {
			return b, err
		}
		if _, b.backfill, err = backfill.Wait(); err != nil {
			return b, err
		}
		entries, _, err := queue.Wait()
		b.queued = len(entries) > 0
		return b, err
	}
}

func (b Backlog) built() bool { return b.state.build != 0 && !b.backfill }

// Built reports whether the backfill has reached every bucket.
func (s *Store) Built(ctx context.Context) (built bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		b, err := s.ReadBacklog(r)()
		built = b.built()
		return err
	})
	return built, err
}

func (s *Store) backgroundQueues() kv.Range {
	return kv.Range{Begin: s.key(queueCoded), End: s.key(queueStuck)}
}

// Work does one step of what following the outbox leaves undone, and reports whether more may remain.
func (s *Store) Work(ctx context.Context, b Backlog) (more bool, err error) {
	prunedByWrongClock := b.state.pruned > s.db.Now().UnixMilli()
	switch {
	case b.state.build == 0, prunedByWrongClock:
		return true, s.start(ctx, b.state)
	case b.state.pruned < s.pruneTime():
		return true, s.prune(ctx)
	}

	if b.queued {
		next, err := s.step(ctx, s.backgroundQueues())
		if err != nil {
			return false, err
		}
		more = next != nil
	}
	if b.backfill {
		err = s.backfill(ctx)
	}
	return more || b.backfill, err
}

// backfill queues the next buckets unless the queue is long. It is complete once the last ones have left the queue.
func (s *Store) backfill(ctx context.Context) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		queue := tx.Snapshot().Range(s.key(queueBehind).All(), kv.RangeOptions{Limit: stepBuckets})
		from, ok, err := tx.Get(s.key(subBackfill)).Wait()
		if err != nil || !ok {
			return err
		}
		waiting, _, err := queue.Wait()
		if err != nil || len(waiting) == stepBuckets {
			return err
		}

		table := s.keys.Table(schema.TableBucket)
		remaining := kv.Range{Begin: s.keys.Absolute(from), End: table.All().End}
		rows, _, err := tx.Snapshot().Range(remaining, kv.RangeOptions{Limit: db.BatchSize(ctx, stepBuckets)}).Wait()
		for _, row := range rows {
			tx.Set(append(s.key(queueBehind), row.Key[len(table):]...), nil)
		}

		switch {
		case len(rows) > 0:
			tx.Set(s.key(subBackfill), s.keys.Relative(kv.After(rows[len(rows)-1].Key)))
		case len(waiting) == 0:
			tx.Clear(s.key(subBackfill))
		}
		return err
	})
}
