package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestImportObeysApprovalRules(t *testing.T) {
	w := newImportWorld(t)
	policy := approval.Policy{Tenant: "t1", Rules: []approval.Rule{{Op: ledger.OpFund, Above: 100}}}
	if _, err := w.Approvals.SetPolicy(t.Context(), policy, ledger.Caller{Person: "ana"}); err != nil {
		t.Fatal(err)
	}
	var small, large []store.ImportRecord
	for i := range 30 {
		small, large = append(small, importedCard(fmt.Sprint("s", i), 100)), append(large, importedCard(fmt.Sprint("l", i), 101))
	}
	w.bring("created", false, small...)
	w.bring("APPROVAL_REQUIRED", false, large...)
	id := w.bring("APPROVAL_REQUIRED", false, large...)[0].Rejection.Approval
	w.wantBalance("l0", 0)
	request, err := w.Approvals.Vote(t.Context(), "t1", id, &approval.Vote{Person: "bo", Roles: []string{"approver"}, Version: 1})
	if err != nil {
		t.Fatal(err)
	}
	w.Must(request.Command)
	w.bring("unchanged", false, large[0])
	w.wantBalance("l0", 101)
	w.Audit()
}

func TestLoweredImportNeedsNoApproval(t *testing.T) {
	w := newImportWorld(t)
	ending := importedCard("extended", 250)
	ending.Balance.Expires = w.Now().Add(time.Hour)
	w.bring("created", false, importedCard("lowered", 250), importedCard("raised", 250), ending)
	w.guard(approval.Rule{Above: 100})
	w.bring("updated", true, importedCard("lowered", 240))
	w.wantBalance("lowered", 240)
	w.bring("APPROVAL_REQUIRED", true, importedCard("raised", 251), importedCard("extended", 240))
	w.Audit()
}

func TestOlderImportNeedsApproval(t *testing.T) {
	w := newImportWorld(t)
	names := []string{"emptied", "raised-and-emptied", "ends-soon", "ended", "spent"}
	for _, name := range names {
		w.bring("created", false, importedCard(name, 10_000_000))
	}
	for name, life := range map[string]time.Duration{"ends-soon": 3 * time.Hour, "ended": time.Hour} {
		shorten := storetest.OnBudget(ledger.OpUpdateGrant, name, name, 0)
		shorten.Terms = &ledger.Terms{Name: ledger.OpeningKey(shorten.Budget, "", "1"), Ends: w.Now().Add(life)}
		w.Must(shorten)
	}
	w.Clock.Advance(2 * time.Hour)
	w.Must(storetest.OnBudget(ledger.OpBreakage, "ended", "breakage", 0))
	if !w.redeem("spent", "CARD-spent", "c", 9_000_000) {
		t.Fatal("the card does not pay")
	}
	w.guard(approval.Rule{Above: 100})

	w.bring("updated", true, importedCard("emptied", 0), importedCard("spent", 9_999_999))
	w.bring("APPROVAL_REQUIRED", true, importedCard("raised-and-emptied", 10_000_001))
	w.bring("updated", true, importedCard("raised-and-emptied", 0))

	for _, name := range names[:4] {
		w.bring("APPROVAL_REQUIRED", true, importedCard(name, 9_999_999))
	}
	w.bring("APPROVAL_REQUIRED", true, importedCard("emptied", 10_000_000))
	w.wantBalance("emptied", 0)
	w.Audit()
}

func TestNewerRecordEndsTheRequestOfAnOlderOne(t *testing.T) {
	w := newImportWorld(t)
	w.bring("created", false, importedCard("emptied", 1000), importedCard("lowered", 1000))
	w.guard(approval.Rule{Above: 100})
	waiting := w.bring("APPROVAL_REQUIRED", true, importedCard("new", 500), importedCard("emptied", 1500), importedCard("lowered", 1500))
	w.bring("unchanged", true, importedCard("new", 0))
	w.bring("updated", true, importedCard("lowered", 800), importedCard("emptied", 0))
	for _, result := range waiting {
		request, err := w.Approvals.Get(t.Context(), "t1", result.Rejection.Approval)
		w.check(err)
		if request.State == approval.Open {
			t.Errorf("%s can still be funded", result.Wallet)
		}
	}
	w.bring("APPROVAL_REQUIRED", true, importedCard("new", 500))
	w.Audit()
}

func TestRaiseKeepsTheOldBalanceUntilItIsApproved(t *testing.T) {
	w := newImportWorld(t)
	w.bring("created", false, importedCard("w", 800))
	w.guard(approval.Rule{Above: 100})

	id := w.bring("APPROVAL_REQUIRED", true, importedCard("w", 1200))[0].Rejection.Approval
	w.wantBalance("w", 800)
	w.Must(walletJob(ledger.OpCharge, "w", "j", 50))

	request, err := w.Approvals.Vote(t.Context(), "t1", id, &approval.Vote{Person: "bo", Roles: []string{"approver"}, Version: 1})
	w.check(err)
	for range 2 {
		w.Must(request.Command)
		w.wantBalance("w", 1150)
	}

	w.bring("unchanged", true, importedCard("w", 1200))
	w.Audit()
}

func TestLoweredImportObeysARuleOnDefunding(t *testing.T) {
	w := newImportWorld(t)
	w.bring("created", false, importedCard("w", 800))
	policy := approval.Policy{Tenant: "t1", Rules: []approval.Rule{{Op: ledger.OpDefund, Above: 100}}}
	_, err := w.Approvals.SetPolicy(t.Context(), policy, ledger.Caller{Person: "ana"})
	w.check(err)

	w.bring("APPROVAL_REQUIRED", true, importedCard("w", 1))
	w.wantBalance("w", 800)
}
