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

	// incarnation and format are those of the store. Every transaction reads them, so a change takes effect from the next
	// commit.
	incarnation, format uint64
	// notLive is the result of requireLive, once that has failed.
	notLive error
	// leader is the current leader. It is read only if a command has a term.
	leader schema.Leader
	// rerouted maps each rerouted benefit to its first rerouted command. It is allocated on first use.
	rerouted map[ledger.OrderKey]*Applied
	// codeSteps holds the replies to cart steps that had a code, for [Store.CodeResults].
	codeSteps []ledger.Reply
	// demand holds the rows for the orders that a region's share could not pay for.
	demand []kv.KeyValue
	// applying is set while a decision is being applied. A failure during that time must abort the attempt.
	applying bool
	// owesGrant has the same effect while only one side of a redemption has moved.
	owesGrant bool
	// continuing is set after a decision with [ledger.Decision.Continues], until its command ends.
	continuing bool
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
}

func (s *Store) newBatch(tx kv.Tx, now time.Time) *batch {
	b := &batch{s: s, tx: tx, now: now}
	b.books = books.New(tx, s.keys, now, s.writer)
	b.rows = rows.New(tx, s.keys, now)
	b.usage = usage.New(tx, s.keys, now)
	b.codes = redeem.New(tx, s.keys, now, &s.guesses, &b.usage)
	b.review = review.New(tx, now, s.db, s.Approvals, s.Cases, &b.rows)
	return b
}

// run executes one command against the overlay. It returns only engine errors, which abort the attempt; other
// failures are stored in out. A panic during the decision fails only the command, because deciding has no side
// effects. A panic while applying the decision aborts the attempt.
func (b *batch) run(c *ledger.Command, out *Applied) (err error) {
	defer func() {
		if p := recover(); p != nil {
			r := &ledger.Rejection{
				Code: ledger.Internal, Message: "the command failed inside the ledger",
				Cause: fmt.Errorf("panic: %v\n%s", p, debug.Stack()),
			}
			*out = Applied{Reply: ledger.Reply{Err: r}}
			if b.applying || b.owesGrant || b.books.Applying || b.review.Applying {
				err = r
			}
		}
	}()
	if hook := hooks.Of(b.s).BeforeDecide; hook != nil {
		hook(c)
	}
	if c.Term != 0 && c.Term != b.leader.Term {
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

	switch {
	case c.Op == ledger.OpFund && c.Replacement() != nil:
		err = b.runReplacement(c, out)
	case c.Op.OnBudget():
		err = b.runBudget(c, out)
	case b.undoesAbandoned(c):
		err = neverGranted(b.rows.Reservation(payingKey(c.Key.Tenant, c.Key.Order)).Attempt(1).Grant)
	case c.Op.OnOrder():
		err = b.runWholeOrder(c, out)
	case c.Grant != nil && c.Op == ledger.OpReverse:
		err = b.runReturn(c, out)
	case c.Grant != nil:
		err = b.runRedemption(c, out)
	default:
		err = b.runBenefit(c, out)
	}
	if b.applying || b.owesGrant {
		return err // partly applied, so the attempt must abort
	}
	return rejectOrAbort(err, out)
}

// flush writes the batch's changes to the transaction. It returns a record of the writes, with which a retry can detect
// that this attempt committed.
func (b *batch) flush() (writes attemptWrites) {
	writes.rows = b.rows.Flush(!b.books.HasEntries())
	b.usage.Flush()
	if b.format >= schema.Format5 {
		b.rows.FlushHints()
		b.usage.FlushHints()
	}
	b.codes.Flush()
	writeDemand(b.tx, b.demand)
	writes.blocks = b.books.Flush(b.incarnation, b.format)

	milestones := b.rows.Milestones()
	b.usage.FlushAlerts(&milestones)
	milestones.Put(b.s.keys, b.tx, b.incarnation, len(writes.blocks), b.now)
	return writes
}

// actor returns the name that the entries and receipts of c record, which older formats cannot store.
func (b *batch) actor(c *ledger.Command) string {
	if b.format < schema.Format3 {
		return ""
	}
	return c.By.Person
}

// require rejects a feature if the store's format is lower than the one that it needs.
func (b *batch) require(format uint64, feature string) error {
	if b.format >= format {
		return nil
	}
	return b.s.db.Require(b.tx, format, feature)
}

// requireLive rejects a command if the store is in standby. The transaction itself checks, because a database can be
// restored while a command waits for it. Only a new incarnation begins a standby, so a live store needs no further read.
func (b *batch) requireLive() error {
	if b.notLive != nil || b.s.liveIncarnation.Load() == b.incarnation {
		return b.notLive
	}

	b.notLive = b.s.db.RequireLive(b.tx)
	if b.notLive == nil {
		b.s.liveIncarnation.Store(b.incarnation)
	}
	return b.notLive
}

// checkFeatureFormat rejects a command with an option that the store's format does not allow.
func (b *batch) checkFeatureFormat(c *ledger.Command) error {
	if feature := c.Format3Feature(); feature != "" {
		return b.require(schema.Format3, feature)
	}
	return nil
}

// rejectOrAbort stores a rejection in out and returns nil. It returns any other error, which aborts the attempt.
func rejectOrAbort(err error, out *Applied) error {
	if err == nil { // before r, which is allocated on the heap
		return nil
	}
	var r *ledger.Rejection
	if errors.As(err, &r) {
		out.Err = r
		return nil
	}
	return err
}

// addCurrency sets the budget's currency on a rejection that contains amounts. Either argument may be nil.
func addCurrency(r *ledger.Rejection, b *ledger.Budget) {
	if r != nil && b != nil && (r.Requested != 0 || r.Spent != nil || strings.HasSuffix(r.Field, "_minor")) {
		r.Currency = b.Currency
	}
}
