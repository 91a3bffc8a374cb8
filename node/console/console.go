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

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc"
)

//go:embed pages assets
var files embed.FS

// Console serves the pages. It is safe for concurrent use.
type Console struct {
	server *rpc.Server
	// tenant is that of people who name none.
	tenant string
	log    zerolog.Logger
	assets map[string]asset

	budgets      cofferv1connect.BudgetServiceClient
	reservations cofferv1connect.ReservationServiceClient
	credits      cofferv1connect.CreditServiceClient
	ledger       cofferv1connect.LedgerServiceClient
	operator     cofferv1connect.OperatorServiceClient
	queues       cofferv1connect.QueueServiceClient
	facts        cofferv1connect.FactServiceClient
	pays         cofferv1connect.PaymentServiceClient
	sinks        cofferv1connect.SinkServiceClient
	limits       cofferv1connect.LimitServiceClient
	sagas        cofferv1connect.SagaServiceClient
	approvals    cofferv1connect.ApprovalServiceClient
	waiting      cofferv1connect.CaseServiceClient
}

// New makes the console of a server; tenant is that of callers who name none.
func New(server *rpc.Server, tenant string, log zerolog.Logger) (*Console, error) {
	c := &Console{server: server, tenant: tenant, log: log, assets: map[string]asset{}}
	if err := c.loadAssets(); err != nil {
		return nil, err
	}
	to := server.InProcess()
	c.budgets = cofferv1connect.NewBudgetServiceClient(to)
	c.reservations = cofferv1connect.NewReservationServiceClient(to)
	c.credits = cofferv1connect.NewCreditServiceClient(to)
	c.ledger = cofferv1connect.NewLedgerServiceClient(to)
	c.operator = cofferv1connect.NewOperatorServiceClient(to)
	c.queues = cofferv1connect.NewQueueServiceClient(to)
	c.facts = cofferv1connect.NewFactServiceClient(to)
	c.pays = cofferv1connect.NewPaymentServiceClient(to)
	c.limits = cofferv1connect.NewLimitServiceClient(to)
	c.sinks = cofferv1connect.NewSinkServiceClient(to)
	c.sagas = cofferv1connect.NewSagaServiceClient(to)
	c.approvals = cofferv1connect.NewApprovalServiceClient(to)
	c.waiting = cofferv1connect.NewCaseServiceClient(to)
	return c, nil
}

// view makes a page: what it shows, or why it cannot be shown.
type view func(*visit) (*page, error)

// views are the pages by their addresses. Some lead on to an action.
var views = map[string]view{
	"{$}":      (*visit).overview,
	"search":   (*visit).search,
	"budgets":  (*visit).budgetList,
	"budget":   (*visit).budget,
	"limit":    (*visit).limit,
	"entries":  (*visit).entries,
	"proof":    (*visit).proof,
	"orders":   (*visit).orders,
	"order":    (*visit).order,
	"wallets":  (*visit).walletList,
	"wallet":   (*visit).wallet,
	"payments": (*visit).paymentList,
	"payment":  (*visit).payment,
	"cases":    (*visit).cases,
	"case":     (*visit).oneCase,
	"events":   (*visit).sinkList,
	"sink":     (*visit).sink,
	"parked":   (*visit).parked,
	"queues":   (*visit).queueList,
	"queue":    (*visit).queue,
	"sagas":    (*visit).sagaList,
	"saga":     (*visit).saga,
	"cluster":  (*visit).cluster,

	"approvals": (*visit).approvalList,
	"approval":  (*visit).approval,
}

// Mount puts the pages on a mux that has other paths too.
func (c *Console) Mount(mux *http.ServeMux) {
	for at, show := range views {
		mux.HandleFunc("GET /"+at, c.visited(func(v *visit) { v.show(show) }))
	}
	for at, a := range actions {
		mux.HandleFunc("GET /"+at, c.visited(func(v *visit) { v.ask(at, a) }))
		mux.HandleFunc("POST /"+at, c.visited(func(v *visit) { v.do(at, a) }))
	}
	mux.HandleFunc("GET /login", c.open(c.loginPage))
	mux.HandleFunc("POST /login", c.open(c.login))
	mux.HandleFunc("POST /logout", c.open(c.logout))
	for name, a := range c.assets {
		mux.Handle("GET /"+name, a)
	}
}

// asset is a file that pages need. Its address changes with its content, so browsers may keep
// it for good.
type asset struct {
	kind    string
	content []byte
	version string
}

func (c *Console) loadAssets() error {
	list, err := fs.ReadDir(files, "assets")
	if err != nil {
		return fmt.Errorf("console: %w", err)
	}
	kinds := map[string]string{".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".svg": "image/svg+xml"}
	for _, f := range list {
		raw, err := files.ReadFile("assets/" + f.Name())
		if err != nil {
			return fmt.Errorf("console: %w", err)
		}
		sum := sha256.Sum256(raw)
		c.assets[f.Name()] = asset{kinds[path.Ext(f.Name())], raw, hex.EncodeToString(sum[:6])}
	}
	return nil
}

// ServeHTTP answers with the file.
func (a asset) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", a.kind)
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-cache")
	if r.URL.Query().Get("v") == a.version {
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	_, _ = w.Write(a.content)
}

// parse reads the template of a page, with frame.html around it. Templates are not kept: all of
// them would be a third of the objects that live in a node, and orders would wait while the
// garbage collector goes through those, again and again.
func (c *Console) parse(name string) (*template.Template, error) {
	return template.New("frame.html").Funcs(words).Funcs(template.FuncMap{
		"asset": func(name string) string { return name + "?v=" + c.assets[name].version },
	}).ParseFS(files, "pages/frame.html", "pages/parts.html", "pages/"+name+".html")
}

// bare are the pages for people who are not known.
var bare = []string{"login", "hop", "closed"}

// write sends a page. It is made whole first, so that a fault of its template is not half a page.
func (c *Console) write(w http.ResponseWriter, status int, name string, data any) {
	var b bytes.Buffer
	around := "frame.html"
	if slices.Contains(bare, name) {
		around = "bare"
	}
	t, err := c.parse(name)
	if err == nil {
		err = t.ExecuteTemplate(&b, around, data)
	}
	if err != nil {
		c.log.Error().Err(err).Str("page", name).Msg("page failed")
		http.Error(w, "this page cannot be shown; the node's log says why", http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = b.WriteTo(w)
}
