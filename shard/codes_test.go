package shard

import (
	"errors"
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
)

// A plain reserve takes two round trips. Only a code that must first reveal its budget takes a third.
func TestTripsOfACode(t *testing.T) {
	withAndWithoutLimits(t, func(t *testing.T, n farNode, id ledger.BudgetID) {
		create := func(text string, kind coupon.Kind) string {
			req := coupon.Request{Budget: id, Text: text, Kind: kind, Terms: coupon.Terms{Uses: 1000, PerCustomer: 1}}
			if _, _, err := n.store.Coupons.Create(t.Context(), req); err != nil {
				t.Fatal(err)
			}
			return text
		}
		order := 0
		redeem := func(code string, budget ledger.BudgetID) ledger.Command {
			order++
			c := reserveFor(budget, order, order)
			c.Code = code
			return c
		}
		var implied ledger.BudgetID
		shared := create("SAVE20", coupon.Shared)
		n.must(redeem(shared, id)) // reads the definitions, and gives the bucket its share of the uses
		for i := range 5 {
			n.wantTrips(2, redeem(shared, id))
			n.wantTrips(2, redeem(shared, implied))
			n.wantTrips(2, redeem(create(fmt.Sprint("NAMED-", i), coupon.Unique), id))
			n.wantTrips(3, redeem(create(fmt.Sprint("IMPLIED-", i), coupon.Unique), implied))
		}
		n.wantTrips(2, ledger.Command{Op: ledger.OpCommit, Key: orderKey(2), Budget: id})
		n.wantTrips(2, ledger.Command{Op: ledger.OpRelease, Key: orderKey(4), Budget: id})
		var err error
		if got := trips(func() { _, err = n.Do(t.Context(), redeem("WRONG", id)) }); got != 2 || !errors.Is(err, ledger.RefuseCode("")) {
			t.Errorf("a wrong code took %v round trips: %v", got, err)
		}
		n.store.Audit()
	})
}
