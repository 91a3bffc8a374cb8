package console

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server"
)

//go:embed pages assets
var files embed.FS

// Console serves the pages. It is safe for concurrent use.
type Console struct {
	server *server.Server
	// tenant is the default tenant.
	tenant string
	log    zerolog.Logger
	assets map[string]asset
	// usedFeatures is the set of each tenantFeature that this node has seen in use.
	usedFeatures sync.Map
	// newTokens holds an issuedToken for each form that has just created or rotated a key, by the form's hash.
	newTokens sync.Map

	budgets      cofferv1connect.BudgetServiceClient
	reservations cofferv1connect.ReservationServiceClient
	credits      cofferv1connect.CreditServiceClient
	ledger       cofferv1connect.LedgerServiceClient
	operator     cofferv1connect.OperatorServiceClient
	queues       cofferv1connect.QueueServiceClient
	facts        cofferv1connect.FactServiceClient
	payments     cofferv1connect.PaymentServiceClient
	sinks        cofferv1connect.SinkServiceClient
	keys         cofferv1connect.KeyServiceClient
	limits       cofferv1connect.LimitServiceClient
	customers    cofferv1connect.CustomerServiceClient
	sagas        cofferv1connect.SagaServiceClient
	approvals    cofferv1connect.ApprovalServiceClient
	caseService  cofferv1connect.CaseServiceClient
	coupons      cofferv1connect.CouponServiceClient
	imports      cofferv1connect.ImportServiceClient
	reports      cofferv1connect.ReportServiceClient
}

// New returns a console for server, with the given default tenant.
func New(server *server.Server, tenant string, log zerolog.Logger) (*Console, error) {
	c := &Console{server: server, tenant: tenant, log: log, assets: map[string]asset{}}
	if err := c.loadAssets(); err != nil {
		return nil, err
	}
	transport := server.InProcess()
	c.budgets = cofferv1connect.NewBudgetServiceClient(transport)
	c.reservations = cofferv1connect.NewReservationServiceClient(transport)
	c.credits = cofferv1connect.NewCreditServiceClient(transport)
	c.ledger = cofferv1connect.NewLedgerServiceClient(transport)
	c.operator = cofferv1connect.NewOperatorServiceClient(transport)
	c.queues = cofferv1connect.NewQueueServiceClient(transport)
	c.facts = cofferv1connect.NewFactServiceClient(transport)
	c.payments = cofferv1connect.NewPaymentServiceClient(transport)
	c.keys = cofferv1connect.NewKeyServiceClient(transport)
	c.limits = cofferv1connect.NewLimitServiceClient(transport)
	c.sinks = cofferv1connect.NewSinkServiceClient(transport)
	c.sagas = cofferv1connect.NewSagaServiceClient(transport)
	c.approvals = cofferv1connect.NewApprovalServiceClient(transport)
	c.caseService = cofferv1connect.NewCaseServiceClient(transport)
	c.coupons = cofferv1connect.NewCouponServiceClient(transport)
	c.imports = cofferv1connect.NewImportServiceClient(transport)
	c.customers = cofferv1connect.NewCustomerServiceClient(transport)
	c.reports = cofferv1connect.NewReportServiceClient(transport)
	return c, nil
}

// view builds a read-only page. It returns a nil page if it has written the response itself.
type view func(*visit) (*page, error)

// views holds the read-only pages by path.
var views = map[string]view{
	"{$}":      showOverview,
	"search":   (*visit).search,
	"budgets":  showCampaigns,
	"budget":   showCampaign,
	"limit":    (*visit).limit,
	"limits":   (*visit).limitList,
	"codes":    (*visit).codeList,
	"code":     (*visit).codeOrCard,
	"customer": (*visit).customer,
	"erasure":  (*visit).erasure,
	"report":   (*visit).report,
	"export":   (*visit).exportForm,
	"download": (*visit).download,
	"entries":  (*visit).entries,
	"proof":    (*visit).verification,
	"orders":   showOrderList,
	"order":    showOrder,
	"wallets":  (*visit).walletList,
	"wallet":   (*visit).wallet,
	"cards":    (*visit).cardList,
	"payments": (*visit).paymentList,
	"payment":  (*visit).payment,
	"cases":    (*visit).cases,
	"case":     (*visit).casePage,
	"events":   (*visit).sinkList,
	"sink":     (*visit).sink,
	"parked":   (*visit).parked,
	"queues":   (*visit).queueList,
	"queue":    (*visit).queue,
	"sagas":    (*visit).sagaList,
	"saga":     (*visit).saga,
	"keys":     (*visit).keyList,
	"cluster":  (*visit).cluster,

	"approvals": (*visit).approvalList,
	"approval":  (*visit).approval,

	"owing":       (*visit).owingOrders,
	"to-collect":  (*visit).ordersToCollect,
	"order-cases": (*visit).ordersWithCases,

	tryCartPath: (*visit).tryCart,
}

// Mount registers the pages on mux, which may also serve other paths.
func (c *Console) Mount(mux *http.ServeMux) {
	for route, build := range views {
		mux.HandleFunc("GET /"+route, c.authenticated(func(v *visit) { v.show(build) }))
	}
	for route, a := range actions {
		mux.HandleFunc("GET /"+route, c.authenticated(permitted(a, (*visit).confirm)))
		mux.HandleFunc("POST /"+route, c.authenticated(permitted(a, (*visit).submit)))
	}
	mux.HandleFunc("GET "+importPath, c.authenticated((*visit).importPage))
	mux.HandleFunc("POST "+importPath, c.authenticated((*visit).importPage))
	mux.HandleFunc("POST /search", c.authenticated(func(v *visit) { v.show((*visit).search) }))
	mux.HandleFunc("POST /"+tryCartPath, c.authenticated(func(v *visit) { v.show((*visit).tryCart) }))
	mux.HandleFunc("POST /show", c.authenticated((*visit).showForm))
	mux.HandleFunc("GET /zone", c.authenticated(func(v *visit) { v.confirm(zoneAction) }))
	mux.HandleFunc("POST /zone", c.authenticated(func(v *visit) { v.submit(zoneAction) }))
	mux.HandleFunc("GET /login", c.public(c.loginPage))
	mux.HandleFunc("POST /login", c.public(c.login))
	mux.HandleFunc("POST /logout", c.public(c.logout))
	if c.server.Provider() != nil {
		mux.HandleFunc("GET /sso", c.public(c.beginLogin))
		mux.HandleFunc("GET /callback", c.public(c.finishLogin))
	}
	for name, a := range c.assets {
		mux.Handle("GET /"+name, a)
	}
}

// asset is a static file. Its URL includes a content hash, so browsers may cache it indefinitely.
type asset struct {
	contentType string
	content     []byte
	version     string
}

func (c *Console) loadAssets() error {
	list, err := fs.ReadDir(files, "assets")
	if err != nil {
		return fmt.Errorf("console: %w", err)
	}
	contentTypes := map[string]string{".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml"}
	for _, f := range list {
		raw, err := files.ReadFile("assets/" + f.Name())
		if err != nil {
			return fmt.Errorf("console: %w", err)
		}
		sum := sha256.Sum256(raw)
		c.assets[f.Name()] = asset{contentTypes[path.Ext(f.Name())], raw, hex.EncodeToString(sum[:6])}
	}
	return nil
}

// ServeHTTP serves the file.
func (a asset) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", a.contentType)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-cache")
	if r.URL.Query().Get("v") == a.version {
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	_, _ = w.Write(a.content)
}

// parse parses a page's template together with frame.html. Parsed templates are not cached, because they would make up
// a third of a node's heap objects, and slow every garbage collection.
func (c *Console) parse(name string, zone *time.Location) (*template.Template, error) {
	return template.New("frame.html").Funcs(templateFuncs).Funcs(zoneFuncs(zone)).Funcs(template.FuncMap{
		"ago":   func(t *timestamppb.Timestamp) string { return relativeTime(t, c.server.Now()) },
		"asset": func(name string) string { return name + "?v=" + c.assets[name].version },
	}).ParseFS(files, "pages/frame.html", "pages/parts.html", "pages/"+name+".html")
}

// publicPages lists the templates shown without a session.
var publicPages = []string{"login", "redirect", "unavailable"}

// write renders a page. It buffers the output, so that a template error never sends half a page.
func (c *Console) write(w http.ResponseWriter, status int, name string, data any) {
	var b bytes.Buffer
	layout := "frame.html"
	if slices.Contains(publicPages, name) {
		layout = "bare"
	}
	zone := time.UTC
	if f, ok := data.(frame); ok {
		zone = f.zone
	}
	t, err := c.parse(name, zone)
	if err == nil {
		err = t.ExecuteTemplate(&b, layout, data)
	}
	if err != nil {
		c.log.Error().Err(err).Str("page", name).Msg("page failed")
		http.Error(w, "this page cannot be shown; see the node's log for details", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = b.WriteTo(w)
}
