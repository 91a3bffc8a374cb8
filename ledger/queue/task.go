package queue

import (
	"fmt"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// Bounds of the queue.
const (
	// MaxPayload is the maximum payload size of a task in bytes.
	MaxPayload = 64 << 10
	// MaxBatch is the maximum number of tasks that one call may enqueue or lease, and MaxBatchBytes the maximum total
	// payload that it may enqueue.
	MaxBatch      = 100
	MaxBatchBytes = 512 << 10
	// MaxError is the maximum length in bytes of a failed attempt's error; a longer one is truncated. MaxReason is the
	// same for the reason why a task is discarded; a longer one is rejected.
	MaxError  = 1024
	MaxReason = 512
)

// Bounds and defaults of policies and leases. Names that start with Min are lower bounds, and names that start with
// Limit are upper bounds. DefaultBase and DefaultMax are the default initial and maximum backoff.
const (
	DefaultMaxAttempts = 10
	LimitMaxAttempts   = 1000
	DefaultBase        = time.Second
	DefaultMax         = 5 * time.Minute
	MinBackoff         = time.Millisecond
	LimitBackoff       = 24 * time.Hour
	DefaultKeep        = 7 * 24 * time.Hour
	MinKeep            = time.Minute
	LimitKeep          = 90 * 24 * time.Hour
	LimitDelay         = 30 * 24 * time.Hour
	DefaultLease       = 30 * time.Second
	MinLease           = 100 * time.Millisecond
	LimitLease         = time.Hour
)

// SagaPrefix starts the IDs of tasks that sagas enqueue. Other callers may not use it.
const SagaPrefix = "$saga/"

// Key identifies a task.
type Key struct{ Tenant, Queue, ID string }

// String returns "queue/id", without the tenant.
func (k Key) String() string { return k.Queue + "/" + k.ID }

// Policy is the retry and retention policy of a task.
type Policy struct {
	// MaxAttempts is the number of failed attempts after which the task is a dead letter. 0 means DefaultMaxAttempts.
	MaxAttempts uint32
	// Base and Max are the initial and maximum backoff, in whole milliseconds. 0 means DefaultBase and DefaultMax.
	Base, Max time.Duration
	// Keep is how long a finished task is retained, and so how long a duplicate Enqueue is recognized. 0 means
	// DefaultKeep.
	Keep time.Duration
}

func (p Policy) normalize() Policy {
	if p.MaxAttempts == 0 {
		p.MaxAttempts = DefaultMaxAttempts
	}
	if p.Base == 0 {
		p.Base = DefaultBase
	}
	if p.Max == 0 {
		p.Max = max(DefaultMax, p.Base)
	}
	if p.Keep == 0 {
		p.Keep = DefaultKeep
	}
	p.Base, p.Max, p.Keep = p.Base.Truncate(time.Millisecond), p.Max.Truncate(time.Millisecond), p.Keep.Truncate(time.Millisecond)
	return p
}

// State is the state of a task.
type State uint8

// Task states; doc.go has the diagram.
const (
	Ready     State = iota + 1 // can be leased from Due on
	Leased                     // leased until Due
	Done                       // completed; deleted at Due
	Dead                       // a dead letter, awaiting an operator
	Discarded                  // abandoned by an operator; deleted at Due
)

var stateNames = [...]string{"", "READY", "LEASED", "DONE", "DEAD", "DISCARDED"}

func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "UNKNOWN"
}

// Valid reports whether s is a known state.
func (s State) Valid() bool { return s > 0 && int(s) < len(stateNames) }

// Open reports whether a task in state s is unfinished, and so counts against the tenant's limit on open tasks.
func (s State) Open() bool { return s == Ready || s == Leased || s == Dead }

// End is how a lease ended.
type End uint8

// Ways in which a lease ends.
const (
	NotEnded End = iota
	Completed
	Failed
	Returned
	Lapsed // the lease expired
)

var endNames = [...]string{"", "was completed", "failed", "was returned", "expired"}

func (e End) String() string {
	if int(e) < len(endNames) {
		return endNames[e]
	}
	return "unknown"
}

// Valid reports whether e is a known value.
func (e End) Valid() bool { return int(e) < len(endNames) }

// Request describes a task to enqueue. Reusing its key with different values, other than Correlation, is a conflict.
type Request struct {
	Key     Key
	Payload []byte
	Policy  Policy
	// Delay postpones the first attempt.
	Delay time.Duration
	// Charge is the wallet charge that paid for the task, if any.
	Charge      Charge
	Correlation string
}

// Charge identifies an attempt of a wallet charge. An Attempt of 0 is treated as 1.
type Charge struct {
	ID      string
	Attempt uint32
}

// Task is the stored state of a task.
type Task struct {
	Request
	State State
	// Attempt counts the failed attempts since the task was enqueued or last replayed.
	Attempt uint32
	// Due is the earliest start, the lease expiry or the deletion time, depending on State. It is zero for a dead
	// letter.
	Due time.Time
	// Created is when the task was enqueued. Ended is when it became done, dead or discarded.
	Created, Ended time.Time
	// Token and Worker identify the current lease.
	Token, Worker string
	// LastToken and LastEnd are the token and outcome of the previous lease.
	LastToken string
	LastEnd   End
	// LastError is the error of the latest failed attempt.
	LastError string
	// Reason is why the task was discarded.
	Reason string
	// Leases, Deaths and Replays count how often the task was leased, dead-lettered and replayed.
	Leases, Deaths, Replays uint32
}

// Normalize fills in defaults and truncates durations to milliseconds.
func (r Request) Normalize() Request {
	r.Policy = r.Policy.normalize()
	r.Delay = r.Delay.Truncate(time.Millisecond)
	if r.Charge.ID != "" {
		r.Charge.Attempt = max(r.Charge.Attempt, 1)
	}
	return r
}

// Validate checks the fields of a normalized request.
func (r *Request) Validate() *ledger.Rejection {
	if rej := r.Key.Validate(); rej != nil {
		return rej
	}
	if strings.HasPrefix(r.Key.ID, SagaPrefix) {
		return invalid("job_id", excerpt(r.Key.ID), "an id that does not start with "+SagaPrefix, "is reserved for sagas")
	}
	if rej := ledger.CheckOptionalID("correlation_id", r.Correlation); rej != nil {
		return rej
	}
	if n := len(r.Payload); n > MaxPayload {
		return invalid("payload", fmt.Sprintf("%d bytes", n), fmt.Sprintf("%d bytes", MaxPayload), "is too large")
	}
	if rej := r.Charge.validate(); rej != nil {
		return rej
	}
	p := &r.Policy
	switch {
	case p.MaxAttempts > LimitMaxAttempts:
		return invalid("policy.max_attempts", fmt.Sprint(p.MaxAttempts), fmt.Sprintf("1 to %d", LimitMaxAttempts), "is out of range")
	case p.Base < MinBackoff || p.Base > LimitBackoff:
		return outOfRange("policy.backoff_base", p.Base, MinBackoff, LimitBackoff)
	case p.Max < p.Base || p.Max > LimitBackoff:
		return outOfRange("policy.backoff_max", p.Max, p.Base, LimitBackoff)
	case p.Keep < MinKeep || p.Keep > LimitKeep:
		return outOfRange("policy.keep", p.Keep, MinKeep, LimitKeep)
	case r.Delay < 0 || r.Delay > LimitDelay:
		return outOfRange("delay", r.Delay, 0, LimitDelay)
	}
	return nil
}

func (c *Charge) validate() *ledger.Rejection {
	switch {
	case c.ID == "" && c.Attempt != 0:
		return invalid("charge_attempt", fmt.Sprint(c.Attempt), "0 without a charge_job_id", "requires a charge_job_id")
	case c.Attempt > ledger.MaxAttempts:
		return invalid("charge_attempt", fmt.Sprint(c.Attempt), fmt.Sprintf("1 to %d", ledger.MaxAttempts), "is out of range")
	}
	return ledger.CheckOptionalID("charge_job_id", c.ID)
}

// Validate checks each part of the key.
func (k Key) Validate() *ledger.Rejection {
	if r := k.Place().Validate(); r != nil {
		return r
	}
	return ledger.CheckID("job_id", k.ID)
}

// Place returns the task's queue.
func (k Key) Place() Place { return Place{Tenant: k.Tenant, Queue: k.Queue} }

// Place identifies a tenant's queue.
type Place struct{ Tenant, Queue string }

// Validate checks the tenant and the queue name.
func (p Place) Validate() *ledger.Rejection {
	if r := ledger.CheckID("tenant", p.Tenant); r != nil {
		return r
	}
	return ledger.CheckID("queue", p.Queue)
}

// CheckLease rejects a lease duration that is out of range.
func CheckLease(d time.Duration) *ledger.Rejection {
	if d < MinLease || d > LimitLease {
		return outOfRange("lease", d, MinLease, LimitLease)
	}
	return nil
}

// Check returns an error if the stored task violates an invariant.
func (j *Task) Check() error {
	leased, ended := j.State == Leased, j.State == Done || j.State == Dead || j.State == Discarded
	unreplayedDeaths := uint32(0)
	if j.State == Dead || j.State == Discarded {
		unreplayedDeaths = 1
	}
	switch {
	case leased != (j.Token != "") || leased != (j.Worker != ""):
		return fmt.Errorf("it is %s, with a lease %q of worker %q", j.State, j.Token, j.Worker)
	case (j.State == Dead) != j.Due.IsZero():
		return fmt.Errorf("it is %s and due at %v", j.State, j.Due.UTC())
	case ended != !j.Ended.IsZero():
		return fmt.Errorf("it is %s and ended at %v", j.State, j.Ended.UTC())
	case j.Attempt > j.Policy.MaxAttempts || ((j.State == Ready || leased) && j.Attempt == j.Policy.MaxAttempts):
		return fmt.Errorf("it is %s after %d of %d attempts", j.State, j.Attempt, j.Policy.MaxAttempts)
	case j.Attempt > j.Leases:
		return fmt.Errorf("it had %d attempts and %d leases", j.Attempt, j.Leases)
	case j.Deaths != j.Replays+unreplayedDeaths:
		return fmt.Errorf("it is %s after %d dead-letterings and %d replays", j.State, j.Deaths, j.Replays)
	case (j.State == Done) != (j.LastEnd == Completed):
		return fmt.Errorf("it is %s, but the outcome of its last lease is %q", j.State, j.LastEnd)
	case (j.State == Discarded) != (j.Reason != ""):
		return fmt.Errorf("it is %s for the reason %q", j.State, j.Reason)
	}
	return nil
}

var invalid, excerpt = ledger.Invalid, ledger.Excerpt

func outOfRange(field string, d, low, high time.Duration) *ledger.Rejection {
	return invalid(field, d.String(), low.String()+" to "+high.String(), "is out of range")
}
