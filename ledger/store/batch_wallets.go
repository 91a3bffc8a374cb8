package store

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// A customer's wallet is seldom written by two callers at once. A batch therefore takes the wallets of its carts along
// with its own buckets, whichever node they prefer.
//
// A wallet that is busy after all must not starve the batch. A retry leaves out each wallet that has changed since the
// previous attempt, as do the batches of the next contentionPause. The steps of such a wallet run in its own queue.

// maxWallets is the maximum number of wallets that a batch takes along.
const maxWallets = 1024

// wallets tracks the wallets that one attempt of a batch takes along.
type wallets struct {
	// room is the number of wallets that the attempt may still read.
	room int
	// issued lists the budgets whose reads are in flight.
	issued []ledger.BudgetID
}

// walletsOf returns the state in which an attempt starts.
func walletsOf(a kv.Attempt) wallets {
	if a.Number >= maxSharedAttempts { // the batch's own buckets get one attempt without them
		return wallets{}
	}
	return wallets{room: maxWallets}
}

// prefetchWallet issues the reads of a budget unless it is known to be busy or not to be a wallet. A wrong guess costs
// at most one conflict, because the hints then know the budget.
func (b *batch) prefetchWallet(id ledger.BudgetID) {
	if b.wallets.room == 0 || b.books.Issued(id) {
		return
	}
	if h := b.s.hints.of(id); h.contended() || h.budget != nil && h.budget.Kind != ledger.KindWallet {
		return
	}
	b.books.PrefetchPeek(ledger.BucketID{Budget: id})
	b.wallets.issued = append(b.wallets.issued, id)
	b.wallets.room--
}

// prefetchNamedWallets issues the reads of the wallets that the commands or their routing name.
func (b *batch) prefetchNamedWallets(cmds []*ledger.Command) {
	for _, c := range cmds {
		if into := c.Recipient(); !into.IsZero() {
			b.books.PrefetchAll(into)
		}
		if !c.Op.OnOrder() {
			continue
		}
		for _, id := range c.Order.Buckets {
			b.prefetchWallet(id.Budget)
		}
		for i := 0; c.Op == ledger.OpHoldOrder && i < len(c.Order.Benefits); i++ {
			b.prefetchWallet(c.Order.Benefits[i].Budget)
		}
	}
}

// prefetchHeldWallets issues the reads of the other wallets in which the orders have holds, such as one that a revision
// removes.
func (b *batch) prefetchHeldWallets(cmds []*ledger.Command) {
	for _, c := range cmds {
		if !c.Op.OnOrder() {
			continue
		}
		for _, res := range b.rows.Order(c.Key).Benefits {
			for i := range res.Attempts {
				if a := &res.Attempts[i]; a.State == ledger.StateReserved {
					b.prefetchWallet(a.Leg.Bucket.Budget)
				}
			}
		}
	}
}

// takeWallets waits for the prefetched wallets, and lets the batch's commands use them.
func (b *batch) takeWallets() error {
	for _, id := range b.wallets.issued {
		bucket := ledger.BucketID{Budget: id}
		busy, err := b.findRival(bucket)
		if schema.IsCorrupt(err) {
			continue // fails only the step, in the wallet's own queue
		} else if err != nil {
			return err
		}

		budget, _ := b.books.Cached(id)
		if busy || budget == nil || budget.Kind != ledger.KindWallet {
			continue
		}
		if err := b.books.Own(bucket); err != nil {
			return err
		}
	}
	return nil
}
