package store_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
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
	void := onWallet(ledger.OpVoidGrant, "acme", "v", 0, ledger.Terms{Name: "unpaid"})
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
		"a void that collects":                  {[]ledger.Command{grant("unpaid", 50, 1, 0), overdraw, trial("acme", 80), void}, 80},
		"a void of general funds":               {[]ledger.Command{grant("unpaid", 50, 0, 0), overdraw, void, trial("acme", 80)}, 80},
		"a void of general funds that collects": {[]ledger.Command{grant("unpaid", 50, 0, 0), overdraw, trial("acme", 80), void}, 80},
		"the debt of a void": {[]ledger.Command{
			grant("unpaid", 50, 1, 0), overdraw, void, trial("acme", 80),
		}, 80},
	} {
		t.Run(name, func(t *testing.T) {
			w := newImportWorld(t)
			w.Must(wallet("acme", ledger.Policy{Overdraft: 50}), wallet("old", ledger.Policy{}))
			w.Must(append(story.steps, job(ledger.OpRefund, "j", 0))...)
			origins, err := w.Reports().Origins(t.Context(), w.sinceStart())
			w.check(err)
			owed := map[string]int64{"BOUGHT": 0, "OVERDRAFT": 0}
			for _, row := range origins {
				owed[row.Origin] += row.Outstanding
			}
			if want := fmt.Sprintf("map[BOUGHT:0 FREE:%d OVERDRAFT:0]", story.free); fmt.Sprint(owed) != want {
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

func TestDebtRepaidWithBoughtCreditsReturnsThem(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{Overdraft: 50}), job(ledger.OpCharge, "first", 30), grant("bought", 30, 0, 0),
		job(ledger.OpCharge, "second", 30), grant("trial", 30, 0, time.Hour), job(ledger.OpRefund, "first", 0))
	w.wantGrants("acme", "30")
	w.Must(job(ledger.OpRefund, "second", 0))
	w.wantGrants("acme", "60 trial=30")
	w.Audit()
}

// A merge does not change which credits pay for a late success or an undone refund.
func TestMergedWalletRecallsWhatItsOrderReturned(t *testing.T) {
	order := reserve("acme", "o", 30)
	order.Wallet = true
	merge, undo := onWallet(ledger.OpClose, "acme", "merge", 0, ledger.Terms{Name: "new"}), on(ledger.OpReinstate, "o", "r", 0)
	refunded := []ledger.Command{order, on(ledger.OpCommit, "o", "", 0), on(ledger.OpReverse, "o", "r", 30)}
	for _, writtenOff := range []bool{false, true} {
		t.Run(fmt.Sprint("written off: ", writtenOff), func(t *testing.T) {
			w := newImportWorld(t)
			w.Must(wallet("acme", ledger.Policy{DebtCap: 100}), wallet("new", ledger.Policy{}), grant("trial", 60, 0, time.Hour),
				onBudget(ledger.OpFund, "new", "bought", 50), job(ledger.OpCharge, "j", 20), job(ledger.OpRefund, "j", 0))
			w.Must(refunded...)
			w.Must(merge)
			w.Clock.Advance(2 * time.Hour)
			if writtenOff {
				w.Must(onBudget(ledger.OpBreakage, "new", "", 0), onBudget(ledger.OpBreakage, "acme", "", 0))
			}
			w.Must(job(ledger.OpReclaimCharge, "j", 0), undo)
			w.wantGrants("new", "50")
			w.wantGrants("acme", "0")
			w.Audit()
		})
	}
	t.Run("bought credits", func(t *testing.T) {
		w := newImportWorld(t)
		w.Must(wallet("acme", ledger.Policy{}), wallet("new", ledger.Policy{}), grant("bought", 20, 0, 0), grant("card", 10, 5, 0),
			onWallet(ledger.OpFund, "new", "trial", 30, ledger.Terms{Free: true}))
		w.Must(refunded...)
		w.Must(merge, undo)
		w.wantGrants("new", "30 trial=30")
		w.Audit()
	})
}

// Once every order is refunded and every grant has expired, the customer has exactly what they bought.
func TestOnlyBoughtCreditsOutliveTheirRefunds(t *testing.T) {
	for seed := range uint64(60) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w, rng := newImportWorld(t), rand.New(rand.NewPCG(seed, 0))
			w.Must(wallet("old", ledger.Policy{Overdraft: 30}), wallet("new", ledger.Policy{Overdraft: 30}))
			bought := map[string]int64{}
			try := func(c ledger.Command) bool {
				err := w.Do(c).Err
				if err == nil {
					t.Log(c.Op, c.Budget, c.Key.Order, c.ID, c.Amount, c.Terms)
				}
				return err == nil
			}
			paid := map[string]int64{}
			for step := range 40 {
				id, earlier := fmt.Sprint(step), fmt.Sprint(max(0, step-1-rng.IntN(6)))
				name, amount := []string{"old", "old", "new"}[rng.IntN(3)], 1+rng.Int64N(20)
				switch rng.IntN(14) {
				case 0:
					if try(onBudget(ledger.OpFund, name, id, amount)) {
						bought[id] = amount
					}
				case 1, 2:
					try(onWallet(ledger.OpFund, name, id, amount, ledger.Terms{Ends: w.Now().Add(time.Hour)}))
				case 3:
					if try(onWallet(ledger.OpVoidGrant, name, id, 0, ledger.Terms{Name: earlier})) {
						delete(bought, earlier)
					}
				case 4:
					try(onWallet(ledger.OpClose, "old", id, 0, ledger.Terms{Name: "new"}))
				case 5:
					w.Clock.Advance(40 * time.Minute)
					try(onBudget(ledger.OpBreakage, name, "", 0))
				case 6, 7, 8, 9:
					if paid[earlier] > 0 && !try(on(ledger.OpReinstate, earlier, "r", 0)) {
						try(on(ledger.OpReverse, earlier, "r", paid[earlier]))
					}
				default:
					order := reserve(name, id, amount)
					order.Wallet = true
					if try(order) && try(on(ledger.OpCommit, id, "", 0)) {
						paid[id] = amount
					}
				}
			}
			for _, id := range slices.Sorted(maps.Keys(paid)) {
				try(on(ledger.OpReverse, id, "last", paid[id]))
			}
			w.Audit()
			w.Clock.Advance(time.Hour)
			var gained int64
			for _, name := range []string{"old", "new"} {
				v, err := w.Wallet(t.Context(), budgetID(name))
				w.check(err)
				gained += v.Total.Available
			}
			for _, amount := range bought {
				gained -= amount
			}
			if gained != 0 {
				t.Errorf("the customer has gained %d", gained)
			}
		})
	}
}

func TestMergeDuringARefundsGrace(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{RefundGrace: 5 * time.Hour}), wallet("new", ledger.Policy{}),
		grant("trial", 50, 0, time.Hour), grant("bought", 50, 0, 0), job(ledger.OpCharge, "j", 30))
	w.Clock.Advance(2 * time.Hour)
	w.Must(job(ledger.OpRefund, "j", 0), onWallet(ledger.OpClose, "acme", "merge", 0, ledger.Terms{Name: "new"}))
	w.Clock.Advance(6 * time.Hour)
	w.Must(job(ledger.OpReclaimCharge, "j", 0))
	w.wantGrants("new", "50")
	w.Audit()
}

// A late success brings written-off credits back, and its refund would give them the grace.
func TestLongerGraceCountsWrittenOffCredits(t *testing.T) {
	w := newImportWorld(t)
	w.Must(wallet("acme", ledger.Policy{}), grant("trial", 1000, 0, time.Hour), job(ledger.OpCharge, "j", 1000), job(ledger.OpRefund, "j", 0))
	w.Clock.Advance(2 * time.Hour)
	w.Must(onBudget(ledger.OpBreakage, "acme", "", 0))
	w.guard(approval.Rule{Above: 50})
	longer := onBudget(ledger.OpUpdate, "acme", "u", 0)
	longer.Changes, longer.Policy.RefundGrace = ledger.ChangeRefundGrace, time.Hour
	w.Refused(ledger.ApprovalRequired, longer)
}
