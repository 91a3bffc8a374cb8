package console_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestReportsCloseTheLastMonth(t *testing.T) {
	t.Parallel()
	w := &world{Store: storetest.New(t)}
	b := newBrowser(t, serve(t, w.node(t)))
	d := desk{w, b, w.client(b.at, "")}
	april := time.Date(2026, 4, 1, 0, 0, 0, 0, time.UTC)

	d.must(d.api.CreateWallet(t.Context(), &cofferv1.CreateWalletRequest{Wallet: "team", Currency: "CREDIT"}))
	for _, g := range []*cofferv1.GrantRequest{
		{IdempotencyKey: "pack", PriceMinor: new(int64(1234))},
		{IdempotencyKey: "subscription", PriceMinor: new(int64(1500)), ExpireTime: timestamppb.New(april)},
	} {
		g.Wallet, g.AmountMinor, g.Currency, g.PriceCurrency = "team", 100, "CREDIT", "EUR"
		d.must(d.api.Grant(t.Context(), g))
	}
	d.Clock.Advance(time.Minute)

	d.b.open("wallet?id=team").has(t, "Packs", "12.34", "15.00")
	d.b.open("report").has(t, "February 2026 is final.", "This month so far")
	d.b.open("report?from=2026-03").has(t, "March 2026 is still open", "27.34")

	d.Clock.Advance(april.Add(time.Hour).Sub(d.Clock.Now()))
	d.b.open("report").has(t, "March 2026 is final.", "not known")

	d.Must(ledger.Command{Op: ledger.OpBreakage, Budget: storetest.Budget("team")})
	d.Tamper(func(tx kv.Tx) { tx.ClearRange(d.Keys.Table(schema.TableExpiry).All()) }) // as the scanner does then
	closed := d.b.open("report")
	closed.has(t, `ended with the month<td class="num">15.00`, "still count as owed in its closing balance", "<summary>Other exports")

	var files string
	for _, to := range closed.links(t) {
		if !strings.Contains(to, "download?") {
			continue
		}

		file := d.b.open(to[strings.Index(to, "download?"):])
		if file.header.Get("Content-Disposition") == "" {
			t.Errorf("%s is no file", to)
		}
		files += file.body
	}

	for _, row := range []string{"Credits sold,EUR,27.34", ",EUR,27.34,team,\n", "team,WALLET,pack,2,EUR,12.34", "team,2026-03,WALLET,EUR,0.00,27.34"} {
		if !strings.Contains(files, row) {
			t.Errorf("no download has %q", row)
		}
	}
}

// 90 campaigns have over 10,000 rows in 115 months. That limits only the tab that shows them.
func TestReportTabsThatShowNoCampaignIgnoreTheirNumber(t *testing.T) {
	t.Parallel()
	w := &world{Store: storetest.New(t)}
	for i := range 90 {
		name := fmt.Sprint("c", i)
		w.Must(storetest.Create(name, 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, name, name, 1000))
	}
	w.Clock.Advance(3500 * 24 * time.Hour)
	b := newBrowser(t, serve(t, w.node(t)))

	for kind, refused := range map[string]bool{"campaigns": true, "revenue": false, "origins": false, "shares": false} {
		page := b.open("report?from=2026-03&to=2035-08&kind=" + kind)
		if got := strings.Contains(page.body, "too many rows"); got != refused {
			t.Errorf("the tab %s is refused: %t, want %t", kind, got, refused)
		}
	}
}
