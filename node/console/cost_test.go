package console_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// addCampaign funds the campaign number i with 100.00. If it sells, it pays 1.00 of an order of 20.00.
func addCampaign(o *office, i int, sells bool) {
	o.Helper()
	name := fmt.Sprintf("C%05d", i)
	o.Must(storetest.Create(name, 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, name, name, 10_000))
	if !sells {
		return
	}

	o.do("",
		fmt.Sprintf(`ReservationService/HoldOrder {"order_id":%q,"revision":1,"currency":"BRL","ttl":"900s",`+
			`"lines":[{"line_id":"l","quantity":1,"price_minor":2000}],"benefits":[{"benefit_key":"a","budget":%[1]q,"amount_minor":100}]}`, name),
		fmt.Sprintf(`ReservationService/CommitOrder {"order_id":%q,"revision":1,"payment_id":%[1]q,"amount_minor":1900,"paid":true}`, name))
}

type pageCost struct{ Reads, Rows int64 }

// campaignPageCosts returns the cost of each page of campaigns, some time after the campaigns were added. The campaign
// C00007 has sold in any case, and so has one other today.
func campaignPageCosts(t *testing.T, campaigns int, allSell bool, age time.Duration) map[string]pageCost {
	w := newWorld(t)
	counter := kvtest.Counting(w.Engine)
	w.Store = w.OpenPeer(counter, store.Options{})
	o := &office{world: w, mux: w.node(t)}
	b := newBrowser(t, serve(t, o.mux))

	for i := range campaigns {
		addCampaign(o, i, allSell || i == 7)
	}
	w.Clock.Advance(age)
	addCampaign(o, campaigns, true)
	w.catchUp()

	ordersIn30Days := "1<"
	if age == 0 {
		ordersIn30Days = "2<"
	}

	costs := map[string]pageCost{}
	for path, figures := range map[string][]string{
		"":                 {figure("Orders in 30 days", ordersIn30Days)},
		"budgets":          {">20.00 <"},
		"budget?id=C00007": {figure("Orders", "1<"), figure("Gross sales", "20.00"), figure("Cost", "1.00")},
	} {
		b.open(path).figures().has(t, figures...) // this also fills what a node remembers

		before := counter.Counts()
		b.open(path)
		used := counter.Counts().Sub(before)
		costs[path] = pageCost{used.Reads(), used.RowsRead}
	}
	return costs
}

func TestPagesDoNotReadOtherCampaigns(t *testing.T) {
	t.Parallel()
	const few, many, longAgo = 300, 600, 100 * 24 * time.Hour

	for name, c := range map[string]struct {
		allSell bool
		age     time.Duration
	}{
		"funded today":    {false, 0},
		"funded long ago": {false, longAgo},
		"sold long ago":   {true, longAgo},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			small := campaignPageCosts(t, few, c.allSell, c.age)
			large := campaignPageCosts(t, many, c.allSell, c.age)

			for path, want := range small {
				if got := large[path]; got != want {
					t.Errorf("/%s costs %+v with %d campaigns, and %+v with %d", path, want, few, got, many)
				}
			}
		})
	}
}
