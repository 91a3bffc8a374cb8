package server

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/shard"
)

// viewedShop is a server that is called without a connection, so that a measurement includes no client.
type viewedShop struct {
	testing.TB
	server *Server
}

func newViewedShop(tb testing.TB) viewedShop {
	st := storetest.New(tb)
	exec, err := shard.New(shard.DefaultConfig(), st.Store)
	if err != nil {
		tb.Fatal(err)
	}

	deps := BareDeps(st.Store, exec)
	deps.Shard, deps.Registerer = exec, prometheus.NewRegistry()
	s, err := NewServer(DefaultConfig(), deps)
	if err != nil {
		tb.Fatal(err)
	}
	return viewedShop{tb, s}
}

// repeatable returns a function that makes a call in "json" or "proto". Its result is valid until the next call.
func (s viewedShop) repeatable(procedure, encoding string, m proto.Message) func() []byte {
	marshal := proto.Marshal
	if encoding == "json" {
		marshal = protojson.MarshalOptions{UseProtoNames: true}.Marshal
	}
	request, err := marshal(m)
	if err != nil {
		s.Fatal(err)
	}

	body, w := bytes.NewReader(nil), httptest.NewRecorder()
	r := httptest.NewRequestWithContext(s.Context(), http.MethodPost, procedure, io.NopCloser(body))
	r.Header.Set("Content-Type", "application/"+encoding)
	r.ContentLength = int64(len(request))

	return func() []byte {
		body.Reset(request)
		w.Body.Reset()
		clear(w.Header())

		if s.server.ServeHTTP(w, r); w.Code != http.StatusOK {
			s.Fatalf("%s: %d %.300s", procedure, w.Code, w.Body)
		}
		return w.Body.Bytes()
	}
}

func (s viewedShop) call(procedure string, m proto.Message) []byte {
	return s.repeatable(procedure, "json", m)()
}

func (s viewedShop) addCampaign(name string, terms *cofferv1.Discount) {
	s.call(cofferv1connect.BudgetServiceCreateBudgetProcedure, &cofferv1.CreateBudgetRequest{Budget: name, Currency: "USD", Discount: terms})
	s.call(cofferv1connect.BudgetServiceFundBudgetProcedure, &cofferv1.FundBudgetRequest{Budget: name, Currency: "USD", AmountMinor: 1 << 45, IdempotencyKey: name})
}

// expectView fails unless a cart gets these numbers of benefits and near misses.
func (s viewedShop) expectView(cart *cofferv1.HoldCartRequest, applied, nearMisses int) {
	var res cofferv1.HoldCartResponse
	if err := protojson.Unmarshal(s.call(cofferv1connect.ReservationServicePriceCartProcedure, cart), &res); err != nil {
		s.Fatal(err)
	}
	if len(res.GetApplied()) != applied || len(res.GetNearMisses()) != nearMisses {
		s.Fatalf("the cart gets %v and misses %v, want %d and %d", res.GetApplied(), res.GetNearMisses(), applied, nearMisses)
	}
}

// ordinaryCart returns three taxed lines that get a sale, a shared code and store credit.
func (s viewedShop) ordinaryCart() *cofferv1.HoldCartRequest {
	s.addCampaign("shoe-sale", &cofferv1.Discount{Percent: 20, Only: []string{"shoes"}, Automatic: true})
	s.addCampaign("welcome", &cofferv1.Discount{Percent: 10})
	s.call(cofferv1connect.CouponServiceCreateCodeProcedure, &cofferv1.CreateCodeRequest{Budget: "welcome", Code: "TENTH", Kind: cofferv1.CodeKind_CODE_KIND_SHARED})
	s.call(cofferv1connect.CreditServiceCreateWalletProcedure, &cofferv1.CreateWalletRequest{Wallet: "ann", Currency: "USD"})
	s.call(cofferv1connect.CreditServiceGrantProcedure, &cofferv1.GrantRequest{Wallet: "ann", Currency: "USD", AmountMinor: 3000, IdempotencyKey: "first"})

	cart := &cofferv1.HoldCartRequest{
		OrderId: "0b5f6c1e-8d0a-4c57-9f43-6a2e1d7b9c30", Currency: "USD", Customer: "ann", Address: "10.0.0.1", Codes: []string{"TENTH"}, UseWallet: true,
		Lines: []*cofferv1.CartLine{
			{LineId: "shoes", PriceMinor: new(int64(10_000)), TaxPercent: 8.25, Tags: []string{"shoes"}},
			{LineId: "hat", PriceMinor: new(int64(4000)), TaxPercent: 8.25},
			{LineId: "socks", Quantity: 3, PriceMinor: new(int64(5999)), TaxPercent: 8.25},
		},
	}
	s.expectView(cart, 3, 0)
	return cart
}

// taxedCart returns the largest cart. Its lines have 25 categories and 7 brands.
func taxedCart() *cofferv1.HoldCartRequest {
	cart := &cofferv1.HoldCartRequest{OrderId: "o", Currency: "USD"}
	for i := range ledger.MaxQuoteLines {
		cart.Lines = append(cart.Lines, &cofferv1.CartLine{
			LineId: fmt.Sprint("line-", i), Quantity: int64(1 + i%3), PriceMinor: new(int64(1000 + 37*i)), TaxPercent: 19, Shipping: i == 0,
			Tags: []string{fmt.Sprint("Category-", i%25), fmt.Sprint("Brand-", i%7), fmt.Sprint("SKU-", i)},
		})
	}
	return cart
}

// addSeason adds 25 automatic campaigns of five kinds. taxedCart misses the higher tiers of five of them.
func (s viewedShop) addSeason() {
	for n := range int64(ledger.MaxAutomatic) {
		category, brand := []string{fmt.Sprint("category-", n)}, []string{fmt.Sprint("brand-", n%7)}
		higher := &cofferv1.DiscountTier{MinimumMinor: 9_000_000 + 10_000*n, AmountMinor: 3_000_000 + 1000*n}

		terms := []*cofferv1.Discount{
			{Percent: float64(10 + n), Only: category},
			{Buy: 2, Get: 1, Only: brand},
			{AmountMinor: 1000, MinimumMinor: 10_000, Tiers: []*cofferv1.DiscountTier{higher}},
			{Get: 1, GiftTags: category, Only: brand},
			{AmountMinor: 500, PerUnit: true, Only: brand, FreeShipping: true},
		}[n%5]
		terms.Automatic = true
		s.addCampaign(fmt.Sprint("sale-", n), terms)
	}
}
