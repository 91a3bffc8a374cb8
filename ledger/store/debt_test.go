package store_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// However expiring credits repay an overdraft, its refund returns those credits, and not permanent ones.
func TestRefundOfARepaidDebtKeepsTheExpiry(t *testing.T) {
	end := storetest.Start.Add(time.Hour)
	trial := func(wallet string, amount int64) ledger.Command {
		return onWallet(ledger.OpFund, wallet, "trial", amount, ledger.Terms{Ends: end, Free: true})
	}
	overdraw, merge := job(ledger.OpCharge, "j", 50), onWallet(ledger.OpClose, "old", "merge", 0, ledger.Terms{Name: "acme"})
	plan := onWallet(ledger.OpSetPlan, "acme", "p", 80, ledger.Terms{Name: "p", Per: ledger.PerDay, Ends: end, Free: true})
	plan.Currency = "BRL"
	for name, story := range map[string]struct {
		steps []ledger.Command
		free  int64
	}{
		"a larger grant":  {[]ledger.Command{overdraw, trial("acme", 80)}, 80},
		"a smaller grant": {[]ledger.Command{overdraw, trial("acme", 30)}, 30},
		"a release":       {[]ledger.Command{trial("acme", 80), job(ledger.OpHold, "h", 80), overdraw, job(ledger.OpRelease, "h", 0)}, 80},
		"a larger merge":  {[]ledger.Command{trial("old", 80), overdraw, merge}, 80},
		"a smaller merge": {[]ledger.Command{trial("old", 30), overdraw, merge}, 30},
		"a plan":          {[]ledger.Command{overdraw, plan}, 80},
		"two debts in turn": {[]ledger.Command{
			job(ledger.OpCharge, "first", 50), trial("acme", 50), overdraw, job(ledger.OpRefund, "first", 0),
		}, 50},
		"the debt of a void": {[]ledger.Command{
			grant("unpaid", 50, 1, 0), overdraw, onWallet(ledger.OpVoidGrant, "acme", "v", 0, ledger.Terms{Name: "unpaid"}), trial("acme", 80),
		}, 80},
	} {
		t.Run(name, func(t *testing.T) {
			w := newImportWorld(t)
			w.Must(wallet("acme", ledger.Policy{Overdraft: 50}), wallet("old", ledger.Policy{}))
			w.Must(append(story.steps, job(ledger.OpRefund, "j", 0))...)
			origins, err := w.Reports().Origins(t.Context(), w.sinceStart())
			w.check(err)
			owed := map[string]int64{"BOUGHT": 0}
			for _, row := range origins {
				owed[row.Origin] += row.Outstanding
			}
			if want := fmt.Sprintf("map[BOUGHT:0 FREE:%d]", story.free); fmt.Sprint(owed) != want {
				t.Errorf("the report owes %v, want %s", owed, want)
			}
			w.Audit()
			w.Clock.Advance(48 * time.Hour)
			w.wantGrants("acme", "0")
		})
	}
}

func TestBoughtCreditsReturnDespiteARepaidDebt(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{Overdraft: 50}), grant("bought", 100, 0, 0),
		job(ledger.OpCharge, "covered", 70), job(ledger.OpCharge, "partly", 40), job(ledger.OpCharge, "kept", 40),
		grant("trial", 50, 0, time.Hour), job(ledger.OpCharge, "later", 20),
		job(ledger.OpRefund, "later", 0), job(ledger.OpRefund, "covered", 0))
	w.wantGrants("acme", "70")
	w.Must(job(ledger.OpRefund, "partly", 0))
	w.wantGrants("acme", "110 trial=10")
	w.Must(onWallet(ledger.OpVoidGrant, "acme", "v", 0, ledger.Terms{Name: "trial"}), job(ledger.OpRefund, "kept", 0))
	w.wantGrants("acme", "100")
	w.Audit()
}

func TestExpiredCreditsRepayNoDebt(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{Overdraft: 50}), grant("trial", 80, 0, time.Hour), job(ledger.OpCharge, "early", 80))
	w.Clock.Advance(2 * time.Hour)
	w.Must(job(ledger.OpCharge, "late", 50), job(ledger.OpRefund, "early", 0))
	w.wantGrants("acme", "-50")
	w.Must(onBudget(ledger.OpBreakage, "acme", "", 0), job(ledger.OpReclaimCharge, "early", 0))
	w.wantGrants("acme", "-50")
	w.Audit()
}

func TestUndoTakesWhatItsRefundReturned(t *testing.T) {
	w := newImportWorld(t)
	order := reserve("acme", "o", 50)
	order.Wallet = true
	w.Must(wallet("acme", ledger.Policy{}), grant("card", 20, 5, 0), grant("bought", 40, 0, 0), order, on(ledger.OpCommit, "o", "", 0),
		on(ledger.OpReverse, "o", "r", 45), grant("trial", 100, 0, time.Hour), on(ledger.OpReinstate, "o", "r", 0))
	w.wantGrants("acme", "110 trial=100")

	// Other credits pay for what has been spent meanwhile.
	w.Must(on(ledger.OpReverse, "o", "again", 45), job(ledger.OpCharge, "j", 110), grant("more", 100, 0, time.Hour),
		on(ledger.OpReinstate, "o", "again", 0))
	w.wantGrants("acme", "100 more=90")
	w.Audit()
}
