//go:build unix

package server

import (
	"testing"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

// BenchmarkView reports the CPU time of a PriceCart from the HTTP handler on, with that of the garbage collector.
func BenchmarkView(b *testing.B) {
	carts := []struct {
		name    string
		prepare func(viewedShop) *cofferv1.HoldCartRequest
	}{
		{"ordinary", viewedShop.ordinaryCart},
		{"200-lines", func(viewedShop) *cofferv1.HoldCartRequest { return taxedCart() }},
		{"200-lines-25-campaigns", func(s viewedShop) *cofferv1.HoldCartRequest {
			s.addSeason()
			s.expectView(taxedCart(), 16, 5)
			return taxedCart()
		}},
	}

	for _, encoding := range []string{"json", "proto"} {
		for _, cart := range carts {
			b.Run(encoding+"/"+cart.name, func(b *testing.B) {
				s := newViewedShop(b)
				view := s.repeatable(cofferv1connect.ReservationServicePriceCartProcedure, encoding, cart.prepare(s))

				b.ReportAllocs()
				began := cpuTime(b)
				for b.Loop() {
					view()
				}
				b.ReportMetric(float64((cpuTime(b)-began).Nanoseconds())/1000/float64(b.N), "cpu-µs/op")
			})
		}
	}
}
