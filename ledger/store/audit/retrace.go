package audit

import (
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// step pairs a receipt with the entry that it must have written.
type step struct {
	receipt *ledger.Receipt
	entry   ledger.Entry
	// later is the number of the receipt's entries that are newer than the snapshot; see rewindAdjustments.
	later uint32
}

// trace is an attempt's state while its receipts are replayed. It reimplements the state machine independently of
// package ledger, so that the audit can detect bugs in that package's decisions.
type trace struct {
	state                             ledger.State
	held, lapsed, committed, reversed int64  // lapsed is the expired amount that a late commit may still take
	released                          int64  // the released amount that has not been reclaimed
	commitSeq                         uint64 // the entry of the last commit, or 0
	expires                           time.Time
	amount                            int64 // the amount set by the reserve or by the last adjustment
	failed                            int64 // the amount refunded because the charged work failed
	delivered                         bool  // the charged work was done
	collected                         bool  // the current receipt is of a settlement that was rejected at first
	hasTotal                          bool  // a total has taken effect
	settledInPart                     bool  // the last settlement was partial
}

// replayReceipts replays an attempt's receipts. It appends the expected entries to steps, which must be empty, and
// describes the first rule violation. Each expected entry is computed from the outcome that its receipt records, even
// if that outcome violates a rule, so that one violation does not make all later entries look wrong.
func replayReceipts(a *ledger.Attempt, steps []step) (_ []step, problem string) {
	var t trace
	opened := a.AsOpened()
	recordProblem := func(format string, args ...any) {
		if problem == "" {
			problem = fmt.Sprintf(format, args...)
		}
	}
	for i := range a.Receipts {
		rc := &a.Receipts[i]
		o := &rc.Outcome
		if err := rc.CheckRequest(opened); err != nil {
			recordProblem("its receipt of %s%s %v", rc.Op, views.IDSuffix(rc), err)
		}
		if rc.Stage != 0 {
			t.hasTotal = true
			if violation := checkTotal(a, i); violation != "" {
				recordProblem("its receipt of %s%s %s", rc.Op, views.IDSuffix(rc), violation)
			}
		}
		if o.Seq == 0 {
			if violation := t.applyWithoutEntry(rc); violation != "" {
				recordProblem("its receipt of %s%s %s", rc.Op, views.IDSuffix(rc), violation)
			}
			continue
		}
		if o.Bucket != a.Leg.Bucket {
			recordProblem("its receipt of %s%s refers to bucket %s, but the reservation is in %s", rc.Op, views.IDSuffix(rc), o.Bucket, a.Leg.Bucket)
		}
		if n := len(steps); n > 0 && o.Seq <= steps[n-1].entry.Seq {
			recordProblem("its receipt of %s%s refers to entry %d, but the previous receipt refers to entry %d", rc.Op, views.IDSuffix(rc), o.Seq, steps[n-1].entry.Seq)
		}
		st, violation := t.apply(opened, rc)
		if violation != "" {
			recordProblem("its receipt of %s%s %s", rc.Op, views.IDSuffix(rc), violation)
		}
		steps = append(steps, st)
	}
	if violation := t.compareFinal(a); violation != "" {
		recordProblem("%s", violation)
	}
	return steps, problem
}

// applyWithoutEntry applies a receipt that has no entry, such as a rejection or a tombstone.
func (t *trace) applyWithoutEntry(rc *ledger.Receipt) string {
	switch {
	case rc.Void && rc.Op.Opens() && t.state == ledger.StateNone:
		t.state = ledger.StateVoid
	case rc.Void:
	case t.hasTotal && t.held == 0 && rc.Outcome.Amount == 0 && (rc.Stage != 0 || rc.Op == ledger.OpReclaimCharge):
		t.delivered = true
	case rc.Op == ledger.OpReclaimCharge && t.charged() && t.failed == 0 && rc.Outcome.Amount == 0:
		t.delivered = true
	case rc.Op.Opens() && rc.Rejection != "" && (rc.Rejection.Info().Recorded || rc.Delivered) && t.state == ledger.StateNone:
		t.state = ledger.StateRejected
	case rc.Op == ledger.OpRelease && t.state == ledger.StateNone:
		t.state = ledger.StateCancelled
	default:
		return "refers to no entry"
	}
	return ""
}

// apply advances the trace by one receipt and returns its expected entry and any violation.
func (t *trace) apply(a *ledger.Attempt, rc *ledger.Receipt) (step, string) {
	before := *t
	kind, violation := t.transition(a, rc)
	o := &rc.Outcome
	if violation == "" && (t.state != o.State || t.held != o.Held || t.committed != o.Committed || t.reversed != o.Reversed) {
		violation = fmt.Sprintf("should result in %s with held %d, committed %d, reversed %d, but records %s with %d, %d, %d",
			t.state, t.held, t.committed, t.reversed, o.State, o.Held, o.Committed, o.Reversed)
	}
	t.state, t.held, t.committed, t.reversed, t.expires = o.State, o.Held, o.Committed, o.Reversed, o.Expires
	st := step{receipt: rc, entry: ledger.Entry{Seq: o.Seq, Type: kind, Attempt: a.Number, Cause: rc.ID, Peer: rc.Sink}}
	d := &st.entry.Delta
	d.Reserved, d.Committed, d.Reversed = t.held-before.held, t.committed-before.committed, t.reversed-before.reversed
	if rc.Sink != nil {
		d.Funded = -d.Reversed
	}
	d.Available = d.Funded - d.Reserved - d.Committed + d.Reversed
	switch kind {
	case ledger.EntryCommit, ledger.EntryCharge, ledger.EntrySettle:
		t.commitSeq = o.Seq
		if rc.Delivered {
			st.entry.Cause = ledger.DeliveredCause
		}
	case ledger.EntryReclaim:
		if o.Late {
			st.entry.Cause = "late_commit"
		}
		if r := schema.ReceiptOf(a, ledger.OpRefund, ""); r != nil && !r.Void && rc.Op == ledger.OpReclaimCharge {
			st.entry.RefersTo = r.Outcome.Seq
		} else {
			t.commitSeq = o.Seq
		}
	case ledger.EntryReverse, ledger.EntryRefund:
		st.entry.RefersTo = t.commitSeq
	case ledger.EntryReinstate:
		if r := schema.ReceiptOf(a, ledger.OpReverse, rc.ID); r != nil {
			st.entry.RefersTo = r.Outcome.Seq
		}
	}
	return st, violation
}

// transition applies the rule of one operation.
func (t *trace) transition(a *ledger.Attempt, rc *ledger.Receipt) (kind ledger.EntryType, violation string) {
	amount := rc.Outcome.Amount
	kind = entryTypeOf(rc)
	if rc.Void || rc.Rejection != "" {
		return kind, "refers to an entry although it was voided or rejected"
	}
	switch kind {
	case ledger.EntryReserve, ledger.EntryHold:
		if t.state != ledger.StateNone || amount != a.Leg.Amount || amount < 0 || amount == 0 && kind == ledger.EntryHold {
			violation = fmt.Sprintf("reserves %d of %d in state %s", amount, a.Leg.Amount, t.state)
		}
		t.state, t.held, t.amount = ledger.StateReserved, amount, amount
	case ledger.EntryCharge:
		violation = t.charge(a, rc)
	case ledger.EntryCommit:
		violation = t.commitBenefit(rc)
	case ledger.EntrySettle:
		violation = t.commit(rc)
		t.delivered, t.settledInPart = true, rc.Partial()
	case ledger.EntryRefund:
		violation = t.refundCharge(rc)
	case ledger.EntryAdjust:
		violation = t.adjust(rc)
	case ledger.EntryExtend:
		if t.state != ledger.StateReserved || rc.Outcome.Expires.Before(t.expires) {
			violation = fmt.Sprintf("extends a hold in state %s until %s", t.state, views.FormatExpiry(&rc.Outcome))
		}
	case ledger.EntryRelease, ledger.EntryExpire:
		if t.state != ledger.StateReserved || amount != t.held {
			violation = fmt.Sprintf("releases %d of %d in state %s", amount, t.held, t.state)
		}
		t.endHold(kind)
	case ledger.EntryReclaim:
		t.collected = isCollected(a, rc)
		violation = t.reclaimBenefit(rc)
	case ledger.EntryReverse:
		if amount == 0 && t.committed == 0 && t.state == ledger.StateCommitted { // a zero-cost benefit
			t.state = ledger.StateReversed
			break
		}
		if t.commitSeq == 0 || amount < 0 || (amount == 0 && !rc.ByLines()) || amount > t.committed-t.reversed {
			violation = fmt.Sprintf("refunds %d of %d in state %s", amount, t.committed-t.reversed, t.state)
		}
		t.refund(amount)
	case ledger.EntryReinstate:
		r := schema.ReceiptOf(a, ledger.OpReverse, rc.ID)
		if r == nil || r.Void || r.Outcome.Amount != amount || t.reversed < amount || !sameSink(r.Sink, rc.Sink) {
			violation = fmt.Sprintf("undoes a refund of %d that does not exist", amount)
		}
		t.refund(-amount)
	default:
		violation = "has an operation that writes no entry"
	}
	return kind, violation
}

// charge applies a charge. One for delivered work may be free, or follow its own rejection.
func (t *trace) charge(a *ledger.Attempt, rc *ledger.Receipt) (violation string) {
	amount := rc.Outcome.Amount
	mayOpen := t.state == ledger.StateNone || t.state == ledger.StateRejected && rc.Delivered
	if !mayOpen || amount != a.Leg.Amount || amount < 0 || amount == 0 && !rc.Delivered {
		violation = fmt.Sprintf("charges %d of %d in state %s", amount, a.Leg.Amount, t.state)
	}

	t.state, t.committed, t.delivered = ledger.StateCommitted, amount, rc.Delivered
	return violation
}

func settlesAtZero(rc *ledger.Receipt) bool {
	return rc.Op == ledger.OpSettle && rc.Outcome.Amount == 0 && !rc.Partial()
}

func (t *trace) commit(rc *ledger.Receipt) (violation string) {
	o := &rc.Outcome
	stillHeld := t.held - min(o.Amount, t.held)
	if t.state != ledger.StateReserved || (o.Amount <= 0 && !settlesAtZero(rc)) || (o.Held != 0 && o.Held != stillHeld) {
		violation = fmt.Sprintf("commits %d of %d in state %s and still holds %d", o.Amount, t.held, t.state, o.Held)
	}
	t.committed += o.Amount
	t.held = o.Held
	if t.held == 0 {
		t.refund(0) // recompute the state
	}
	return violation
}

// charged reports whether the charge was made, even if it has since been refunded.
func (t *trace) charged() bool {
	return t.state == ledger.StateCommitted || t.state == ledger.StatePartlyReversed || t.state == ledger.StateReversed
}

// refundCharge applies a refund of a charge. A refund with an ID may be for any part of the charge. A refund without
// an ID means that the work failed, and must be for the whole amount not yet refunded.
func (t *trace) refundCharge(rc *ledger.Receipt) (violation string) {
	amount, left := rc.Outcome.Amount, t.committed-t.reversed
	if !t.charged() || amount <= 0 || amount > left || rc.ID == "" && (t.delivered || amount != left) {
		violation = fmt.Sprintf("refunds %d of %d in state %s, delivered: %v", amount, left, t.state, t.delivered)
	}
	if rc.ID == "" {
		t.failed = amount
	}
	t.refund(amount)
	return violation
}

func (t *trace) endHold(kind ledger.EntryType) {
	if kind == ledger.EntryExpire {
		t.lapsed, t.state = t.held, ledger.StateExpired
	} else {
		t.released, t.state = t.held, ledger.StateReleased
	}
	t.held = 0
	if t.commitSeq != 0 {
		t.refund(0) // recompute the state
	}
}

// mayCommitAgain reports whether the attempt's state allows a late commit of its expired amount.
func (t *trace) mayCommitAgain() bool {
	switch t.state {
	case ledger.StateExpired, ledger.StateCommitted, ledger.StatePartlyReversed, ledger.StateReversed:
		return true
	default:
		return false
	}
}

func (t *trace) reclaim(rc *ledger.Receipt) (violation string) {
	amount := rc.Outcome.Amount
	t.delivered = t.delivered || rc.Op == ledger.OpReclaimCharge || rc.Op == ledger.OpSettle
	if rc.Op == ledger.OpReclaimCharge && t.state == ledger.StateReversed {
		if amount != t.failed || amount <= 0 {
			violation = fmt.Sprintf("reclaims %d of a refund of %d", amount, t.failed)
		}
		t.failed = 0
		t.refund(-amount)
		return violation
	}
	if rc.Outcome.Late {
		violation = t.commitLate(rc)
	} else {
		returned := t.lapsed + t.released // at most one is nonzero
		if amount <= 0 || amount > returned || (rc.ReclaimsAll() && amount != returned) {
			violation = fmt.Sprintf("reclaims %d of %d in state %s", amount, returned, t.state)
		}
		t.lapsed, t.released = max(0, t.lapsed-amount), max(0, t.released-amount)
	}
	t.committed += amount
	t.refund(0) // recompute the state
	return violation
}

// commitLate uses up what the end of a hold returned. A commit may take only what expired. A settlement may also take
// what was released, and exceed either by the over-commit, which checkAttempt checks.
func (t *trace) commitLate(rc *ledger.Receipt) (violation string) {
	amount := rc.Outcome.Amount
	allowed := t.mayCommitAgain() && t.lapsed > 0 // a resent commit may exceed it, and is checked against over_commit
	if rc.Op == ledger.OpSettle {
		allowed = t.lapsed+t.released > 0 || t.collected || t.settledInPart && t.held == 0
		t.settledInPart = rc.Partial()
	}
	if !allowed || (amount <= 0 && !settlesAtZero(rc)) {
		violation = fmt.Sprintf("commits %d late, with %d expired, in state %s", amount, t.lapsed, t.state)
	}

	t.lapsed, t.released = max(0, t.lapsed-amount), max(0, t.released-amount)
	if !rc.Partial() {
		t.lapsed, t.released = 0, 0
	}
	return violation
}

// refund adds amount, which may be zero or negative, to the refunded total, and derives the state from that total.
func (t *trace) refund(amount int64) {
	t.reversed += amount
	switch {
	case t.held > 0: // an edit stays held
	case t.reversed == 0:
		t.state = ledger.StateCommitted
	case t.reversed < t.committed:
		t.state = ledger.StatePartlyReversed
	default:
		t.state = ledger.StateReversed
	}
}

// compareFinal describes any difference between the trace's final state and the attempt.
func (t *trace) compareFinal(a *ledger.Attempt) string {
	l := &a.Leg
	switch {
	case t.state != a.State:
		return fmt.Sprintf("its receipts lead to %s, but its state is %s", t.state, a.State)
	case t.held != l.Held || t.lapsed != l.Lapsed || t.committed != l.Committed || t.reversed != l.Reversed:
		return fmt.Sprintf("its receipts lead to held %d, lapsed %d, committed %d, reversed %d, but its row has %d, %d, %d, %d",
			t.held, t.lapsed, t.committed, t.reversed, l.Held, l.Lapsed, l.Committed, l.Reversed)
	case a.LastAdjustment() != nil && t.amount != l.Amount:
		return fmt.Sprintf("its receipts lead to an amount of %d, but its row has %d", t.amount, l.Amount)
	case t.commitSeq != a.CommitSeq:
		return fmt.Sprintf("its last commit is entry %d, but its row has %d", t.commitSeq, a.CommitSeq)
	case !t.expires.Equal(a.Expires):
		return fmt.Sprintf("its receipts lead to an expiry at %s, but its row has %s", formatMillis(schema.UnixMilli(t.expires)), formatMillis(schema.UnixMilli(a.Expires)))
	}
	return ""
}

// entryTypeOf returns the type of entry that an accepted command writes.
func entryTypeOf(rc *ledger.Receipt) ledger.EntryType {
	switch rc.Op {
	case ledger.OpReserve:
		return ledger.EntryReserve
	case ledger.OpCommit, ledger.OpSettle:
		switch {
		case rc.Outcome.Late:
			return ledger.EntryReclaim
		case rc.Op == ledger.OpSettle:
			return ledger.EntrySettle
		}
		return ledger.EntryCommit
	case ledger.OpCharge:
		return ledger.EntryCharge
	case ledger.OpHold:
		return ledger.EntryHold
	case ledger.OpRefund:
		return ledger.EntryRefund
	case ledger.OpReclaimCharge:
		return ledger.EntryReclaim
	case ledger.OpAdjust:
		return ledger.EntryAdjust
	case ledger.OpExtend:
		return ledger.EntryExtend
	case ledger.OpRelease:
		return ledger.EntryRelease
	case ledger.OpExpire:
		return ledger.EntryExpire
	case ledger.OpReclaim:
		return ledger.EntryReclaim
	case ledger.OpReverse:
		return ledger.EntryReverse
	case ledger.OpReinstate:
		return ledger.EntryReinstate
	default:
		return 0
	}
}

func sameSink(a, b *ledger.BucketID) bool {
	return a == b || (a != nil && b != nil && *a == *b)
}
