package blackbox

import (
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
)

// withTwoCodes returns a store with the budgets spring and autumn, and the ID of each budget's code.
func withTwoCodes(t *testing.T) (*bench, map[string]string) {
	t.Helper()
	b, ids := newBench(t), map[string]string{}
	for _, key := range []string{"spring", "autumn"} {
		b.Must(create(key, 1, ledger.Policy{}), onBudget(ledger.OpFund, key, "fund "+key, 1000))
		request := coupon.Request{Budget: budgetID(key), Text: key, Kind: coupon.Shared, Terms: coupon.Terms{Uses: 10}}
		if _, _, err := b.Coupons.Create(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		id, err := b.Coupons.ID(t.Context(), "t1", key)
		if err != nil {
			t.Fatal(err)
		}
		ids[key] = id
	}
	return b, ids
}

func TestRetryOfAReserveComparesItsBudgetOnlyForTheSameCode(t *testing.T) {
	t.Parallel()
	b, codes := withTwoCodes(t)
	redeem := func(code string, budget ledger.BudgetID) ledger.Command {
		c := reserve("spring", "o", 100)
		c.CodeID, c.Budget = codes[code], budget
		return c
	}
	var omitted ledger.BudgetID
	b.Must(redeem("spring", omitted))
	for _, budget := range []ledger.BudgetID{omitted, budgetID("spring")} {
		if !b.Must(redeem("spring", budget)).Replayed {
			t.Errorf("a retry with the budget %q is not a replay", budget)
		}
	}
	for _, try := range []struct {
		code   string
		budget ledger.BudgetID
		want   string
	}{{"spring", budgetID("autumn"), "budget"}, {"autumn", omitted, "code"}, {"autumn", budgetID("autumn"), "code"}} {
		r := b.Refused(ledger.IdempotencyConflict, redeem(try.code, try.budget))
		if !slices.Equal(r.Fields, []string{try.want}) {
			t.Errorf("the code of %s with the budget %q differs in %v, want %s", try.code, try.budget, r.Fields, try.want)
		}
	}
}

func TestRetryOfAnUnfinishedCartComparesItsBudgets(t *testing.T) {
	t.Parallel()
	for budget, want := range map[ledger.BudgetID]ledger.Code{
		{}: "", budgetID("spring"): "", budgetID("autumn"): ledger.IdempotencyConflict,
	} {
		b, codes := withTwoCodes(t)
		hold := func(budget ledger.BudgetID) ledger.Command {
			benefit := ledger.CartBenefit{Key: "a", Budget: budget, Amount: 100, Currency: "BRL", CodeID: codes["spring"]}
			return ledger.Command{
				Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: "t1", Order: "o"}, TTL: time.Minute,
				Order: &ledger.OrderCommand{Revision: 1, Benefits: []ledger.CartBenefit{benefit}},
			}
		}
		if b.Must(hold(ledger.BudgetID{})).Order.Pending == nil {
			t.Fatal("a batch without a bucket completed the cart")
		}
		retry := b.Batch(ledger.BucketID{Budget: budgetID("spring")}, hold(budget))[0]
		if want != "" {
			wantCode(t, want, retry.Err)
		} else if retry.Err != nil {
			t.Errorf("a retry with the budget %q: %v", budget, retry.Err)
		}
		if held := b.Totals(budgetID("spring")).Reserved; held != 100 {
			t.Errorf("after a retry with the budget %q, %d are held, want 100", budget, held)
		}
	}
}
