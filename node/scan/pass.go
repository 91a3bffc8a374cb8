package scan

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxCommands is the maximum number of reservations in one group of index rows (see firstGroup), and in one executor
// call.
const maxCommands = 512

// batchesPerSecond is the number of batches into which one second's expiries are split. Small batches interleave with
// client requests, whereas a large one would monopolize the CPU, the log and the bucket's queue.
const batchesPerSecond = 100

// walletCost is the weight of a wallet's BREAKAGE command in the rate limit, where the expiry of a hold has weight 1. A
// wallet weighs more because it needs its own transaction, whereas many holds share one. At the default rate, this
// weight lets the scanner renew 1.2 million wallets within ledger.RenewalSpread.
const walletCost = 3

// baseTransactions is the limit on the transactions of a batch when executor calls are fast. nextBatch raises the limit
// when they are slow.
const baseTransactions = 2

// maxTransactions is the highest limit. It leaves half of the FoundationDB client's transactions to others.
const maxTransactions = 64

// expire expires the reservations in blocks and deletes the rows that are fully settled.
func (e *Expiry) expire(ctx context.Context, blocks []schema.DueBlock) error {
	states, err := e.inspect(ctx, blocks)
	if err != nil {
		return err
	}
	replies, err := e.send(ctx, blocks, states)
	if err != nil {
		return err
	}
	byRow := make([][]ledger.Reply, len(blocks))
	for i, b := range blocks {
		byRow[i], replies = replies[:len(b.Keys)], replies[len(b.Keys):]
	}
	settled := make([]bool, len(blocks))
	err = db.Overlap(ctx, len(blocks), maxReads, func(i int) (err error) { // a row with extended holds takes a read
		settled[i], err = e.recordReplies(ctx, blocks[i], byRow[i])
		return err
	})
	if err != nil {
		return err
	}
	var drop []schema.DueBlock
	for i, b := range blocks {
		if settled[i] {
			drop = append(drop, b)
		}
	}
	if len(drop) == 0 {
		return nil
	}
	if err := e.idx.DropDue(ctx, drop); err != nil {
		return err
	}
	e.loop.markProgress()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.counters.Rows += uint64(len(drop))
	return nil
}

// send sends one command per hold in rate-limited batches and returns the replies in order. If a bucket accepts
// nothing from a batch, its remaining holds are deferred: each batch can take a full commit timeout, and a stuck
// bucket must not delay the others.
func (e *Expiry) send(ctx context.Context, blocks []schema.DueBlock, states holdStates) ([]ledger.Reply, error) {
	all := newExpiryQueue(blocks, states)
	queue := all.commands

	for nextBatchAt := time.Now(); len(queue) > 0; {
		start, rate := time.Now(), e.rate()
		batch := e.nextBatch(queue, rate)
		queue = queue[len(batch):]
		cmds := make([]ledger.Command, len(batch))
		for i := range batch {
			cmds[i] = batch[i].cmd
		}
		for i, r := range e.exec.DoAll(ctx, cmds) {
			if isFenced(r.Err) {
				return nil, r.Err
			}
			if r.Err == nil && !r.Result.Replayed {
				e.loop.markProgress()
			}
			*batch[i].reply = r
		}
		e.lastCall = time.Since(start)
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		queue = failStuck(queue, stuckBuckets(batch))
		// Advance from the previous target time rather than from now, so that timer delays do not add up.
		nextBatchAt = nextBatchAt.Add(time.Duration(cost(batch)) * time.Second / time.Duration(rate))
		if !pause.For(ctx, time.Until(nextBatchAt)) {
			return nil, ctx.Err()
		}
	}
	return all.allReplies(), nil
}

// nextBatch returns the commands of the next executor call. It limits the transactions that the batch needs, because
// many concurrent transactions delay client requests. The batch and that limit
// grow with the duration of the last call, so that the scanner keeps up when the store has a high latency.
func (e *Expiry) nextBatch(queue []pendingExpiry, rate int) []pendingExpiry {
	perCall := int(e.lastCall.Seconds() * float64(rate))
	size := max(1, rate/batchesPerSecond, perCall)
	batch := queue[:min(size, maxCommands, len(queue))]
	left := min(baseTransactions+perCall/walletCost, maxTransactions)
	for i := 1; i < len(batch); i++ {
		if !sharesTransaction(&batch[i-1], &batch[i]) {
			if left--; left == 0 {
				return batch[:i]
			}
		}
	}
	return batch
}

// cost returns the total weight of the commands in the rate limit; see walletCost.
func cost(batch []pendingExpiry) int {
	n := len(batch)
	for i := range batch {
		if batch[i].cmd.Op == ledger.OpBreakage {
			n += walletCost - 1
		}
	}
	return n
}

// stuckBuckets returns the buckets whose commands in batch all failed with a retryable error, mapped to one of those
// errors.
func stuckBuckets(batch []pendingExpiry) map[ledger.BucketID]error {
	stuck, progressed := map[ledger.BucketID]error{}, map[ledger.BucketID]bool{}
	for _, x := range batch {
		var r *ledger.Rejection
		if errors.As(x.reply.Err, &r) && r.Code.Retryable() {
			stuck[x.bucket] = r
		} else {
			progressed[x.bucket] = true
		}
	}
	for b := range progressed {
		delete(stuck, b)
	}
	return stuck
}

// failStuck fails the queued commands of stuck buckets with the bucket's error and returns the remaining commands.
func failStuck(queue []pendingExpiry, stuck map[ledger.BucketID]error) []pendingExpiry {
	if len(stuck) == 0 {
		return queue
	}
	return slices.DeleteFunc(queue, func(x pendingExpiry) bool {
		err := stuck[x.bucket]
		if err != nil {
			x.reply.Err = err
		}
		return err != nil
	})
}

// recordReplies counts the replies for one row and reports whether the row can be deleted.
func (e *Expiry) recordReplies(ctx context.Context, b schema.DueBlock, replies []ledger.Reply) (bool, error) {
	var expired, skipped, deferred uint64
	var notDue []int
	var lastErr error // error to log if any hold is deferred
	for i, r := range replies {
		var rej *ledger.Rejection
		switch {
		case r.Err == nil && r.Result.Replayed: // it is settled, or has a later row
			skipped++
		case r.Err == nil:
			expired++
		case !errors.As(r.Err, &rej):
			deferred, lastErr = deferred+1, r.Err
		case rej.Code == ledger.NotDue:
			notDue, lastErr = append(notDue, i), r.Err
		case rej.Code == ledger.IllegalState, rej.Code == ledger.Gone, rej.Code.Info().Class == ledger.ClassNotFound: // already settled
			skipped++
		default:
			deferred, lastErr = deferred+1, r.Err
		}
	}
	n, err := e.countExtended(ctx, b, notDue)
	if err != nil {
		return false, err
	}
	skipped += n
	deferred += uint64(len(notDue)) - n
	if deferred > 0 {
		e.logStuck(ctx, b, lastErr)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.counters.Expired += expired
	e.counters.Skipped += skipped
	e.counters.Deferred += deferred
	return deferred == 0, nil
}

// countExtended counts the holds of row b that were rejected with NOT_DUE because they were extended, and that
// therefore have a later index row. notDue lists the indexes in b.Keys of all NOT_DUE holds. A hold that is not due for
// another reason, such as a clock step, still needs row b.
func (e *Expiry) countExtended(ctx context.Context, b schema.DueBlock, notDue []int) (n uint64, err error) {
	if len(notDue) == 0 {
		return 0, nil
	}
	keys := make([]ledger.OrderKey, len(notDue))
	for i, j := range notDue {
		keys[i] = b.Keys[j].OrderKey
	}
	rows, err := e.idx.Locate(ctx, keys)
	if err != nil {
		return 0, err
	}
	for i, j := range notDue {
		if b.Keys[j].Grants() {
			stillDue, err := e.idx.GrantsDue(ctx, b.Bucket.Budget, b.Due)
			if err != nil {
				return 0, err
			}
			if !stillDue {
				n++
			}
			continue
		}
		a := rows[i].Attempt(b.Keys[j].Attempt)
		if a == nil || a.State != ledger.StateReserved || a.Expires.After(b.Due) {
			n++
		}
	}
	return n, nil
}

// rate returns the current limit on expiries per second.
func (e *Expiry) rate() int {
	if e.behind {
		return e.cfg.CatchUpRate
	}
	return e.cfg.Rate
}
