package console

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// userError is an error formatted for display.
type userError struct {
	Title, Text, Next string
	status            int
	// unknown is true if the command may have taken effect.
	unknown bool
}

// askOperator is the next step for a user who lacks a role.
const askOperator = "Ask an operator, or log in with another token."

// statuses maps RPC error codes to HTTP statuses.
var statuses = map[connect.Code]int{
	connect.CodeInvalidArgument: http.StatusBadRequest, connect.CodeNotFound: http.StatusNotFound,
	connect.CodeAlreadyExists: http.StatusConflict, connect.CodeFailedPrecondition: http.StatusConflict,
	connect.CodePermissionDenied: http.StatusForbidden, connect.CodeUnauthenticated: http.StatusUnauthorized,
	connect.CodeResourceExhausted: http.StatusTooManyRequests, connect.CodeUnavailable: http.StatusServiceUnavailable,
	connect.CodeDeadlineExceeded: http.StatusGatewayTimeout, connect.CodeUnimplemented: http.StatusNotImplemented,
	connect.CodeCanceled: http.StatusRequestTimeout,
}

// advice replaces the title and next step of rejections whose own are written for API callers.
var advice = map[string]userError{
	"INVALID_ARGUMENT":         {Title: "Invalid value"},
	"INSUFFICIENT_BUDGET":      {Title: "Not enough funds"},
	"BUDGET_NOT_FOUND":         {Title: "Campaign or wallet not found", Next: "IDs are case-sensitive."},
	"LIMIT_NOT_FOUND":          {Title: "Limit not found", Next: "IDs are case-sensitive."},
	"BUDGET_KIND":              {Title: "Wrong campaign or wallet"},
	"CURRENCY_MISMATCH":        {Title: "Wrong currency"},
	"REFUND_EXCEEDS_COMMITTED": {Title: "Refund too large"},
}

// notFoundError reports that the requested item does not exist.
type notFoundError string

// Error returns the message.
func (e notFoundError) Error() string { return string(e) }

// userErrorOf formats err for display.
func userErrorOf(err error) userError {
	if e := notFoundError(""); errors.As(err, &e) {
		return userError{Title: "Not found", Text: e.Error(), status: http.StatusNotFound}
	}
	if e := badField(""); errors.As(err, &e) {
		return userError{Title: "Nothing was changed", Text: e.Error(), status: http.StatusBadRequest}
	}
	if e := partialError(""); errors.As(err, &e) {
		return userError{Title: "Not all cases were handled", Text: e.Error(), status: http.StatusConflict}
	}
	code := codeOf(err)
	t := userError{
		Title: "The server failed", Text: "See the node's log for details.",
		status: cmp.Or(statuses[code], http.StatusInternalServerError), unknown: code == connect.CodeDeadlineExceeded,
	}
	d := detailOf(err)
	if d == nil {
		return t
	}
	t.Title = capitalize(strings.ReplaceAll(strings.ToLower(d.GetReason()), "_", " "))
	words := []string{d.GetField(), d.GetValue(), d.GetMessage()}
	if t.Text = strings.Join(slices.DeleteFunc(words, func(s string) bool { return s == "" }), " "); d.GetLimit() != "" {
		t.Text += " (allowed: " + d.GetLimit() + ")"
	}
	t.Text = money.Reword(t.Text, d.GetCurrency())
	if field, rest, ok := strings.Cut(t.Text, " "); ok && d.GetField() != "" {
		field = field[strings.LastIndex(field, ".")+1:] // a nested field's own name is closest to its label
		t.Text = strings.ReplaceAll(field, "_", " ") + " " + rest
	}
	t.Text = capitalize(t.Text) + "."
	if d.GetNext() != "" {
		t.Next = capitalize(d.GetNext()) + "."
	}
	if a, ok := advice[d.GetReason()]; ok {
		t.Title, t.Next = a.Title, a.Next
	}
	if code == connect.CodePermissionDenied && d.GetField() == "role" && strings.Contains(d.GetMessage(), "/coffer.v1.") {
		t.Text, t.Next = "This requires one of these roles: "+d.GetLimit()+".", askOperator
	}
	return t
}

// codeOf returns the RPC code of a call's error or of a rejected command.
func codeOf(err error) connect.Code {
	if r := (rejection{}); errors.As(err, &r) {
		return r.code
	}
	return connect.CodeOf(err)
}

// unlessNotFound returns err, or nil if it says that an item does not exist.
func unlessNotFound(err error) error {
	if err == nil || codeOf(err) == connect.CodeNotFound {
		return nil
	}
	return err
}

// unlessRejected returns err, or nil if it says that a speculative lookup is invalid, is not permitted or found nothing.
func unlessRejected(err error) error {
	if code := codeOf(err); code == connect.CodeInvalidArgument || code == connect.CodePermissionDenied {
		return nil
	}
	return unlessNotFound(err)
}

// detailOf returns the ErrorDetail in err, or nil.
func detailOf(err error) *cofferv1.ErrorDetail {
	if r := (rejection{}); errors.As(err, &r) {
		return r.ErrorDetail
	}
	var wire *connect.Error
	if !errors.As(err, &wire) {
		return nil
	}
	for _, raw := range wire.Details() {
		if m, err := connectproto.UnmarshalErrorDetail(raw); err == nil {
			if d, ok := m.(*cofferv1.ErrorDetail); ok {
				return d
			}
		}
	}
	return nil
}

// renderError renders the error page for err.
func (v *visit) renderError(err error) { v.renderUserError(userErrorOf(err)) }

// renderUserError renders the error page for t.
func (v *visit) renderUserError(t userError) {
	v.render(&page{Title: t.Title, Name: "error", Data: t, Status: t.status})
}

// fail renders an error page for a request without a session.
func (c *Console) fail(w http.ResponseWriter, status int, title, text string) {
	c.write(w, status, "closed", userError{Title: title, Text: text})
}
