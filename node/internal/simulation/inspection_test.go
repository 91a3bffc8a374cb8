package simulation

import (
	"context"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// inspect requires that the audit passes, that exports agree with the ledger, and that the metrics and each account's
// console page load.
func (a *agent) inspect() {
	for _, s := range a.sites {
		a := a.at(s)
		report := read(a, func(c *api, ctx context.Context, _ string) (*cofferv1.AuditReport, error) { return c.Audit(ctx, nil) }, "the audit")
		for _, check := range report.GetChecks() {
			if check.GetProblems() > 0 {
				a.fail("audit", "%s in %s: %q", check.GetName(), s.name, check.GetExamples())
			}
		}
		if !report.GetOk() {
			a.fail("audit", "it fails in %s", s.name)
		}
		a.checkExports()
		browser := a.login()
		a.page(browser, "/metrics", nil)
		a.page(browser, "/readyz", nil)
		for _, acc := range a.accounts {
			if acc.site == s && len(acc.received) > 0 && !strings.Contains(a.page(browser, "/order?id="+acc.id, nil), acc.id) {
				a.fail(acc.id, "its console page does not name it")
			}
		}
	}
}

var loginForm = regexp.MustCompile(`name="form" value="([^"]+)"`)

// login returns a browser in which the operator is logged in to the console.
func (a *agent) login() *http.Client {
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Transport: a.site.http.Transport, Jar: jar}
	form := loginForm.FindStringSubmatch(a.page(browser, "/login", nil))
	a.page(browser, "/login", url.Values{"form": form[1:], "token": {a.keys.tokens[roleOperator]}, "to": {"cases"}})
	return browser
}

// page gets a page, or posts a form to it, and fails the seed unless the status is 200.
func (a *agent) page(browser *http.Client, path string, form url.Values) string {
	request, _ := http.NewRequest(http.MethodGet, a.site.url()+path, nil)
	if form != nil {
		request, _ = http.NewRequest(http.MethodPost, a.site.url()+path, strings.NewReader(form.Encode()))
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	status, body, err := a.fetch(browser, request)
	if err != nil {
		a.abort("%s failed: %v", path, err)
	}
	if status != http.StatusOK {
		a.abort("%s answers %d: %.300s", path, status, body)
	}
	return string(body)
}
