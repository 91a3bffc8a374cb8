//go:build unix

package server

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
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

// BenchmarkLargeCart reports the CPU time of a cart of 200 tagged lines, for a caller that does little more than send it.
func BenchmarkLargeCart(b *testing.B) {
	encodings := []struct {
		name    string
		marshal func(proto.Message) ([]byte, error)
	}{{"json", protojson.Marshal}, {"proto", proto.Marshal}}

	for _, encoding := range encodings {
		for _, call := range []string{"PriceCart", "HoldCart"} {
			for _, season := range seasons {
				b.Run(encoding.name+"/"+call+"/"+season.name, func(b *testing.B) {
					body, err := encoding.marshal(largeCart())
					if err != nil {
						b.Fatal(err)
					}
					sendCarts(b, shopWith(b, season.terms)+"/coffer.v1.ReservationService/"+call, "application/"+encoding.name, body)
				})
			}
		}
	}
}

// firstOrder is replaced by IDs of the same length.
const firstOrder = "order-00000000"

func sendCarts(b *testing.B, url, contentType string, body []byte) {
	began := cpuTime(b)
	for n := 0; b.Loop(); n++ {
		cart := bytes.Replace(body, []byte(firstOrder), fmt.Appendf(nil, "order-%08d", n), 1)
		answer := postCart(b, url, contentType, cart)

		if hasSales := bytes.Contains(answer, []byte("discount:sale-")); hasSales == strings.HasSuffix(b.Name(), "none") {
			b.Fatalf("the answer is %.300q", answer)
		}
	}
	b.ReportMetric(float64((cpuTime(b)-began).Microseconds())/float64(b.N), "cpu-µs/op")
}

// postCart returns the answer to a call that must succeed.
func postCart(b *testing.B, url, contentType string, cart []byte) []byte {
	req, _ := http.NewRequestWithContext(b.Context(), http.MethodPost, url, bytes.NewReader(cart))
	req.Header.Set("Content-Type", contentType)
	req.Header.Set("Coffer-Tenant", storetest.Budget("sale").Tenant)
	req.Header.Set("Accept-Encoding", "identity")

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		b.Fatal(err)
	}
	defer res.Body.Close()

	answer, _ := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		b.Fatalf("the answer is %s: %.300q", res.Status, answer)
	}
	return answer
}

func largeCart() *cofferv1.HoldCartRequest {
	cart := &cofferv1.HoldCartRequest{OrderId: firstOrder, Currency: saleCart(0).GetCurrency()}
	for i := range ledger.MaxQuoteLines {
		cart.Lines = append(cart.Lines, &cofferv1.CartLine{
			LineId: fmt.Sprint("line-", i), Quantity: int64(1 + i%3), PriceMinor: new(int64(1000 + 37*i)), TaxPercent: 19, Shipping: i == 0,
			Tags: []string{fmt.Sprint("Category-", i%25), fmt.Sprint("Brand-", i%7), fmt.Sprint("SKU-", i)},
		})
	}
	return cart
}

// shopWith returns the URL of a server whose tenant has 25 automatic campaigns, or none if terms is nil.
func shopWith(b *testing.B, terms func(n int) *cofferv1.Discount) string {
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
	return hs.URL
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
