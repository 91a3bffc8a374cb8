package shard

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime/debug"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
)

// maxHops is the number of times the store may reroute a command before the caller is told to retry.
const maxHops = 4

// commit runs one batch, replies to its commands and advances their chains.
func (b *batcher) commit(ctx context.Context, batch []segment) {
	b.execute(ctx, batch)
	for _, p := range batch {
		p.chain.advance()
	}
}

// execute runs a batch and replies to its commands. If the batch fails and a smaller one might succeed, execute
// retries each half separately.
func (b *batcher) execute(ctx context.Context, batch []segment) {
	start := time.Now()
	out, err := b.apply(ctx, batch)
	traceBatch(batch, start, out, err)
	if err != nil && shouldSplit(err) {
		if first, second := splitBatch(batch); len(first) > 0 {
			b.e.count.splits.Add(1)
			b.execute(ctx, first)
			if second[0].canRun() {
				b.execute(ctx, second)
			}
			return
		}
	}
	b.expect(len(out))
	for _, p := range batch {
		if err != nil {
			for range p.tasks {
				p.chain.reply(ledger.Reply{Err: err})
			}
		} else {
			b.reply(p, out[:len(p.tasks)])
			out = out[len(p.tasks):]
		}
	}
}

// splitBatch splits a batch in two, or returns nil for a single command. A batch's segments are grouped by bucket, so a
// few splits are enough to isolate a damaged bucket.
func splitBatch(batch []segment) (first, second []segment) {
	if n := len(batch) / 2; n > 0 {
		return batch[:n], batch[n:]
	}
	if p := batch[0]; len(p.tasks) > 1 {
		n := len(p.tasks) / 2
		return []segment{{p.chain, p.tasks[:n]}}, []segment{{p.chain, p.tasks[n:]}}
	}
	return nil, nil
}

// reply delivers the store's results to one chain. At the first command that belongs to another bucket, it reroutes
// the rest of the segment.
func (b *batcher) reply(p segment, out []store.Applied) {
	for i := range p.tasks {
		if to := out[i].Reroute; to != nil {
			b.e.router.updateCache(out[i].Budget)
			b.reroute(p.chain, p.tasks[i:], *to)
			return
		}
		if out[i].Err == nil {
			b.e.router.updateCache(out[i].Result.Definition)
		}
		p.chain.reply(out[i].Reply)
	}
}

// reroute assigns the next commands of a chain to the bucket that the store returned.
func (b *batcher) reroute(c *chain, tasks []*task, to ledger.BucketID) {
	b.e.count.reroutes.Add(uint64(len(tasks)))
	if tasks[0].hops++; tasks[0].hops > maxHops {
		c.reply(ledger.Reply{Err: &ledger.Rejection{
			Code:    ledger.Unavailable,
			Message: "the command's bucket kept changing", RetryAfter: 50 * time.Millisecond,
		}})
		return
	}
	for _, t := range tasks {
		t.bucket = to
	}
}

// apply runs the store transaction. ctx is not a caller's context, because a batch serves many callers. If the store panics,
// the transaction may already have committed, so apply reports an unknown outcome.
func (b *batcher) apply(ctx context.Context, batch []segment) (out []store.Applied, err error) {
	cmds := make([]*ledger.Command, 0, len(batch))
	commands := map[ledger.BucketID]int{} // count per bucket
	onBudget := false
	counted := 0
	for i, p := range batch {
		for _, t := range p.tasks {
			cmds = append(cmds, &t.cmd)
			onBudget = onBudget || t.cmd.Op.OnBudget()
		}
		if bucket := p.tasks[0].bucket; i == len(batch)-1 || batch[i+1].tasks[0].bucket != bucket { // the bucket's last segment
			if !unrouted(bucket) {
				commands[bucket] += len(cmds) - counted
			}
			counted = len(cmds)
		}
	}
	defer b.lockBudget(onBudget)()
	ctx, cancel := context.WithTimeout(ctx, b.e.cfg.CommitTimeout)
	defer cancel()
	defer func() {
		if p := recover(); p != nil {
			err = &ledger.Rejection{
				Code: ledger.OutcomeUnknown, Message: "the batch failed inside the ledger",
				Cause: fmt.Errorf("panic: %v\n%s", p, debug.Stack()),
			}
		}
	}()
	b.e.count.batch(len(cmds))
	out, err = b.e.store.Apply(ctx, slices.Collect(maps.Keys(commands)), cmds)
	if len(out) > 0 {
		b.e.router.updateCache(out[len(out)-1].Budget)
	}
	attempts := attemptsOf(out, err)
	if attempts > 1 {
		b.e.count.conflicts.Add(1)
		b.e.count.retries.Add(uint64(attempts - 1))
	}
	now := time.Now()
	for id, n := range commands {
		b.e.loads.batch(id, n, attempts, now)
	}
	return out, err
}

// lockBudget acquires the budget's lock and returns a function that releases it. Ordinary batches share the lock. A
// batch with a budget-level command (freeze, reshard, move between buckets) takes the lock exclusively, because its
// transaction would otherwise conflict with another batch on every attempt. The lock is FIFO, so neither kind of batch
// starves. Conflicts with other nodes are resolved by the transaction.
//
// The lock is a semaphore rather than a sync.RWMutex, because the fake clock in tests does not advance while a
// goroutine waits for a mutex.
func (b *batcher) lockBudget(exclusive bool) (unlock func()) {
	weight := int64(1)
	if exclusive {
		weight = maxBatches // the semaphore's full capacity
	}
	_ = b.access.Acquire(context.Background(), weight) // fails only if the context is canceled
	return func() { b.access.Release(weight) }
}

// attemptsOf returns the number of attempts that a batch's transaction took.
func attemptsOf(out []store.Applied, err error) int {
	var te *kv.TxError
	switch {
	case len(out) > 0:
		return out[0].Attempts
	case errors.As(err, &te):
		return te.Attempts
	}
	return 1
}

// shouldSplit reports whether a smaller batch might succeed: either the batch was too large, or a single command may
// have caused the error. It returns false if the store itself is damaged, because batches of any size would fail.
func shouldSplit(err error) bool {
	var r *ledger.Rejection
	if !errors.As(err, &r) || errors.Is(err, kv.ErrDamaged) {
		return false
	}
	return r.Code == ledger.Internal || r.Code == ledger.Corrupt || errors.Is(err, kv.ErrTxTooLarge)
}
