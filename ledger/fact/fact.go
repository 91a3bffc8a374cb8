package fact

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// Bounds of facts.
const (
	// MaxLines is the maximum number of lines per fact. It ensures that a fact and its effects fit in one store value.
	// It is also the maximum number of reservations that a plan reads: if an order has more, a fact that concerns the
	// unread ones moves to state EXCEPTION.
	MaxLines = 128
	// MaxPerOrder is the maximum number of facts per order.
	MaxPerOrder = 256
	// MaxBatch is the maximum number of facts per call.
	MaxBatch = 100
	// MaxReason is the maximum length in bytes of an operator's reason for resolving a fact.
	MaxReason = 512
)

// Kind is the type of event that a fact reports.
type Kind uint8

// Kinds of facts.
const (
	PaymentSucceeded Kind = iota + 1
	PaymentFailed
	OrderCancelled
	RefundSucceeded
	RefundCancelled
	JobSucceeded
	JobFailed
	OrderCompleted
	PaymentDeclined // the payment may be tried again under the same ID
)

var kindNames = [...]string{
	"", "PAYMENT_SUCCEEDED", "PAYMENT_FAILED", "ORDER_CANCELLED", "REFUND_SUCCEEDED", "REFUND_CANCELLED", "JOB_SUCCEEDED", "JOB_FAILED",
	"ORDER_COMPLETED", "PAYMENT_DECLINED",
}

func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return "UNKNOWN"
}

// Valid reports whether k is a known kind.
func (k Kind) Valid() bool { return k > 0 && int(k) < len(kindNames) }

// isJob reports whether facts of this kind concern a wallet charge.
func (k Kind) isJob() bool { return k == JobSucceeded || k == JobFailed }

// ID identifies a fact.
type ID struct{ Tenant, Source, Event string }

// String returns "source/event", without the tenant.
func (id ID) String() string { return id.Source + "/" + id.Event }

// Validate checks each part of the ID.
func (id ID) Validate() *ledger.Rejection {
	if r := ledger.CheckID("tenant", id.Tenant); r != nil {
		return r
	}
	if r := ledger.CheckID("source", id.Source); r != nil {
		return r
	}
	if len(id.Source)+len("fact:") > ledger.MaxIDBytes {
		return invalid("source", fmt.Sprintf("%d bytes", len(id.Source)), fmt.Sprintf("%d bytes", ledger.MaxIDBytes-len("fact:")), "is too long")
	}
	return ledger.CheckID("event_id", id.Event)
}

// Line is a benefit that a fact concerns.
type Line struct {
	Benefit string
	// Attempt defaults to the fact's attempt.
	Attempt uint32
	// Amount is in minor units. It is required for a refund, optional for a payment (0 means the whole hold), and not
	// allowed otherwise.
	Amount int64
}

// Fact is an event reported by a source. A duplicate must match in all fields except Correlation and By.
type Fact struct {
	ID
	Kind Kind
	// Order is the order ID, or the job ID of a charge.
	Order string
	// Ref is the payment or refund ID. It is required for a refund.
	Ref string
	// Attempt is the attempt of the charge, or the default attempt of the benefits; 0 means 1.
	Attempt uint32
	// Revision is the revision of the order that a payment is for, or 0 if the fact does not say.
	Revision uint64
	// Lines lists the benefits; empty means all of the order's. It must be empty for a charge.
	Lines []Line
	// Currency, if set, must match every affected reservation.
	Currency    string
	Correlation string
	// By is the user who submitted the fact, if known.
	By string
}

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
	// Stake is the amount that an operator must review. It is set if the cart changed while the payment was in
	// progress, or if the order is archived.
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
	if r.Code == revision.CodePaidTwice {
		c.Kind, c.Evidence = casefile.PaidTwice, ledger.Truncate(r.Reason, casefile.MaxText)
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

// Normalize fills in defaults.
func (f Fact) Normalize() Fact {
	f.Attempt = max(f.Attempt, 1)
	if len(f.Lines) == 0 {
		f.Lines = nil
		return f
	}
	f.Lines = slices.Clone(f.Lines)
	for i := range f.Lines {
		if f.Lines[i].Attempt == 0 {
			f.Lines[i].Attempt = f.Attempt
		}
	}
	return f
}

// Validate checks the fields of a normalized fact.
func (f *Fact) Validate() *ledger.Rejection {
	if r := f.ID.Validate(); r != nil {
		return r
	}
	if r := f.checkSource(); r != nil {
		return r
	}
	if !f.Kind.Valid() {
		return invalid("kind", fmt.Sprint(uint8(f.Kind)), "a known kind", "is unknown")
	}
	if r := ledger.CheckID("order_id", f.Order); r != nil {
		return r
	}
	if r := ledger.CheckOptionalID("correlation_id", f.Correlation); r != nil {
		return r
	}
	if f.Attempt > ledger.MaxAttempts {
		return attemptOutOfRange("attempt", f.Attempt)
	}
	if f.Currency != "" {
		if r := ledger.CheckUnit("currency", f.Currency); r != nil {
			return r
		}
	}
	rule := rules[f.Kind]
	if rule.ref {
		if r := ledger.CheckID("reference_id", f.Ref); r != nil {
			return r
		}
	} else if r := ledger.CheckOptionalID("reference_id", f.Ref); r != nil {
		return r
	}
	if r := f.validateRevision(); r != nil {
		return r
	}
	return f.validateLines(&rule)
}

func (f *Fact) validateLines(rule *rule) *ledger.Rejection {
	switch n := len(f.Lines); {
	case n > MaxLines:
		return invalid("lines", fmt.Sprint(n), fmt.Sprintf("0 to %d", MaxLines), "exceeds the maximum count")
	case n > 0 && f.Kind.isJob():
		return invalid("lines", fmt.Sprint(n), "none for a job", "is not valid for "+f.Kind.String())
	case n == 0 && rule.amount == amountRequired:
		return invalid("lines", "0", "the benefits that the refund is for, each with its amount", "is below the minimum count")
	}
	seen := map[Line]bool{}
	for i, l := range f.Lines {
		prefix := fmt.Sprintf("lines[%d].", i)
		if r := ledger.CheckID(prefix+"benefit_key", l.Benefit); r != nil {
			return r
		}
		if l.Benefit == ledger.JobBenefit {
			return invalid(prefix+"benefit_key", excerpt(l.Benefit), "another key", "is reserved for jobs, which "+f.Kind.String()+" does not apply to")
		}
		if l.Attempt > ledger.MaxAttempts {
			return attemptOutOfRange(prefix+"attempt", l.Attempt)
		}
		switch {
		case l.Amount < 0, l.Amount == 0 && rule.amount == amountRequired:
			return invalid(prefix+"amount_minor", fmt.Sprint(l.Amount), "1 to 9223372036854775807 minor units", "must be positive")
		case l.Amount != 0 && rule.amount == amountNone:
			return invalid(prefix+"amount_minor", fmt.Sprint(l.Amount), "0", "is not valid for "+f.Kind.String())
		}
		k := Line{Benefit: l.Benefit, Attempt: l.Attempt}
		if seen[k] {
			return invalid(prefix+"benefit_key", fmt.Sprintf("%.40q", l.Benefit), "one line for each benefit and attempt", "is repeated")
		}
		seen[k] = true
	}
	return nil
}

func attemptOutOfRange(field string, v uint32) *ledger.Rejection {
	return invalid(field, fmt.Sprint(v), fmt.Sprintf("1 to %d", ledger.MaxAttempts), "is out of range")
}

var invalid, excerpt = ledger.Invalid, ledger.Excerpt

// Differing returns the names of the fields in which two facts with the same ID differ.
func Differing(a, b *Fact) []string {
	var d ledger.Diff
	d.Add("kind", a.Kind == b.Kind)
	d.Add("order_id", a.Order == b.Order)
	d.Add("reference_id", a.Ref == b.Ref)
	d.Add("attempt", a.Attempt == b.Attempt)
	d.Add("currency", a.Currency == b.Currency)
	d.Add("revision", a.Revision == b.Revision)
	index := make(map[Line]int, len(a.Lines))
	for i, l := range a.Lines {
		index[Line{Benefit: l.Benefit, Attempt: l.Attempt}] = i
	}
	same := len(a.Lines) == len(b.Lines)
	for _, l := range b.Lines { // the order of the lines does not matter
		i, ok := index[Line{Benefit: l.Benefit, Attempt: l.Attempt}]
		if same = same && ok; ok {
			d.Add(fmt.Sprintf("lines[%d].amount_minor", i), a.Lines[i].Amount == l.Amount)
		}
	}
	d.Add("lines", same)
	return d
}
