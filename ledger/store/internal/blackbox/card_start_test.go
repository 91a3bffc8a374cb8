package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
)

// wantJournal compares the debited account, the credited account and the amount of each of acme's movements.
func (b *books) wantJournal(month string, want ...string) {
	b.t.Helper()
	q := b.query(month, month)
	q.Budget = budgetID("acme")

	var got []string
	b.check(b.Reports().Journal(b.t.Context(), q, func(d *reports.JournalDay) error {
		for pair := range slices.Chunk(d.Lines(d.Kind, nil), 2) {
			got = append(got, fmt.Sprint(pair[0].Account, " ", pair[1].Account, " ", pair[0].Debit))
		}
		return nil
	}))
	if !slices.Equal(got, want) {
		b.t.Errorf("the journal of %s is %q, want %q", month, got, want)
	}
}

func (b *books) importRecord(record store.ImportRecord) {
	b.t.Helper()
	results, err := b.Import(b.t.Context(), store.Import{Tenant: "t1", Records: []store.ImportRecord{record}, Update: true})
	b.check(err)
	if r := results[0].Rejection; r != nil {
		b.t.Fatal(r)
	}
}

func TestFirstCodeLeavesClosedMonths(t *testing.T) {
	t.Parallel()
	card := func() *coupon.Record {
		return &coupon.Record{Budget: budgetID("acme"), Text: "GIFT-3C5V-8W2Z-K7PA", Kind: coupon.GiftCard}
	}
	ways := map[string]func(*books){
		"created":  func(b *books) { b.addCode("acme") },
		"imported": func(b *books) { b.importRecord(store.ImportRecord{Code: card()}) },
		"imported with a balance": func(b *books) {
			b.importRecord(store.ImportRecord{Code: card(), Balance: &store.OpeningBalance{Wallet: budgetID("acme"), Currency: "BRL"}})
		},
		"after the sums have caught up": func(b *books) {
			indexAll(b.Store)
			b.addCode("acme")
		},
		"while there are no sums": func(b *books) {
			b.check(b.Lists.DropTotals(b.t.Context()))
			b.addCode("acme")
			indexAll(b.Store)
		},
	}

	for name, addCode := range ways {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newSummedBooks(t)
			b.Clock.Advance(40 * day)
			b.Must(job(ledger.OpCharge, "as a wallet", 20), job(ledger.OpHold, "open", 8))
			addCode(b)
			b.Audit()

			b.Must(job(ledger.OpSettle, "open", 5))
			b.addCodeWithKey("acme", "second code")
			b.Clock.Advance(30 * day)

			check := func() {
				t.Helper()
				b.wantJournal("2026-03", "wallet.granted_free wallet.balance 100", "wallet.balance wallet.spent 30")
				b.wantJournal("2026-04",
					"wallet.balance wallet.merged 50", "wallet.balance wallet.spent 20",
					"gift_card.merged gift_card.balance 50", "gift_card.balance gift_card.spent 5")
				b.wantJournal("2026-05")
				b.wantLiabilities(b.query("2026-03", ""), "2026-04 GIFT_CARD 1 45", "2026-05 GIFT_CARD 1 45", "2026-03 WALLET 1 70", "2026-04 WALLET 1 0")
				b.Audit()
			}
			check()

			b.ArchiveBudget("acme", day)
			b.Clock.Advance(time.Minute)
			check()

			b.check(b.Lists.DropTotals(t.Context()))
			indexAll(b.Store)
			check()
		})
	}
}

// A shop may sell a card with three calls. That is one sale, unless a report has shown the wallet in between.
func TestCardSoldInSteps(t *testing.T) {
	t.Parallel()
	sell := func(between func(*books)) *books {
		b := newBooks(t)
		indexAll(b.Store)
		b.Must(wallet("acme", ledger.Policy{}), onBudget(ledger.OpFund, "acme", "sale", 25))
		between(b)
		b.addCode("acme")
		b.Clock.Advance(time.Minute)
		return b
	}

	b := sell(func(b *books) { b.Clock.Advance(time.Minute) })
	b.wantJournal("2026-03", "gift_card.funded gift_card.balance 25")
	b.wantLiabilities(b.query("", ""), "2026-03 GIFT_CARD 1 25")

	var closed reports.Query
	b = sell(func(b *books) {
		closed = b.query("", "")
		b.wantLiabilities(closed, "2026-03 WALLET 1 25")
	})
	b.wantLiabilities(closed, "2026-03 WALLET 1 25")
	b.wantLiabilities(b.query("", ""), "2026-03 GIFT_CARD 1 25")
	b.Audit()
}

func TestLifetimeCountsExpiredCredits(t *testing.T) {
	t.Parallel()
	b := newSummedBooks(t)
	want := func(granted, expired int64) {
		t.Helper()
		f, err := b.Reports().Lifetime(t.Context(), budgetID("acme"))
		b.check(err)
		if f.Funded != granted || f.Expired != expired {
			t.Errorf("%d are granted and %d expired, want %d and %d", f.Funded, f.Expired, granted, expired)
		}
	}

	b.Must(grant("trial", 40, 0, time.Hour), job(ledger.OpCharge, "some", 15))
	b.Clock.Advance(2 * day)
	b.Must(job(ledger.OpCharge, "books the expiry", 1))
	want(140, 25)

	indexAll(b.Store)
	b.addCode("acme")
	b.Must(onBudget(ledger.OpDefund, "acme", "out", 10))
	want(130, 25)
}
