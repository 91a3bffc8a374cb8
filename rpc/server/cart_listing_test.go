//go:build unix

package server

import (
	"fmt"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// listedProducts is the size of a page of products.
const listedProducts = 48

func TestListingTriesItsSaleOnce(t *testing.T) {
	s := newStorefront(t, 0)
	s.st.Must(storetest.Create("sale", 1, ledger.Policy{Discount: `{"percent":10}`, Automatic: true}), storetest.OnBudget(ledger.OpFund, "sale", "sale", 1<<45))

	list := func() *cofferv1.HoldCartResponse {
		res, err := s.PriceCart(s.ctx, &cofferv1.HoldCartRequest{Currency: "BRL", Lines: largeCart().GetLines()[1 : 1+listedProducts], EachLine: true})
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	list() // the node learns the campaigns

	before := s.engine.Counts()
	last := list().GetLines()[listedProducts-1]
	if got := s.engine.Counts().Sub(before); got.Begins != 1 || got.Writes() != 0 {
		t.Errorf("a listing costs %+v, want one transaction without writes", got)
	}
	if last.GetDiscountMinor() != 277 || fmt.Sprint(last.GetLabels()) != "[sale]" {
		t.Errorf("the product of 27.76 is listed as %v, want 2.77 off by the sale", last)
	}
}

func TestListingRejectsWhatACartWould(t *testing.T) {
	s := newStorefront(t, 0)
	shoes := largeCart().GetLines()[1]

	for field, m := range map[string]*cofferv1.HoldCartRequest{
		"currency":         {Currency: "brl", Lines: []*cofferv1.CartLine{shoes}, EachLine: true},
		"lines[1].line_id": {Currency: "BRL", Lines: []*cofferv1.CartLine{shoes, shoes}, EachLine: true},
	} {
		_, err := s.PriceCart(s.ctx, m)
		if r := storetest.WantCode(t, ledger.InvalidArgument, err); r.Field != field {
			t.Errorf("the rejection is %v, want one of %s", r, field)
		}
	}

	_, err := s.HoldCart(s.ctx, &cofferv1.HoldCartRequest{OrderId: "o", Currency: "BRL", Lines: []*cofferv1.CartLine{shoes}, EachLine: true})
	if r := storetest.WantCode(t, ledger.InvalidArgument, err); r.Field != "each_line" {
		t.Errorf("the hold is rejected with %v, want that it names each_line", r)
	}
}

// BenchmarkListing reports the CPU time of a page of products, in one call and in a call for each product.
func BenchmarkListing(b *testing.B) {
	products := largeCart().GetLines()[1 : 1+listedProducts]
	bodyOf := func(lines []*cofferv1.CartLine) []byte {
		body, _ := protojson.Marshal(&cofferv1.HoldCartRequest{Currency: largeCart().GetCurrency(), Lines: lines, EachLine: len(lines) > 1})
		return body
	}

	pages := map[string][][]byte{"each_line": {bodyOf(products)}}
	for i := range products {
		pages["calls"] = append(pages["calls"], bodyOf(products[i:i+1]))
	}

	for _, season := range seasons {
		for _, way := range []string{"calls", "each_line"} {
			b.Run(season.name+"/"+way, func(b *testing.B) {
				url := shopWith(b, season.terms) + "/coffer.v1.ReservationService/PriceCart"

				began := cpuTime(b)
				for b.Loop() {
					for _, body := range pages[way] {
						postCart(b, url, "application/json", body)
					}
				}
				b.ReportMetric(float64((cpuTime(b)-began).Microseconds())/float64(b.N), "cpu-µs/op")
			})
		}
	}
}
