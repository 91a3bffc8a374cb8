package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// pollOnce lets one interval pass, and every region poll the others.
func pollOnce(all ...*testRegion) {
	all[0].clock.Advance(5 * time.Second)
	for _, l := range all {
		l.poll()
	}
}

// buy holds an amount of SPRING for an order that is at home in l.
func (l *testRegion) buy(order string, amount int64) error {
	return lastError(l.client.Reserve(l.Context(), reserveFor("SPRING", order, amount, "home", l.name)))
}

func (l *testRegion) mustBuy(order string, amount int64) {
	l.Helper()
	if err := l.buy(order, amount); err != nil {
		l.Fatal(err)
	}
}

func (l *testRegion) available() int64 { return l.balances("SPRING").GetAvailableMinor() }

func (l *testRegion) offer(code string, terms *cofferv1.CodeTerms) {
	l.Helper()
	l.offerCode(&cofferv1.CreateCodeRequest{Budget: "SPRING", Code: code, Terms: terms})
}

// openDifferences returns the evidence of the open TERMS_DIFFER cases.
func (l *testRegion) openDifferences() (evidence []string) {
	l.Helper()
	for _, c := range l.casesOf(casefile.KindOf("TERMS_DIFFER")) {
		if c.GetCloseTime() == nil {
			evidence = append(evidence, c.GetEvidence())
		}
	}
	return evidence
}

func (l *testRegion) expectDifference(text string) {
	l.Helper()
	switch open := l.openDifferences(); {
	case text == "" && len(open) > 0:
		l.Errorf("region %s has the cases %q, want none", l.name, open)
	case text != "" && (len(open) != 1 || !strings.Contains(open[0], text)):
		l.Errorf("region %s has the cases %q, want one with %q", l.name, open, text)
	}
}

func TestForgottenTermOpensACase(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.offer("SAVE20", &cofferv1.CodeTerms{Uses: new(int64(20)), UsesPerCustomer: 1})
	us.offer("SAVE20", &cofferv1.CodeTerms{Uses: new(int64(0))})
	pollOnce(eu, us)
	eu.expectDifference("code SAVE20 differs between regions eu and us in uses per customer (1 and unlimited)")
	us.expectDifference("uses per customer (unlimited and 1)")

	cutOff(true, eu, us)
	pollOnce(eu, us)
	us.expectDifference("uses per customer")

	cutOff(false, eu, us)
	us.updateCode(&cofferv1.UpdateCodeRequest{Code: "SAVE20", UsesPerCustomer: new(int64(1))})
	pollOnce(eu, us)
	eu.expectDifference("")
	us.expectDifference("")

	us.mustRedeem("SAVE20", "first", "home", "us", "customer", "c")
	us.refused(us.redeem("SAVE20", "second", "home", "us", "customer", "c"), ledger.CodeRefused)
	us.audit()
}

func TestCodeWithoutUsesAdoptsUnlimited(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	none := &cofferv1.CodeTerms{Uses: new(int64(0))}

	eu.offer("AFTER", nil)
	us.offer("AFTER", none)
	us.mustRedeem("AFTER", "at once", "home", "us")

	us.offer("BEFORE", none)
	eu.offer("BEFORE", nil)
	pollOnce(eu, us)
	us.mustRedeem("BEFORE", "after a poll", "home", "us")

	us.offer("AFTER", none) // a script that runs again
	pollOnce(eu, us)
	us.expectDifference("")
	eu.expectDifference("")
	us.audit()
}

func TestCodeThatHadAMaximumStaysLimited(t *testing.T) {
	t.Parallel()
	all := openRegions(t, 900, "eu", "us", "ap")
	eu, us, ap := all[0], all[1], all[2]
	passes(all...)

	eu.offer("SAVE20", &cofferv1.CodeTerms{Uses: new(int64(1))})
	ap.offer("SAVE20", nil)
	us.offer("SAVE20", &cofferv1.CodeTerms{Uses: new(int64(0))})
	pollOnce(all...)
	us.refused(us.redeem("SAVE20", "o", "home", "us"), ledger.CodeRefused)
	us.expectDifference("uses (unlimited in only one)")
}

func TestUsesFollowTheShoppers(t *testing.T) {
	t.Parallel()
	all := openRegions(t, 1_000_000, "eu", "us")
	eu, us := all[0], all[1]
	eu.offer("SAVE20", &cofferv1.CodeTerms{Uses: new(int64(20))})
	us.offer("SAVE20", &cofferv1.CodeTerms{Uses: new(int64(0))})

	served := 0
	for i := range 60 {
		if i%2 == 0 {
			eu.mustBuy(fmt.Sprint("other-", i), 5000)
			pollOnce(eu, us)
		}
		if us.redeem("SAVE20", fmt.Sprint("o", i), "home", "us") == nil {
			served++
		}
	}
	if served != 20 {
		t.Errorf("%d of 60 shoppers got the code, want 20", served)
	}
	eu.audit()
	us.audit()
}

// A shop that checks a code first sends no order for one that is refused.
func TestRefusedCheckDrawsTheLastUse(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.offer("LAST", &cofferv1.CodeTerms{Uses: new(int64(1))})
	us.offer("LAST", &cofferv1.CodeTerms{Uses: new(int64(0))})
	check := &cofferv1.CheckCodeRequest{Code: "LAST", Attributes: map[string]string{"customer": "c", "home": "us"}}

	for _, want := range []bool{false, true} {
		pollOnce(eu, us)
		if res := answered(us.client.CheckCode(t.Context(), check))(us.world); res.GetValid() != want {
			t.Fatalf("the check is %v, want valid to be %v", res, want)
		}
	}
}

// idleInEurope returns regions with 150.00 left, of which us has less than 25.00 because only eu has spent.
func idleInEurope(t *testing.T) (eu, us *testRegion) {
	t.Helper()
	all := openRegions(t, 100_000, "eu", "us")
	eu, us = all[0], all[1]
	pollOnce(eu, us)

	for i := range 17 {
		eu.mustBuy(fmt.Sprint("early-", i), 5000)
		for range 2 {
			pollOnce(us, eu)
		}
	}
	if left := eu.available() + us.available(); left != 15000 {
		t.Fatalf("eu has %d and us %d", eu.available(), us.available())
	}
	if extra := us.available() - 1750; extra > 0 {
		answered(us.send("eu", extra, "down to 17.50"))(us.world)
		pollOnce(us, eu)
	}
	return eu, us
}

func TestRefusedOrderDrawsIdleFunds(t *testing.T) {
	t.Parallel()
	eu, us := idleInEurope(t)
	us.refused(us.buy("o", 2500), ledger.InsufficientBudget)

	// The funds arrive with the first poll, and stay until the shopper returns.
	for range 10 {
		pollOnce(eu, us)
		if us.available() < 2500 {
			t.Fatalf("us has %d, and eu %d", us.available(), eu.available())
		}
	}
	us.mustBuy("again", 2500)

	// All that is left can go to one order, although us has a floor and has been short.
	rest := eu.available() + us.available()
	pollOnce(eu, us)
	pollOnce(eu, us)
	for poll := 0; eu.buy(fmt.Sprint("large-", poll), rest) != nil; poll++ {
		if poll == 3 {
			t.Fatalf("eu has %d of %d after three polls", eu.available(), rest)
		}
		pollOnce(eu, us)
	}
	eu.audit()
	us.audit()
}

func TestRefusedCartDrawsFundsButAPreviewDoesNot(t *testing.T) {
	t.Parallel()
	eu, us := idleInEurope(t)
	cart := &cofferv1.HoldOrderRequest{
		OrderId: "o", Revision: 1, Currency: "BRL", Ttl: durationpb.New(time.Hour), Attributes: map[string]string{"home": "us"},
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "coupon", Budget: "SPRING", AmountMinor: 2500}}, TotalMinor: new(int64(10000)),
	}

	before := us.available()
	preview := &cofferv1.Command{Command: &cofferv1.Command_Reserve{Reserve: reserveFor("SPRING", "p", 2500, "home", "us")}}
	answered(us.client.Preview(t.Context(), &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Command{Command: preview}}))(us.world)
	pollOnce(eu, us)
	if got := us.available(); got != before {
		t.Errorf("a preview has changed the share from %d to %d", before, got)
	}

	us.refused(lastError(us.client.HoldOrder(t.Context(), cart)), ledger.InsufficientBudget)
	pollOnce(eu, us)
	cart.Revision++
	answered(us.client.HoldOrder(t.Context(), cart))(us.world)

	us.clock.Advance(region.DemandWindow + time.Second)
	us.poll()
	if rows := us.store.Rows(us.store.Keys.RefusedAmounts(ledger.ParseBudget("default", "SPRING")).All()); len(rows) != 0 {
		t.Errorf("%d refusals are still stored", len(rows))
	}
}

func TestRefusalCountsOnceAndOnlyIfPayable(t *testing.T) {
	t.Parallel()
	eu, us := idleInEurope(t)
	before := us.available()

	us.refused(us.buy("too large", 15001), ledger.InsufficientBudget)
	pollOnce(eu, us)
	if got := us.available(); got != before {
		t.Errorf("an order that nobody can pay for has changed the share from %d to %d", before, got)
	}

	for attempt := range uint32(16) {
		req := reserveFor("SPRING", "o", 2500, "home", "us")
		req.Attempt = attempt + 1
		us.refused(lastError(us.client.Reserve(t.Context(), req)), ledger.InsufficientBudget)
	}
	pollOnce(eu, us)
	if got := us.available(); got != 2500 {
		t.Errorf("sixteen attempts of one order have drawn the share to %d, want 2500", got)
	}
}

func TestSaleWithUnevenDemandSellsOut(t *testing.T) {
	long.Test(t)
	t.Parallel()
	const price = 2500
	for name, c := range map[string]struct{ funds, uses, limit, want int64 }{
		"funds": {funds: 100*price + 700, uses: 1000, limit: 1000, want: 100},
		"code":  {funds: 1000 * price, uses: 100, limit: 1000, want: 100},
		"limit": {funds: 1000 * price, uses: 1000, limit: 100, want: 100},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := openRegions(t, c.funds, "ap", "eu", "us") // ap starts with everything, and has no shoppers
			for i, l := range all {
				first := int64(1 - min(i, 1))
				l.limit(&cofferv1.Limit{Limit: "first", Max: new(c.limit * first)})
				l.offer("SALE", &cofferv1.CodeTerms{Uses: new(c.uses * first)})
			}

			sold := map[string]int64{}
			for i := range 200 {
				if i%10 == 0 {
					pollOnce(all...)
				}

				l := all[2]
				if i%10 == 9 {
					l = all[1]
				}
				req := withCode("SALE", fmt.Sprint("o", i), "home", l.name)
				req.AmountMinor = price
				if _, err := l.client.Reserve(t.Context(), req); err == nil {
					sold[l.name]++
				}
			}
			if sold["us"]+sold["eu"] != c.want || sold["eu"] < 5 {
				t.Errorf("sold %v, want %d in all", sold, c.want)
			}
			for _, l := range all {
				l.audit()
			}
		})
	}
}

func TestReturnedRegionLeavesTheTotalWhole(t *testing.T) {
	t.Parallel()
	eu, us := divided(t)
	eu.lose(us, 500)
	us.mustBuy("o", 300)

	cutOff(false, eu, us)
	for range 3 {
		pollOnce(us, eu)
		for _, l := range []*testRegion{eu, us} {
			if funded, shares, _ := l.all(); funded != 1000 {
				t.Errorf("region %s says that %d were funded: %v", l.name, funded, shares)
			}
		}
	}
}
