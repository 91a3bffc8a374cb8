package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Orders are paid in March and partly refunded in April.
func TestSharesOriginsAndJournal(t *testing.T) {
	w := newImportWorld(t)
	order := reserve("B", "o", 1001)
	order.Quote = &ledger.Quote{
		Lines:   []ledger.QuoteLine{{ID: "shoes", Quantity: 1, Amount: 1001}},
		Funders: []ledger.Funder{{ID: "brand", Weight: 60}, {ID: "shop", Weight: 40}},
	}
	w.Must(order, on(ledger.OpCommit, "o", "", 0), wallet("acme", ledger.Policy{}),
		onWallet(ledger.OpFund, "acme", "free-1", 20, ledger.Terms{Free: true}), grant("paid-1", 100, 2, 0), job(ledger.OpCharge, "j", 50))
	w.Clock.Advance(32 * 24 * time.Hour)
	refund := job(ledger.OpRefund, "j", 42)
	refund.ID = "r"
	w.Must(on(ledger.OpReverse, "o", "r", 250), on(ledger.OpReverse, "o", "undone", 7), on(ledger.OpReinstate, "o", "undone", 0),
		refund, job(ledger.OpHold, "h", 5), onWallet(ledger.OpVoidGrant, "acme", "v", 2, ledger.Terms{Name: "free-1"}))

	q := w.sinceStart()
	shares, err := w.Reports().ShareTotals(t.Context(), q)
	w.check(err)
	origins, err := w.Reports().Origins(t.Context(), q)
	w.check(err)
	var got []string
	for _, r := range append(shares, origins...) {
		got = append(got, fmt.Sprint(r.Funder, r.Origin, " ", r.Month, " ", r.Spent, r.Refunded, r.Outstanding))
	}
	w.check(w.Reports().Spending(t.Context(), q, func(p *reports.Part) error {
		got = append(got, fmt.Sprint(p.Name, " ", p.Spent, p.Refunded))
		return nil
	}))
	q.Budget, q.Cutoff = budgetID("acme"), storetest.Start.Add(time.Hour)
	w.check(w.Reports().Journal(t.Context(), q, func(d *reports.JournalDay) error {
		for _, l := range d.Lines(d.Kind, report.Accounts{"wallet.balance": "2400"}) {
			got = append(got, fmt.Sprint(l.Account, " ", l.Debit, l.Credit))
		}
		return nil
	}))
	want := []string{
		" 2026-03 50 0 0", " 2026-04 0 42 0",
		"brand 2026-03 601 0 0", "brand 2026-04 0 150 0", "shop 2026-03 400 0 0", "shop 2026-04 0 100 0",
		"BOUGHT 2026-03 30 0 70", "FREE 2026-03 20 0 0", "BOUGHT 2026-04 0 30 100", "FREE 2026-04 0 12 10",
		"free-1 20 0", "paid-1 30 0", "free-1 0 12", "paid-1 0 30",
		"wallet.funded 100 0", "2400 0 100", "wallet.granted_free 20 0", "2400 0 20", "2400 50 0", "wallet.spent 0 50",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if (report.Accounts{"wallet.balanse": "2400"}).Check() == nil {
		t.Error("a misspelled account was accepted")
	}
	w.Audit()
}

// A quote that changes the funders of a paid order moves their shares in its own month.
func TestLaterQuoteLeavesEarlierShares(t *testing.T) {
	w := newImportWorld(t)
	w.Must(reserve("B", "o", 1000))
	for i, funder := range []string{"", "acme", "rival", "rival"} {
		commit := on(ledger.OpCommit, "o", fmt.Sprint("p", i), 100)
		commit.Partial = true
		if funder != "" {
			commit.Quote = &ledger.Quote{
				Lines:   []ledger.QuoteLine{{ID: "shoes", Quantity: 1, Amount: int64(i+1) * 100}},
				Funders: []ledger.Funder{{ID: funder, Weight: 60}, {ID: "shop", Weight: 40}},
			}
		}
		w.Must(commit)
	}
	w.Must(on(ledger.OpRelease, "o", "", 0), on(ledger.OpReverse, "o", "r", 50))
	got := map[string]int64{}
	w.check(w.Reports().Shares(t.Context(), w.sinceStart(), func(p *reports.Part) error {
		got[p.Receipt.ID+"/"+p.Name] += p.Spent - p.Refunded
		return nil
	}))
	const want = "map[p0/:100 p1/:-100 p1/acme:120 p1/shop:80 p2/acme:-120 p2/rival:180 p2/shop:40 " +
		"p3/rival:60 p3/shop:40 r/rival:-30 r/shop:-20]"
	if fmt.Sprint(got) != want {
		t.Errorf("got  %v\nwant %s", got, want)
	}
	w.Audit()
}
