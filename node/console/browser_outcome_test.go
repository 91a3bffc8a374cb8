package console_test

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// askTwice double-clicks a form, and returns to a customer whose goodwill awaits approval.
func askTwice(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	w := newWorld(t, access.Operator)
	w.requireApproval(ledger.OpFund)
	u := &user{T: t, ctx: ctx, w: w, at: serve(t, w.node(t))}
	do(t, ctx, chromedp.Navigate(u.at+"/login"))
	u.login("operator")

	do(t, ctx, chromedp.Navigate(u.at+"/rotate-key?id=bot"))
	const clickTwice = `(() => {
		const sent = []
		document.addEventListener('submit', e => { sent.push(!e.defaultPrevented); e.preventDefault() })
		for (const _ of [1, 2]) document.querySelector('.ask button').click()
		return sent.join()
	})()`
	if got := u.eval(clickTwice); got != "true,false" {
		t.Errorf("two clicks send the form: %s, want true,false", got)
	}

	do(t, ctx, chromedp.Navigate(u.at+"/customer?id=c-1"))
	u.submit("Give goodwill credit…", []string{"Amount", "25", "Currency", "BRL"}, "Preview", "Give credit")
	u.looksRight("goodwill-request")
	u.click("c-1")
	u.sees("Waiting for approval: Give credit, 25.00 BRL, requested by operator.")
	u.looksRight("goodwill-pending")
}

// refreshState watches a campaign's page while the campaign sells out, and is then frozen behind an open menu.
func refreshState(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	o := newTimedOffice(t)
	o.launch("SALE", 100_00, "", "")
	u := &user{T: t, ctx: ctx, w: o.world, at: o.at}
	do(t, ctx, chromedp.Navigate(u.at+"/login"))
	u.login("operator")
	do(t, ctx, chromedp.Navigate(u.at+"/budget?id=SALE"))

	wantState := func(want string) {
		t.Helper()
		u.eval(`String(document.dispatchEvent(new Event('visibilitychange')))`)

		const shown = `document.querySelector('#title .state').textContent`
		for deadline := time.Now().Add(time.Minute); u.eval(shown) != want; {
			if time.Now().After(deadline) {
				t.Fatalf("the state is %s, want %s", u.eval(shown), want)
			}
		}
	}

	o.spend("SALE", "o-1", 100_00)
	wantState("sold out")
	u.sees("No funds are left")

	u.eval(`String(document.querySelector('.menu').open = true)`)
	o.do("operator", `BudgetService/FreezeBudget {"budget":"SALE","idempotency_key":"f"}`)
	u.refreshUntil("This page has changed since it was loaded.")
	if got := u.eval(`String(document.querySelector('.menu').open)`); got != "true" {
		t.Error("the refresh has closed the menu")
	}

	u.eval(`String(document.querySelector('.menu').open = false)`)
	wantState("frozen")
	u.overlooks("This page has changed")
}

// refreshUntil makes the page poll at once, and waits for a phrase.
func (u *user) refreshUntil(phrase string) {
	u.Helper()
	u.eval(`String(document.dispatchEvent(new Event('visibilitychange')))`)
	for deadline := time.Now().Add(time.Minute); !strings.Contains(u.text(), phrase); {
		if time.Now().After(deadline) {
			u.Fatalf("the page does not show %q:\n%s", phrase, u.text())
		}
	}
}

func (u *user) overlooks(phrase string) {
	u.Helper()
	if text := u.text(); strings.Contains(text, phrase) {
		u.Errorf("the page shows %q:\n%s", phrase, text)
	}
}

// twoColleagues leaves an order open while a colleague pays out what it owes, and then while its node is down.
func twoColleagues(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	w := newWorld(t, access.Operator, access.Support)
	node := w.node(t)
	var isDown atomic.Bool
	s := newTill(w, serve(t, http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if isDown.Load() {
			rw.WriteHeader(http.StatusBadGateway)
			return
		}
		node.ServeHTTP(rw, r)
	})))
	s.sellLined()
	s.returnSock()

	u := &user{T: t, ctx: ctx, w: w, at: s.at}
	do(t, ctx, chromedp.EmulateViewport(380, 500), chromedp.Navigate(u.at+"/login"))
	u.login("support")
	do(t, ctx, chromedp.Navigate(u.at+"/"+linedPage))
	u.sees("is still owed", "Record payout…", "As of ")

	const place = `[document.querySelector('.technical').open, document.activeElement.textContent, scrollY].join()`
	u.eval(`String((d => { d.open = true; d.querySelector('summary').focus(); scrollTo(0, 200) })(document.querySelector('.technical')))`)
	before := u.eval(place)

	s.as(t, "operator").perform(linedPage, "payout", "payment", "pi_9", "refund", "re_colleague")
	u.refreshUntil("re_colleague")
	u.overlooks("is still owed")
	u.overlooks("Record payout…")
	if after := u.eval(place); after != before {
		t.Errorf("the details, the focus and the scroll position are %s, want %s", after, before)
	}

	isDown.Store(true)
	u.refreshUntil("This page cannot be refreshed, and may be out of date.")
	u.looksRight("order-old")
}

// backAfterAPreview confirms a form that has a reason, and goes back.
func backAfterAPreview(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	o := newTimedOffice(t)
	o.launch("SALE", 100_00, "", "")
	u := &user{T: t, ctx: ctx, w: o.world, at: o.at}
	do(t, ctx, chromedp.Navigate(u.at+"/login"))
	u.login("operator")

	do(t, ctx, chromedp.Navigate(u.at+"/fund?id=SALE"))
	u.fill("Amount in BRL", "25", "Reason", "for Ann")
	u.click("Preview")
	u.click("Add 25.00 BRL")
	u.sees("The funds were added.")

	u.eval(`String(setTimeout(() => history.back()))`)
	const path = `document.readyState === 'complete' ? location.pathname + location.search : '/budget'`
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); {
		if at, err := chromedp.Run(ctx, chromedp.Evaluate[string](path)); err == nil && !strings.HasPrefix(at, "/budget") {
			break
		}
	}
	if got := u.eval(path); got != "/fund?id=SALE" {
		t.Errorf("Back leads to %s, want the form", got)
	}
	u.sees("Preview")
}
