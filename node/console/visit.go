package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc"
)

// pageSize is the number of rows per page.
const pageSize = 50

// visit is one authenticated request. Templates call its exported methods.
type visit struct {
	*Console
	ctx    context.Context //nolint:containedctx // a visit is a request
	w      http.ResponseWriter
	r      *http.Request
	person *rpc.Person
	secret string
	now    time.Time
	// key is the idempotency key of the page's form.
	key string
	// Tenant is the tenant whose data is shown.
	Tenant string
}

func (c *Console) visit(w http.ResponseWriter, r *http.Request, person *rpc.Person, secret string) *visit {
	tenant := cmp.Or(r.FormValue("tenant"), person.Tenant, c.tenant)
	return &visit{
		Console: c, ctx: person.For(r.Context(), tenant), w: w, r: r, person: person, secret: secret, now: time.Now().UTC(), key: newKey(), Tenant: tenant,
	}
}

// arg returns a trimmed query or form value.
func (v *visit) arg(name string) string { return strings.TrimSpace(v.r.FormValue(name)) }

// May reports whether the user may call a procedure. Pages omit what the user may not see.
func (v *visit) May(procedure string) bool { return v.person.May(procedure) }

// Can reports whether the user may perform the named action.
func (v *visit) Can(action string) bool { return v.May(actions[action].procedure) }

// CanSee reports whether the user may see a restricted page.
func (v *visit) CanSee(page string) bool {
	return v.May(map[string]string{
		"entries": cofferv1connect.LedgerServiceListEntriesProcedure, "proof": cofferv1connect.LedgerServiceReplayProcedure,
		"case": cofferv1connect.CaseServiceGetCaseProcedure, "payment": cofferv1connect.PaymentServiceGetPaymentProcedure, "saga": cofferv1connect.SagaServiceGetSagaProcedure,
	}[page])
}

// Elsewhere returns the tenant if it is not the default, and "" otherwise.
func (v *visit) Elsewhere() string {
	if v.Tenant == v.tenant {
		return ""
	}
	return v.Tenant
}

// Who returns the user's name, or "" if authentication is off.
func (v *visit) Who() string { return v.person.Name }

// AnyTenant reports whether the user may choose a tenant.
func (v *visit) AnyTenant() bool { return v.person.Tenant == "" }

// newKey returns a random idempotency key.
func newKey() string { return rand.Text()[:13] }

// Form returns the CSRF token of the page's form.
func (v *visit) Form() string { return formToken(v.secret, v.key) }

// To returns the relative URL of a page, such as To("budget", "id", "SPRING"). It omits empty values.
func (v *visit) To(page string, pairs ...string) string {
	q := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			q.Set(pairs[i], pairs[i+1])
		}
	}
	return v.pageURL(page, q)
}

// Path returns the current page's path, which is also its form's target.
func (v *visit) Path() string { return strings.TrimPrefix(v.r.URL.Path, "/") }

// Here returns the current URL with one parameter changed.
func (v *visit) Here(name, value string) string {
	q := url.Values{}
	for k, values := range v.r.URL.Query() {
		if k != "said" && k != "unconfirmed" && values[0] != "" {
			q[k] = values[:1]
		}
	}
	if q.Del(name); value != "" {
		q.Set(name, value)
	}
	return v.pageURL(v.Path(), q)
}

// pageURL builds a relative URL, adding the tenant unless it is the default.
func (v *visit) pageURL(page string, q url.Values) string {
	if q.Del("tenant"); v.Elsewhere() != "" {
		q.Set("tenant", v.Tenant)
	}
	page = cmp.Or(page, "./")
	if len(q) == 0 {
		return page
	}
	return page + "?" + q.Encode()
}

// page is the result of a view.
type page struct {
	// Title is the page title, and Area is its navigation section.
	Title, Area string
	// CLI is the equivalent command line.
	CLI string
	// Name is the template name, and Data is its input.
	Name string
	Data any
	// Status is the HTTP status; 0 means 200.
	Status int
}

// Command returns the equivalent command line, including the tenant.
func (f frame) Command() string {
	if f.Elsewhere() != "" {
		return f.CLI + " --tenant " + shellQuote(f.Tenant)
	}
	return f.CLI
}

// frame is the root value of a template.
type frame struct {
	*visit
	*page
}

// areas lists the navigation sections and the procedure that each requires.
var areas = []struct{ Page, Name, Needs string }{
	{"", "Overview", cofferv1connect.BudgetServiceListBudgetsProcedure},
	{"budgets", "Budgets", cofferv1connect.BudgetServiceListBudgetsProcedure},
	{"orders", "Orders", cofferv1connect.ReservationServiceListReservationsProcedure},
	{"wallets", "Wallets", cofferv1connect.CreditServiceListWalletsProcedure},
	{"payments", "Payments", cofferv1connect.PaymentServiceListPaymentsProcedure},
	{"cases", "Cases", cofferv1connect.CaseServiceListCasesProcedure},
	{"approvals", "Approvals", cofferv1connect.ApprovalServiceListApprovalsProcedure},
	{"events", "Events", cofferv1connect.SinkServiceListSinksProcedure},
	{"queues", "Queues", cofferv1connect.QueueServiceListQueuesProcedure},
	{"sagas", "Sagas", cofferv1connect.SagaServiceListSagasProcedure},
	{"cluster", "Cluster", cofferv1connect.OperatorServiceGetClusterProcedure},
}

// link is a navigation link or tab.
type link struct {
	To, Name string
	Current  bool
}

// Areas returns links to the sections that the user may see.
func (f frame) Areas() (out []link) {
	for _, a := range areas {
		if f.May(a.Needs) {
			out = append(out, link{f.To(a.Page), a.Name, a.Name == f.Area})
		}
	}
	return out
}

// Said returns the flash message: the success message of the action that redirected to this page.
func (f frame) Said() string {
	q := f.r.URL.Query()
	msg := actions[q.Get("said")].flash
	if names := q.Get("unconfirmed"); msg != "" && regionList.MatchString(names) {
		msg += " These regions have not confirmed the change, and may not apply it yet: " + strings.ReplaceAll(names, ",", ", ") + "."
	}
	return msg
}

// show builds and renders a page.
func (v *visit) show(build view) {
	p, err := build(v)
	switch {
	case err != nil:
		v.renderError(err)
	case p == nil: // the view has redirected
	default:
		v.render(p)
	}
}

func (v *visit) render(p *page) {
	v.write(v.w, cmp.Or(p.Status, http.StatusOK), p.Name, frame{v, p})
}

// userError is an error formatted for display.
type userError struct {
	Title, Text, Next string
	status            int
	// unknown is true if the command may have taken effect.
	unknown bool
}

// statuses maps RPC error codes to HTTP statuses.
var statuses = map[connect.Code]int{
	connect.CodeInvalidArgument: http.StatusBadRequest, connect.CodeNotFound: http.StatusNotFound,
	connect.CodeAlreadyExists: http.StatusConflict, connect.CodeFailedPrecondition: http.StatusConflict,
	connect.CodePermissionDenied: http.StatusForbidden, connect.CodeUnauthenticated: http.StatusUnauthorized,
	connect.CodeResourceExhausted: http.StatusTooManyRequests, connect.CodeUnavailable: http.StatusServiceUnavailable,
	connect.CodeDeadlineExceeded: http.StatusGatewayTimeout, connect.CodeUnimplemented: http.StatusNotImplemented,
	connect.CodeCanceled: http.StatusRequestTimeout,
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
		return userError{Title: "Nothing was done", Text: e.Error(), status: http.StatusBadRequest}
	}
	code := connect.CodeOf(err)
	if r := (rejection{}); errors.As(err, &r) {
		code = r.code
	}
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
		t.Text = strings.ReplaceAll(field, "_", " ") + " " + rest
	}
	t.Text = capitalize(t.Text) + "."
	if d.GetNext() != "" {
		t.Next = capitalize(d.GetNext()) + "."
	}
	return t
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
	v.render(&page{Title: t.Title, Name: "trouble", Data: t, Status: t.status})
}

// fail renders an error page for a request without a session.
func (c *Console) fail(w http.ResponseWriter, status int, title, text string) {
	c.write(w, status, "closed", userError{Title: title, Text: text})
}
