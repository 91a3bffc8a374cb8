package ledger

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"
)

// Once every charge is refunded, each grant and the general balance have what they were given, whichever repaid debt.
func TestRefundingEverythingRestoresEveryGrant(t *testing.T) {
	for seed := range uint64(300) {
		p, d := newTestWallet(t), draws(seed)
		p.budget.Policy.Overdraft = 40
		given := map[string]int64{}
		for step := range 30 {
			id, amount := fmt.Sprint(step), int64(1+d.n(20))
			switch d.n(8) {
			case 0:
				p.give(id, amount, 0, 0)
				given[""] += amount
			case 1, 2:
				p.give(id, amount, uint16(d.n(3)), time.Hour)
				given[id] = amount
			case 3, 4:
				p.job(OpRefund, fmt.Sprint(d.n(step+1)), 0)
			default:
				p.job(OpCharge, id, amount)
			}
		}
		for _, id := range slices.Sorted(maps.Keys(p.jobs)) {
			p.job(OpRefund, id, 0)
		}
		given[""] -= p.bucket.unrestricted()
		for _, g := range p.bucket.Grants {
			given[g.Key] -= g.Amount
		}
		for grant, missing := range given {
			if missing != 0 {
				t.Fatalf("seed %d: grant %q lacks %d", seed, grant, missing)
			}
		}
	}
}
