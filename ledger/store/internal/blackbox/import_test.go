package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

type importWorld struct {
	*storetest.Store
	t *testing.T
}

func newImportWorld(t *testing.T) importWorld {
	t.Parallel()
	w := importWorld{storetest.New(t), t}
	w.Must(storetest.Create("B", 4, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "B", "f", 100_000))
	return w
}

// bring imports records, all of which must have the outcome or rejection code want.
func (w importWorld) bring(want string, update bool, records ...store.ImportRecord) []store.Imported {
	w.Helper()
	results, err := w.Import(w.t.Context(), store.Import{Tenant: "t1", By: ledger.Caller{Person: "ana"}, Records: records, Update: update})
	if err != nil {
		w.Fatal(err)
	}
	for i, r := range results {
		got := map[[2]bool]string{{}: "unchanged", {true, false}: "created", {true, true}: "updated"}[[2]bool{r.Changed, r.Replaced}]
		if r.Rejection != nil {
			got = string(r.Rejection.Code)
		}
		if got != want {
			w.Fatalf("record %d is %s, want %s: %v", i, got, want, r.Rejection)
		}
	}
	return results
}

func (w importWorld) wantBalance(wallet string, want int64) {
	w.Helper()
	if got := w.Totals(storetest.Budget(wallet)).Available; got != want {
		w.Fatalf("%s has %d, want %d", wallet, got, want)
	}
}

// redeem reports whether a customer's order gets the code.
func (w importWorld) redeem(budget, code, customer string, amount int64) bool {
	w.Helper()
	c := storetest.Reserve(budget, customer+code, amount)
	c.Code, c.Attributes = code, []ledger.Attribute{{Name: "customer", Value: customer}}
	if err := w.IdentifyCode(w.t.Context(), &c); err != nil {
		w.Fatal(err)
	}
	return w.Do(c).Err == nil
}

func importedCard(name string, amount int64) store.ImportRecord {
	return store.ImportRecord{
		Balance: &store.OpeningBalance{Wallet: storetest.Budget(name), Amount: amount, Currency: "BRL"},
		Code:    &coupon.Record{Text: "CARD-" + name},
	}
}

func importedShared(text string, used, uses int64) store.ImportRecord {
	return store.ImportRecord{Code: &coupon.Record{
		Budget: storetest.Budget("B"), Text: text, Kind: coupon.Shared, Used: used, Terms: coupon.Terms{Uses: uses, PerCustomer: 1},
	}}
}

func importedUse(code, customer string) store.ImportRecord {
	return store.ImportRecord{Usage: &store.PastUsage{
		ID: "old-" + customer, Code: code, Uses: 1, Attributes: []ledger.Attribute{{Name: "customer", Value: customer}},
	}}
}

func TestImportedBalanceKeepsWhatWasSpentHere(t *testing.T) {
	w := newImportWorld(t)
	w.bring("created", false, importedCard("w", 500))
	if w.redeem("w", "CARD-w", "greedy", 501) || !w.redeem("w", "CARD-w", "c", 100) {
		t.Fatal("the card does not pay exactly its balance")
	}
	w.bring("unchanged", true, importedCard("w", 500))
	w.bring("IDEMPOTENCY_CONFLICT", false, importedCard("w", 300))
	w.wantBalance("w", 400)
	for _, amount := range []int64{300, 0, 300, 50, 900, 100, 101, 102, 103, 104, 105, 500} {
		w.bring("updated", true, importedCard("w", amount))
		w.bring("unchanged", false, importedCard("w", amount))
		w.wantBalance("w", amount-100)
	}
	w.Must(storetest.On(ledger.OpRelease, "cCARD-w", "", 0))
	w.wantBalance("w", 500)
	w.Audit()
}

func TestImportRevivesNothing(t *testing.T) {
	w := newImportWorld(t)
	expiring, revoked := importedCard("expiring", 500), importedCard("revoked", 500)
	expiring.Balance.Expires = storetest.Start.Add(time.Hour)
	w.bring("created", false, expiring, revoked, importedCard("voided", 500))

	revoked.Code.State = coupon.Revoked
	w.bring("updated", true, revoked)
	w.bring("CODE_ILLEGAL_STATE", true, importedCard("revoked", 500))
	w.wantBalance("revoked", 0)

	void := storetest.OnBudget(ledger.OpVoidGrant, "voided", "fraud", 0)
	void.Terms = &ledger.Terms{Name: ledger.OpeningKey(void.Budget, "", "1")}
	w.Must(void)
	w.Clock.Advance(2 * time.Hour)
	for _, r := range w.bring("unchanged", true, expiring, revoked, importedCard("voided", 400)) {
		if !r.Ended {
			t.Errorf("%s has not ended", r.Wallet)
		}
	}
	w.wantBalance("voided", 0)
	w.Audit()
}

// The buckets already have shares of the code when its past uses arrive, and must not keep them.
func TestImportedUsesCountOnce(t *testing.T) {
	w := newImportWorld(t)
	w.bring("created", false, importedShared("HELLO", 2, 100))
	w.bring("created", false, importedUse("hello", "regular"))
	w.bring("unchanged", false, importedUse("HELLO", "regular"))
	if w.redeem("B", "HELLO", "regular", 1) {
		t.Error("a customer redeemed the code again")
	}
	accepted := 0
	for i := range 30 {
		if i == 8 {
			w.bring("updated", true, importedShared("HELLO", 60, 100))
		}
		if i == 16 {
			var uses []store.ImportRecord
			for n := range 80 {
				uses = append(uses, importedUse("HELLO", fmt.Sprint("old-", n)))
			}
			w.bring("created", false, uses...)
		}
		if w.redeem("B", "HELLO", fmt.Sprint("c-", i), 1) {
			accepted++
		}
	}
	if accepted != 19 {
		t.Errorf("%d orders got a code with 19 uses left", accepted)
	}
	w.Audit()
}

// The store fails a transaction with too many rounds of reads.
func TestImportReadsInFewRounds(t *testing.T) {
	w := newImportWorld(t)
	for i, want := range []string{"created", "updated", "updated"} {
		var records []store.ImportRecord
		for n := range 30 {
			name := fmt.Sprint("N", n)
			records = append(records, importedCard(name, int64(100+i)), importedShared(name, int64(5+i), 6))
		}
		w.bring(want, true, records...)
	}
	w.Audit()
}

func TestImportReportsDebt(t *testing.T) {
	w := newImportWorld(t)
	w.bring("created", false, importedCard("w", 500))
	w.redeem("w", "CARD-w", "c", 100)
	for _, amount := range []int64{100, 30, 0} {
		if got := w.bring("updated", true, importedCard("w", amount))[0].Debt; got != 100-amount {
			t.Errorf("an update to %d reports a debt of %d", amount, got)
		}
	}
}

func TestImportedOpeningSurvivesExtensions(t *testing.T) {
	w := newImportWorld(t)
	until := func(hours, amount int64) store.ImportRecord {
		r := importedCard("w", amount)
		r.Balance.Expires = storetest.Start.Add(time.Duration(hours) * time.Hour)
		r.Code.Terms.Ends = r.Balance.Expires
		return r
	}
	w.bring("created", false, until(1, 500))
	w.Must(walletJob(ledger.OpCharge, "w", "j", 100))
	for i, extend := range []func(){
		func() { w.bring("updated", true, until(3, 500)) },
		func() { w.Must(onWallet(ledger.OpUpdateGrant, "w", "e", 0, ledger.Terms{Name: ledger.WholeCard})) },
	} {
		w.Clock.Advance(2 * time.Hour)
		w.Must(onBudget(ledger.OpBreakage, "w", "", 0))
		extend()
		w.bring("unchanged", true, until(3, 500))
		if f := w.figures("w"); f.Opening != 500 || f.Funded != 0 || f.Expired != 0 || f.Closing != 400 {
			t.Errorf("after extension %d, the report has %+v", i, f)
		}
	}
	w.bring("GRANT_ILLEGAL_STATE", true, until(3, 450))
	if !w.redeem("w", "CARD-w", "c", 400) {
		t.Error("the extended card does not pay")
	}
	w.Audit()
}

func TestImportedUseCountsOnceWhenItsCustomerIsCorrected(t *testing.T) {
	w := newImportWorld(t)
	w.bring("created", false, importedShared("HI", 0, 2))
	use := importedUse("HI", "typo")
	w.bring("created", false, use)
	use.Usage.Attributes[0].Value = "ida"
	w.bring("IDEMPOTENCY_CONFLICT", false, use)
	w.bring("updated", true, use)
	use.Usage.Attributes = nil
	w.bring("unchanged", true, use)
	if w.redeem("B", "HI", "ida", 1) || !w.redeem("B", "HI", "typo", 1) || w.redeem("B", "HI", "max", 1) {
		t.Error("the use does not count once, for ida")
	}
	w.Audit()
}

func TestImportLiftsItsOwnPause(t *testing.T) {
	w := newImportWorld(t)
	draft := importedShared("DRAFT", 0, 100)
	draft.Code.Paused = true
	w.bring("created", false, draft)
	w.bring("updated", true, importedShared("DRAFT", 0, 100))
	if !w.redeem("B", "DRAFT", "c", 1) {
		t.Error("the published code is still paused")
	}
}

// The saved store has two imported cards of 500. One has ended an hour ago, and the other ends in an hour.
func TestImportKeepsTermsFromFormat4(t *testing.T) {
	t.Parallel()
	w := importWorld{openSaved(t, "imported-cards"), t}

	records := []store.ImportRecord{importedCard("ended", 500), importedCard("live", 300)}
	_, err := w.Import(t.Context(), store.Import{Tenant: "t1", Records: records, Update: true, Keep: []string{"ends", "priority"}})
	w.check(err)
	w.wantBalance("ended", 0)
	w.wantBalance("live", 300)

	w.Clock.Advance(2 * time.Hour)
	if w.redeem("live", "CARD-live", "c", 1) {
		t.Error("the card has lost its end")
	}
	w.Audit()
}

func TestUpdateOfAnExpiredBalanceLeavesNoDebt(t *testing.T) {
	w := newImportWorld(t)
	card := importedCard("w", 500)
	card.Balance.Expires = storetest.Start.Add(time.Hour)
	w.bring("created", false, card)
	w.Must(walletJob(ledger.OpCharge, "w", "j", 300))
	w.Clock.Advance(2 * time.Hour)
	w.Must(onBudget(ledger.OpBreakage, "w", "", 0))

	card.Balance.Amount = 450
	w.bring("unchanged", true, card)
	w.wantBalance("w", 0)
	w.Audit()
}
