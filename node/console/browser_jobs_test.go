package console_test

import (
	"context"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/chromedp"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// user works in one Chromium tab, and finds links, buttons and fields by their visible labels.
type user struct {
	*testing.T
	ctx context.Context // it identifies the tab
	w   *world
	at  string
	// shop is the checkout, which uses the API.
	shop *client.Client
}

// eval evaluates a script whose %q verbs are filled with args.
func (u *user) eval(script string, args ...any) string {
	u.Helper()
	return get(u.T, u.ctx, chromedp.Evaluate[string](fmt.Sprintf(script, args...)))
}

// leave runs steps that lead to another page, and waits for that page.
func (u *user) leave(steps ...chromedp.Action[chromedp.Void]) {
	u.Helper()
	u.eval(`document.querySelector('main').className = 'left'`)
	do(u.T, u.ctx, append(steps, chromedp.WaitVisible(chromedp.CSS("main:not(.left) h1")))...)
}

// click follows the link or presses the button with a label.
func (u *user) click(label string) {
	u.Helper()
	const mark = `(e => e ? e.dataset.target = 'yes' : '')([...document.querySelectorAll('a, button')].find(e => e.textContent.trim() === %q))`
	if u.eval(mark, label) == "" {
		u.Fatalf("the page has no %q:\n%s", label, u.text())
	}
	if u.eval(`document.querySelector('.menu:not([open]) [data-target]')?.tagName ?? ''`) != "" {
		do(u.T, u.ctx, chromedp.Click(chromedp.CSS(".menu:has([data-target]) > summary")))
	}
	u.leave(chromedp.Click(chromedp.CSS("[data-target]")))
}

// fill sets fields, given as pairs of label and value.
func (u *user) fill(pairs ...string) {
	u.Helper()
	const set = `(l => l ? (l.control.value = %q, 'set') : '')([...document.querySelectorAll('label')].find(l => l.firstChild.data?.trim() === %q))`
	for i := 0; i < len(pairs); i += 2 {
		if u.eval(set, pairs[i+1], pairs[i]) == "" {
			u.Fatalf("the page has no field %q:\n%s", pairs[i], u.text())
		}
	}
}

// choose clicks radio buttons and checkboxes.
func (u *user) choose(labels ...string) {
	u.Helper()
	const toggle = `(l => l ? (l.click(), 'set') : '')([...document.querySelectorAll('label.choice')].find(l => l.childNodes[1].data === %q))`
	for _, label := range labels {
		if u.eval(toggle, label) == "" {
			u.Fatalf("the page has no choice %q:\n%s", label, u.text())
		}
	}
}

func (u *user) text() string { return u.eval(`document.body.innerText.replace(/\s+/g, ' ')`) }

// sees checks that the page shows all phrases.
func (u *user) sees(phrases ...string) {
	u.Helper()
	text := u.text()
	for _, phrase := range phrases {
		if !strings.Contains(text, phrase) {
			u.Errorf("the page does not show %q:\n%s", phrase, text)
		}
	}
}

func (u *user) search(query string) {
	u.Helper()
	u.leave(chromedp.SendKeys(chromedp.CSS("[type=search]"), query+"\r"))
}

// login logs in with the token of a role, and ends on the overview.
func (u *user) login(role string) {
	u.Helper()
	if strings.Contains(u.text(), "Log out") {
		u.click("Log out")
	}
	u.fill("Token", u.w.tokens[role])
	u.click("Log in")
}

// isRefused checks that the page does not offer an action, and that its URL is forbidden too.
func (u *user) isRefused(label, path string) {
	u.Helper()
	if text := u.text(); strings.Contains(text, label) {
		u.Errorf("the page offers %q:\n%s", label, text)
	}
	u.leave(navigate(u.at + "/" + path))
	u.sees("Permission denied")
}

// threeJobs does the jobs of marketing, support and finance, starting from an empty tenant.
func threeJobs(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	w := newWorld(t, access.Operator, access.Auditor, access.Approver, access.Service)
	at := serve(t, w.node(t))
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	do(t, ctx, chromedp.EmulateViewport(1280, 900), chromedp.Navigate(at+"/login"))
	shop := w.client(at, "service")
	for _, job := range []struct {
		name string
		run  func(*user)
	}{{"marketing", launchCampaign}, {"support", explainRefusal}, {"finance", downloadReport}, {"codes", liveWithCodes}} {
		if !t.Run(job.name, func(t *testing.T) { job.run(&user{t, ctx, w, at, shop}) }) {
			return
		}
	}
	w.Audit()
}

// launchCampaign launches 500 uses of SAVE20, once per customer.
func launchCampaign(u *user) {
	u.login("auditor")
	u.sees("No campaigns yet", "Ask an operator")
	u.isRefused("New campaign…", "create-campaign")

	u.login("operator")
	u.click("New campaign…")
	u.choose("A percentage", "A shared code")
	u.click("Continue")
	u.fill("Percent off", "20")
	u.choose("Combines with other discounts")
	u.fill("ID", "SPRING", "Budget", "10000", "Currency", "BRL", "Total uses", "500", "Uses per customer", "1", "Shared code", "SAVE20",
		"Ends", "2099-06-01T00:00", "Time zone", "America/Sao_Paulo")
	u.click("Preview")
	u.sees("20% off (combines with other discounts), with the code SAVE20.", "it applies on top of them")
	u.sees("10,000.00 BRL", "500 uses in total, 1 use for each customer", "SAVE20, shared by all customers", "1 Jun 2099, 00:00:00 -03")
	if _, err := u.shop.GetBudget(u.ctx, "SPRING"); client.ReasonOf(err) != ledger.BudgetNotFound {
		u.Errorf("after the preview, reading the budget gives %v", err)
	}
	u.click("Launch campaign")
	u.sees("The campaign was launched.", "Available 10,000.00 BRL", "500 uses left", "SAVE20", "1 Jun 2099, 03:00:00 UTC")

	u.click("Change the discount…")
	u.choose("Combines with other discounts")
	u.fill("Reason", "too generous")
	u.click("Preview")
	u.click("Edit")
	u.click("Preview")
	u.click("Save discount")
	u.sees("The discount was saved.", "20% off With a code")

	wantReason(u.T, "", redeem(u.ctx, u.shop, "o-1", "c-1", "save20"))
	wantReason(u.T, ledger.LimitReachedCode, redeem(u.ctx, u.shop, "o-2", "c-1", "SAVE20"))
	wantReason(u.T, "", redeem(u.ctx, u.shop, "o-3", "c-2", "SAVE20"))
	u.w.catchUp()
	u.click("Campaigns")
	u.click("SPRING")
	u.sees("Spent 40.00 BRL", "Redemptions 2", "Limit reached: SPRING-per-customer 1", "SAVE20 active 2", "498 uses left")
}

// explainRefusal finds out why customer c-1 was refused, and lets them try again.
func explainRefusal(u *user) {
	const sentence = "c-1 has used 1 of 1 allowed by limit SPRING-per-customer, which never resets"
	u.login("auditor")
	u.search("c-1")
	u.sees("Customer c-1", sentence)
	u.isRefused("Allow one more use…", "extra-use?id=SPRING-per-customer&customer=c-1")

	u.login("operator")
	u.search("c-1")
	u.click("o-2")
	u.sees(sentence, "refused")
	u.click("c-1")
	u.click("Allow one more use…")
	u.sees("Maximum 1 use 2 uses")
	u.click("Allow one more use")
	u.sees("The customer has one more use", "this customer has an exception")

	wantReason(u.T, "", redeem(u.ctx, u.shop, "o-4", "c-1", "SAVE20"))
	wantReason(u.T, ledger.LimitReachedCode, redeem(u.ctx, u.shop, "o-5", "c-1", "SAVE20"))
	wantReason(u.T, ledger.LimitReachedCode, redeem(u.ctx, u.shop, "o-6", "c-2", "SAVE20"))
}

// downloadReport downloads March in São Paulo, which ends three hours into April in UTC.
func downloadReport(u *user) {
	cutoff := time.Date(2026, 4, 1, 3, 0, 0, 0, time.UTC).Add(-time.Millisecond)
	u.w.Clock.Advance(cutoff.Sub(storetest.Start) - time.Hour)
	wantReason(u.T, "", redeem(u.ctx, u.shop, "o-7", "c-3", "SAVE20"))
	u.w.Clock.Advance(2*time.Hour + time.Millisecond)
	wantReason(u.T, "", redeem(u.ctx, u.shop, "o-8", "c-4", "SAVE20"))

	do(u.T, u.ctx, chromedp.Navigate(u.at+"/login")) // the session has expired
	u.login("approver")
	u.click("Reports")
	u.isRefused("Download CSV", "download?dataset=report&from=2026-03&to=2026-03")

	u.login("auditor")
	u.click("Times in UTC")
	u.fill("Time zone", "America/Sao_Paulo")
	u.click("Save")
	u.click("Reports")
	u.fill("From", "2026-03", "To", "2026-03")
	u.click("Show")
	u.sees("Times in America/Sao_Paulo", "23:59:59", "SPRING 2026-03 0.00 10,000.00 80.00 – – 9,920.00 BRL")
	rows := u.download("#download button")

	replay, err := u.w.client(u.at, "auditor").Replay(u.ctx, &cofferv1.ReplayRequest{Budget: "SPRING", CutoffTime: timestamppb.New(cutoff)})
	if err != nil {
		u.Fatal(err)
	}
	closing := replay.GetTotal().GetAvailableMinor() + replay.GetTotal().GetReservedMinor()
	column := slices.Index(rows[0], "closing")
	if want := fmt.Sprintf("%d.%02d", closing/100, closing%100); closing != 992_000 || len(rows) != 2 || column < 0 || rows[1][column] != want {
		u.Errorf("the replay closes at %s, and the file has %q", want, rows)
	}
}

// download clicks an element and returns the rows of the CSV file that the browser saves.
func (u *user) download(selector string) [][]string {
	u.Helper()
	dir := u.TempDir()
	progress := chromedp.Events(u.ctx, cdpbrowser.DownloadProgress)
	do(u.T, u.ctx, chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Call(ctx, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{
			Behavior: cdpbrowser.SetDownloadBehaviorBehaviorAllowAndName, DownloadPath: dir, EventsEnabled: new(true),
		})
		return err
	}), chromedp.Click(chromedp.CSS(selector)))
	for event, err := range progress {
		if err != nil || event.State == cdpbrowser.DownloadProgressStateCanceled {
			u.Fatalf("the download failed: %+v, %v", event, err)
		}
		if event.State != cdpbrowser.DownloadProgressStateCompleted {
			continue
		}
		raw, err := os.ReadFile(filepath.Join(dir, event.GUID))
		if err != nil {
			u.Fatal(err)
		}
		return parseCSV(u.T, string(raw))
	}
	u.Fatal("the download did not complete")
	return nil
}

// parseCSV parses a file for spreadsheets, which starts with a byte order mark and a header.
func parseCSV(t *testing.T, text string) [][]string {
	t.Helper()
	text, marked := strings.CutPrefix(text, "\ufeff")
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || !marked || len(rows) == 0 {
		t.Fatalf("%q is not a spreadsheet: %v", text, err)
	}
	return rows
}
