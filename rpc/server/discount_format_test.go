package server

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

func TestNewTermsOfADiscountAwaitTheRaise(t *testing.T) {
	t.Parallel()
	st := storetest.NewAtFormat(t, schema.OldestFormat)

	// A tag is no term, whatever it looks like.
	old := &cofferv1.Discount{Percent: 10, Only: []string{"exclusive", `"funders":`}}
	st.Must(storetest.Create("old", 1, ledger.Policy{Discount: discount.Text(old)}))

	var waiting []ledger.Command
	for i, d := range []*cofferv1.Discount{
		{Percent: 10, MinimumUnits: 6},
		{Percent: 10, Tiers: []*cofferv1.DiscountTier{{MinimumUnits: 12, Percent: 20}}},
		{Percent: 10, MaxUnits: 1},
		{PriceMinor: 800},
		{Percent: 10, AfterDiscounts: true},
		{Percent: 10, Exclusive: true},
		{Percent: 10, Funders: []*cofferv1.QuoteFunder{{FunderId: "brand", Weight: 1}}},
	} {
		policy := ledger.Policy{Discount: discount.Text(d)}
		update := ledger.Command{Op: ledger.OpUpdate, Budget: storetest.Budget("old"), ID: fmt.Sprint("update-", i), Changes: ledger.ChangeDiscount, Policy: policy}
		waiting = append(waiting, storetest.Create(fmt.Sprint("new-", i), 1, policy), update)
	}

	for _, c := range waiting {
		st.Refused(ledger.UpgradeRequired, c)
	}
	st.RaiseFormat()
	st.Must(waiting...)
}
