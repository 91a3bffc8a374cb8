package simulation

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Fake time has no processor to saturate. So the store is made so slow that the gate's window cannot open, which leaves
// the node a few dozen carts a second.
func TestFloodOfAWholeNode(t *testing.T) {
	const shoppers, perSecond, funds, discount = 2400, 120, 1_000_000, 100

	withBackup(t, 0, nil, func(a *agent) {
		s := newSolo(a)
		campaign := s.ownBudget("sale", funds, &cofferv1.CreateBudgetRequest{})
		must(a, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: campaign, Code: "FLASH", Terms: &cofferv1.CodeTerms{Payload: `{"percent":10}`}})

		ended := map[string]int64{}
		shop := func(a *agent, id string) string {
			cart := &cofferv1.HoldCartRequest{
				OrderId: id, Currency: currency, Codes: []string{"FLASH"}, Lines: []*cofferv1.CartLine{{LineId: "coat", PriceMinor: new(int64(10 * discount))}},
			}
			page, err := attempt(a, (*api).HoldCart, cart)

			e, failed := errors.AsType[*client.Error](err)
			switch {
			case !failed:
				must(a, (*api).CommitOrder, paymentOf(page))
				return "paid"
			case e.Reason() != ledger.Overloaded || e.Unknown:
				return "unknown"
			case e.Attempts == 0:
				return "throttled"
			default:
				return "refused"
			}
		}

		a.site.current().SetRoundTrip(350 * time.Millisecond)
		left := 0
		for i := range shoppers {
			a.fork(func(a *agent) {
				ended[shop(a, fmt.Sprint("flood-", i))]++
				left++
			})
			a.sleep(time.Second / perSecond)
		}
		a.until("all shoppers", func() bool { return left == shoppers })
		a.site.current().SetRoundTrip(0)

		for _, how := range []string{"paid", "refused", "throttled"} {
			if ended[how] < 100 {
				a.fail(s.id, "too few shoppers were %s: %v", how, ended)
			}
		}

		// A refused cart has held nothing, so only a cart without an answer may still hold its discount.
		b := s.balances(campaign)
		if got, want := b.GetCommittedMinor(), ended["paid"]*discount; got != want {
			a.fail(s.id, "the campaign has spent %d, want %d", got, want)
		}
		if got, most := b.GetReservedMinor(), ended["unknown"]*discount; got > most {
			a.fail(s.id, "the campaign holds %d, want at most %d", got, most)
		}

		a.sleep(10 * time.Second)
		if got := shop(a, "afterwards"); got != "paid" {
			a.fail(s.id, "a shopper after the flood is %s, want paid", got)
		}
	})
}
