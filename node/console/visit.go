package console

import (
	"cmp"
	"context"
	"crypto/rand"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
)

// pageSize is the number of rows per page.
const pageSize = 50

// visit is one authenticated request. Templates call its exported methods.
type visit struct {
	*Console
	ctx    context.Context // a visit is a request
	w      http.ResponseWriter
	r      *http.Request
	person *auth.Person
	// secret is the value of the session cookie.
	secret string
	now    time.Time
	// zone is the time zone that times are shown in.
	zone *time.Location
	// key is the idempotency key of the page's form.
	key string
	// submitting is set while an action is performed, as opposed to previewed.
	submitting bool
	// subject is what the request's form is about.
	subject subject
	// cards caches the results of Card by wallet.
	cards sync.Map
	// Tenant is the tenant whose data is shown.
	Tenant string
}

func (c *Console) visit(w http.ResponseWriter, r *http.Request, person *auth.Person, secret string) *visit {
	tenant := cmp.Or(r.FormValue("tenant"), person.Home(), c.tenant)
	return &visit{
		Console: c, ctx: person.For(r.Context(), tenant), w: w, r: r, person: person, secret: secret, now: c.server.Now().UTC(), zone: zoneOf(r), key: newKey(), Tenant: tenant,
	}
}

// arg returns a trimmed query or form value.
func (v *visit) arg(name string) string { return strings.TrimSpace(v.r.FormValue(name)) }

// argOr returns a trimmed query or form value, or fallback if it is empty.
func (v *visit) argOr(name, fallback string) string { return cmp.Or(v.arg(name), fallback) }

// May reports whether the user may call a procedure. Pages omit what the user may not see.
func (v *visit) May(procedure string) bool { return v.person.MayIn(v.Tenant, procedure) }

// Can reports whether the user may perform the named action.
func (v *visit) Can(action string) bool { return v.May(actions[action].procedure) }

// CanSee reports whether the user may open one of the restricted pages listed below. It returns false for a page that
// is not listed.
func (v *visit) CanSee(page string) bool {
	procedure, listed := map[string]string{
		"owing":  cofferv1connect.ReservationServiceListOwingOrdersProcedure,
		"orders": cofferv1connect.ReservationServiceListReservationsProcedure, "limit": cofferv1connect.LimitServiceGetLimitProcedure,
		"entries": cofferv1connect.LedgerServiceListEntriesProcedure, "proof": cofferv1connect.LedgerServiceReplayProcedure,
		"export": cofferv1connect.ReportServiceExportProcedure, "report": cofferv1connect.ReportServiceGetReportProcedure,
		"case": cofferv1connect.CaseServiceGetCaseProcedure, "payment": cofferv1connect.PaymentServiceGetPaymentProcedure, "saga": cofferv1connect.SagaServiceGetSagaProcedure,
		"customer": cofferv1connect.ReservationServiceFindReservationsProcedure, "approval": cofferv1connect.ApprovalServiceGetApprovalProcedure,
		"queue": cofferv1connect.QueueServiceListJobsProcedure, "sink": cofferv1connect.SinkServiceGetSinkProcedure,
		"paid-orders": cofferv1connect.ReservationServiceListOrdersProcedure,
		"cases":       cofferv1connect.CaseServiceListCasesProcedure,
		"cards":       cofferv1connect.CouponServiceFindGiftCardsProcedure,
		"to-collect":  cofferv1connect.ReservationServiceListOrdersToCollectProcedure,
	}[page]
	return listed && v.May(procedure)
}

// DownloadFields returns the hidden fields of the form that downloads a list with the page's filters, or nil if the
// user may not export.
func (v *visit) DownloadFields(list string) []field {
	if !v.CanSee("export") {
		return nil
	}
	fields := []field{{Name: "list", Value: list}}
	for _, name := range slices.Sorted(maps.Keys(v.r.URL.Query())) {
		if name != "page" && name != "done" && name != "list" {
			fields = append(fields, field{Name: name, Value: v.arg(name)})
		}
	}
	return fields
}

// OtherTenant returns the tenant if it is not the default, and "" otherwise.
func (v *visit) OtherTenant() string {
	if v.Tenant == v.tenant && v.Tenant == cmp.Or(v.person.Home(), v.tenant) {
		return ""
	}
	return v.Tenant
}

// UserName returns the user's name, or "" if authentication is off.
func (v *visit) UserName() string { return v.person.Name }

// AnyTenant reports whether the user's token is valid for all tenants, so that the user may choose one.
func (v *visit) AnyTenant() bool { return v.person.Tenant == "" }

// newKey returns a random idempotency key.
func newKey() string { return rand.Text()[:keyLength] }

// FormToken returns the CSRF token of the page's form.
func (v *visit) FormToken() string { return formToken(v.secret, v.key) }

// To returns the relative URL of a page. pairs alternates the names and values of query parameters, as in
// To("budget", "id", "SPRING"). Parameters with empty values are omitted.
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

// WithParam returns the current URL with one parameter changed.
func (v *visit) WithParam(name, value string) string {
	q := url.Values{}
	for k, values := range v.r.URL.Query() {
		if k != "done" && k != "unconfirmed" && values[0] != "" {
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
	if q.Del("tenant"); v.OtherTenant() != "" {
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
	// RefusedFilter is set if the page is shown without the filter that was asked for.
	RefusedFilter *refusedFilter
}

// Command returns the equivalent command line, including the tenant.
func (f frame) Command() string {
	if f.OtherTenant() != "" {
		return f.CLI + " --tenant " + shellQuote(f.Tenant)
	}
	return f.CLI
}

// frame is the root value of a template: the request and its page.
type frame struct {
	*visit
	*page
}

// Neither kind of template is polled.
var (
	// formPages are checked when they are submitted, or show the outcome of a form.
	formPages = []string{"confirmation", "import", "export", "error", "token"}
	// costlyPages read too much, or reveal codes.
	costlyPages = []string{"try-cart", "search", "codes", "report", "proof", "long-replay"}
)

// Ages reports whether the page can be loaded again, so that the script says when it is old.
func (f frame) Ages() bool {
	return f.r.Method == http.MethodGet && !slices.Contains(formPages, f.Name)
}

// Refreshes reports whether the script also keeps the page up to date.
func (f frame) Refreshes() bool { return f.Ages() && !slices.Contains(costlyPages, f.Name) }

// Moment returns the time at which the page was read.
func (f frame) Moment() string { return f.now.In(f.zone).Format("2 Jan 15:04:05") }

// Restricted reports whether the user has a key that covers only some campaigns and wallets. Everybody else who may list
// campaigns may also list limits.
func (v *visit) Restricted() bool {
	return v.May(cofferv1connect.BudgetServiceListBudgetsProcedure) && !v.May(cofferv1connect.LimitServiceListLimitsProcedure)
}

// Flash returns the flash message: the success message of the action that redirected to this page.
func (f frame) Flash() string {
	q := f.r.URL.Query()
	msg := cmp.Or(actions[q.Get("done")].flash, otherOutcomes[q.Get("done")])
	if names := q.Get("unconfirmed"); msg != "" && regionList.MatchString(names) {
		msg += " These regions have not confirmed the change, and may not apply it yet: " + strings.ReplaceAll(names, ",", ", ") + "."
	}
	if msg != "" && q.Has("unpriced") {
		msg += " A cart finds no discount for such a code, and refuses it, unless your checkout prices it itself."
	}
	return msg
}

// show builds and renders a page.
func (v *visit) show(build view) {
	p, err := build(v)
	switch {
	case err != nil:
		v.showFailure(err)
	case p == nil: // the view has written the response itself
	default:
		v.render(p)
	}
}

func (v *visit) render(p *page) {
	v.write(v.w, cmp.Or(p.Status, http.StatusOK), p.Name, frame{v, p})
}
