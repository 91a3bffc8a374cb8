package queue

import (
	"bytes"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/coffer-ledger/coffer/ledger"
)

// Decision is the effect of a command on a task.
type Decision struct {
	Task Task
	// Replayed is set if the command was a duplicate and changes nothing.
	Replayed bool
}

// Changed reports whether the task must be written.
func (d *Decision) Changed() bool { return !d.Replayed }

// Enqueue creates a task from a normalized, valid request. cur is the stored task with the same key, or nil.
func Enqueue(now time.Time, cur *Task, r Request) (Decision, *ledger.Rejection) {
	if cur == nil {
		return Decision{Task: Task{Request: r, State: Ready, Due: now.Add(r.Delay), Created: now}}, nil
	}
	if fields := diffFields(&cur.Request, &r); fields != nil {
		return Decision{}, &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Fields: fields, State: cur.State.String(),
			Message: fmt.Sprintf("job %s was first enqueued with different values for %s", excerpt(r.Key.ID), strings.Join(fields, ", ")),
		}
	}
	return Decision{Task: *cur, Replayed: true}, nil
}

// diffFields returns the names of the fields in which two requests differ.
func diffFields(a, b *Request) []string {
	var d ledger.Diff
	d.Add("payload", bytes.Equal(a.Payload, b.Payload))
	d.Add("policy.max_attempts", a.Policy.MaxAttempts == b.Policy.MaxAttempts)
	d.Add("policy.backoff_base", a.Policy.Base == b.Policy.Base)
	d.Add("policy.backoff_max", a.Policy.Max == b.Policy.Max)
	d.Add("policy.keep", a.Policy.Keep == b.Policy.Keep)
	d.Add("delay", a.Delay == b.Delay)
	d.Add("charge_job_id", a.Charge.ID == b.Charge.ID)
	d.Add("charge_attempt", a.Charge.Attempt == b.Charge.Attempt)
	return d
}

// Grant leases a task. It returns false if the task is not ready or not due. A token must never be reused for the
// same task.
func Grant(now time.Time, j Task, worker, token string, d time.Duration) (Task, bool) {
	if j.State != Ready || j.Due.After(now) {
		return j, false
	}
	j.State, j.Token, j.Worker, j.Due = Leased, token, worker, now.Add(d)
	j.Leases++
	return j, true
}

// ExpireLease ends an expired lease. It counts a failed attempt and makes the task due immediately. It returns false if
// there is no expired lease.
func ExpireLease(now time.Time, j Task) (Task, bool) {
	if j.State != Leased || j.Due.After(now) {
		return j, false
	}
	j.LastError = fmt.Sprintf("the lease of worker %s expired at %s", excerpt(j.Worker), j.Due.UTC().Format("2006-01-02T15:04:05.000Z"))
	return countFailure(now, endLease(j, Lapsed), now, false), true
}

// Extend moves a lease's expiry to now+d. It never shortens a lease.
func Extend(now time.Time, j Task, token string, d time.Duration) (Decision, *ledger.Rejection) {
	if j.State != Leased || j.Token != token {
		return Decision{}, leaseLost(&j, token)
	}
	if until := now.Add(d); until.After(j.Due) {
		j.Due = until
	}
	return Decision{Task: j}, nil
}

// Complete marks a leased task as done.
func Complete(now time.Time, j Task, token string) (Decision, *ledger.Rejection) {
	if d, r, handled := checkToken(&j, token, Completed); handled {
		return d, r
	}
	j = endLease(j, Completed)
	j.State, j.Ended, j.Due = Done, now, now.Add(j.Policy.Keep)
	return Decision{Task: j}, nil
}

// Fail counts a failed attempt and schedules a retry. After the last attempt, or if permanent is set, the task
// becomes a dead letter.
func Fail(now time.Time, j Task, token, reason string, permanent bool) (Decision, *ledger.Rejection) {
	if d, r, handled := checkToken(&j, token, Failed); handled {
		return d, r
	}
	j = endLease(j, Failed)
	j.LastError = ledger.Truncate(reason, MaxError)
	wait := Backoff(j.Policy.Base, j.Policy.Max, j.Attempt, j.Key.Tenant, j.Key.Queue, j.Key.ID)
	return Decision{Task: countFailure(now, j, now.Add(wait), permanent)}, nil
}

// Return releases a lease without counting an attempt. The task is due immediately.
func Return(now time.Time, j Task, token string) (Decision, *ledger.Rejection) {
	if d, r, handled := checkToken(&j, token, Returned); handled {
		return d, r
	}
	j = endLease(j, Returned)
	j.State, j.Due = Ready, now
	return Decision{Task: j}, nil
}

// Replay requeues a dead letter under the same key and resets its attempts. A duplicate Replay changes nothing.
func Replay(now time.Time, j Task) (Decision, *ledger.Rejection) {
	switch {
	case j.State == Dead:
	case j.Replays > 0 && j.Replays == j.Deaths: // already replayed since it last became a dead letter
		return Decision{Task: j, Replayed: true}, nil
	default:
		return Decision{}, illegalState(&j, "replayed")
	}
	j.State, j.Due, j.Attempt, j.Ended = Ready, now, 0, time.Time{}
	j.Replays++
	return Decision{Task: j}, nil
}

// Discard abandons a dead letter and records the reason.
func Discard(now time.Time, j Task, reason string) (Decision, *ledger.Rejection) {
	if r := CheckReason(reason); r != nil {
		return Decision{}, r
	}
	switch {
	case j.State == Dead:
	case j.State == Discarded && j.Reason == reason:
		return Decision{Task: j, Replayed: true}, nil
	case j.State == Discarded:
		return Decision{}, &ledger.Rejection{
			Code: ledger.IdempotencyConflict, Fields: []string{"reason"}, State: j.State.String(),
			Message: fmt.Sprintf("job %s was discarded with a different reason", excerpt(j.Key.ID)),
		}
	default:
		return Decision{}, illegalState(&j, "discarded")
	}
	j.State, j.Reason, j.Ended, j.Due = Discarded, reason, now, now.Add(j.Policy.Keep)
	return Decision{Task: j}, nil
}

// CheckReason rejects a reason that is blank, too long or not valid UTF-8.
func CheckReason(s string) *ledger.Rejection {
	switch {
	case strings.TrimSpace(s) == "":
		return invalid("reason", fmt.Sprintf("%q", s), fmt.Sprintf("1 to %d bytes", MaxReason), "must not be empty")
	case len(s) > MaxReason:
		return invalid("reason", fmt.Sprintf("%d bytes", len(s)), fmt.Sprintf("1 to %d bytes", MaxReason), "is too long")
	case !utf8.ValidString(s):
		return invalid("reason", fmt.Sprintf("%.40q", s), "UTF-8", "is not valid UTF-8")
	}
	return nil
}

// countFailure counts a failed attempt, and schedules a retry at retryAt. If the failure is permanent or no attempts
// remain, the task becomes a dead letter instead.
func countFailure(now time.Time, j Task, retryAt time.Time, permanent bool) Task {
	j.Attempt++
	if !permanent && j.Attempt < j.Policy.MaxAttempts {
		j.State, j.Due = Ready, retryAt
		return j
	}
	j.State, j.Due, j.Ended = Dead, time.Time{}, now
	j.Deaths++
	return j
}

func endLease(j Task, outcome End) Task {
	j.LastToken, j.LastEnd = j.Token, outcome
	j.Token, j.Worker = "", ""
	return j
}

// checkToken checks a command that would end a lease with the given outcome. If token holds the current lease, handled
// is false and the caller proceeds. Otherwise the caller must return d and r: a replay if the token's lease has already
// ended with the same outcome, and a LEASE_LOST rejection if not.
func checkToken(j *Task, token string, outcome End) (d Decision, r *ledger.Rejection, handled bool) {
	switch {
	case j.State == Leased && j.Token == token:
		return d, nil, false
	case token != "" && j.LastToken == token && j.LastEnd == outcome:
		return Decision{Task: *j, Replayed: true}, nil, true
	}
	return d, leaseLost(j, token), true
}

func leaseLost(j *Task, token string) *ledger.Rejection {
	msg := "is not the job's current lease"
	if token != "" && token == j.LastToken {
		msg = "refers to a lease that has ended: it " + j.LastEnd.String()
	}
	return &ledger.Rejection{Code: ledger.LeaseLost, Field: "lease_token", Value: excerpt(token), State: j.State.String(), Message: msg}
}

func illegalState(j *Task, action string) *ledger.Rejection {
	return &ledger.Rejection{
		Code: ledger.JobIllegalState, State: j.State.String(),
		Message: fmt.Sprintf("only a dead letter can be %s; job %s is %s", action, excerpt(j.Key.ID), j.State),
	}
}

// Missing returns the rejection for a task that does not exist or belongs to another tenant.
func Missing(k Key) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.JobNotFound, Field: "job_id", Value: excerpt(k.ID), Message: "is not in queue " + excerpt(k.Queue)}
}
