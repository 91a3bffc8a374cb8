package blackbox

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func onWallet(op ledger.Op, wallet, key string, amount int64, terms ledger.Terms) ledger.Command {
	c := onBudget(op, wallet, key, amount)
	c.Terms = &terms
	return c
}

func (w importWorld) sell(person, wallet string, amount int64, life time.Duration) (store.Card, error) {
	fund := onBudget(ledger.OpFund, "", "sale "+wallet, amount)
	fund.TTL = life
	req := store.CardRequest{Wallet: budgetID(wallet), Key: fund.ID, By: ledger.Caller{Person: person}}
	return w.SellCard(w.t.Context(), req, fund, "")
}

func (w importWorld) check(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

// sinceStart selects everything so far.
func (w importWorld) sinceStart() reports.Query {
	w.Clock.Advance(10 * time.Second)
	cutoff := w.Clock.Now().Add(-5 * time.Second)
	return reports.Query{Tenant: "t1", Period: report.Period{From: storetest.Start, Cutoff: cutoff, Zone: time.UTC}}
}

func (w importWorld) figures(wallet string) (f report.Figures) {
	q := w.sinceStart()
	q.Budget = budgetID(wallet)
	w.check(w.Reports().RollForward(w.t.Context(), q, func(r *report.Row) error {
		f = r.Figures
		return nil
	}))
	return f
}

func (w importWorld) wantGrants(wallet, want string) {
	w.Helper()
	v, err := w.Wallet(w.t.Context(), budgetID(wallet))
	w.check(err)
	got := fmt.Sprint(v.Total.Available)
	for _, g := range v.Grants {
		if g.Amount != 0 {
			got += fmt.Sprint(" ", g.Key, "=", g.Amount)
		}
	}
	if got != want {
		w.t.Errorf("%s has %q, want %q", wallet, got, want)
	}
}

func (w importWorld) guard(rule approval.Rule) {
	rule.Op, rule.Currency = cmp.Or(rule.Op, ledger.OpFund), "BRL"
	policy := approval.Policy{Tenant: "t1", Rules: []approval.Rule{rule}}
	_, err := w.Approvals.SetPolicy(w.t.Context(), policy, ledger.Caller{Person: "ana"})
	w.check(err)
}

func (w importWorld) approve(r *ledger.Rejection) *approval.Request {
	w.Helper()
	vote := approval.Vote{Person: "bo", Roles: []string{"approver"}, Version: 1}
	request, err := w.Approvals.Vote(w.t.Context(), "t1", r.Approval, &vote)
	w.check(err)
	w.Must(request.Command)
	return request
}

func TestCardHasOneEnd(t *testing.T) {
	w := newImportWorld(t)
	card, err := w.sell("ana", "c", 5000, time.Hour)
	w.check(err)
	expect := func(end time.Time, state coupon.State, outstanding, expired int64) {
		t.Helper()
		view, err := w.Coupons.Get(t.Context(), "t1", card.Code.ID)
		w.check(err)
		check, err := w.CheckCode(t.Context(), store.CodeQuery{Tenant: "t1", Code: card.Code.Text, Anonymous: true})
		w.check(err)
		refused := check.Refusal != nil && check.Refusal.CodeReason == ledger.CodeExpired
		if !view.End().Equal(end) || view.State != state || refused == state.Live() || !refused && !check.CardEnds.Equal(end) {
			t.Errorf("the code is %s until %s, and the check has %+v; want %s until %s", view.State, view.End(), check, state, end)
		}
		if f := w.figures("c"); f.Funded != 5000 || f.Outstanding != outstanding || f.Expired != expired {
			t.Errorf("the report has %+v, want %d outstanding and %d expired", f, outstanding, expired)
		}
	}
	end := storetest.Start.Add(time.Hour)
	expect(end, coupon.Active, 5000, 0)
	w.Must(walletJob(ledger.OpCharge, "c", "j", 1000))
	w.Clock.Advance(2 * time.Hour)
	w.Must(onBudget(ledger.OpBreakage, "c", "", 0))
	expect(end, coupon.Expired, 0, 4000)

	end = end.Add(24 * time.Hour)
	for _, key := range []string{"extend", "again"} {
		w.Must(onWallet(ledger.OpUpdateGrant, "c", key, 0, ledger.Terms{Name: ledger.WholeCard, Ends: end}))
	}
	w.Must(walletJob(ledger.OpRefund, "c", "j", 0))
	expect(end, coupon.Active, 5000, 0)
	w.wantGrants("c", "5000 sale c=5000")

	_, _, err = w.Coupons.Create(t.Context(), coupon.Request{Budget: budgetID("c"), Key: "k", Terms: coupon.Terms{Ends: end}})
	w.check(err)
	wantCode(t, ledger.CodeIllegalState, w.CheckCardEnd(t.Context(), budgetID("c"), end.Add(time.Hour)))
	w.Must(onWallet(ledger.OpVoidGrant, "c", "cancel", 0, ledger.Terms{Name: "sale c"}))
	w.Refused(ledger.GrantIllegalState, onWallet(ledger.OpUpdateGrant, "c", "void", 0, ledger.Terms{Name: ledger.WholeCard}))
	w.Audit()
}

func TestCardIsSoldOnceAndReplaced(t *testing.T) {
	w := newImportWorld(t)
	lost, err := w.sell("ana", "c", 5000, 0)
	w.check(err)
	if again, err := w.sell("ana", "c", 5000, 0); err != nil || !again.Replayed || again.Code.Text != lost.Code.Text {
		t.Errorf("the repeated sale: %+v, %v", again, err)
	}
	_, err = w.sell("eve", "c", 5000, 0)
	wantCode(t, ledger.IdempotencyConflict, err)
	_, err = w.sell("ana", "c", 6000, 0)
	wantCode(t, ledger.IdempotencyConflict, err)

	overdraft := onBudget(ledger.OpUpdate, "c", "u", 0)
	overdraft.Changes, overdraft.Policy.Overdraft = ledger.ChangeOverdraft, 1_000_000
	w.Must(overdraft)
	var card store.Card
	for _, replayed := range []bool{false, true} {
		card, err = w.ReplaceCard(t.Context(), store.CardRequest{Wallet: budgetID("c"), Key: "r"}, "lost")
		if err != nil || card.Replayed != replayed {
			t.Fatalf("the replacement: %+v, %v", card, err)
		}
	}
	if w.redeem("c", lost.Code.Text, "finder", 1) || w.redeem("c", card.Code.Text, "greedy", 5001) || !w.redeem("c", card.Code.Text, "owner", 5000) {
		t.Error("only the new code must pay, and only the balance")
	}
	w.Audit()
}

func TestMergeIsApprovedForItsAmount(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{}), wallet("new", ledger.Policy{}), grant("g", 60, 0, 0))
	w.guard(approval.Rule{Above: 50})
	merge, more := onWallet(ledger.OpClose, "acme", "merge", 0, ledger.Terms{Name: "new"}), grant("more", 30, 0, 0)
	merge.By.Person, more.By.Person = "ana", "eve"
	vote := approval.Vote{Person: "bo", Roles: []string{"approver"}, Version: 1}
	_, err := w.Approvals.Vote(t.Context(), "t1", w.Refused(ledger.ApprovalRequired, merge).Approval, &vote)
	w.check(err)
	w.Must(more)
	w.Refused(ledger.ApprovalRequired, merge)
	w.wantGrants("new", "0")
}

func TestLowBalanceAlertsOncePerFall(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{AlertBelow: 20}), grant("g", 100, 0, 0))
	w.Batch(ledger.BucketID{Budget: budgetID("acme")}, job(ledger.OpCharge, "1", 80), job(ledger.OpCharge, "2", 1),
		job(ledger.OpCharge, "3", 9), grant("top-up", 10, 0, 0), job(ledger.OpCharge, "4", 20), grant("trial", 30, 0, time.Hour))
	w.Clock.Advance(time.Hour)
	w.Must(onBudget(ledger.OpBreakage, "acme", "", 0))
	var at []int64
	for _, e := range w.AllEntries(budgetID("acme")) {
		if e.Type == ledger.EntryThreshold && ledger.ThresholdOf(e.Cause) == "balance:20" {
			at = append(at, e.After.Available)
		}
	}
	if !slices.Equal(at, []int64{19, 0}) { // the trial's expiry causes none
		t.Errorf("alerts at the balances %v", at)
	}
	w.Audit()
}

// The saved store has format 3, with the wallets acme and new. acme has the grant g of 10.
func TestWalletFeaturesWorkOnAnOldGrant(t *testing.T) {
	t.Parallel()
	w := importWorld{openSaved(t, "grant-format3"), t}
	cmds := []ledger.Command{
		wallet("alerting", ledger.Policy{AlertBelow: 1}),
		onWallet(ledger.OpFund, "acme", "1", 1, ledger.Terms{Free: true}),
		onWallet(ledger.OpVoidGrant, "acme", "2", 1, ledger.Terms{Name: "g"}),
		onWallet(ledger.OpUpdateGrant, "acme", "3", 0, ledger.Terms{Name: ledger.WholeCard}),
		onWallet(ledger.OpClose, "acme", "4", 0, ledger.Terms{Name: "new"}),
	}
	w.Must(cmds...)
	w.Audit()
}

func TestOverdraftsAndExtensionsNeedApproval(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{}), grant("g", 100_000, 0, time.Hour), job(ledger.OpHold, "h", 100_000))
	w.guard(approval.Rule{Above: 100})
	for _, c := range []ledger.Command{
		wallet("deep", ledger.Policy{Overdraft: 100_000}),
		onWallet(ledger.OpUpdateGrant, "acme", "for ever", 0, ledger.Terms{Name: "g"}),
	} {
		c = byPerson(c, "eve")
		if p, err := w.Preview(t.Context(), c); err != nil || p.Err != nil || p.Approvals != 1 {
			t.Errorf("the preview of %s: %+v, %v", c.Op, p, err)
		}
		if request := w.approve(w.Refused(ledger.ApprovalRequired, c)); request.Amount != 100_000 {
			t.Errorf("the approver of %s saw %d", c.Op, request.Amount)
		}
	}
	for i := range 50 { // the rule has no cap
		_, err := w.sell("eve", fmt.Sprint("c", i), 100, 0)
		w.check(err)
	}
	w.Audit()
}

func TestDailyCapAndCeiling(t *testing.T) {
	w := newImportWorld(t)
	w.guard(approval.Rule{Above: 100, DailyCap: 5000, Ceiling: 9000})
	_, err := w.sell("eve", "huge", 9001, 0)
	wantCode(t, ledger.PermissionDenied, err)
	_, err = w.Wallet(t.Context(), budgetID("huge"))
	wantCode(t, ledger.BudgetNotFound, err)
	_, err = w.sell("eve", "large", 9000, 0)
	w.approve(wantCode(t, ledger.ApprovalRequired, err))
	if card, err := w.sell("eve", "large", 9000, 0); err != nil || !w.redeem("large", card.Code.Text, "c", 9000) {
		t.Fatalf("the approved card does not pay: %v", err)
	}
	for i := range 120 { // just within the cap, for days
		w.Clock.Advance(31 * time.Minute)
		_, err := w.sell("eve", fmt.Sprint("c", i), 100, 0)
		w.check(err)
	}
	for i := range 51 {
		if _, err = w.sell("max", fmt.Sprint("m", i), 100, 0); i < 50 {
			w.check(err)
		}
	}
	wantCode(t, ledger.ApprovalRequired, err)
	w.Audit()
}
