//go:build unix

package server

import (
	"fmt"
	"net/http/httptest"
	"syscall"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/shard"
)

// seasons has the discount of the nth of 25 automatic campaigns, for carts whose lines have 25 categories and 7 brands.
var seasons = []struct {
	name  string
	terms func(n int) *cofferv1.Discount
}{
	{"none", nil},
	{"categories", func(n int) *cofferv1.Discount {
		return &cofferv1.Discount{Percent: float64(5 + n), Only: []string{fmt.Sprint("category-", n)}, Except: []string{"new"}}
	}},
	{"sitewide", func(n int) *cofferv1.Discount {
		return &cofferv1.Discount{Percent: float64(5 + n), Except: []string{"new", fmt.Sprint("brand-", n)}}
	}},
	{"mixed", mixedSeason},
	{"combining", func(int) *cofferv1.Discount { return &cofferv1.Discount{Percent: 1, Combines: true} }},
}

func mixedSeason(n int) *cofferv1.Discount {
	category, brand := []string{fmt.Sprint("category-", n)}, []string{fmt.Sprint("brand-", n%7)}

	switch n % 5 {
	case 0:
		return &cofferv1.Discount{Percent: float64(10 + n), Only: category}
	case 1:
		return &cofferv1.Discount{Buy: 2, Get: 1, Only: brand}
	case 2:
		return &cofferv1.Discount{AmountMinor: 1000, MinimumMinor: 10_000, Tiers: []*cofferv1.DiscountTier{{MinimumMinor: 9_000_000, AmountMinor: 3_000_000}}}
	case 3:
		return &cofferv1.Discount{Get: 1, GiftTags: category, Only: brand}
	default:
		return &cofferv1.Discount{AmountMinor: 500, PerUnit: true, Only: brand, FreeShipping: true}
	}
}

// BenchmarkLargeCart reports the CPU time of a cart of 200 tagged lines, in its client and its server.
func BenchmarkLargeCart(b *testing.B) {
	for _, season := range seasons {
		for _, call := range []string{"PriceCart", "HoldCart"} {
			b.Run(call+"/"+season.name, func(b *testing.B) {
				c := shopWith(b, season.terms)
				send := c.PriceCart
				if call == "HoldCart" {
					send = c.HoldCart
				}

				began, applied := cpuTime(b), 0
				for n := 0; b.Loop(); n++ {
					res, err := send(b.Context(), largeCart(n))
					if err != nil {
						b.Fatal(err)
					}
					applied = len(res.GetApplied())
				}
				b.ReportMetric(float64((cpuTime(b)-began).Microseconds())/float64(b.N), "cpu-µs/op")
				b.ReportMetric(float64(applied), "applied")
			})
		}
	}
}

func largeCart(n int) *cofferv1.HoldCartRequest {
	cart := &cofferv1.HoldCartRequest{OrderId: fmt.Sprint("order-", n), Currency: saleCart(0).GetCurrency()}
	for i := range ledger.MaxQuoteLines {
		cart.Lines = append(cart.Lines, &cofferv1.CartLine{
			LineId: fmt.Sprint("line-", i), Quantity: int64(1 + i%3), PriceMinor: new(int64(1000 + 37*i)), TaxPercent: 19, Shipping: i == 0,
			Tags: []string{fmt.Sprint("Category-", i%25), fmt.Sprint("Brand-", i%7), fmt.Sprint("SKU-", i)},
		})
	}
	return cart
}

func shopWith(b *testing.B, terms func(n int) *cofferv1.Discount) *client.Client {
	st := storetest.New(b)
	for n := 0; terms != nil && n < ledger.MaxAutomatic; n++ {
		name := fmt.Sprint("sale-", n)
		st.Must(storetest.Create(name, 1, ledger.Policy{Discount: discount.Text(terms(n)), Automatic: true}))
		st.Must(storetest.OnBudget(ledger.OpFund, name, name, 1<<45))
	}

	exec, err := shard.New(shard.DefaultConfig(), st.Store)
	if err != nil {
		b.Fatal(err)
	}
	deps := BareDeps(st.Store, exec)
	deps.Shard = exec
	s, err := NewServer(DefaultConfig(), deps)
	if err != nil {
		b.Fatal(err)
	}

	hs := httptest.NewServer(s)
	b.Cleanup(hs.Close)
	c := client.New(hs.URL, client.WithTenant(storetest.Budget("sale").Tenant))
	b.Cleanup(func() { c.Close() })
	return c
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
