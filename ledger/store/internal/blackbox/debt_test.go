package blackbox

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
)

// Once every order is refunded and every grant has expired, the customer has exactly what they bought.
func TestOnlyBoughtCreditsOutliveTheirRefunds(t *testing.T) {
	long.Test(t)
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
			w.Clock.Advance(30 * 24 * time.Hour) // for which refunds to expired grants stay valid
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
