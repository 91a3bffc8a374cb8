package pricing

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// viewed is a cart with what a node remembers for it.
type viewed struct {
	request *cofferv1.HoldCartRequest
	offers  []Offer
	code    *Checked
}

// view makes the calls of one PriceCart.
func (v viewed) view(t tester) *cofferv1.HoldCartResponse {
	c := newCart(t, v.request)
	funds := map[string]int64{}
	for _, o := range v.offers {
		c.AddAutomatic(o)
	}
	if v.code != nil {
		c.Assume(*v.code)
		c.AddWallet("ann", currency, 3000)
	}

	p := c.Price()
	for _, campaign := range p.NearCampaigns() {
		funds[campaign] = maxPrice
	}

	res := p.Response(&cofferv1.Order{})
	res.NearMisses = p.NearMisses(funds)
	return res
}

// ordinaryView has three taxed lines, a sale, a shared code and store credit.
func ordinaryView() viewed {
	all := lines{tagged(taxed(goods("shoes", 10_000), 8.25), "shoes"), taxed(goods("hat", 4000), 8.25), taxed(goods("socks", 5999), 8.25)}
	return viewed{
		request: &cofferv1.HoldCartRequest{OrderId: "o", Currency: currency, Customer: "ann", Codes: []string{"TENTH"}, Lines: all},
		offers:  []Offer{{Campaign: "SALE", Terms: &terms{Percent: 20, Only: []string{"shoes"}}}},
		code:    new(couponOf("TEN", `{"percent":10}`).checked(currency).Parsed()),
	}
}

// largestView has the most lines, of 25 categories and 7 brands.
func largestView() viewed {
	m := &cofferv1.HoldCartRequest{OrderId: "o", Currency: currency, Lines: lines{taxed(shipping("post", 1000), 19)}}
	for i := int64(1); i < ledger.MaxQuoteLines; i++ {
		l := units(taxed(goods(fmt.Sprint("line-", i), 1000+37*i), 19), 1+i%3)
		m.Lines = append(m.Lines, tagged(l, fmt.Sprint("Category-", i%25), fmt.Sprint("Brand-", i%7), fmt.Sprint("SKU-", i)))
	}
	return viewed{request: m}
}

// inSeason adds the most automatic campaigns. The largest cart misses the higher tiers of five.
func (v viewed) inSeason() viewed {
	for n := range int64(ledger.MaxAutomatic) {
		category, brand := []string{fmt.Sprint("category-", n)}, []string{fmt.Sprint("brand-", n%7)}
		kinds := []*terms{
			{Percent: float64(10 + n), Only: category},
			{Buy: 2, Get: 1, Only: brand},
			{AmountMinor: 1000, MinimumMinor: 10_000, Tiers: []*tier{{MinimumMinor: 9_000_000 + 10_000*n, AmountMinor: 3_000_000 + 1000*n}}},
			{Get: 1, GiftTags: category, Only: brand},
			{AmountMinor: 500, PerUnit: true, Only: brand, FreeShipping: true},
		}
		v.offers = append(v.offers, Offer{Campaign: fmt.Sprint("sale-", n), Terms: kinds[n%5]})
	}
	return v
}

// The limits are a little above today's counts, so that a change which raises them is made on purpose.
func TestAllocations(t *testing.T) {
	if invariant.Enabled {
		t.Skip("the race detector changes allocations")
	}

	for _, c := range []struct {
		name string
		viewed
		applied, nearMisses int
		most                float64
	}{
		{"an ordinary cart", ordinaryView(), 3, 0, 73},
		{"the largest cart", largestView(), 0, 0, 19},
		{"the largest cart in a season", largestView().inSeason(), 16, 5, 1850},
	} {
		var res *cofferv1.HoldCartResponse
		if got := testing.AllocsPerRun(10, func() { res = c.view(t) }); got > c.most {
			t.Errorf("%s allocates %v times, want at most %v", c.name, got, c.most)
		}
		expect(t, "the benefits of "+c.name, len(res.GetApplied()), c.applied)
		expect(t, "the near misses of "+c.name, len(res.GetNearMisses()), c.nearMisses)
	}
}

func BenchmarkSeason(b *testing.B) {
	v := largestView().inSeason()
	b.ReportAllocs()
	for b.Loop() {
		v.view(b)
	}
}
