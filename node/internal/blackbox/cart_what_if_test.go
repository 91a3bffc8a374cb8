package blackbox

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const week = 7 * 24 * time.Hour

// in returns a time from now, or nil for 0.
func (w helpDesk) in(d time.Duration) *timestamppb.Timestamp {
	if d == 0 {
		return nil
	}
	return timestamppb.New(w.store.Now().Add(d))
}

// schedule creates a campaign without funds.
func (w helpDesk) schedule(name string, d *cofferv1.Discount, startsIn, endsIn time.Duration) {
	w.Helper()
	w.check(w.client.CreateBudget(w.Context(), &cofferv1.CreateBudgetRequest{
		Budget: name, Currency: "BRL", Buckets: 1, Discount: d, StartTime: w.in(startsIn), EndTime: w.in(endsIn),
	}))
}

func taggedLine(tag string, price int64) *cofferv1.CartLine {
	return &cofferv1.CartLine{LineId: tag, PriceMinor: &price, Tags: []string{tag}}
}

func triedShoes(whatIf *cofferv1.WhatIf, codes ...string) *cofferv1.HoldCartRequest {
	return &cofferv1.HoldCartRequest{Currency: "BRL", Lines: []*cofferv1.CartLine{taggedLine("shoes", 12_000)}, Codes: codes, WhatIf: whatIf}
}

func (w helpDesk) price(m *cofferv1.HoldCartRequest) *cofferv1.HoldCartResponse {
	w.Helper()
	res, err := w.client.PriceCart(w.Context(), m)
	w.check(res, err)
	return res
}

// wantRemarks takes each remark after its campaign and a colon.
func (w helpDesk) wantRemarks(m *cofferv1.HoldCartRequest, due int64, want ...string) {
	w.Helper()
	res := w.price(m)

	var got []string
	for _, r := range res.GetRemarks() {
		got = append(got, r.GetCampaign()+": "+r.GetMessage())
	}
	if res.GetDueMinor() != due || !slices.Equal(got, want) {
		w.Errorf("%d are due, with\n%s\nwant %d, with\n%s", res.GetDueMinor(), strings.Join(got, "\n"), due, strings.Join(want, "\n"))
	}
}

func (w helpDesk) clockIn(d time.Duration) string {
	return w.store.Now().Add(d).UTC().Format(time.DateTime) + " UTC"
}

func TestFridaysSaleIsPricedBeforeFriday(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("SHOES", 100_000, &cofferv1.Discount{Percent: 20, Only: []string{"shoes"}, Automatic: true})
	w.launch("TIER", 100_000, &cofferv1.Discount{AmountMinor: 3000, MinimumMinor: 10_000, Automatic: true})
	w.schedule("FRIDAY", &cofferv1.Discount{Percent: 50, Automatic: true}, week, 0)

	products := []*cofferv1.CartLine{taggedLine("shoes", 12_000), taggedLine("coat", 15_000)}
	listed := w.price(&cofferv1.HoldCartRequest{Currency: "BRL", EachLine: true, Lines: products}).GetLines()
	if shoes, coat := listed[0].GetDiscountMinor(), listed[1].GetDiscountMinor(); shoes != 2400 || coat != 0 {
		t.Errorf("the products have %d and %d off, want 2400 and 0", shoes, coat)
	}

	const displaced = " did not apply, because it does not combine with the discount of campaign "
	w.wantRemarks(triedShoes(&cofferv1.WhatIf{}), 9000,
		"SHOES: SHOES"+displaced+"TIER.",
		"FRIDAY: FRIDAY did not apply, because it has not started; it starts at "+w.clockIn(week)+".")
	w.wantRemarks(triedShoes(&cofferv1.WhatIf{Time: w.in(week)}), 6000,
		"FRIDAY: FRIDAY is not funded, so a shopper would not get this discount.",
		"SHOES: SHOES"+displaced+"FRIDAY.",
		"TIER: TIER"+displaced+"FRIDAY.")
}

func TestDraftJoinsOrReplacesACampaign(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("SALE", 1500, &cofferv1.Discount{Percent: 10, Automatic: true})
	w.schedule("LATER", &cofferv1.Discount{Percent: 10}, week, 0)
	five, twenty := &cofferv1.Discount{Percent: 5}, &cofferv1.Discount{Percent: 20}

	w.wantRemarks(triedShoes(&cofferv1.WhatIf{Draft: five}), 10_800,
		": The draft did not apply, because it does not combine with the discount of campaign SALE.")
	w.wantRemarks(triedShoes(&cofferv1.WhatIf{Draft: five, Campaign: "SALE"}), 11_400)
	w.wantRemarks(triedShoes(&cofferv1.WhatIf{Draft: twenty, Campaign: "SALE"}), 9600,
		"SALE: SALE has only 15.00 BRL left, so a shopper would not get this discount.")
	w.wantRemarks(triedShoes(&cofferv1.WhatIf{Draft: twenty, Campaign: "LATER"}), 10_800,
		"LATER: LATER did not apply, because it has not started; it starts at "+w.clockIn(week)+".")
}

func TestWhatIfIgnoresLimitsAndFreezes(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.schedule("TEN", &cofferv1.Discount{Percent: 10}, 0, 0)
	w.fund("TEN", 100_000)
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "TEN", Code: "ONCE", Terms: &cofferv1.CodeTerms{UsesPerCustomer: 1}})
	w.offerCode(&cofferv1.CreateCodeRequest{Budget: "TEN", Code: "SOON", Terms: &cofferv1.CodeTerms{StartTime: w.in(week)}})
	w.check(w.client.FreezeBudget(t.Context(), &cofferv1.FreezeBudgetRequest{Budget: "TEN", IdempotencyKey: "freeze"}))

	w.wantRemarks(triedShoes(&cofferv1.WhatIf{}, "SOON", "ONCE"), 10_800,
		"TEN: The code SOON is not valid yet.", "TEN: TEN is frozen, so a shopper would not get this discount.")
}

func TestWhatIfRejectsWhatItCannotTry(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	draft := &cofferv1.WhatIf{Draft: &cofferv1.Discount{Percent: 5}}

	for field, change := range map[string]*cofferv1.HoldCartRequest{
		"order_id":            {OrderId: "o"},
		"customer":            {Customer: "ann"},
		"attributes.customer": {Attributes: map[string]string{"customer": "ann"}},
		"use_wallet":          {UseWallet: true},
		"each_line":           {EachLine: true},
		"currency":            {Currency: "brl"},
		"automatic":           {Automatic: new(false), WhatIf: draft},
		"what_if.time":        {WhatIf: &cofferv1.WhatIf{Time: w.in(-time.Second)}},
		"what_if.campaign":    {WhatIf: &cofferv1.WhatIf{Campaign: "SALE"}},
		"discount":            {WhatIf: &cofferv1.WhatIf{Draft: &cofferv1.Discount{}}},
	} {
		m := triedShoes(&cofferv1.WhatIf{})
		proto.Merge(m, change)

		_, err := w.client.PriceCart(t.Context(), m)
		if got := w.refused(err, ledger.InvalidArgument).GetField(); got != field {
			t.Errorf("the rejection names %s, want %s", got, field)
		}
	}
}

func TestWhatIfGivesThePricesOfItsTime(t *testing.T) {
	t.Parallel()
	const days, cartsEachDay = 6, 25
	w, random := newHelpDesk(t, storetest.New(t)), rand.New(rand.NewPCG(seeded.Seed(t), 0))

	// A period begins and ends on the days of the test, or is open.
	period := func() (startsIn, endsIn time.Duration) {
		start := random.IntN(4)
		end := (start + 1 + random.IntN(3)) * random.IntN(2)
		return time.Duration(start) * 24 * time.Hour, time.Duration(end) * 24 * time.Hour
	}

	var codes []string
	for i, d := range []*cofferv1.Discount{
		{Percent: 10},
		{Percent: 30, Only: []string{"shoes"}, Exclusive: true},
		{AmountMinor: 3000, MinimumMinor: 10_000},
		{Buy: 2, Get: 1, Except: []string{"hat"}},
		{GiftTags: []string{"mug"}, Get: 1, MinimumMinor: 7500},
		{FreeShipping: true, MinimumMinor: 5000, AfterDiscounts: true},
		{Percent: 5, Combines: true},
		{Percent: 40, MaxUnits: 1},
	} {
		for _, name := range []string{fmt.Sprint("SALE", i), fmt.Sprint("CODE", i)} {
			d.Automatic = strings.HasPrefix(name, "SALE")
			startsIn, endsIn := period()
			w.schedule(name, d, startsIn, endsIn)
			w.fund(name, 1<<30)

			if !d.Automatic {
				startsIn, endsIn = period()
				w.offerCode(&cofferv1.CreateCodeRequest{Budget: name, Code: name, Terms: &cofferv1.CodeTerms{StartTime: w.in(startsIn), EndTime: w.in(endsIn)}})
				codes = append(codes, name)
			}
		}
	}

	var carts []*cofferv1.HoldCartRequest
	var foreseen []*cofferv1.HoldCartResponse
	for i := range days * cartsEachDay {
		m := &cofferv1.HoldCartRequest{Currency: "BRL", Lines: []*cofferv1.CartLine{{LineId: "post", PriceMinor: new(int64(500)), Shipping: true}}}
		for _, n := range random.Perm(4)[random.IntN(4):] {
			l := taggedLine([]string{"shoes", "hat", "mug", "coat"}[n], random.Int64N(12_000))
			l.Quantity, l.TaxPercent = 1+random.Int64N(4), float64(random.IntN(3)*10)
			m.Lines = append(m.Lines, l)
		}
		for range random.IntN(6) {
			m.Codes = append(m.Codes, codes[random.IntN(len(codes))])
		}

		m.WhatIf = &cofferv1.WhatIf{Time: w.in(time.Duration(i/cartsEachDay) * 24 * time.Hour)}
		carts, foreseen = append(carts, m), append(foreseen, w.price(m))
	}

	coupons := 0
	for i, m := range carts {
		if i > 0 && i%cartsEachDay == 0 {
			w.store.Clock.Advance(24 * time.Hour)
		}

		m.WhatIf, m.Customer, foreseen[i].Remarks = nil, fmt.Sprint("c-", i), nil
		if got := w.price(m); !proto.Equal(got, foreseen[i]) {
			t.Fatalf("on day %d, the cart %v gets\n%v\nbut what_if has said\n%v", i/cartsEachDay, m, got, foreseen[i])
		}
		if slices.ContainsFunc(foreseen[i].GetApplied(), func(b *cofferv1.AppliedBenefit) bool { return b.CodeIndex != nil }) {
			coupons++
		}
	}
	t.Logf("%d of %d carts have used a code", coupons, len(carts))
}

func TestOrderAndWhatIfGiveTheSameReasons(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	sale := func(d *cofferv1.Discount) *cofferv1.Discount { d.Percent, d.Automatic = 10, true; return d }
	w.schedule("OLD", sale(&cofferv1.Discount{}), 0, time.Hour)
	w.schedule("OVER", sale(&cofferv1.Discount{}), 0, week)
	w.schedule("FRIDAY", sale(&cofferv1.Discount{}), 2*week, 0)
	w.launch("BIG", 100_000, sale(&cofferv1.Discount{MinimumMinor: 20_000}))
	w.launch("FIRST", 100_000, sale(&cofferv1.Discount{Requires: []string{"first-order"}}))
	w.launch("REST", 100_000, sale(&cofferv1.Discount{Except: []string{"hats", "shoes"}}))
	w.store.Clock.Advance(week + time.Hour)

	var remarks, rows []string
	for _, missed := range [][2]string{
		{"BIG", "the goods that it is for cost less than 200.00 BRL; only 120.00 BRL counted"},
		{"REST", "it excludes the line shoes, with the tag shoes"},
		{"FIRST", "the cart lacks the tag first-order"},
		{"OVER", "it ended at " + w.clockIn(-time.Hour)},
		{"FRIDAY", "it has not started; it starts at " + w.clockIn(week-time.Hour)},
	} {
		sentence := missed[0] + " did not apply, because " + missed[1]
		remarks, rows = append(remarks, missed[0]+": "+sentence+"."), append(rows, "0 "+sentence)
	}
	w.wantRemarks(triedShoes(&cofferv1.WhatIf{}), 12_000, remarks...)

	cart := triedShoes(nil)
	cart.OrderId = "o"
	w.hold(cart, 12_000)
	w.wantRows(w.client, "o", rows...)

	found, err := w.client.FindReservations(t.Context(), &cofferv1.FindReservationsRequest{Id: "o"})
	if err != nil || len(found.GetRefusedOrderIds()) > 0 {
		t.Errorf("a search finds %v (%v), want no refused order", found, err)
	}
}

func TestOrderForgetsWhatItHasGotSince(t *testing.T) {
	t.Parallel()
	w := newHelpDesk(t, storetest.New(t))
	w.launch("BIG", 100_000, &cofferv1.Discount{Percent: 10, MinimumMinor: 20_000, Automatic: true})
	w.launch("TEN", 100_000, &cofferv1.Discount{AmountMinor: 1000, MinimumMinor: 20_000, Combines: true})
	const why = "the goods that it is for cost less than 200.00 BRL; only 100.00 BRL counted"

	small, large := shoesAndSocks("o", "ann", "TEN"), shoesAndSocks("o", "ann", "TEN")
	large.Lines = append(large.Lines, taggedLine("coat", 10_000))

	for i, times := range []string{"", "; 2 times"} {
		w.store.Clock.Advance(time.Second)
		w.hold(small, 10_500, cofferv1.RefusalReason_REFUSAL_REASON_BELOW_MINIMUM)
		w.wantRows(w.client, "o", "0 BIG did not apply, because "+why, fmt.Sprint(i+1, " code TEN of campaign TEN was refused: ", why, times))

		w.store.Clock.Advance(time.Second)
		w.hold(large, 17_500)
		w.wantRows(w.client, "o")
	}
}
