package store

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Unrelated budgets share a batch only while none of them costs the others. A budget that does is contended for
// contentionPause, and its commands are left out.

const (
	// maxSharedAttempts is the last attempt that budgets share, since each can meet a different rival.
	maxSharedAttempts = 4
	// maxDetours is the number of budgets that may read outside a shared batch's plan, at a round trip or more each.
	maxDetours = 3
)

// ApplyShared is like [Store.Apply] for commands on unrelated budgets. It leaves out the commands that would delay the
// others, and later ones of their orders; see [Applied.LeftOut]. budgetsOf returns the budgets that cmds[i] needs, at
// least one.
func (s *Store) ApplyShared(
	ctx context.Context, at []ledger.BucketID, cmds []*ledger.Command, budgetsOf func(i int) []ledger.BudgetID,
) ([]Applied, error) {
	return s.apply(ctx, &workload{at: at, cmds: cmds, budgetsOf: budgetsOf})
}

// Contended reports whether a budget has just delayed a batch, so that ApplyShared would leave its commands out.
func (s *Store) Contended(id ledger.BudgetID) bool { return s.hints.of(id).contended() }

// MarkContended records that another node has found a budget contended.
func (s *Store) MarkContended(id ledger.BudgetID) { s.hints.markContended(id) }

// Scarce reports whether a budget's last batch on this node found a bucket about to need the funds of the others.
func (s *Store) Scarce(id ledger.BudgetID) bool { return s.hints.of(id).scarce }

// workload holds the commands of a batch across its attempts.
type workload struct {
	at   []ledger.BucketID
	cmds []*ledger.Command
	// budgetsOf is nil if no command may be left out.
	budgetsOf func(i int) []ledger.BudgetID
	// leftOut marks commands by index. It is nil if there is none.
	leftOut []bool
}

func (w *workload) isShared() bool { return w.budgetsOf != nil }

func (w *workload) isLeftOut(i int) bool { return w.leftOut != nil && w.leftOut[i] }

// remaining returns the commands that are not left out.
func (w *workload) remaining() []*ledger.Command {
	if w.leftOut == nil {
		return w.cmds
	}

	var cmds []*ledger.Command
	for i, c := range w.cmds {
		if !w.leftOut[i] {
			cmds = append(cmds, c)
		}
	}
	return cmds
}

// without returns the workload without the unwanted budgets, and without their commands from index first on.
func (w *workload) without(unwanted func(ledger.BudgetID) bool, first int) workload {
	isUnwanted := func(id ledger.BucketID) bool { return unwanted(id.Budget) }
	if !w.isShared() || !slices.ContainsFunc(w.at, isUnwanted) {
		return *w
	}

	rest := *w
	rest.leftOut = make([]bool, len(w.cmds))
	needed := map[ledger.BudgetID]bool{}
	interrupted := map[ledger.OrderKey]bool{} // so that no command overtakes an earlier one of its order

	for i, c := range w.cmds {
		budgets, order := w.budgetsOf(i), wholeOrder(c.Key)
		leaves := i >= first && (interrupted[order] || slices.ContainsFunc(budgets, unwanted))
		if leaves || w.isLeftOut(i) {
			rest.leftOut[i], interrupted[order] = true, true
			continue
		}
		for _, id := range budgets {
			needed[id] = true
		}
	}

	rest.at = slices.DeleteFunc(slices.Clone(w.at), func(id ledger.BucketID) bool { return !needed[id.Budget] })
	return rest
}

// beginAttempt leaves out the commands that an attempt should not even read for.
func (s *Store) beginAttempt(w *workload, a kv.Attempt) {
	switch {
	case a.MayHaveCommitted: // no further command is known not to have run
		w.budgetsOf = nil
	case a.Number > maxSharedAttempts:
		for _, id := range w.at {
			s.hints.markContended(id.Budget)
		}
	}
	*w = w.without(s.Contended, 0)
}

// ownBuckets waits for the workload's buckets, and lets its commands use them. It first leaves out the budgets that are
// damaged, or that somebody has changed since the previous attempt.
func (b *batch) ownBuckets(w *workload) error {
	for _, id := range w.at {
		_, err := b.findRival(id)
		if schema.IsCorrupt(err) {
			b.blame(id.Budget)
		} else if err != nil {
			return err
		}
	}

	if b.blamed {
		// Leaving costs round trips, which is in vain if no other command gains.
		if rest := w.without(b.s.Contended, 0); len(rest.at) > 0 {
			*w = rest
		}
	}
	return b.books.Own(w.at...)
}

// findRival waits for a bucket, and blames it if it has changed since the previous attempt.
func (b *batch) findRival(id ledger.BucketID) (found bool, err error) {
	seq, err := b.books.Peek(id)
	if err != nil || b.previous == nil {
		return false, err
	}

	before, ok := b.previous.StoredSeq(id)
	found = ok && before != seq
	if found {
		b.blame(id.Budget)
	}
	return found, nil
}

func (b *batch) blame(id ledger.BudgetID) {
	b.s.hints.markContended(id)
	b.blamed = true
}

// blameSharedRows handles a retry that no bucket explains. Its likely causes are the rows that several nodes use: those
// of limits, codes, and a campaign's other buckets. A wallet without limits has none.
func (b *batch) blameSharedRows(w *workload) {
	if b.previous == nil || b.blamed {
		return
	}

	for _, id := range w.at {
		if budget, _ := b.books.Cached(id.Budget); !isPlainWallet(budget) {
			b.blame(id.Budget)
		}
	}
}

func isPlainWallet(b *ledger.Budget) bool {
	return b != nil && b.Kind == ledger.KindWallet && len(b.Limits) == 0
}

// noteDetour records that command i has read outside the plan. At the limit, the commands of all other budgets leave,
// for any of them may do the same.
func (b *batch) noteDetour(w *workload, i int) {
	id := w.budgetsOf(i)[0]
	if slices.Contains(b.detours, id) {
		return
	}

	b.detours = append(b.detours, id)
	if len(b.detours) < maxDetours {
		return
	}

	for _, id := range b.detours {
		b.blame(id)
	}
	*w = w.without(func(id ledger.BudgetID) bool { return !slices.Contains(b.detours, id) }, i+1)
}

// countingTx counts the reads that a transaction issues.
type countingTx struct {
	kv.Tx
	reads int
}

func (t *countingTx) Get(key []byte) kv.Value {
	t.reads++
	return t.Tx.Get(key)
}

func (t *countingTx) Range(r kv.Range, opt kv.RangeOptions) kv.Rows {
	t.reads++
	return t.Tx.Range(r, opt)
}

// Snapshot counts as a read, because its callers use it at once.
func (t *countingTx) Snapshot() kv.Reader {
	t.reads++
	return t.Tx.Snapshot()
}
