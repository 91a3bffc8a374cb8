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

// maxReroutes is the number of times the store may reroute a command before the caller is told to retry.
const maxReroutes = 4

// batch is a set of commands that share a transaction. form.go fills it, and this file runs it.
type batch struct {
	scheduler *scheduler
	// owner is the budget whose own batch this is, or nil in a lane.
	owner *budgetQueues

	segments        []segment
	commands, bytes int

	// queues lists the buckets that the batch has claimed.
	queues      []*queue
	claimsEnded bool
	// overlaps is set if the batch may overlap with the previous or the next one.
	overlaps bool
}

func (b *batch) inLane() bool { return b.owner == nil }

// commit runs the batch, replies to its commands and advances their chains.
func (b *batch) commit(ctx context.Context) {
	if len(b.segments) == 0 { // all of its callers have left
		return
	}

	b.execute(ctx, b.segments)

	// A chain queues again if it has further commands, or one that the store has rerouted or left out.
	advanceAll(len(b.segments), func(i int) *chain { return b.segments[i].chain })
}

// execute runs segments in one transaction and replies to their commands. If that fails and a smaller one might succeed,
// execute retries each half separately.
func (b *batch) execute(ctx context.Context, segments []segment) {
	e := b.scheduler.e

	start := time.Now()
	results, err := b.apply(ctx, segments)
	traceBatch(segments, start, results, err)

	if err != nil && shouldSplit(segments, err) {
		b.executeHalves(ctx, segments)
		return
	}

	// All this precedes the replies, because a caller may send its next command at once.
	if b.inLane() {
		b.scheduler.expect(len(results))
	}
	e.router.learn(results)
	b.noteScarcity()

	if err != nil {
		rejectAll(segments, err)
		return
	}
	for _, seg := range segments {
		n := len(seg.tickets)
		e.deliver(seg, results[:n])
		results = results[n:]
	}
}

// apply runs the store transaction. ctx is not a caller's context, because a batch serves many callers. If the store panics,
// the transaction may already have committed, so apply reports an unknown outcome.
func (b *batch) apply(ctx context.Context, segments []segment) (results []store.Applied, err error) {
	e := b.scheduler.e

	tickets := make([]*ticket, 0, len(segments))
	cmds := make([]*ledger.Command, 0, len(segments))
	for _, seg := range segments {
		for _, t := range seg.tickets {
			tickets = append(tickets, t)
			cmds = append(cmds, &t.cmd)
		}
	}

	perBucket := countByBucket(tickets, len(b.queues))
	buckets := slices.AppendSeq(make([]ledger.BucketID, 0, len(perBucket)), maps.Keys(perBucket))

	ctx, cancel := context.WithTimeout(ctx, e.cfg.CommitTimeout)
	defer cancel()
	defer reportPanic(&err)

	e.count.batch(len(cmds))
	if b.inLane() {
		budgetsOf := func(i int) []ledger.BudgetID { return tickets[i].budgets() }
		results, err = e.store.ApplyShared(ctx, buckets, cmds, budgetsOf)
	} else {
		results, err = e.store.Apply(ctx, buckets, cmds)
	}

	e.recordLoad(perBucket, attemptsOf(results, err))
	return results, err
}

// reportPanic, when deferred, turns a panic into an unknown outcome.
func reportPanic(err *error) {
	p := recover()
	if p == nil {
		return
	}

	*err = &ledger.Rejection{
		Code: ledger.OutcomeUnknown, Message: "the batch failed inside the ledger",
		Cause: fmt.Errorf("panic: %v\n%s", p, debug.Stack()),
	}
}

// countByBucket returns the number of tickets that use each bucket. An unrouted ticket has none.
func countByBucket(tickets []*ticket, buckets int) map[ledger.BucketID]int {
	counts := make(map[ledger.BucketID]int, buckets)

	consecutive := 0 // one lookup serves all consecutive tickets of a bucket
	for i, t := range tickets {
		for _, id := range t.claimed {
			counts[id]++
		}

		consecutive++
		nextIsSame := i+1 < len(tickets) && tickets[i+1].bucket == t.bucket
		if nextIsSame {
			continue
		}

		if !unrouted(t.bucket) {
			counts[t.bucket] += consecutive
		}
		consecutive = 0
	}
	return counts
}

// attemptsOf returns the number of attempts that a batch's transaction took.
func attemptsOf(results []store.Applied, err error) int {
	if len(results) > 0 {
		return results[0].Attempts
	}

	var failed *kv.TxError
	if errors.As(err, &failed) {
		return failed.Attempts
	}
	return 1
}

// recordLoad counts a transaction's conflicts, and its commands in each bucket.
func (e *Executor) recordLoad(perBucket map[ledger.BucketID]int, attempts int) {
	if attempts > 1 {
		e.count.conflicts.Add(1)
		e.count.retries.Add(uint64(attempts - 1))
	}

	now := time.Now()
	for id, commands := range perBucket {
		e.loads.batch(id, commands, attempts, now)
	}
}

// shouldSplit reports whether a smaller batch might succeed: either the batch was too large, or a single command may
// have caused the error.
func shouldSplit(segments []segment, err error) bool {
	isOneCommand := len(segments) == 1 && len(segments[0].tickets) == 1
	if isOneCommand {
		return false
	}

	// If the store itself is damaged, batches of any size would fail.
	var r *ledger.Rejection
	if !errors.As(err, &r) || errors.Is(err, kv.ErrDamaged) {
		return false
	}
	return r.Code == ledger.Internal || !r.Code.Retryable()
}

func (b *batch) executeHalves(ctx context.Context, segments []segment) {
	b.scheduler.e.count.splits.Add(1)
	first, second := halve(segments)

	b.execute(ctx, first)

	// If both halves are of one chain, the second must not overtake a command of the first that has not run.
	if second[0].canRun() {
		b.execute(ctx, second)
	}
}

// halve splits two or more commands in two. A batch's segments are grouped by bucket, so a few splits are enough to isolate
// a damaged bucket.
func halve(segments []segment) (first, second []segment) {
	if len(segments) > 1 {
		half := len(segments) / 2
		return segments[:half], segments[half:]
	}

	seg := segments[0]
	half := len(seg.tickets) / 2
	return []segment{{seg.chain, seg.tickets[:half]}}, []segment{{seg.chain, seg.tickets[half:]}}
}

func rejectAll(segments []segment, err error) {
	for _, seg := range segments {
		for range seg.tickets {
			seg.chain.reply(ledger.Reply{Err: err})
		}
	}
}

// deliver passes the store's results to one chain, up to the first command that did not run.
func (e *Executor) deliver(seg segment, results []store.Applied) {
	for i, t := range seg.tickets {
		result := &results[i]
		if result.LeftOut {
			t.leftOut = true
			return
		}
		if result.Reroute != nil {
			e.reroute(seg.chain, seg.tickets[i:], *result.Reroute)
			return
		}

		result.Contended = seg.chain.call.fromPeer && e.warnsPeer(t.bucket.Budget)
		seg.chain.reply(result.Reply)
	}
}

// reroute assigns the next commands of a chain to the bucket that the store returned.
func (e *Executor) reroute(c *chain, tickets []*ticket, to ledger.BucketID) {
	e.count.reroutes.Add(uint64(len(tickets)))

	first := tickets[0]
	first.reroutes++
	if first.reroutes > maxReroutes {
		r := &ledger.Rejection{Code: ledger.Unavailable, Message: "the command's bucket kept changing", RetryAfter: requeueAfter}
		c.reply(ledger.Reply{Err: r})
		return
	}

	for _, t := range tickets {
		t.bucket = to
	}
}
