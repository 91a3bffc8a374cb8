package scan

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// pendingExpiry is a queued EXPIRE or BREAKAGE command and the destination of its reply.
type pendingExpiry struct {
	cmd    ledger.Command
	bucket ledger.BucketID
	reply  *ledger.Reply
}

// expiryQueue holds the commands for a group of index rows.
type expiryQueue struct {
	commands []pendingExpiry
	// replies has an element for each item of the rows.
	replies []ledger.Reply
	// repeats maps an item to the earlier one for the same hold. Each revision of a cart lists its holds again.
	repeats map[int]int
}

func newExpiryQueue(blocks []schema.DueBlock, states holdStates) *expiryQueue {
	n := 0
	for _, b := range blocks {
		n += len(b.Keys)
	}
	q := &expiryQueue{commands: make([]pendingExpiry, 0, n), replies: make([]ledger.Reply, n), repeats: map[int]int{}}

	item, queued := 0, map[schema.DueKey]int{}
	for _, b := range blocks {
		for _, hold := range b.Keys {
			state, reply := states[hold], &q.replies[item]

			switch first, repeated := queued[hold]; {
			case state.outdates(b.Due):
				reply.Result.Replayed = true
			case hold.Grants():
				cmd := ledger.Command{Op: ledger.OpBreakage, Budget: b.Bucket.Budget}
				q.commands = append(q.commands, pendingExpiry{cmd, b.Bucket, reply})
			case repeated:
				q.repeats[item] = first
			default:
				bucket := cmp.Or(state.bucket, b.Bucket)
				cmd := ledger.Command{Op: ledger.OpExpire, Key: hold.OrderKey, Attempt: hold.Attempt, Budget: bucket.Budget}
				q.commands = append(q.commands, pendingExpiry{cmd, bucket, reply})
				queued[hold] = item
			}
			item++
		}
	}

	q.groupByBucket()
	return q
}

// groupByBucket moves each command up to the others of its bucket, so that they share a block of the ledger.
func (q *expiryQueue) groupByBucket() {
	first := map[ledger.BucketID]int{}
	for i := range slices.Backward(q.commands) {
		first[q.commands[i].bucket] = i
	}

	slices.SortStableFunc(q.commands, func(a, b pendingExpiry) int { return cmp.Compare(first[a.bucket], first[b.bucket]) })
}

// allReplies returns the reply for each item once the commands have theirs. A hold that has failed keeps all of its rows.
func (q *expiryQueue) allReplies() []ledger.Reply {
	for item, first := range q.repeats {
		q.replies[item].Err = q.replies[first].Err
		q.replies[item].Result.Replayed = true
	}
	return q.replies
}

// sharesTransaction reports whether the executor can run two commands in one transaction.
func sharesTransaction(a, b *pendingExpiry) bool {
	bothHolds := a.cmd.Op == ledger.OpExpire && b.cmd.Op == ledger.OpExpire
	return a.bucket == b.bucket || bothHolds && a.bucket.Budget.Tenant == b.bucket.Budget.Tenant
}
