package payment

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// Bounds of a payment. They ensure that it fits in one store value even with IDs of maximum length.
const (
	// MaxPerOrder is the maximum number of payments per order.
	MaxPerOrder = 32
	// MaxParts is the maximum number of parts in a split payment.
	MaxParts = 16
	// MaxRefunds is the maximum number of refunds per payment, excluding chargebacks. MaxRefundLines is the maximum
	// number of lines of a stored refund.
	MaxRefunds     = 16
	MaxRefundLines = 16
	// MaxReports is the number of distinct reports kept per payment.
	MaxReports = 32
	// MaxText is the length in bytes to which a report's text is truncated.
	MaxText = 256
)

// Request registers a payment. Reusing its ID with different values, other than Correlation, is a conflict.
type Request struct {
	Tenant string
	// ID is the merchant's reference. It is sent to the channel with every try and used in status queries.
	ID    string
	Order string
	// Attempt selects no benefit, and is only compared in a retry; 0 means 1.
	Attempt uint32
	// Revision is the revision of the order that the payment buys. In a request, 0 means the current one.
	Revision uint64
	// Part names this part of a split payment, such as "card". Parts is the number of parts; 0 means 1.
	Part  string
	Parts uint32
	// Amount is in minor units of Currency.
	Amount   int64
	Currency string
	Channel  string
	// Supersedes is the ID of an earlier payment of the same part whose outcome is unknown.
	Supersedes string
	// Waits is set if the payment has not been sent to the channel yet, because it still requires customer action.
	Waits       bool
	Correlation string
}

// Transfer is the state common to payments and refunds.
type Transfer struct {
	State State
	// Started is when the transfer was sent, or registered if not yet sent. Settled is when it reached a terminal
	// state.
	Started, Settled time.Time
	// Ref is the ID that the channel assigned.
	Ref string
	// Doubt is the unresolved report that contradicts State, if any.
	Doubt Doubt
}

// Doubt is a contradicting report that needs manual review.
type Doubt struct {
	Result Result
	Amount int64
	// Currency is set only if the reported amount could not be applied (see recordUnapplied). It is the currency of
	// that amount.
	Currency string
	At       time.Time
}

// Refund is a refund or chargeback of a payment.
type Refund struct {
	Transfer
	ID     string
	Amount int64
	// Taken is set for a chargeback.
	Taken bool
	// Lines lists the benefits that a refund from before store format 11 was to return. Its result opens a case.
	Lines []fact.Line
	// Undone is set if the refund failed after it had succeeded.
	Undone bool
	// Booked is set if a statement includes the refund.
	Booked bool
}

// Failed reports whether the refund has ended without reaching the customer.
func (r *Refund) Failed() bool { return r.State == Failed || r.State == Closed }

// Source is the origin of a report.
type Source uint8

// Sources of reports.
const (
	ByCaller    Source = iota + 1 // the merchant, or a callback that it forwards
	ByQuery                       // the channel's response to a status query
	ByStatement                   // the channel's statement
	ByTimeout                     // a timeout
	ByPerson                      // an operator
)

var sourceNames = [...]string{"", "CALLER", "QUERY", "STATEMENT", "SILENCE", "PERSON"}

func (s Source) String() string {
	if int(s) < len(sourceNames) {
		return sourceNames[s]
	}
	return "INVALID"
}

// Valid reports whether s is a known source.
func (s Source) Valid() bool { return s > 0 && int(s) < len(sourceNames) }

// Report is a reported result for a payment or one of its refunds.
type Report struct {
	// Refund is the refund ID, or empty for a report about the payment itself.
	Refund string
	Result Result
	Source Source
	// Ref, Code and Text are the channel's reference, reason code and message.
	Ref, Code, Text string
	// Amount is the reported amount, or 0 if none was given.
	Amount int64
	// Standing is the report's effect on the payment's state.
	Standing Standing
	// At and Last are the first and last arrival times, and Count is the number of arrivals.
	At, Last time.Time
	Count    uint32
}

// sameContent reports whether two reports are equal apart from their arrival times and counts.
func (r *Report) sameContent(o *Report) bool {
	a, b := *r, *o
	a.At, a.Last, a.Count = b.At, b.Last, b.Count
	return a == b
}

// Payment is the stored state of a payment.
type Payment struct {
	Request
	Transfer
	// Round tells the payments for an edit of a paid order from those that paid it. Only payments of one round are parts
	// or duplicates of each other.
	Round uint64
	// Version increases with each change.
	Version uint32
	// Lost is the time at which the outcome became unknown, and Code is the reason code given. Both are kept after
	// settlement.
	Lost time.Time
	Code string
	// Told is the set of outcomes that the payment has published as facts.
	Told Told
	// Since is the start of the status query schedule, Rung is the index of the next query, and Due is its time. All
	// are zero unless the payment or a refund is open. Stuck is set once the schedule is exhausted.
	Since, Due time.Time
	Rung       uint32
	Stuck      bool
	Refunds    []Refund
	Reports    []Report
	// Dropped counts the reports evicted from Reports.
	Dropped uint32
	// Booked lists the payment's statement bookings. Absent is set if the payment succeeded but is missing from the
	// statements that cover its booking window.
	Booked []Booked
	Absent bool
	// Accepted lists the cases that an operator has accepted. Such a case is not raised again unless its amount
	// changes.
	Accepted []Accepted
	// Spread selects the key layout of the payment's index entries. The store sets it when it creates the payment.
	Spread bool
}

// Accepted is a case that an operator has reviewed and accepted.
type Accepted struct {
	Kind   casefile.Kind
	Amount int64
}

// Told is a bit set of the outcomes that a payment has published as facts.
type Told uint8

// Bits of Told.
const (
	ToldSucceeded Told = 1
	ToldFailed    Told = 2
)

// clone returns a copy of p that may be modified. The copy shares p.Accepted, which is never modified in place.
func (p *Payment) clone() Payment {
	next := *p
	next.Refunds = slices.Clone(p.Refunds)
	next.Reports = slices.Clone(p.Reports)
	next.Booked = slices.Clone(p.Booked)
	return next
}

func (p *Payment) hasReport(match func(Report) bool) bool {
	return slices.ContainsFunc(p.Reports, match)
}

func (p *Payment) refund(id string) *Refund {
	for i := range p.Refunds {
		if p.Refunds[i].ID == id {
			return &p.Refunds[i]
		}
	}
	return nil
}

// Status returns the state to display, which takes refunds into account.
func (p *Payment) Status() State {
	if p.State != Succeeded {
		return p.State
	}

	hasRefund := func(s State) bool {
		return slices.ContainsFunc(p.Refunds, func(r Refund) bool { return r.State == s })
	}
	chargedBack := func(r Refund) bool { return r.State == Succeeded && r.Taken }

	switch {
	case hasRefund(Unknown):
		return RefundUnknown
	case hasRefund(Processing):
		return Refunding
	case p.RefundedAmount() < p.Amount:
		return Succeeded
	case slices.ContainsFunc(p.Refunds, chargedBack):
		return Revoked
	default:
		return Refunded
	}
}

// Fingerprint returns a fingerprint of the payment's state, refunds and bookings. Inconclusive queries do not change
// it.
func (p *Payment) Fingerprint() uint64 {
	states := make([]string, 0, len(p.Refunds))
	for i := range p.Refunds {
		states = append(states, fmt.Sprint(p.Refunds[i].ID, p.Refunds[i].State, p.Refunds[i].Amount, p.Refunds[i].Doubt))
	}
	return ledger.Hash64(uint64(p.State), fmt.Sprint(p.Doubt, p.Booked, p.Absent), fmt.Sprint(states))
}

// Unrefunded returns the paid amount less completed and pending refunds.
func (p *Payment) Unrefunded() int64 {
	if p.State != Succeeded {
		return 0
	}
	rest := p.Amount
	for i := range p.Refunds {
		if r := &p.Refunds[i]; r.State == Succeeded || r.State.open() {
			rest -= r.Amount
		}
	}
	return max(0, rest)
}

// RefundedAmount returns the total of completed refunds and chargebacks.
func (p *Payment) RefundedAmount() (sum int64) {
	for i := range p.Refunds {
		if p.Refunds[i].State == Succeeded {
			sum += p.Refunds[i].Amount
		}
	}
	return sum
}

// isRefunded reports whether the payment has succeeded, and all of it has gone back.
func (p *Payment) isRefunded() bool { return p.State == Succeeded && p.RefundedAmount() >= p.Amount }

// Holds reports whether the payment keeps the order's holds from expiring. It does so while it is in flight or unknown.
func (p *Payment) Holds() bool { return p.State.open() }

// hasOpenTransfer reports whether the payment or one of its refunds is open.
func (p *Payment) hasOpenTransfer() bool {
	return p.State.open() || slices.ContainsFunc(p.Refunds, func(r Refund) bool { return r.State.open() })
}

// active reports whether the payment has paid its part of the order or may still do so.
func (p *Payment) active() bool { return p.State.undecided() || p.Unrefunded() > 0 }

// Shown is the payment status to display to a customer.
type Shown uint8

// Customer-facing statuses.
const (
	ShownPending Shown = iota + 1
	ShownPaid
	ShownNotPaid
)

var displayStatusNames = [...]string{"", "PENDING", "PAID", "NOT_PAID"}

func (s Shown) String() string {
	if int(s) < len(displayStatusNames) {
		return displayStatusNames[s]
	}
	return "INVALID"
}

// Shown returns the customer-facing status. An unsettled payment shows as not paid after c.NotPaidAfter, but
// can still succeed later.
func (p *Payment) Shown(now time.Time, c *Channel) Shown {
	switch p.Status() {
	case Created, Processing, Unknown:
		if d := c.NotPaidAfter; d > 0 && !now.Before(p.Started.Add(d)) {
			return ShownNotPaid
		}
		return ShownPending
	case Failed, Closed, Refunded, Revoked:
		return ShownNotPaid
	}
	return ShownPaid
}

// Check returns an error if the stored payment violates an invariant.
func (p *Payment) Check() error {
	if !p.State.stored() || p.Amount <= 0 {
		return fmt.Errorf("it is %s with amount %d", p.State, p.Amount)
	}
	if p.hasOpenTransfer() == p.Due.IsZero() {
		return fmt.Errorf("it is %s and its next check is at %v", p.Status(), p.Due.UTC())
	}
	if p.State.undecided() != p.Settled.IsZero() {
		return fmt.Errorf("it is %s and was settled at %v", p.State, p.Settled.UTC())
	}
	if len(p.Refunds) > 0 && p.State != Succeeded {
		return fmt.Errorf("it is %s and has %d refunds", p.State, len(p.Refunds))
	}
	if p.toldSuccess() && p.State != Succeeded {
		return fmt.Errorf("it is %s, but has produced a success fact", p.State)
	}
	return nil
}

var invalid, excerpt = ledger.Invalid, ledger.Excerpt

// NotFound returns the rejection for a payment that does not exist or belongs to another tenant.
func NotFound(id string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.PaymentNotFound, Field: "payment_id", Value: excerpt(id), Message: "does not exist"}
}
