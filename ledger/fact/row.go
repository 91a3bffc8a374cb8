package fact

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/queue"
)

// State is the state of a fact.
type State uint8

// Fact states; doc.go has the diagram.
const (
	Pending State = iota + 1
	Applied
	Exception
	Resolved
)

var stateNames = [...]string{"", "PENDING", "APPLIED", "EXCEPTION", "RESOLVED"}

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "UNKNOWN"
}

// Valid reports whether s is a known state.
func (s State) Valid() bool { return s > 0 && int(s) < len(stateNames) }

// Open reports whether the fact may still be applied.
func (s State) Open() bool { return s == Pending || s == Exception }

// Effect is a ledger command that carries out a fact. The planner either sent the command or found it in the ledger.
type Effect struct {
	Op      ledger.Op
	Benefit string
	Attempt uint32
	// Outcome is copied from the command's receipt.
	Outcome ledger.Outcome
}

// Stake is the amount at stake in an operator's decision, in minor units.
type Stake struct {
	Amount   int64
	Currency string
}

// add adds amount to the stake. It ignores an amount that is not positive, or whose currency differs from the stake's.
func (s *Stake) add(amount int64, currency string) {
	sameCurrency := s.Currency == "" || s.Currency == currency
	if amount > 0 && sameCurrency {
		s.Amount += amount
		s.Currency = currency
	}
}

// Row is a stored fact with its processing state.
type Row struct {
	Fact
	State State
	// Version increases with each change.
	Version uint32
	// Reason explains why the fact is not applied, or why it needed no command. Code is the rejection code, if any.
	Reason string
	Code   ledger.Code
	// Received is the arrival time. Settled is zero while the fact is PENDING.
	Received, Settled time.Time
	// Deadline is when a pending fact moves to state EXCEPTION. Due is the time of the next retry, or zero if the
	// fact is not pending.
	Deadline, Due time.Time
	// Tries counts the plans that left the fact pending.
	Tries   uint32
	Effects []Effect
	// Stake is the amount that an operator must review, if it is known.
	Stake Stake
	// Resolution is the operator's reason for resolving the fact.
	Resolution string
	// Spread selects the key layout of the fact's index entries. The store sets it when it creates the fact.
	Spread bool
}

// AlreadyApplied reports whether the effect was already in the ledger when the fact arrived.
func (r *Row) AlreadyApplied(e *Effect) bool { return e.Outcome.At.Before(r.Received) }

// Cases returns a review case if the fact is in state EXCEPTION.
func (r *Row) Cases() []casefile.Case {
	if r.State != Exception {
		return nil
	}

	c := casefile.Case{
		Tenant: r.Tenant, Kind: casefile.FactException, Subject: r.ID.String(), Order: r.Order,
		Amount: r.Stake.Amount, Currency: cmp.Or(r.Stake.Currency, r.Currency),
		Evidence: ledger.Truncate(fmt.Sprintf("%s was not applied: %s", r.Kind, r.Reason), casefile.MaxText),
	}
	switch {
	case r.Kind == OrderUnbalanced:
		c.Kind = cmp.Or(gapKinds[r.Code], casefile.OrderUnclear)
		c.Evidence = ledger.Truncate(r.Reason, casefile.MaxText)
	case r.Kind == OrderOwes:
		c.Kind = casefile.RefundOwed
		c.Evidence = ledger.Truncate(r.Reason, casefile.MaxText)
	case r.Kind == OrderToCollect:
		c.Kind = casefile.CollectionOverdue
		c.Evidence = ledger.Truncate(r.Reason, casefile.MaxText)
	case strings.HasPrefix(r.Reason, mayBeRepeat):
		c.Evidence = ledger.Truncate(r.Reason, casefile.MaxText)
	case r.Code == revision.CodePaidTwice:
		c.Kind = casefile.PaidTwice
		c.Evidence = ledger.Truncate(r.Reason, casefile.MaxText)
	}

	for _, l := range r.Lines {
		c.Amount += l.Amount
	}
	return []casefile.Case{c}
}

// Check returns an error if the stored fact violates an invariant.
func (r *Row) Check() error {
	pending := r.State == Pending
	switch {
	case pending == r.Due.IsZero():
		return fmt.Errorf("it is %s and its next check is at %v", r.State, r.Due.UTC())
	case pending != r.Settled.IsZero():
		return fmt.Errorf("it is %s and has the settlement time %v", r.State, r.Settled.UTC())
	case r.State != Applied && r.Reason == "":
		return fmt.Errorf("it is %s without a reason", r.State)
	case (r.State == Resolved) != (r.Resolution != ""):
		return fmt.Errorf("it is %s with the resolution %q", r.State, r.Resolution)
	}
	return nil
}

// Schedule is the retry policy for pending facts.
type Schedule struct {
	// Deadline is how long after its arrival a pending fact moves to state EXCEPTION.
	Deadline time.Duration
	// Base and Max are the initial and maximum backoff; see [queue.Backoff].
	Base, Max time.Duration
	// PayoutDeadline is the Deadline of an order's debt. Zero means the default.
	PayoutDeadline time.Duration
}

// DefaultSchedule retries after about 1 s, 2 s, … 5 min, for one day.
func DefaultSchedule() Schedule {
	return Schedule{Deadline: 24 * time.Hour, Base: time.Second, Max: 5 * time.Minute, PayoutDeadline: 7 * 24 * time.Hour}
}

// next returns the time of the next retry, capped at the deadline if that is still ahead.
func (s Schedule) next(now time.Time, r *Row) time.Time {
	if r.Kind.AwaitsDate() {
		return r.Deadline
	}

	at := now.Add(queue.Backoff(s.Base, s.Max, r.Tries, r.Tenant, r.Source, r.Event))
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

	// Only the other regions know more about an order that is theirs.
	if r.Code == ledger.WrongRegion && v.Code != ledger.WrongRegion && v.State != Applied {
		return r, false
	}

	// A plan that finds nothing new counts as a try only if a retry was due.
	unchanged := r.State == v.State && r.Reason == v.Reason && len(r.Effects) == len(v.Effects)
	retryDue := r.State == Pending && !r.Due.After(now)
	if unchanged && !retryDue {
		return r, false
	}

	r.State = v.State
	r.Code, r.Reason = v.Code, v.Reason
	r.Effects = v.Effects
	r.Stake = v.Stake
	r.Version++

	if r.State == Pending {
		r.Tries++
		r.Due = s.next(now, &r)
	} else {
		r.Due = time.Time{}
		r.Settled = now
	}
	return r, true
}

// Resolve closes a fact in state EXCEPTION with an operator's reason. The bool result reports a duplicate request.
func Resolve(now time.Time, r Row, reason string) (Row, bool, *ledger.Rejection) {
	if rej := queue.CheckReason(reason); rej != nil {
		return r, false, rej
	}

	switch {
	case r.State == Resolved && r.Resolution == reason:
		return r, true, nil
	case r.State == Resolved:
		return r, false, &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Fields: []string{"reason"}, State: r.State.String(),
			Message: fmt.Sprintf("fact %s was resolved with a different reason", excerpt(r.ID.String())),
		}
	case r.State != Exception:
		return r, false, &ledger.Rejection{
			Code: ledger.FactIllegalState, State: r.State.String(),
			Message: fmt.Sprintf("only an exception can be resolved; fact %s is %s", excerpt(r.ID.String()), r.State),
		}
	}

	r.State = Resolved
	r.Resolution = reason
	r.Settled = now
	r.Version++
	return r, false, nil
}

// Missing returns the rejection for a fact that does not exist or belongs to another tenant.
func Missing(id ID) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.FactNotFound, Field: "event_id", Value: excerpt(id.Event),
		Message: "was never received from source " + excerpt(id.Source),
	}
}
