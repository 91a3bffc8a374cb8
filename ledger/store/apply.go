package store

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/books"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
)

// Applied is the result of one command in a batch.
type Applied struct {
	ledger.Reply
	// Reroute, if not nil, is the bucket that the command belongs to. The command did not run.
	Reroute *ledger.BucketID
	// LeftOut is set if [Store.ApplyShared] did not run the command. It needs a batch of its own budget.
	LeftOut bool
	// Budget is the budget that the transaction read for an order command, or nil if there is none. Callers must not
	// modify it.
	Budget *ledger.Budget
	// Attempts is the number of transaction attempts, which is the same for all commands in the batch.
	Attempts int
}

// Apply runs commands in order in one transaction: it loads their rows, lets package ledger decide, and writes the
// results. Each command sees the effects of earlier ones. A command that is rejected or panics does not affect the
// others. If a command is rerouted, so are later commands for the same benefit, which preserves their order.
//
// The parameter at lists the buckets that the batch may modify, apart from the wallets of its carts; commands for other
// buckets are rerouted. A command whose order has no bucket yet, such as a release that arrives before the reserve, can
// run in any batch. Commands must be normalized and valid, and their codes identified (see [Store.IdentifyCode]). Apply
// neither modifies nor retains the commands.
//
// If the transaction commits, the error is nil and every command has a result. Otherwise the error is a
// *ledger.Rejection that applies to all commands. Unless its code is OUTCOME_UNKNOWN, nothing was written. If it
// wraps kv.ErrTxTooLarge, a smaller batch may succeed.
func (s *Store) Apply(ctx context.Context, at []ledger.BucketID, cmds []*ledger.Command) ([]Applied, error) {
	return s.apply(ctx, &workload{at: at, cmds: cmds})
}

// apply implements Apply and ApplyShared.
func (s *Store) apply(ctx context.Context, w *workload) ([]Applied, error) {
	t := &transaction{s: s, workload: w, now: s.db.Now()}
	s.Coupons.MarkBusy()

	// transact commits once attempt has returned nil, and calls it again after a conflict.
	if err := s.transact(ctx, w, t.attempt); err != nil {
		return nil, db.Rejection(err)
	}

	s.hints.carts.remember(t.orders)
	if s.hints.remote() {
		s.hints.crowds.record(t.census)
	}
	t.countCodeResults()

	for i := range t.results {
		t.results[i].Attempts = t.attempts
		s.tenantChanges.countCommand(w.cmds[i], t.results[i].Result.Definition)
	}
	return t.results, nil
}

// transaction holds what outlives the attempts of one Apply. Each attempt has its own [batch].
type transaction struct {
	s        *Store
	workload *workload
	now      time.Time

	attempts int
	// lastRead holds what the last attempt has read, in which the next one finds the cause of their conflict.
	lastRead *books.Books
	// flushed lists the attempts that got as far as their commit.
	flushed []attemptWrites

	// These come from the last attempt that did.
	results   []Applied
	codeSteps []ledger.Reply
	orders    []*rows.Order
	census    batchCensus
}

// attempt loads, decides and flushes the commands. Its caller commits tx.
func (t *transaction) attempt(tx kv.Tx, a kv.Attempt) error {
	t.attempts = a.Number
	if a.Number > 1 {
		t.s.retries.Add(1)
	}

	// If only the answer to a commit was lost, the callers get its results, and not those of duplicates.
	if a.MayHaveCommitted {
		committed, err := t.s.findCommitted(tx, t.flushed)
		if err != nil {
			return err
		}
		if committed != nil {
			t.results = committed
			return nil
		}
	}

	t.s.beginAttempt(t.workload, a)
	counted := &countingTx{Tx: tx}
	b := t.newBatch(counted, a)

	results, err := b.runAll(t.workload, counted)
	if err != nil {
		return err
	}
	if err := b.reportGaps(); err != nil {
		return err
	}

	b.saveHints()
	writes := b.flush()

	t.record(b, writes, results)
	return nil
}

func (t *transaction) newBatch(tx kv.Tx, a kv.Attempt) *batch {
	b := t.s.newBatch(tx, t.now)
	b.stale = a.Stale
	b.wallets = walletsOf(a)

	b.previous = t.lastRead
	t.lastRead = &b.books
	return b
}

// record keeps the outcome of an attempt that is about to commit.
func (t *transaction) record(b *batch, writes attemptWrites, results []Applied) {
	// Another attempt may store the same rows, so findCommitted cannot rely on them if a result also depends on rows that
	// were only read. That holds for a command on a whole order, and for one that wrote nothing at a stale read version.
	someWroteNothing := len(writes.rows) < len(t.workload.cmds)
	dependsOnReads := b.rows.HasOrders() || b.stale && someWroteNothing
	if dependsOnReads {
		writes.rows = nil
	}

	writes.results = results
	t.flushed = append(t.flushed, writes)

	t.results = results
	t.codeSteps = b.codeSteps
	t.orders = b.rows.Orders()
	t.census = b.census
}

// countCodeResults adds the commands and steps that had a code to [Store.CodeResults].
func (t *transaction) countCodeResults() {
	for i := range t.results {
		result := &t.results[i]
		ran := result.Reroute == nil && !result.LeftOut
		if ran && t.workload.cmds[i].CodeID != "" {
			t.s.codeResults.add(&result.Reply, false)
		}
	}

	for i := range t.codeSteps {
		t.s.codeResults.add(&t.codeSteps[i], false)
	}
}
