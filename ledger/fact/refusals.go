package fact

import (
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// transientCodes are the rejections that may clear without intervention, because the state changes, funds arrive or
// the store recovers. JOB_DELIVERED is included because the next plan sees the delivery and sends no refund. All
// other rejections are permanent.
var transientCodes = map[ledger.Code]bool{
	ledger.IllegalState: true, ledger.ReservationNotFound: true, ledger.RefundNotFound: true, ledger.NotDue: true,
	ledger.JobDelivered: true, ledger.DebtCapReached: true,
	ledger.InsufficientBudget: true, ledger.LimitReachedCode: true, ledger.RefundExceedsCommit: true, ledger.AttemptHoldsMoney: true, ledger.BudgetFrozenCode: true, ledger.BudgetNotStarted: true,
	ledger.ApprovalRequired: true, // waits without a deadline; see ignoresDeadline
	ledger.OrderPending:     true,
	ledger.Fenced:           true, // the new leader will process the fact
	ledger.UpgradeRequired:  true, // clears when the store's format is raised
	ledger.Overloaded:       true, ledger.Draining: true, ledger.Unavailable: true, ledger.OutcomeUnknown: true, ledger.Internal: true,
}

// Transient reports whether a rejection code is transient, so that a retry may succeed without intervention.
func Transient(c ledger.Code) bool { return transientCodes[c] }

// rejectionText formats a rejection without its advice, which is meant for direct callers.
func rejectionText(r *ledger.Rejection) string {
	s := string(r.Code) + ": "
	// Include the amount field: money.Reword formats the "allowed" value as money only if the text has an amount.
	if r.Field == "amount_minor" {
		s += r.Field + " " + r.Value + " "
	}
	s += r.Message
	if r.Limit != "" {
		s += fmt.Sprintf(" (allowed: %s)", r.Limit)
	}
	return s
}

// Schedule is the retry policy for pending facts.
type Schedule struct {
	// Deadline is how long after its arrival a pending fact moves to state EXCEPTION.
	Deadline time.Duration
	// Base and Max are the initial and maximum backoff; see [work.Backoff].
	Base, Max time.Duration
}

// DefaultSchedule retries after about 1 s, 2 s, … 5 min, for one day.
func DefaultSchedule() Schedule {
	return Schedule{Deadline: 24 * time.Hour, Base: time.Second, Max: 5 * time.Minute}
}

// next returns the time of the next retry, capped at the deadline if that is still ahead.
func (s Schedule) next(now time.Time, r *Row) time.Time {
	at := now.Add(work.Backoff(s.Base, s.Max, r.Tries, r.Tenant, r.Source, r.Event))
	if r.Deadline.After(now) && at.After(r.Deadline) {
		return r.Deadline
	}
	return at
}

// Submit returns the row to store for fact f, and whether f is a duplicate. The argument cur is the stored row with the
// same ID, or nil.
func Submit(now time.Time, cur *Row, f Fact, s Schedule) (Row, bool, *ledger.Rejection) {
	if cur == nil {
		r := Row{Fact: f, State: Pending, Version: 1, Reason: "not processed yet", Received: now, Deadline: now.Add(s.Deadline)}
		r.Due = s.next(now, &r)
		return r, false, nil
	}
	if fields := Differing(&cur.Fact, &f); fields != nil {
		return Row{}, false, &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Fields: fields, State: cur.State.String(),
			Message: fmt.Sprintf("fact %s was first submitted with different values for %s", excerpt(f.ID.String()), strings.Join(fields, ", ")),
		}
	}
	return *cur, true, nil
}

// Mark applies a verdict to a row. It returns false if the verdict is stale, the fact is settled, or nothing changes.
func Mark(now time.Time, r Row, v *Verdict, s Schedule) (Row, bool) {
	if r.Version != v.Version || !r.State.Open() {
		return r, false
	}
	if r.State == Exception && v.State == Pending {
		return r, false // EXCEPTION never returns to PENDING, because an operator has been notified
	}
	old := r
	r.State, r.Reason, r.Code, r.Effects, r.Stake = v.State, v.Reason, v.Code, v.Effects, v.Stake
	switch v.State {
	case Pending:
		if old.Reason == r.Reason && len(old.Effects) == len(r.Effects) && old.Due.After(now) {
			return old, false // nothing changed and no retry was due, so this does not count as a try
		}
		r.Tries++
		r.Due = s.next(now, &r)
	default:
		if old.State == r.State && old.Reason == r.Reason && len(old.Effects) == len(r.Effects) {
			return old, false
		}
		r.Due, r.Settled = time.Time{}, now
	}
	r.Version++
	return r, true
}

// Resolve closes a fact in state EXCEPTION with an operator's reason. The bool result reports a duplicate request.
func Resolve(now time.Time, r Row, reason string) (Row, bool, *ledger.Rejection) {
	if rej := work.CheckReason(reason); rej != nil {
		return r, false, rej
	}
	switch {
	case r.State == Exception:
	case r.State == Resolved && r.Resolution == reason:
		return r, true, nil
	case r.State == Resolved:
		return r, false, &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Fields: []string{"reason"}, State: r.State.String(),
			Message: fmt.Sprintf("fact %s was resolved with a different reason", excerpt(r.ID.String())),
		}
	default:
		return r, false, &ledger.Rejection{
			Code: ledger.FactIllegalState, State: r.State.String(),
			Message: fmt.Sprintf("only an exception can be resolved; fact %s is %s", excerpt(r.ID.String()), r.State),
		}
	}
	r.State, r.Resolution, r.Settled = Resolved, reason, now
	r.Version++
	return r, false, nil
}

// Missing returns the rejection for a fact that does not exist or belongs to another tenant.
func Missing(id ID) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.FactNotFound, Field: "event_id", Value: excerpt(id.Event), Message: "was never received from source " + excerpt(id.Source)}
}
