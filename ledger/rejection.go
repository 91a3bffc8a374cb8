package ledger

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Rejection is the error for a rejected command. It carries the reason and the details that the caller needs to
// recover.
type Rejection struct {
	Code Code
	// Field, Value and Limit are the offending field, its value and the allowed values.
	Field, Value, Limit string
	// Message is the human-readable reason.
	Message string
	// Fields lists the fields that differ from the first request
	// (IDEMPOTENCY_CONFLICT).
	Fields []string
	// State is the state of the reservation or budget, if that caused the rejection. Attempt is the attempt in that
	// state.
	State   string
	Attempt uint32
	// Requested and Available are set for INSUFFICIENT_BUDGET, in minor units.
	Requested, Available int64
	// Currency is the currency of the amounts in the rejection, if known.
	Currency string
	// Limits lists the exceeded limits (LIMIT_REACHED).
	Limits []LimitReached
	// Refusals lists the benefits that caused the rejection of a command on a whole order.
	Refusals []Refusal
	// CodeReason is the internal reason for refusing a coupon code. Only support staff and other nodes receive it.
	CodeReason CodeReason
	// Approval is the ID of the pending (APPROVAL_REQUIRED) or rejected approval request.
	Approval string
	// Address is the base URL of the order's home region, if known (WRONG_REGION).
	Address string
	// Region is the other region that has the order, wallet or code, if known.
	Region string
	// RetryAfter suggests when to try again.
	RetryAfter time.Duration
	// Flood is set if the load that caused [Overloaded] is lasting, and no burst.
	Flood bool
	// Replayed is set if this is a repeat of a recorded rejection.
	Replayed bool
	// Spent is the result of the command that spent the reservation's money, if that caused the rejection.
	Spent *Result
	// Instead is advice that is specific to this rejection. If set, it replaces the code's generic advice.
	Instead string
	// Cause is logged but never sent to clients.
	Cause error
}

// Error returns the code, the reason and the advice.
func (r *Rejection) Error() string {
	s := string(r.Code) + ": " + r.Reason()
	if advice := r.Advice(); advice != "" {
		s += "; " + advice
	}
	return s
}

// Reason returns the reason, including field, value and limit, without the code or advice.
func (r *Rejection) Reason() string {
	var b strings.Builder
	if r.Field != "" {
		b.WriteString(r.Field + " ")
	}
	if r.Field != "" && r.Value != "" {
		b.WriteString(r.Value + " ")
	}
	b.WriteString(r.Message)
	if r.Limit != "" {
		fmt.Fprintf(&b, " (allowed: %s)", r.Limit)
	}
	return b.String()
}

// Advice returns advice for the caller.
func (r *Rejection) Advice() string { return cmp.Or(r.Instead, r.Code.Info().Next) }

// RetryableRejection returns the error of a [Reply] if it is a rejection whose retry may have a different result, and
// nil otherwise.
func RetryableRejection(err error) *Rejection {
	if r, ok := err.(*Rejection); ok && r.Code.Retryable() { //nolint:errorlint // rejections in replies are never wrapped
		return r
	}
	return nil
}

// ForSuccessor returns the rejection for a command that did not run, because it must follow a command that got the
// retryable rejection r.
func (r *Rejection) ForSuccessor() *Rejection {
	code := r.Code
	if code == OutcomeUnknown {
		code = Unavailable
	}
	return &Rejection{
		Code: code, RetryAfter: r.RetryAfter,
		Message: fmt.Sprintf("did not run, because the command before it on the same benefit ended with %s", r.Code),
	}
}

// Unwrap returns the cause.
func (r *Rejection) Unwrap() error { return r.Cause }

// Is reports whether target is a rejection with the same code.
func (r *Rejection) Is(target error) bool {
	t, ok := target.(*Rejection)
	return ok && t.Code == r.Code
}

// Invalid returns an INVALID_ARGUMENT rejection. limit describes the allowed values.
func Invalid(field, value, limit, msg string) *Rejection {
	if value == "" {
		value = `""`
	}
	return &Rejection{Code: InvalidArgument, Field: field, Value: value, Limit: limit, Message: msg}
}

// Diff collects the names of the fields in which two requests differ.
type Diff []string

// Add adds a field unless its values are the same.
func (d *Diff) Add(field string, same bool) {
	if !same {
		*d = append(*d, field)
	}
}

func itoa(v int64) string { return strconv.FormatInt(v, 10) }

// Excerpt quotes and truncates a value for an error message.
func Excerpt(s string) string { return fmt.Sprintf("%.40q", s) }

// Truncate makes s valid UTF-8 and truncates it to at most limit bytes, at a character boundary.
func Truncate(s string, limit int) string {
	s = strings.ToValidUTF8(s, "\uFFFD")
	return strings.ToValidUTF8(s[:min(len(s), limit)], "")
}
