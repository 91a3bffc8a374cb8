package blackbox

import (
	"cmp"
	"fmt"
	"os"
	"strconv"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func soldFor(price int64, c ledger.Command) ledger.Command {
	c.Price = ledger.Price{Amount: price, Currency: "BRL"}
	return c
}

// wantEarned compares the revenue and the deferred revenue of the current month.
func wantEarned(t *testing.T, s *storetest.Store, revenue, deferred int64) {
	t.Helper()
	q := reports.Query{Tenant: "t1", Period: report.Period{Cutoff: s.Now(), Zone: time.UTC}}
	s.Clock.Advance(time.Minute)

	got, err := s.Reports().Earnings(t.Context(), q, false)
	if err != nil || len(got.Revenue) != 1 {
		t.Fatalf("the earnings are %+v: %v", got, err)
	}
	if r := got.Revenue[0]; r.Revenue != revenue || r.Closing != deferred {
		t.Errorf("%d are earned and %d deferred, want %d and %d", r.Revenue, r.Closing, revenue, deferred)
	}
}

func TestAPriceCostsAChargeNothing(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	for _, pack := range []string{"first", "second"} {
		b.Must(soldFor(80, grant(pack, 100, 0, 0)))
	}

	// These are the costs in a wallet without books.
	for _, step := range []struct {
		command ledger.Command
		want    commandCost
	}{
		{job(ledger.OpCharge, "j", 120), commandCost{reads: 5, writes: 5, trips: 3}},
		{job(ledger.OpHold, "h", 10), commandCost{reads: 5, writes: 6, trips: 3}},
		{job(ledger.OpSettle, "h", 10), commandCost{reads: 5, writes: 5, trips: 3}},
		{job(ledger.OpRefund, "j", 0), commandCost{reads: 7, writes: 5, trips: 3}},
	} {
		if got := b.costOf(t, step.command); got != step.want {
			t.Errorf("%s costs %+v, want %+v", step.command.Op, got, step.want)
		}
	}
}

func TestOneChargeSpendsManyPricedTopUps(t *testing.T) {
	long.Test(t)
	const topUps, credits, prices = 10_000, 30_000, 1_045_000
	b := newWalletBench(t, ledger.Policy{})
	b.each(topUps, func(i int) ledger.Command { return soldFor(100+int64(i%10), grant(fmt.Sprint("top-up-", i), 3, 0, 0)) })

	b.Must(job(ledger.OpCharge, "j", credits))
	wantEarned(t, b.Store, prices, 0)

	b.Must(job(ledger.OpRefund, "j", 0), job(ledger.OpHold, "h", credits))
	wantEarned(t, b.Store, 0, prices)

	b.Must(job(ledger.OpSettle, "h", credits))
	wantEarned(t, b.Store, prices, 0)
}

func TestExportedWalletHasThePricesOfAllItsTopUps(t *testing.T) {
	const topUps = 300
	b := newWalletBench(t, ledger.Policy{})
	b.each(topUps, func(i int) ledger.Command { return soldFor(2, grant(fmt.Sprint("top-up-", i), 3, 0, 0)) })

	var deferred int64
	q := reports.Query{Tenant: "t1", Period: report.Period{Cutoff: b.Now().Add(time.Second), Zone: time.UTC}}
	b.Clock.Advance(time.Minute)

	err := b.Reports().Wallets(t.Context(), q, func(w *ledger.Budget, bucket *ledger.Bucket) error {
		deferred += bucket.UnspentPrices(w.Currency)[0].Amount
		return nil
	})
	if err != nil || deferred != 2*topUps {
		t.Errorf("%d are deferred, want %d: %v", deferred, 2*topUps, err)
	}
}

func TestThePoolAveragesItsPrices(t *testing.T) {
	b := newWalletBench(t, ledger.Policy{})
	b.each(lots.MaxPlain, func(i int) ledger.Command { return grant(fmt.Sprint("cashback-", i), 1, 0, 0) })

	// The pool is spent first. Its 50 at face value and 100 for 40 cost 0.6 each.
	b.Must(grant("face value", 80, 0, 0), job(ledger.OpCharge, "before", 30), soldFor(40, grant("priced", 100, 0, 0)))
	b.Must(job(ledger.OpCharge, "after", 50))
	wantEarned(t, b.Store, 30+30, lots.MaxPlain+60)
}

func TestAnApprovedGrantKeepsItsPrice(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{}))
	w.guard(approval.Rule{Above: 10})

	pack := soldFor(80, grant("pack", 100, 0, 0))
	pack.By.Person = "ana"
	w.approve(w.Refused(ledger.ApprovalRequired, pack))
	wantEarned(t, w.Store, 0, 80)
}

func TestAnApprovedForfeitIsBreakage(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{}), soldFor(80, grant("pack", 100, 0, 0)))
	w.guard(approval.Rule{Op: ledger.OpDefund, Above: 10})

	forfeit := onBudget(ledger.OpDefund, "acme", "closed", 100)
	forfeit.By.Person, forfeit.Terms = "ana", &ledger.Terms{Forfeit: true}
	w.approve(w.Refused(ledger.ApprovalRequired, forfeit))

	v, err := w.Budget(t.Context(), forfeit.Budget)
	if err != nil {
		t.Fatal(err)
	}
	if got := v.Buckets[0].Books().Totals[lots.Breakage]; got != 80 {
		t.Errorf("the breakage is %d, want 80", got)
	}
}

// COFFER_TEST_WALLETS sets the larger number of wallets.
func TestRevenueReadsTheSameWithManyWallets(t *testing.T) {
	long.Test(t)
	t.Parallel()

	readsWith := func(wallets int) kvtest.Counts {
		b := newBooks(t)
		indexAll(b.Store)

		const perBatch = 100
		for from := 0; from < wallets; from += perBatch {
			var cmds []ledger.Command
			for i := from; i < from+perBatch; i++ {
				name := fmt.Sprint("w-", i)
				month := soldFor(3, onBudget(ledger.OpFund, name, name+" March", 10))
				month.Terms = &ledger.Terms{Ends: time.Date(2026, 4, 1, 0, 0, 0, 0, time.UTC)}
				cmds = append(cmds, wallet(name, ledger.Policy{}), soldFor(8, onBudget(ledger.OpFund, name, name, 10)), month)
			}
			b.Must(cmds...)

			// The sums have rows for each period with a sale, so both stores sell at the same ten moments.
			if (from+perBatch)%(wallets/10) == 0 {
				b.Clock.Advance(day / 10)
			}
		}

		b.Clock.Advance(40 * day)
		for i := range wallets {
			b.Must(ledger.Command{Op: ledger.OpBreakage, Budget: storetest.Budget(fmt.Sprint("w-", i))})
		}
		b.Tamper(func(tx kv.Tx) { tx.ClearRange(b.Keys.Table(schema.TableExpiry).All()) }) // as the scanner does then
		indexAll(b.Store)
		wantEarned(t, b.Store, 0, 8*int64(wallets))

		counter := kvtest.Counting(b.Engine)
		peer := b.OpenPeer(counter, store.Options{})
		before := counter.Counts()
		march, err := peer.Reports().Earnings(t.Context(), b.query("2026-03", "2026-03"), false)
		b.check(err)
		if got, want := march.Revenue[0].Ended, 3*int64(wallets); got != want {
			t.Errorf("%d have ended with March, want %d", got, want)
		}
		return counter.Counts().Sub(before)
	}

	many, _ := strconv.Atoi(cmp.Or(os.Getenv("COFFER_TEST_WALLETS"), "4000"))
	few, got := readsWith(1000), readsWith(many)
	t.Logf("1000 wallets: %+v; %d: %+v", few, many, got)
	if got.Reads() != few.Reads() {
		t.Errorf("the month takes %d reads with %d wallets, and %d with 1000", got.Reads(), many, few.Reads())
	}
}
