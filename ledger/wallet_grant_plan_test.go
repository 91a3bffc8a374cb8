package ledger

import (
	"testing"
	"time"
)

func TestRenewalRollsOverUpToTheCap(t *testing.T) {
	for spent, want := range map[int64]int64{10: 130, 70: 130, 71: 129, 100: 100} {
		p := newTestWallet(t)
		d := p.onBudget(Command{Op: OpSetPlan, ID: "subscribe", Amount: 100, Terms: &Terms{Name: "pro", Per: PerDay, Rollover: 30}})
		p.bucket.Wallet = d.Wallet
		p.job(OpCharge, "j", spent)
		if got := p.bucket.Current(p.now.Add(24 * time.Hour)).Available; got != want {
			t.Errorf("after spending %d, the next period has %d, want %d", spent, got, want)
		}
	}
}

// Of a grant of 100, 30 are spent and 20 paid out. The void takes the other 50, and recovers only the 30.
func TestVoidTakesBackWhatTheCustomerGot(t *testing.T) {
	p := newTestWallet(t)
	p.give("earlier", 40, 0, 0)
	p.job(OpCharge, "other", 40) // a void never recovers more than the wallet has spent in all
	bought := p.onBudget(Command{Op: OpFund, ID: "bought", Amount: 100, Priority: 1})
	p.job(OpCharge, "j", 30)
	p.onBudget(Command{Op: OpDefund, ID: "payout", Amount: 20})
	p.give("own", 500, 0, 0)
	p.has("bought 50, own 500")

	void := Command{Op: OpVoidGrant, ID: "void", Budget: p.budget.ID, Terms: &Terms{Name: "bought"}}
	v := p.budgetView()
	v.Grant = bought.Receipt
	d := DecideBudget(v, &void)
	if d.Rejection != nil || d.Result.Outcome.Amount != 80 || d.Result.Totals.Available != 470 {
		t.Errorf("the void took %d and left %d (%v), want 80 and 470", d.Result.Outcome.Amount, d.Result.Totals.Available, d.Rejection)
	}
}
