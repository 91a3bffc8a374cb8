package store

import (
	"bytes"
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/books"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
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

func (s *Store) apply(ctx context.Context, w *workload) ([]Applied, error) {
	now := s.db.Now()
	s.Coupons.MarkBusy()
	var out []Applied
	var earlier []attemptWrites
	var codeSteps []ledger.Reply
	var orders []*rows.Order
	var previous *books.Books
	cmds, attempts := w.cmds, 0

	err := s.transact(ctx, w, func(tx kv.Tx, a kv.Attempt) (err error) {
		attempts = a.Number
		if a.Number > 1 {
			s.retries.Add(1)
		}
		if a.MayHaveCommitted {
			committed, err := s.findCommitted(tx, earlier)
			if err != nil {
				return err
			}
			if committed != nil {
				out = committed
				return nil
			}
		}

		s.beginAttempt(w, a)
		counted := &countingTx{Tx: tx}
		b := s.newBatch(counted, now)
		b.stale, b.wallets, b.previous = a.Stale, walletsOf(a), previous
		previous = &b.books

		if out, err = b.runAll(w, counted); err != nil {
			return err
		}
		if err := b.reportGaps(); err != nil {
			return err
		}

		b.saveHints()
		writes := b.flush()
		if b.rows.HasOrders() || a.Stale && len(writes.rows) < len(cmds) {
			// findCommitted cannot rely on matching rows here. Another attempt may have stored the same rows, and some
			// results also depend on rows that were only read: the results of commands on a whole order and, if the
			// read version was stale, the results of commands that wrote nothing.
			writes.rows = nil
		}
		writes.replies, codeSteps = out, b.codeSteps
		earlier = append(earlier, writes)
		orders = b.rows.Orders()
		return nil
	})
	if err != nil {
		return nil, db.Rejection(err)
	}

	s.hints.carts.remember(orders)
	for i := range out {
		out[i].Attempts = attempts
		if cmds[i].CodeID != "" && out[i].Reroute == nil && !out[i].LeftOut {
			s.codeResults.add(&out[i].Reply, false)
		}
	}
	for i := range codeSteps {
		s.codeResults.add(&codeSteps[i], false)
	}
	return out, nil
}

// runAll loads and runs a workload, and returns a result for each of its commands.
func (b *batch) runAll(w *workload, tx *countingTx) ([]Applied, error) {
	if len(w.remaining()) > 0 {
		if err := b.loadWorkload(w); err != nil {
			return nil, err
		}
	}

	out := make([]Applied, len(w.cmds))
	for i, c := range w.cmds {
		if w.isLeftOut(i) {
			out[i].LeftOut = true
			continue
		}

		planned := tx.reads
		if err := b.run(c, &out[i]); err != nil {
			return nil, err
		}
		if tx.reads > planned && w.isShared() {
			b.noteDetour(w, i)
		}
	}
	return out, nil
}

// attemptWrites records the writes of a transaction attempt, so that a retry can detect whether the attempt committed.
type attemptWrites struct {
	// blocks lists every block of the attempt. Checking one is not enough, because another attempt could write an
	// identical block to the source bucket of a move.
	blocks []books.BlockRef
	// rows holds the reservation rows of an attempt that writes no block (tombstones, voids and recorded rejections).
	rows    []kv.KeyValue
	replies []Applied
}

// findCommitted checks whether an earlier attempt whose outcome was unknown has committed. If so, it returns that
// attempt's results, so that callers get the original results instead of replays. Otherwise it returns nil.
//
// Blocks are immutable and their hash covers the writer, time and entries, so matching hashes at the same keys
// identify the attempt. An attempt without blocks committed if all its rows match. If another writer wrote identical
// rows, the results are equally valid.
func (s *Store) findCommitted(tx kv.Tx, earlier []attemptWrites) ([]Applied, error) {
	pending := make([][]kv.Value, len(earlier))
	for i, m := range earlier {
		for _, bl := range m.blocks {
			pending[i] = append(pending[i], tx.Get(bl.Key))
		}
		for j := 0; len(m.blocks) == 0 && j < len(m.rows); j++ {
			pending[i] = append(pending[i], tx.Get(m.rows[j].Key))
		}
	}
	for i, m := range slices.Backward(earlier) { // if two attempts match, prefer the later one: its reads are newer
		same := len(pending[i]) > 0
		for j, p := range pending[i] {
			v, ok, err := p.Wait()
			switch {
			case err != nil:
				return nil, err
			case len(m.blocks) > 0:
				same = same && ok && schema.BlockHash(s.keys.Relative(m.blocks[j].Key), v) == m.blocks[j].Hash
			default:
				same = same && ok && bytes.Equal(v, m.rows[j].Value)
			}
		}
		if same {
			return m.replies, nil
		}
	}
	return nil, nil
}
