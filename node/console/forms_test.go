package console_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/console"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// A form submitted twice, even concurrently, takes effect once. A form issued to another browser is rejected.
func TestForms(t *testing.T) {
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	b, other := newBrowser(t, at), newBrowser(t, at)
	p := b.open("fund?id=SPRING&amount=5&reason=r")
	send := func(b *browser, form string) int {
		return b.send("fund", "id", "SPRING", "amount", "5", "reason", "r", "form", form).status
	}
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			if status := send(b, p.field("form")); status != http.StatusOK {
				t.Errorf("the form is answered with %d", status)
			}
		})
	}
	wg.Wait()
	other.open("")
	for name, status := range map[string]int{
		"none": send(b, ""), "another browser's": send(other, p.field("form")), "changed": send(b, p.field("form")+"x"),
	} {
		if status != http.StatusForbidden {
			t.Errorf("token %s: status %d", name, status)
		}
	}
	change := b.open("update?id=SPRING&name=Sale&late=is+refused&reason=r")
	for range 2 {
		b.fill(change).has(t, "The changes were saved.")
	}
	if got := w.Totals(storetest.Budget("SPRING")).Funded; got != 500 {
		t.Errorf("funded %d", got)
	}
	if status := b.send("fund", "id", "SPRING", "amount", "1,000.00", "reason", "r", "form", b.open("fund?id=SPRING&amount=5&reason=r").field("form")).status; status != http.StatusBadRequest {
		t.Errorf("an amount with a comma: %d", status)
	}
}

// Three nodes behind a proxy accept each other's sessions and forms, even after a restart.
func TestFormsOfOtherNodes(t *testing.T) {
	long.Test(t)
	w := newWorld(t, access.Operator)
	var nodes [3]atomic.Pointer[http.ServeMux]
	for i := range nodes {
		nodes[i].Store(w.node(t))
	}
	var turn atomic.Uint64
	b := newBrowser(t, serve(t, http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		nodes[turn.Add(1)%3].Load().ServeHTTP(rw, r)
	})))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	if p := b.login(w.tokens["operator"], "budget?id=SPRING"); p.status != http.StatusOK || !strings.HasSuffix(p.url.Path, "/budget") {
		t.Fatalf("login leads to %s, %d", p.url, p.status)
	}
	const forms = 100
	var tokens []string
	for range forms {
		tokens = append(tokens, b.open("fund?id=SPRING&amount=1&reason=r").field("form"))
	}
	for i, form := range tokens {
		if i%10 == 0 {
			nodes[i/10%3].Store(w.node(t))
		}
		if p := b.send("fund", "id", "SPRING", "amount", "1", "reason", "r", "form", form); p.status != http.StatusOK {
			t.Errorf("form %d: status %d", i, p.status)
		}
	}
	if got := w.Totals(storetest.Budget("SPRING")).Funded; got != forms*100 {
		t.Errorf("funded %d", got)
	}
}

// rows returns all rows of the store.
func (w *world) rows() []kv.KeyValue {
	return w.Rows(kv.Range{Begin: w.Keys.Prefix, End: append(append([]byte(nil), w.Keys.Prefix...), 0xff)})
}

// An auditor can see everything but change nothing, even with handcrafted requests.
func TestAuditorChangesNothing(t *testing.T) {
	long.Test(t)
	w := newWorld(t, access.Operator, access.Auditor)
	at := serve(t, w.node(t))
	w.populate(at)
	b := newBrowser(t, at)
	home := b.login(w.tokens["auditor"], "")
	home.has(t, "SPRING", "auditor")
	form := home.field("form")
	before := w.rows()
	for action := range console.Actions() {
		p := b.send(action, "form", form, "id", "SPRING", "amount", "1", "reason", "r", "queue", "mail", "sink", "bus", "benefit", "coupon", "attempt", "1", "buckets", "4")
		if p.status != http.StatusForbidden {
			t.Errorf("%s: status %d", action, p.status)
		}
		if p := b.open(action + "?id=SPRING"); p.status != http.StatusForbidden {
			t.Errorf("the page of %s: status %d", action, p.status)
		}
		if strings.Contains(b.open("budget?id=SPRING").body, `href="`+action+`?`) {
			t.Errorf("an auditor is offered %s", action)
		}
	}
	if after := w.rows(); len(after) != len(before) {
		t.Errorf("the store had %d rows and has %d", len(before), len(after))
	}
}

// A session has its token's permissions, and ends with the token.
func TestSessions(t *testing.T) {
	w := newWorld(t, access.Operator, access.Monitor)
	at := serve(t, w.node(t))
	w.populate(at)
	b := newBrowser(t, at)
	if p := b.open("order?id=o-1"); p.status != http.StatusUnauthorized || !strings.Contains(p.body, `url=login?to=order%3Fid%3Do-1`) {
		t.Errorf("a stranger gets %d:\n%s", p.status, p.body)
	}
	b.login("coffer_operator_"+strings.Repeat("x", 43), "").has(t, "The token is invalid")
	for _, elsewhere := range []string{"//evil.example/", "https://evil.example", "javascript:alert(1)", `\\evil.example`, "nowhere"} {
		other := newBrowser(t, at)
		if p := other.login(w.tokens["operator"], elsewhere); !strings.HasPrefix(p.url.String(), at+"/") || p.url.Path != "/" {
			t.Errorf("login leads to %s", p.url)
		}
	}
	p := b.login(w.tokens["operator"], "order?id=o-1")
	p.has(t, "Order", "o-1", "Refunded 2.50 BRL")
	jar := b.Jar.Cookies(p.url)
	if len(jar) != 1 || len(jar[0].Value) != 26 {
		t.Errorf("cookies %v", jar)
	}
	for _, row := range w.rows() {
		if strings.Contains(string(row.Key)+string(row.Value), jar[0].Value) {
			t.Error("the store has a session's secret")
		}
	}
	monitor := newBrowser(t, at)
	monitor.login(w.tokens["monitor"], "").has(t, "Cluster")
	if p := monitor.open("budget?id=SPRING"); p.status != http.StatusForbidden {
		t.Errorf("a monitor sees a budget: %d", p.status)
	}
	if p := monitor.send("logout", "form", monitor.open("cluster").field("form")); !strings.Contains(p.body, "Log in") {
		t.Errorf("after the logout: %s", p.url)
	}
	w.load([]byte("tokens: []\n"))
	if p := b.open("budget?id=SPRING"); p.status != http.StatusUnauthorized {
		t.Errorf("a session whose token is gone: %d", p.status)
	}
}

// Without tokens, the console serves only loopback connections and host names.
func TestLocalAlone(t *testing.T) {
	w := newWorld(t)
	h := w.node(t)
	at := serve(t, h)
	for host, want := range map[string]int{
		"": http.StatusOK, "localhost:1": http.StatusOK, "[::1]:7420": http.StatusOK, "evil.example": http.StatusForbidden, "127.0.0.1.evil.example": http.StatusForbidden,
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, at+"/budgets", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = host
		if p := newBrowser(t, at).answer(http.DefaultClient.Do(r)); p.status != want {
			t.Errorf("host %q: status %d, want %d", host, p.status, want)
		}
	}
	elsewhere := httptest.NewRecorder()
	if h.ServeHTTP(elsewhere, httptest.NewRequest(http.MethodGet, "http://localhost/budgets", nil)); elsewhere.Code != http.StatusForbidden {
		t.Errorf("on an address beyond loopback: status %d", elsewhere.Code)
	}
}
