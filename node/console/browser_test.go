package console_test

import (
	"context"
	_ "embed"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// screenshots is the environment variable that names a directory for TestBrowser's screenshots.
const screenshots = "COFFER_SCREENSHOTS"

//go:embed testdata/looks.js
var checkLooks string

// chromium starts a browser, or skips the test if none is installed.
func chromium(t *testing.T) context.Context {
	t.Helper()
	var path string
	for _, name := range []string{"chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"} { // cheapest first
		if found, err := exec.LookPath(name); err == nil {
			path = found
			break
		}
	}
	if path == "" {
		t.Skip("no chromium-headless-shell, chromium or google-chrome on PATH: the console is not tried in a browser")
	}
	opts := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.UserDataDir(t.TempDir()), chromedp.StartTimeout(2*time.Minute),
		chromedp.DisableGPU, chromedp.NoFirstRun, chromedp.Flag("disable-quic", true), chromedp.Flag("disable-background-networking", true),
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-sync", true),
		chromedp.Flag("no-proxy-server", true), chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost"))
	// Start fewer processes, and keep no pages for the back button.
	opts = append(opts, chromedp.Flag("in-process-gpu", true), chromedp.Flag("disable-software-rasterizer", true),
		chromedp.Flag("process-per-site", true), chromedp.Flag("disable-site-isolation-trials", true),
		chromedp.Flag("disable-features", "Translate,BackForwardCache,RenderDocument,SpareRendererForSitePerProcess,PaintHolding"))
	if os.Geteuid() == 0 {
		opts = append(opts, chromedp.NoSandbox) // required for the browser to start here
	}
	ctx, cancel := chromedp.NewExecAllocator(context.Background(), opts...)
	t.Cleanup(cancel)
	ctx, _ = chromedp.NewContext(ctx)
	t.Cleanup(func() { _ = chromedp.Cancel(ctx) })
	do(t, ctx)
	return ctx
}

// TestBrowser drives the console in a real browser, with one tab per subtest.
func TestBrowser(t *testing.T) {
	long.Test(t)
	browser := chromium(t)
	for _, part := range []struct {
		name string
		run  func(*testing.T, context.Context)
	}{
		{"looks", checkAccessibility},
		{"tabs", manyTabs},
		{"keyboard", keyboardOnly},
		{"login", fromALink},
		{"jobs", threeJobs},
		{"cards", cardsAndCredits},
		{"collections", collectAnInvoice},
		{"twice", askTwice},
		{"refresh", refreshState},
		{"colleagues", twoColleagues},
		{"back", backAfterAPreview},
	} {
		t.Run(part.name, func(t *testing.T) {
			tab, closeTab := chromedp.NewContext(browser)
			defer closeTab()
			part.run(t, tab)
		})
	}
}

func do(t *testing.T, ctx context.Context, steps ...chromedp.Action[chromedp.Void]) { //nolint:revive // t comes first in tests
	t.Helper()
	if err := chromedp.Do(ctx, steps...); err != nil {
		t.Fatal(err)
	}
}

func get[T any](t *testing.T, ctx context.Context, a chromedp.Action[T]) T { //nolint:revive // t comes first in tests
	t.Helper()
	v, err := chromedp.Run(ctx, a)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// checkAccessibility checks each page on narrow and wide screens, in dark mode and for screen readers. It also checks
// for script errors and CSP violations.
func checkAccessibility(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.populate(at)
	shop := newTill(w, at)
	shop.holdPriced(1, 8000)
	shop.payPriced("pi_1", 3000)
	shop.reversePriced("dispute", "pi_1", 1000)
	shop.sellLined()
	shop.returnSock()
	newBrowser(t, at).launchPromotion()
	type mode struct {
		width  int64
		scheme string
	}
	modes := []mode{{360, "dark"}, {1100, "light"}, {2560, "light"}}
	folder := os.Getenv(screenshots)
	if folder != "" {
		modes = []mode{{390, "light"}, {390, "dark"}, {1280, "light"}, {1280, "dark"}}
	}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	console := chromedp.Console(reading)
	for i, path := range []string{
		"", "budgets", "budget?id=SPRING", "entries?id=SPRING", "proof?id=SPRING", "orders?budget=SPRING", "order-cases", "order?id=o-1", "search?q=none", "wallets", "wallet?id=acme", "payments", "payment?id=p-2", "settle-payment?id=p-1",
		"keys", "create-key", "cases", "case?id=HELD_TWICE%2Fo-3%2Fcoupon", "events", "sink?id=bus", "queues", "queue?id=mail", "cluster", "fund?id=SPRING", "fund?id=SPRING&amount=5&reason=r", "refund?id=o-1&benefit=coupon&attempt=1", "budget?id=none",
		"order?id=o-6", "refund?id=o-6&benefit=gift&attempt=1", "refund?id=o-6&benefit=gift&attempt=1&units0=1&reason=r", "update?id=SPRING", "limit?id=once&by.customer=c-17", "order?id=j-1", "grant?id=acme", "reclaim?id=o-2&benefit=coupon&attempt=1",
		"approvals", "approval?id=" + approval.IDOf(&closing), "approve?seen=1&id=" + approval.IDOf(&closing),
		"?tenant=new", "create-campaign", sale, "budget?id=WELCOME", "limits", "create-limit", "codes?id=WELCOME", "code?id=" + w.codeID, "customer", "customer?id=c-17", "order?id=o-7",
		"extra-use?id=once&customer=c-17", "search?q=c-17", "close-cases?kind=HELD_TWICE", "report", "report?from=2026-03&kind=campaigns", "report?from=2026-03&kind=wallets", "report?from=2026-03&kind=origins", "report?from=2026-03&kind=shares",
		"report?from=2026-03&kind=revenue", "sell-card", "goodwill?id=c-17", "merge-wallet?id=acme", "move-credits?id=acme", "undo-void?id=acme", "redeem-code?id=acme", "replace-card?id=acme", "export", "zone",
		"change-code?id=" + w.codeID, "search?q=HELLO",
		"create-campaign?offer=bundle&via=shared", newSpring + "offer=shop&via=automatic", strings.Replace(promotion, "TENOFF", "WINTER", 1), "budget?id=TENOFF", "add-codes?id=TENOFF",
		"change-discount?id=TENOFF", "change-discount?id=TENOFF&offer=choose", "change-discount?id=TENOFF&percent=15&except=sale&only=shoes&automatic=yes&reason=r",
		"order?id=short", "order?id=basket", "release-order?id=o-4", "search?q=ana@example.com",
		pricedPage, "try-cart", "try-cart?currency=BRL&item1=shoes&each1=60&each2=15&tags2=sale&codes=NONE&offer=amount&shown=amount&off=5",
		"cards", linedPage, "orders", "customer?id=c-55", "owing", "return?id=lined", "return?id=lined&reason=r&" + sockUnits + "=1", "payout?id=lined", "store-credit?order=lined",
	} {
		do(t, ctx, chromedp.Navigate(at+"/"+path))
		for _, m := range modes {
			media := emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: m.scheme}}}
			do(t, ctx, chromedp.EmulateViewport(m.width, 800), chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
				_, err := chromedp.Call(ctx, emulation.SetEmulatedMedia, media)
				return err
			}))
			for _, fault := range get(t, ctx, chromedp.Evaluate[[]string](checkLooks)) {
				t.Errorf("/%s, %d wide, %s: %s", path, m.width, m.scheme, fault)
			}
			if folder != "" {
				name := fmt.Sprintf("%02d-%s-%d-%s.png", i, strings.Split(path, "?")[0], m.width, m.scheme)
				if err := os.WriteFile(filepath.Join(folder, name), get(t, ctx, chromedp.FullScreenshot(100)), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	do(t, ctx, chromedp.Evaluate[chromedp.Void](`console.log("the end")`))
	for m, err := range console {
		if err != nil || m.Text == "the end" {
			break
		}
		if !strings.Contains(m.Text, "404") { // the "not found" page is expected
			t.Errorf("console: %s", m)
		}
	}
}

const promotion = "create-campaign?id=TENOFF&amount=5000&currency=BRL&offer=percent&via=automatic&percent=10&except=sale&minimum=80&combines=yes"

// launchPromotion launches an automatic campaign, in which one code has its own discount.
func (b *browser) launchPromotion() {
	b.fill(b.open(promotion))
	b.perform("budget?id=TENOFF", "change-discount", "cap", "30")
	b.perform("budget?id=TENOFF", "add-codes", "code", "VIP", "percent", "20")
}

// manyTabs opens eight live tabs over HTTP/1.1, which allows six connections per server. No tab holds a connection,
// so all pages and forms work.
func manyTabs(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	w := newWorld(t)
	var open atomic.Int64
	mux := w.node(t)
	at := serve(t, http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		open.Add(1)
		defer open.Add(-1)
		mux.ServeHTTP(rw, r)
	}))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	for i := range 8 {
		tab, closeTab := chromedp.NewContext(ctx)
		t.Cleanup(closeTab)
		do(t, tab, chromedp.Navigate(at+"/fund?id=SPRING&amount=1&reason=r"), chromedp.Click(chromedp.CSS("form.ask button.main")), chromedp.WaitVisible(chromedp.CSS(".flash")))
		if text := get(t, tab, chromedp.TextContent(chromedp.CSS("#figures"))); !strings.Contains(text, fmt.Sprintf("%d.00", i+1)) {
			t.Errorf("tab %d shows %s", i, text)
		}
		if n := open.Load(); n > 1 {
			t.Errorf("with %d tabs, %d requests are open", i+1, n)
		}
	}
}

// keyboardOnly funds a budget without a mouse, and checks that another open tab shows the change.
func keyboardOnly(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	w := newWorld(t)
	at := serve(t, w.node(t))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	do(t, ctx, chromedp.Navigate(at+"/budget?id=SPRING"))
	tab, closeTab := chromedp.NewContext(ctx)
	defer closeTab()
	do(t, tab, chromedp.Navigate(at+"/budget?id=SPRING"))
	to := func(name string) {
		t.Helper()
		for range 40 {
			do(t, tab, chromedp.KeyEvent("\t"))
			if get(t, tab, chromedp.Evaluate[string](`(e => e.labels?.[0]?.textContent || e.textContent)(document.activeElement)`)) == name {
				return
			}
		}
		t.Fatalf("no tab leads to %q", name)
	}
	to("Add funds…")
	do(t, tab, chromedp.KeyEvent("\r"), chromedp.WaitVisible(chromedp.CSS("#amount")))
	to("Amount in BRL")
	do(t, tab, chromedp.KeyEvent("1234.50"))
	to("Reason")
	do(t, tab, chromedp.KeyEvent("the weekend\r"), chromedp.WaitVisible(chromedp.CSS(".changes")))
	to("Add 1,234.50 BRL")
	do(t, tab, chromedp.KeyEvent("\r"), chromedp.WaitVisible(chromedp.CSS(".flash")))
	if got := w.Totals(storetest.Budget("SPRING")).Funded; got != 123450 {
		t.Errorf("funded %d", got)
	}
	do(t, ctx, chromedp.Evaluate[chromedp.Void](`document.dispatchEvent(new Event('visibilitychange'))`)) // triggers a refresh without waiting
	if !get(t, ctx, chromedp.Poll[bool](`document.querySelector('#figures').textContent.includes('1,234.50')`, chromedp.WithPollingTimeout(time.Minute))) {
		t.Error("the other tab does not show it")
	}
}

// fromALink logs in on the way to a shared link. A cross-site link, which carries no cookie, needs no second login.
func fromALink(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	w := newWorld(t, access.Operator)
	at := serve(t, w.node(t))
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	page := at + "/budget?id=SPRING"
	do(t, ctx, navigate(page), chromedp.WaitVisible(chromedp.CSS("#token")), chromedp.SendKeys(chromedp.CSS("#token"), w.tokens["operator"]+"\r"),
		chromedp.WaitVisible(chromedp.CSS("#figures")))
	elsewhere := serve(t, http.HandlerFunc(func(rw http.ResponseWriter, _ *http.Request) {
		rw.Header().Set("Content-Type", "text/html")
		_, _ = fmt.Fprintf(rw, `<a href="%s">the budget</a>`, page)
	}))
	do(t, ctx, chromedp.Navigate(strings.Replace(elsewhere, "127.0.0.1", "localhost", 1)), chromedp.Click(chromedp.CSS("a")), chromedp.WaitVisible(chromedp.CSS("#figures")))
	if got := get(t, ctx, chromedp.Location()); got != page {
		t.Errorf("the link leads to %s", got)
	}
}

// navigate opens a page that may redirect, without waiting for it to load.
func navigate(to string) chromedp.Action[chromedp.Void] {
	return chromedp.Evaluate[chromedp.Void](fmt.Sprintf("location.href = %q", to))
}
