package ledger

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/ownid"
)

// RejectedCommit is a commit that was rejected with LATE_COMMIT_CASE. Only it says how much of the hold was paid for.
type RejectedCommit struct {
	// ID is the payment ID, if the commit had one. For a commit of the whole order, it names the revision.
	ID string
	// Reclaimed is the part of Amount that reclaims have spent since.
	Amount, Reclaimed int64
	// Final is set unless the commit was partial. In time, it would have ended the hold.
	Final bool
}

// OwedCommits returns how much of the expired amount the attempt's rejected commits still ask for. That is all of it if
// they were not recorded.
func (a *Attempt) OwedCommits() (sum int64) {
	if len(a.RejectedCommits) == 0 {
		return a.Leg.Lapsed
	}

	for _, r := range a.RejectedCommits {
		sum = addCapped(sum, a.owedFor(r))
	}
	return min(sum, a.Leg.Lapsed)
}

// owedFor returns what r still asks for. Its retry may have been accepted under another policy.
func (a *Attempt) owedFor(r RejectedCommit) int64 {
	if retry := a.receipt(OpCommit, r.ID); retry != nil && !retry.Void {
		return 0
	}
	return r.Amount - r.Reclaimed
}

// rejectedCommit returns the record of the rejected commit with the given ID, or nil.
func (a *Attempt) rejectedCommit(id string) *RejectedCommit {
	for i := range a.RejectedCommits {
		if r := &a.RejectedCommits[i]; r.ID == id {
			return r
		}
	}
	return nil
}

// owesFinalCommit reports whether a rejected commit that would have ended the hold still asks for money.
func (a *Attempt) owesFinalCommit() bool {
	return slices.ContainsFunc(a.RejectedCommits, func(r RejectedCommit) bool { return r.Final && a.owedFor(r) > 0 })
}

// refuseLate rejects a commit whose hold has ended, under a policy that does not reclaim.
func refuseLate(a *Attempt) *Rejection {
	r := &Rejection{
		Code: LateCommitRejected, State: a.State.String(), Attempt: a.Number,
		Message: fmt.Sprintf("the hold of attempt %d was released", a.Number),
	}
	if a.State == StateExpired || a.Leg.Lapsed > 0 {
		r.Message = fmt.Sprintf("the hold of attempt %d expired at %s", a.Number, formatTime(a.Expires))
	}
	return r
}

// refuseWithCase is like refuseLate under LateCase. It opens the attempt's case, and records what the commit asks for.
func refuseWithCase(v *View, a *Attempt, asked RejectedCommit) Decision {
	d := reject(refuseLate(a))
	d.Rejection.Code = LateCommitCase

	next := *a
	next.CaseOpened = true

	// A settlement has its own record. If an earlier commit has none, a sum would leave that commit out.
	afterUnrecorded := a.CaseOpened && len(a.RejectedCommits) == 0
	recordable := !v.Row.Key.IsCharge() && asked.Amount > 0 && !afterUnrecorded

	// The first request of an ID stands. A final commit speaks for the whole hold until it is reclaimed, which leaves the
	// rest of the hold open to late commits.
	asksForMore := a.rejectedCommit(asked.ID) == nil && !a.owesFinalCommit() && len(a.RejectedCommits) < MaxRepeats

	switch {
	case recordable && asksForMore:
		next.RejectedCommits = append(slices.Clip(a.RejectedCommits), asked)
	case a.CaseOpened:
		return d
	}

	d.Attempt = &next
	return d
}

// repeatsReclaimed reports whether c is the retry of a rejected commit that reclaims have since paid in full.
func repeatsReclaimed(c *Command, a *Attempt) bool {
	// A cart recognizes its own retries, and a new hold is there to be committed.
	if c.Step != nil || !a.State.spent() {
		return false
	}

	r := a.rejectedCommit(c.ID)
	sameKind := r != nil && r.Final != c.Partial
	if !sameKind || r.Reclaimed == 0 {
		return false
	}

	// A commit without an amount asks for what the others leave: 85 of a hold of 100, after a partial commit of 15.
	if c.Amount == 0 {
		return a.Returned() == 0
	}
	return c.Amount == r.Amount && r.Reclaimed == r.Amount
}

// replayReclaimed answers such a retry with the attempt's latest spending, because the commit has no receipt of its own.
// The amount is the commit's own part: one reclaim of 35 may have paid for commits of 15 and 20.
func replayReclaimed(c *Command, a *Attempt) Decision {
	outcome := a.lastSpending().Outcome
	outcome.Amount = a.rejectedCommit(c.ID).Reclaimed
	return Decision{Result: resultOf(c, outcome, true)}
}

// refuseReclaimed returns a decision if a reclaim has spent money for the ID of the commit c, which is no replay: it
// differs from the rejected commit, or a part is still owed. A policy that accepts late commits would spend that money again.
func refuseReclaimed(c *Command, a *Attempt) *Decision {
	if r := a.rejectedCommit(c.ID); r == nil || r.Reclaimed == 0 {
		return nil
	}
	return alreadyReclaimed(c, a, "RESERVED")
}

// refuseRepaired returns a decision if the reclaim c is for rejected commits that the repair of their case has paid. A
// reclaim without an ID is for all of them.
func refuseRepaired(c *Command, a *Attempt) *Decision {
	var paid bool
	if c.ID == "" {
		paid = len(a.RejectedCommits) > 0 && a.OwedCommits() == 0
	} else if r := a.rejectedCommit(c.ID); r != nil {
		paid = r.Reclaimed == r.Amount
	}

	if !paid || !a.repairedSinceExpiry() {
		return nil
	}
	return alreadyReclaimed(c, a, "RELEASED or EXPIRED")
}

// repairedSinceExpiry reports whether a repair of the attempt's LATE_COMMIT case has reclaimed from its last hold.
func (a *Attempt) repairedSinceExpiry() bool {
	for i := range slices.Backward(a.Receipts) {
		switch r := &a.Receipts[i]; {
		case r.Void:
		case r.Op == OpExpire:
			return false
		case ownid.OfRepairOf("LATE_COMMIT", r.ID):
			return true
		}
	}
	return false
}

func alreadyReclaimed(c *Command, a *Attempt, want string) *Decision {
	d := illegalState(c, a, want)
	d.Rejection.Message = fmt.Sprintf("attempt %d was reclaimed in place of its late commit, and has spent %d minor units", a.Number, a.Leg.Committed)
	d.Rejection.Instead = "see what has been spent for each payment (coffer order explain)"
	return &d
}

// forgetRejectedCommits is called when a hold ends. Any records concern an earlier hold, which this one has replaced.
func (a *Attempt) forgetRejectedCommits() {
	if len(a.RejectedCommits) > 0 {
		a.RejectedCommits, a.CaseOpened = nil, false
	}
}

// reclaimedCommits returns the attempt's rejected commits after a reclaim. It pays for the commit whose ID it has. If it
// names no payment, it then pays for the others, oldest first.
func (a *Attempt) reclaimedCommits(id string, amount int64) []RejectedCommit {
	all := slices.Clone(a.RejectedCommits)
	pay := func(r *RejectedCommit) {
		part := min(amount, a.owedFor(*r))
		r.Reclaimed += part
		amount -= part
	}

	for i := range all {
		if all[i].ID == id {
			pay(&all[i])
		}
	}

	namesNoPayment := id == "" || ownid.OfRepair(id)
	if namesNoPayment {
		for i := range all {
			pay(&all[i])
		}
	}
	return all
}
