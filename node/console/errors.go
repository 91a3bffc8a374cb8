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
	"github.com/coffer-ledger/coffer/rpc/launch"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// userError is an error formatted for display.
type userError struct {
	// Next is the suggested next step.
	Title, Text, Next string
	status            int // HTTP status
	// outcomeUnknown is true if the command may have taken effect.
	outcomeUnknown bool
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

// errorWording holds replacements for the title and next step of some errors, by error code. The server's own wording
// of these errors is meant for API callers rather than console users.
var errorWording = map[string]userError{
	"INVALID_ARGUMENT":         {Title: "Invalid value"},
	"INSUFFICIENT_BUDGET":      {Title: "Not enough funds"},
	"BUDGET_NOT_FOUND":         {Title: "Campaign or wallet not found", Next: "IDs are case-sensitive."},
	"LIMIT_NOT_FOUND":          {Title: "Limit not found", Next: "IDs are case-sensitive."},
	"RESERVATION_NOT_FOUND":    {Title: "Order or charge not found", Next: "IDs are case-sensitive."},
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
	if e := launch.InputError(""); errors.As(err, &e) {
		err = formError(capitalize(e.Error()) + ".")
	}
	if e := formError(""); errors.As(err, &e) {
		return userError{Title: "Nothing was changed", Text: e.Error(), status: http.StatusBadRequest}
	}
	if e := partialError(""); errors.As(err, &e) {
		return userError{Title: "Not all cases were handled", Text: e.Error(), status: http.StatusConflict}
	}
	code := codeOf(err)
	problem := userError{
		Title: "The server failed", Text: "See the node's log for details.",
		status: cmp.Or(statuses[code], http.StatusInternalServerError), outcomeUnknown: code == connect.CodeDeadlineExceeded,
	}
	d := detailOf(err)
	if d == nil {
		return problem
	}
	problem.Title = capitalize(strings.ReplaceAll(strings.ToLower(d.GetReason()), "_", " "))
	parts := []string{d.GetField(), d.GetValue(), d.GetMessage()}
	if problem.Text = strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " "); d.GetLimit() != "" {
		problem.Text += " (allowed: " + d.GetLimit() + ")"
	}
	problem.Text = money.Reword(problem.Text, d.GetCurrency())
	if field, rest, ok := strings.Cut(problem.Text, " "); ok && d.GetField() != "" {
		// Keep only the last part of a path such as "policy.late_commit", since that part resembles the form's label.
		field = field[strings.LastIndex(field, ".")+1:]
		problem.Text = strings.ReplaceAll(field, "_", " ") + " " + rest
	}
	problem.Text = capitalize(problem.Text) + "."
	if d.GetNext() != "" {
		problem.Next = capitalize(commandHint.ReplaceAllString(d.GetNext(), "")) + "."
	}
	if wording, ok := errorWording[d.GetReason()]; ok {
		problem.Title, problem.Next = wording.Title, wording.Next
	}
	if code == connect.CodePermissionDenied && d.GetField() == "role" && strings.Contains(d.GetMessage(), "/coffer.v1.") {
		problem.Text, problem.Next = "This requires one of these roles: "+d.GetLimit()+".", askOperator
	}
	return problem
}

// storeError converts an error of the store, or nil, as the API would.
func (v *visit) storeError(err error) error {
	if err == nil {
		return nil
	}
	return convert.WireError(v.ctx, err)
}

// codeOf returns the RPC code of a call's error or of a rejected command.
func codeOf(err error) connect.Code {
	if r := (rejection{}); errors.As(err, &r) {
		return r.code
	}
	return connect.CodeOf(err)
}

// ignoreNotFound returns err, or nil if it says that an item does not exist.
func ignoreNotFound(err error) error {
	if err == nil || codeOf(err) == connect.CodeNotFound {
		return nil
	}
	return err
}

// ignoreFailedLookup returns err, or nil if err says that the ID is invalid, access is denied or the item does not
// exist. It is for speculative lookups, in which the ID may belong to another kind of item.
func ignoreFailedLookup(err error) error {
	if code := codeOf(err); code == connect.CodeInvalidArgument || code == connect.CodePermissionDenied {
		return nil
	}
	return ignoreNotFound(err)
}

// detailOf returns the ErrorDetail in err, or nil.
func detailOf(err error) *cofferv1.ErrorDetail {
	if r := (rejection{}); errors.As(err, &r) {
		return r.ErrorDetail
	}
	var rpcErr *connect.Error
	if !errors.As(err, &rpcErr) {
		return nil
	}
	for _, raw := range rpcErr.Details() {
		if m, err := connectproto.UnmarshalErrorDetail(raw); err == nil {
			if d, ok := m.(*cofferv1.ErrorDetail); ok {
				return d
			}
		}
	}
	return nil
}

// renderError renders the error page for err.
func (v *visit) renderError(err error) {
	v.renderUserError(userErrorOf(err))
}

// renderUserError renders the error page.
func (v *visit) renderUserError(problem userError) {
	v.render(&page{Title: problem.Title, Name: "error", Data: problem, Status: problem.status})
}

// renderPublicError renders an error page for a request without a session.
func (c *Console) renderPublicError(w http.ResponseWriter, status int, title, text string) {
	c.write(w, status, "unavailable", userError{Title: title, Text: text})
}
