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

// maxHops is how often the store may send a command to another queue before its
// caller is told to send the command again.
const maxHops = 4

// commit runs one batch, answers its commands, and takes their chains on.
func (b *batcher) commit(batch []part) {
	b.settle(batch)
	for _, p := range batch {
		p.chain.proceed()
	}
}

// settle runs a batch and answers its commands. A batch that a smaller one may fare better
// than is run in halves.
func (b *batcher) settle(batch []part) {
	start := time.Now()
	out, err := b.apply(batch)
	traceBatch(batch, start, out, err)
	if err != nil && splits(err) {
		if first, second := halves(batch); len(first) > 0 {
			b.e.count.splits.Add(1)
			b.settle(first)
			if second[0].goesOn() {
				b.settle(second)
			}
			return
		}
	}
	for _, p := range batch {
		if err != nil {
			for range p.tasks {
				p.chain.answer(ledger.Reply{Err: err})
			}
		} else {
			b.answer(p, out[:len(p.tasks)])
			out = out[len(p.tasks):]
		}
	}
}

// halves cuts a batch in two, or gives nothing for a single command. A batch is formed bucket
// by bucket, so the commands of a damaged one are soon among themselves.
func halves(batch []part) (first, second []part) {
	if n := len(batch) / 2; n > 0 {
		return batch[:n], batch[n:]
	}
	if p := batch[0]; len(p.tasks) > 1 {
		n := len(p.tasks) / 2
		return []part{{p.chain, p.tasks[:n]}}, []part{{p.chain, p.tasks[n:]}}
	}
	return nil, nil
}

// answer gives the commands of one chain what the store said. From a command on that
// belongs to another bucket, the chain goes there.
func (b *batcher) answer(p part, out []store.Applied) {
	for i := range p.tasks {
		if to := out[i].Reroute; to != nil {
			b.e.router.learn(out[i].Budget)
			b.reroute(p.chain, p.tasks[i:], *to)
			return
		}
		if out[i].Err == nil {
			b.e.router.learn(out[i].Result.Definition)
		}
		p.chain.answer(out[i].Reply)
	}
}

// reroute sends the next commands of a chain to the bucket that the store named.
func (b *batcher) reroute(c *chain, tasks []*task, to ledger.BucketID) {
	b.e.count.reroutes.Add(uint64(len(tasks)))
	if tasks[0].hops++; tasks[0].hops > maxHops {
		c.answer(ledger.Reply{Err: &ledger.Rejection{
			Code:    ledger.Unavailable,
			Message: "the command's bucket kept changing", RetryAfter: 50 * time.Millisecond,
		}})
		return
	}
	for _, t := range tasks {
		t.at = to
	}
}

// apply runs the store's transaction. The batch serves many callers, so its
// context is its own. A panic outside of a command's decision may have
// happened anywhere: what became of the batch is unknown.
func (b *batcher) apply(batch []part) (out []store.Applied, err error) {
	cmds := make([]*ledger.Command, 0, len(batch))
	commands := map[ledger.BucketID]int{} // of each bucket
	onBudget := false
	for _, p := range batch {
		if at := p.tasks[0].at; !unrouted(at) {
			commands[at] += len(p.tasks)
		}
		for _, t := range p.tasks {
			cmds = append(cmds, &t.cmd)
			onBudget = onBudget || t.cmd.Op.OnBudget()
		}
	}
	defer b.lockBudget(onBudget)()
	ctx, cancel := context.WithTimeout(context.Background(), b.e.cfg.CommitTimeout)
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
		b.e.router.learn(out[len(out)-1].Budget)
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

// lockBudget waits until a batch may work on the budget, and returns what ends that. Batches of
// buckets commit side by side. A batch with a command on the budget as a whole (freeze, reshard,
// a move between buckets) commits alone, since it would conflict with one of them at every
// attempt. The lock is given in the order of asking, so neither kind keeps the other out. What
// another node does is settled by the transaction, as always.
//
// A sync.RWMutex would do, but a test's fake clock stands still while somebody waits for a mutex.
func (b *batcher) lockBudget(alone bool) (unlock func()) {
	parts := int64(1)
	if alone {
		parts = maxBatches // no more batches than that can hold the lock
	}
	_ = b.access.Acquire(context.Background(), parts) // it fails only with its context
	return func() { b.access.Release(parts) }
}

// attemptsOf is how often a batch's transaction was tried.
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

// splits says whether a smaller batch may fare better: it was too large, or
// one command among many has met a fault that is its own. A damaged store takes
// no batch of any size.
func splits(err error) bool {
	var r *ledger.Rejection
	if !errors.As(err, &r) || errors.Is(err, kv.ErrDamaged) {
		return false
	}
	return r.Code == ledger.Internal || r.Code == ledger.Corrupt || errors.Is(err, kv.ErrTxTooLarge)
}
