package simulation

import (
	"fmt"
	"testing"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// In a crowd, batches wait for each other and views may be stale. The sale still goes to exactly as many shoppers as its
// funds allow, also if the node crashes in the middle.
func TestCrowdSellsOutAcrossACrash(t *testing.T) {
	const shoppers, perSecond, discount, discounts = 800, 80, 100, 700

	withBackup(t, 0, nil, func(a *agent) {
		s := newSolo(a)
		campaign := s.ownBudget("sale", discounts*discount, &cofferv1.CreateBudgetRequest{})
		must(a, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: campaign, Code: "CROWD", Terms: &cofferv1.CodeTerms{Payload: `{"percent":10}`}})

		var left, received int64
		shop := func(a *agent, id string) {
			cart := &cofferv1.HoldCartRequest{
				OrderId: id, Currency: currency, Codes: []string{"CROWD"}, Lines: []*cofferv1.CartLine{{LineId: "coat", PriceMinor: new(int64(10 * discount))}},
			}
			must(a, (*api).PriceCart, cart)
			page := must(a, (*api).HoldCart, cart)

			a.sleep(time.Second)
			must(a, (*api).CommitOrder, paymentOf(page))
			received += 10*discount - page.GetDueMinor()
			left++
		}
		arrive := func(first, last int) {
			for i := first; i < last; i++ {
				a.fork(func(a *agent) { shop(a, fmt.Sprint("crowd-", i)) })
				a.sleep(time.Second/perSecond + 37*time.Microsecond) // so that payments fall between holds
			}
		}

		node := a.site.current()
		node.SetRoundTrip(time.Millisecond)
		arrive(0, 6*perSecond)

		commits := node.Measure(func() { arrive(6*perSecond, 7*perSecond) }).Commits
		if commits > perSecond {
			a.fail(s.id, "%d holds and as many payments take %d commits, so they are no crowd", perSecond, commits)
		}

		node.crash()
		a.site.boot()
		arrive(7*perSecond, shoppers)
		a.until("all shoppers", func() bool { return left == shoppers })

		b := s.balances(campaign)
		if b.GetCommittedMinor() != discounts*discount || received != discounts*discount || b.GetReservedMinor() != 0 {
			a.fail(s.id, "the shoppers have received %d, and the campaign has %v; want %d spent", received, b, discounts*discount)
		}
	})
}
