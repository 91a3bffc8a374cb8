package console_test

import (
	"bufio"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/oidc"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// startProvider runs npm's oidc-provider, or skips the test if it is not built.
func startProvider(t *testing.T, redirect string) (issuer string, stop func()) {
	t.Helper()
	const script = "../../rpc/typescript/dist/test/provider.js"
	if _, err := os.Stat(script); err != nil {
		t.Skip("the OpenID provider is not built: run npm ci in rpc/typescript")
	}
	cmd := exec.Command("node", script, redirect)
	in, _ := cmd.StdinPipe()
	out, _ := cmd.StdoutPipe()
	cmd.Stderr = t.Output()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	stop = sync.OnceFunc(func() {
		in.Close()
		io.Copy(io.Discard, out)
		cmd.Wait()
	})
	t.Cleanup(stop)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if issuer, ok := strings.CutPrefix(lines.Text(), "issuer "); ok {
			return issuer, stop
		}
	}
	t.Fatal("the provider did not start")
	return "", nil
}

// Two people log in at a real provider and approve a funding, behind a balancer that alternates between two nodes.
func TestBrowserLogin(t *testing.T) {
	long.Test(t)
	var nodes [2]http.Handler
	var turn atomic.Int64
	var callback atomic.Pointer[http.Request]
	at := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/callback" {
			callback.Store(r.Clone(t.Context()))
		}
		nodes[turn.Add(1)%2].ServeHTTP(w, r)
	}))
	issuer, stopProvider := startProvider(t, at+"/callback")
	ctx, w := chromium(t), newWorld(t, access.Operator)
	secret := filepath.Join(t.TempDir(), "secret")
	w.must(nil, os.WriteFile(secret, []byte("secret\n"), 0o600))
	for i := range nodes {
		var err error
		w.provider, err = oidc.New(oidc.Config{
			Issuer: issuer, ClientID: "coffer", ClientSecretFile: secret, ConsoleURL: at, PersonClaim: "sub", GroupsClaim: "groups",
			Scopes: "groups", Groups: "promotions=t1:marketing, managers=t1:approver",
		}, &http.Transport{DisableKeepAlives: true})
		w.must(nil, err)
		nodes[i] = w.node(t)
	}
	turn.Store(0)
	ops := w.client(at, "operator")
	w.Must(storetest.Create("SPRING", 1, ledger.Policy{}))
	w.must(ops.SetApprovalPolicy(t.Context(), fundingRule))

	u := &user{T: t, ctx: ctx, w: w, at: at}
	logIn := func(name, path, expected string) {
		t.Helper()
		sso, account := chromedp.CSS(`a[href^="sso"]`), chromedp.CSS("#account")
		do(t, ctx, chromedp.Navigate("about:blank"), navigate(at+"/"+path), chromedp.WaitVisible(sso), chromedp.Click(sso),
			chromedp.WaitVisible(account), chromedp.SendKeys(account, name+"\r"), chromedp.WaitVisible(chromedp.CSS(expected)))
	}
	logIn("eve", "", ".fault")
	u.sees(`none of the groups of "eve" has a role`)

	logIn("ana", "fund?id=SPRING&amount=500&reason=launch", "form.ask button.main")
	submit := chromedp.Click(chromedp.CSS("form.ask button.main"))
	u.leave(submit)
	request := strings.TrimPrefix(get(t, ctx, chromedp.Location()), at+"/approval?")
	for _, node := range nodes {
		do(t, ctx, chromedp.Navigate(serve(t, node)+"/keys"))
		u.sees("ana Log out", "Permission denied")
	}
	do(t, ctx, chromedp.Navigate(at+"/approve?seen=1&"+request))
	u.leave(submit)
	u.sees("Permission denied")
	u.click("Log out")

	replay, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, at+callback.Load().URL.String(), nil)
	replay.Header.Set("Cookie", callback.Load().Header.Get("Cookie"))
	b := newBrowser(t, at)
	b.answer(b.Do(replay)).has(t, `refused the code with "invalid_grant"`)

	logIn("ben", "approve?seen=1&"+request, "form.ask button.main")
	u.leave(submit)
	u.sees("You approved the request")
	if got := w.Totals(storetest.Budget("SPRING")).Funded; got != 50_000 {
		t.Errorf("funded %d", got)
	}
	w.wantActivity(ops, `ana Login {"groups":"promotions,managers"} OK`, "ana Logout  OK", `ben ApprovalService/Approve .* OK`,
		`eve Login {"count":"1"} PERMISSION_DENIED`)

	stopProvider()
	do(t, ctx, chromedp.Navigate(at+"/budget?id=SPRING"))
	u.sees("ben Log out", "SPRING")
	shop := w.key(at, &cofferv1.CreateKeyRequest{Name: "web", Roles: []string{"checkout"}})
	w.must(shop.HoldOrder(t.Context(), cartOf("o-1")))
}
