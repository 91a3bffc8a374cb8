package console_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// looksRight checks the page's layout on a phone and a laptop, and saves screenshots if they are wanted.
func (u *user) looksRight(name string) {
	u.Helper()
	for _, width := range []int64{390, 1280} {
		do(u.T, u.ctx, chromedp.EmulateViewport(width, 700))
		for _, fault := range get(u.T, u.ctx, chromedp.Evaluate[[]string](checkLooks)) {
			u.Errorf("%s, %d wide: %s", name, width, fault)
		}
		if folder := os.Getenv(screenshots); folder != "" {
			file := filepath.Join(folder, fmt.Sprintf("%s-%d.png", name, width))
			if err := os.WriteFile(file, get(u.T, u.ctx, chromedp.FullScreenshot(100)), 0o600); err != nil {
				u.Fatal(err)
			}
		}
	}
}

// submit opens a form, fills it with a reason, and presses the buttons.
func (u *user) submit(form string, values []string, buttons ...string) {
	u.Helper()
	u.click(form)
	u.fill(append(values, "Reason", "ticket 7")...)
	for _, button := range buttons {
		u.click(button)
	}
}

// cardsAndCredits follows a gift card, a goodwill credit and a brand's share, starting from an empty tenant.
func cardsAndCredits(t *testing.T, ctx context.Context) { //nolint:revive // t comes first in tests
	w := newWorld(t, access.Operator)
	u := &user{T: t, ctx: ctx, w: w, at: serve(t, w.node(t))}
	do(t, ctx, chromedp.EmulateViewport(1280, 900), chromedp.Navigate(u.at+"/login"))
	u.login("operator")
	shownCode := func() string { return u.eval(`document.querySelector('main > p > code').firstChild.data`) }

	// The console omits the current year.
	lastYear, extendedYear := fmt.Sprint(w.Clock.Now().Year()+2), fmt.Sprint(w.Clock.Now().Year()+4)

	u.click("Wallets")
	u.submit("Sell a gift card…", []string{"Amount", "50", "Currency", "brl", "Last valid day", lastYear + "-12-31"}, "Preview")
	u.looksRight("card-sale")
	u.click("Create card")
	u.sees("The gift card was created", "50.00 BRL", lastYear)
	lost := shownCode()
	u.submit("Replace…", nil, "Replace card")
	u.looksRight("card")
	for code, want := range map[string]int64{lost: 0, shownCode(): 5000} {
		if check, err := w.CheckCode(ctx, store.CodeQuery{Tenant: tenant, Code: code, Anonymous: true}); err != nil || check.Available != want {
			t.Errorf("%s pays %d, want %d: %v", code, check.Available, want, err)
		}
	}
	u.submit("Extend…", []string{"Last valid day", extendedYear + "-12-31"}, "Preview", "Extend")
	u.sees(extendedYear)
	card := u.eval(`location.href`)

	u.leave(navigate(u.at + "/customer?id=c-17"))
	u.submit("Give goodwill credit…", []string{"Amount", "10", "Currency", "BRL"}, "Preview", "Give credit")
	u.sees("The goodwill credit was given", "10.00 BRL")
	u.looksRight("goodwill")
	u.leave(navigate(card))
	u.submit("Take back…", []string{"Amount in BRL", "5"}, "Preview", "Take back")
	u.submit("Transfer…", []string{"Other wallet", "c-17", "Amount in BRL", "15"}, "Preview", "Transfer")
	u.sees("The credits were transferred", "30.00")
	u.submit("Merge…", []string{"Other wallet", "c-17"}, "Preview", "Merge")
	u.submit("Alert…", []string{"Amount in BRL", "2"}, "Save")
	u.sees("45.00 bought, 10.00 free", "alerts below 2.00")
	u.looksRight("merged-wallet")

	order := storetest.Reserve("SHOES", "o-1", 1000)
	order.Quote = &ledger.Quote{
		Lines:   []ledger.QuoteLine{{ID: "shoes", Quantity: 1, Amount: 1000}},
		Funders: []ledger.Funder{{ID: "brand", Weight: 60}, {ID: "shop", Weight: 40}},
	}
	w.Must(storetest.Create("SHOES", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "SHOES", "f", 5000),
		order, storetest.On(ledger.OpCommit, "o-1", "", 0), storetest.On(ledger.OpReverse, "o-1", "r", 250))
	w.Clock.Advance(32 * 24 * time.Hour)
	do(t, ctx, chromedp.Navigate(u.at+"/login")) // the session has expired
	u.login("operator")
	u.click("Reports")
	u.fill("From", "2026-03", "To", "2026-03")
	u.click("Show")
	u.click("Bought and free")
	u.sees("Free, wallets 2026-03 – – 0.00 BRL 10.00")
	u.click("Funders' shares")
	u.sees("brand 2026-03 6.00 1.50 4.50 BRL")
	u.looksRight("shares")
	u.click("brand")
	rows := u.download("#download button")
	if net := slices.Index(rows[0], "net"); len(rows) != 3 || rows[1][net] != "6.00" || rows[2][net] != "-1.50" {
		t.Errorf("the brand's month is %q", rows)
	}
	w.Audit()
}
