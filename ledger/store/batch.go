package store

import (
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/books"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hooks"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/internal/review"
	"github.com/coffer-ledger/coffer/ledger/store/internal/rows"
	"github.com/coffer-ledger/coffer/ledger/store/internal/usage"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// batch is one transaction attempt. It plans the reads of its commands, has package ledger decide them one after the
// other, and flushes the result. Its parts cache the rows, with the changes of the commands run so far (the overlay).
// Only the batch knows more than one of them.
type batch struct {
	s   *Store
	tx  kv.Tx
	now time.Time

	books  books.Books
	rows   rows.Rows
	usage  usage.Counters
	codes  redeem.Codes
	review review.Desk

	wallets wallets
	// previous holds what the previous attempt has read, or is nil in the first.
	previous *books.Books
	// blamed is set once the attempt has marked a budget as contended.
	blamed bool
	// detours lists the budgets whose commands have read outside the plan.
	detours []ledger.BudgetID

	// incarnation is that of the store. Every transaction reads it, so a change takes effect from the next commit.
	incarnation uint64
	// notLive is the result of requireLive, once that has failed.
	notLive error
	// leader is the current leader. It is read only if a command has a term.
	leader schema.Leader
	// rerouted maps each rerouted benefit to its first rerouted command. It is allocated on first use.
	rerouted map[ledger.OrderKey]*Applied
	// codeSteps holds the replies to cart steps that had a code, for [Store.CodeResults].
	codeSteps []ledger.Reply
	// census counts holds and payments, for [Store.Crowd].
	census batchCensus
	// demand holds the rows for the orders that a region's share could not pay for.
	demand []kv.KeyValue
	// applying is set while a decision is being applied. A failure during that time must abort the attempt.
	applying bool
	// owesGrant has the same effect while only one side of a redemption has moved.
	owesGrant bool
	// continuing is set after a decision with [ledger.Decision.Continues], until its command ends.
	continuing bool
	// issuesCard is set if the batch gives its wallet a code.
	issuesCard bool
	// dryRun is set for previews, which write nothing and need no approval.
	dryRun bool
	// only, if not nil, makes a dry run stop at the first step in any other budget.
	only *ledger.BudgetID
	// stale is set if the transaction reused an earlier read version; see kv.Attempt.Stale.
	stale bool

	// These fields are reused from one command to the next.
	decideView ledger.View
	scratch    ledger.Scratch
	stepRow    ledger.Reservation
	stepResult Applied
	firstRow   rows.Row
}

func (s *Store) newBatch(tx kv.Tx, now time.Time) *batch {
	b := new(batch)
	b.begin(s, tx, now)
	return b
}

// begin makes b a new batch.
func (b *batch) begin(s *Store, tx kv.Tx, now time.Time) {
	*b = batch{s: s, tx: tx, now: now}
	b.books = books.New(tx, s.keys, now, s.writer)
	b.rows = rows.New(tx, s.keys, now)
	b.usage = usage.New(tx, s.keys, now)
	b.codes = redeem.New(tx, s.keys, now, &s.guesses, &b.usage)
	b.review = review.New(tx, now, s.db, s.Approvals, s.Cases, &b.rows)
}

// runAll loads and runs a workload, and returns a result for each of its commands.
func (b *batch) runAll(w *workload, tx *countingTx) ([]Applied, error) {
	if len(w.remaining()) > 0 {
		if err := b.loadWorkload(w); err != nil {
			return nil, err
		}
	}

	results := make([]Applied, len(w.cmds))
	for i, c := range w.cmds {
		if w.isLeftOut(i) {
			results[i].LeftOut = true
			continue
		}

		readsBefore := tx.reads
		if err := b.run(c, &results[i]); err != nil {
			return nil, err
		}

		// A read outside the plan makes all other commands wait for its round trip.
		leftThePlan := tx.reads > readsBefore
		if leftThePlan && w.isShared() {
			b.noteDetour(w, i)
		}
	}
	return results, nil
}

// run executes one command against the overlay, and stores its result or rejection in out. An error aborts the attempt: it
// is the engine's, or has left the command partly applied.
func (b *batch) run(c *ledger.Command, out *Applied) (err error) {
	defer b.recoverCommand(out, &err)

	hook := hooks.Of(b.s).BeforeDecide
	if hook != nil {
		hook(c)
	}

	fromDeposedLeader := c.Term != 0 && c.Term != b.leader.Term
	if fromDeposedLeader {
		out.Err = b.leader.StaleTerm(c.Term)
		return nil
	}

	if c.NeedsLive {
		if err := b.requireLive(); err != nil {
			return rejectOrAbort(err, out)
		}
	}

	c = b.afterReturn(c)
	b.books.Resent = c.By.Resent

	err = b.dispatch(c, out)
	if b.isPartlyApplied() {
		return err
	}
	return rejectOrAbort(err, out)
}

// dispatch runs a command by its kind. The error may be a rejection.
func (b *batch) dispatch(c *ledger.Command, out *Applied) error {
	replacesGrant := c.Op == ledger.OpFund && c.Replacement() != nil
	isRedemption := c.Grant != nil

	switch {
	case replacesGrant:
		return b.runReplacement(c, out)
	case c.Op.OnBudget():
		return b.runBudget(c, out)
	case b.undoesAbandoned(c):
		payment := b.rows.Reservation(payingKey(c.Key.Tenant, c.Key.Order))
		return neverGranted(payment.Attempt(1).Grant)
	case c.Op.OnOrder(): // such as HoldOrder and CommitOrder
		return b.runWholeOrder(c, out)
	case isRedemption && c.Op == ledger.OpReverse:
		return b.runReturn(c, out)
	case isRedemption:
		return b.runRedemption(c, out)
	default:
		return b.runBenefit(c, out)
	}
}

// isPartlyApplied reports whether the overlay has only a part of the current command, so that it must not be flushed.
func (b *batch) isPartlyApplied() bool { return b.applying || b.owesGrant }

// recoverCommand, when deferred, turns a panic into a rejection. A panic during the decision fails only the command,
// because deciding has no side effects. A panic while applying the decision also aborts the attempt.
func (b *batch) recoverCommand(out *Applied, abort *error) {
	p := recover()
	if p == nil {
		return
	}

	r := &ledger.Rejection{
		Code: ledger.Internal, Message: "the command failed inside the ledger",
		Cause: fmt.Errorf("panic: %v\n%s", p, debug.Stack()),
	}
	*out = Applied{Reply: ledger.Reply{Err: r}}

	if b.isPartlyApplied() || b.books.Applying || b.review.Applying {
		*abort = r
	}
}

// requireLive rejects a command if the store is in standby. The transaction itself checks, because a database can be
// restored while a command waits for it.
func (b *batch) requireLive() error {
	if b.notLive != nil {
		return b.notLive
	}

	// Only a new incarnation begins a standby, so a live store needs no further read.
	knownLive := b.s.liveIncarnation.Load() == b.incarnation
	if knownLive {
		return nil
	}

	b.notLive = b.s.db.RequireLive(b.tx)
	if b.notLive == nil {
		b.s.liveIncarnation.Store(b.incarnation)
	}
	return b.notLive
}

// flush writes the batch's changes to the transaction. It returns a record of the writes, with which a retry can detect
// that this attempt committed.
func (b *batch) flush() (writes attemptWrites) {
	hasNoBlock := !b.books.HasEntries() // only its rows can then identify the attempt
	writes.rows = b.rows.Flush(hasNoBlock)
	b.usage.Flush()
	b.rows.FlushHints()
	b.usage.FlushHints()

	b.codes.Flush()
	writeDemand(b.tx, b.demand)
	writes.blocks = b.books.Flush(b.incarnation)

	milestones := b.rows.Milestones()
	b.usage.FlushAlerts(&milestones)
	milestones.Put(b.s.keys, b.tx, b.incarnation, len(writes.blocks), b.now)

	hasEvents := len(writes.blocks) > 0 || !milestones.IsEmpty()
	if hasEvents {
		b.s.db.Signal(b.tx)
	}
	return writes
}

// rejectOrAbort stores a rejection in out and returns nil. It returns any other error, which aborts the attempt.
func rejectOrAbort(err error, out *Applied) error {
	if err == nil { // before r, which is allocated on the heap
		return nil
	}

	var r *ledger.Rejection
	if !errors.As(err, &r) {
		return err
	}

	out.Err = r
	return nil
}

// addCurrency sets the budget's currency on a rejection that contains amounts. Either argument may be nil.
func addCurrency(r *ledger.Rejection, budget *ledger.Budget) {
	if r == nil || budget == nil {
		return
	}

	hasAmounts := r.Requested != 0 || r.Spent != nil || strings.HasSuffix(r.Field, "_minor")
	if hasAmounts {
		r.Currency = budget.Currency
	}
}
