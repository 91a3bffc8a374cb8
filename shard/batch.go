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

// commit runs the batch, replies to its commands and advances their chains.
func (n *batch) commit(ctx context.Context) {
	if len(n.segments) == 0 { // all of its callers have left
		return
	}

	n.execute(ctx, n.segments)
	advanceAll(len(n.segments), func(i int) *chain { return n.segments[i].chain })
}

// execute runs segments in one transaction and replies to their commands. If that fails and a smaller one might succeed,
// execute retries each half separately.
func (n *batch) execute(ctx context.Context, segments []segment) {
	e, start := n.batcher.e, time.Now()
	out, err := n.apply(ctx, segments)
	traceBatch(segments, start, out, err)

	if err != nil && shouldSplit(err) {
		if first, second := splitBatch(segments); len(first) > 0 {
			e.count.splits.Add(1)
			n.execute(ctx, first)
			if second[0].canRun() {
				n.execute(ctx, second)
			}
			return
		}
	}

	if n.only == nil {
		n.batcher.expect(len(out))
	}
	e.router.learn(out)
	n.noteScarcity()

	for _, p := range segments {
		if err != nil {
			for range p.tasks {
				p.chain.reply(ledger.Reply{Err: err})
			}
		} else {
			e.reply(p, out[:len(p.tasks)])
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

// reply delivers the store's results to one chain, up to the first command that did not run.
func (e *Executor) reply(p segment, out []store.Applied) {
	for i, t := range p.tasks {
		switch {
		case out[i].LeftOut:
			t.leftOut = true
			return
		case out[i].Reroute != nil:
			e.reroute(p.chain, p.tasks[i:], *out[i].Reroute)
			return
		}

		out[i].Contended = p.chain.call.localOnly && e.warnsPeer(t.bucket.Budget)
		p.chain.reply(out[i].Reply)
	}
}

// reroute assigns the next commands of a chain to the bucket that the store returned.
func (e *Executor) reroute(c *chain, tasks []*task, to ledger.BucketID) {
	e.count.reroutes.Add(uint64(len(tasks)))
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
func (n *batch) apply(ctx context.Context, segments []segment) (out []store.Applied, err error) {
	e := n.batcher.e
	tasks, cmds := make([]*task, 0, len(segments)), make([]*ledger.Command, 0, len(segments))
	for _, p := range segments {
		for _, t := range p.tasks {
			tasks, cmds = append(tasks, t), append(cmds, &t.cmd)
		}
	}
	commands := countByBucket(tasks, len(n.queues))
	at := slices.AppendSeq(make([]ledger.BucketID, 0, len(commands)), maps.Keys(commands))

	ctx, cancel := context.WithTimeout(ctx, e.cfg.CommitTimeout)
	defer cancel()
	defer func() {
		if p := recover(); p != nil {
			err = &ledger.Rejection{
				Code: ledger.OutcomeUnknown, Message: "the batch failed inside the ledger",
				Cause: fmt.Errorf("panic: %v\n%s", p, debug.Stack()),
			}
		}
	}()

	e.count.batch(len(cmds))
	if n.only != nil {
		out, err = e.store.Apply(ctx, at, cmds)
	} else {
		out, err = e.store.ApplyShared(ctx, at, cmds, func(i int) []ledger.BudgetID { return tasks[i].budgets() })
	}

	attempts := attemptsOf(out, err)
	if attempts > 1 {
		e.count.conflicts.Add(1)
		e.count.retries.Add(uint64(attempts - 1))
	}
	now := time.Now()
	for id, count := range commands {
		e.loads.batch(id, count, attempts, now)
	}
	return out, err
}

// countByBucket returns the number of tasks that use each bucket.
func countByBucket(tasks []*task, buckets int) map[ledger.BucketID]int {
	commands, counted := make(map[ledger.BucketID]int, buckets), 0
	for i, t := range tasks {
		for _, id := range t.claimed {
			commands[id]++
		}

		if i+1 < len(tasks) && tasks[i+1].bucket == t.bucket { // one lookup serves consecutive tasks
			continue
		}
		if !unrouted(t.bucket) {
			commands[t.bucket] += i + 1 - counted
		}
		counted = i + 1
	}
	return commands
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
	return r.Code == ledger.Internal || !r.Code.Retryable()
}
