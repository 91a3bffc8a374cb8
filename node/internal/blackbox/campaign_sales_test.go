package blackbox

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (d orderDesk) sales(req *cofferv1.GetSalesRequest) *cofferv1.GetSalesResponse {
	d.t.Helper()
	res, err := d.api.GetSales(d.t.Context(), req)
	d.check(err)
	return res
}

// sold returns the campaign, orders, sales and cost of each row.
func sold(rows []*cofferv1.SalesRow) (all []string) {
	for _, r := range rows {
		all = append(all, fmt.Sprint(r.GetBudget(), " ", r.GetOrders(), r.GetSalesMinor(), r.GetCostMinor()))
	}
	return all
}

func TestCampaignKnowsWhatItHasSold(t *testing.T) {
	t.Parallel()
	// The store has the campaigns spring and vip, and Ann has paid the order "earlier" with spring.
	d := newOrderDesk(t, openSaved(t, "format7-sale"))
	edit := func(id string, campaigns ...string) {
		cart := shoeCart(t.Context(), d.api, id, nil, campaigns...)
		cart.Lines = append(cart.Lines, &cofferv1.PricedLine{LineId: "hat", Quantity: 1, PriceMinor: new(int64(50))})
		o, err := d.api.HoldOrder(t.Context(), cart)
		d.check(err)
		d.pay(o)
	}

	// An order from before format 8 costs, but never counts.
	edit("earlier", "spring", "spring")
	d.pay(d.hold("twice", "ann", "spring", "spring"))
	d.pay(d.hold("both", "ann", "spring", "vip"))
	d.pay(d.hold("plain", "ann"))
	d.hold("unpaid", "ann", "vip")

	d.age(24 * time.Hour)
	d.returnSocks("both")
	edit("twice", "spring", "spring", "vip")

	today := d.Now().Format(time.DateOnly)
	check := func(when string) {
		all := d.sales(&cofferv1.GetSalesRequest{PeriodEnd: today})
		d.expect("the days "+when, sold(all.GetDays()), "[spring 2 200 50 vip 1 100 10 spring 0 0 -4 vip 1 150 6]")
		d.expect("the totals "+when, sold(all.GetTotals()), "[spring 2 200 46 vip 2 250 16]")

		one := d.sales(&cofferv1.GetSalesRequest{Budget: "vip", PeriodStart: today, PeriodEnd: today})
		d.expect("one day "+when, sold(one.GetTotals()), "[vip 1 150 6]")
		d.expect("the lifetime "+when, sold(one.GetLifetime()), "[vip 2 250 16]")

		byCode := d.codeSales(&cofferv1.GetCodeSalesRequest{Budget: "spring", PeriodEnd: today})
		d.expect("the sales by code "+when, soldByCode(byCode), "[NO_CODE 2 200 46]")
		d.Audit()
	}

	check("at first")
	d.archiveAfter(pastRetention)
	d.expect("that orders were archived", d.scanner.Status().Orders > 0, true)
	check("after archiving")

	d.check(d.Lists.Drop(t.Context()))
	d.expect("unavailable without the index", d.sales(&cofferv1.GetSalesRequest{}).GetUnavailable(), true)
	d.follow()
	check("after a rebuild")
}

func TestAuditRecomputesSales(t *testing.T) {
	t.Parallel()
	d := newOrderDesk(t, storetest.New(t))
	d.pay(d.hold("o", "ann", "spring"))
	d.follow()
	d.Audit()

	res, err := d.Reservation(t.Context(), ledger.OrderKey{Tenant: "t1", Order: "o", Benefit: "b-0"})
	d.check(err)
	schema.ReceiptOf(&res.Attempts[0], ledger.OpCommit, "pay-o-1").Sale.Amount++
	d.Set(d.Keys.Reservation(res.Key), schema.AppendReservation(nil, res))

	found, err := d.Auditor().Audit(t.Context(), nil)
	d.check(err)
	if failures := storetest.Failures(found); !strings.Contains(failures, "the report sums of tenant t1 differ") {
		t.Errorf("the audit finds %q", failures)
	}
}

func TestOrdersAndSalesReadAsMuchInALargeStore(t *testing.T) {
	long.Test(t)
	t.Parallel()
	d := newOrderDesk(t, storetest.New(t))

	// Every tenth order has a coupon, so each page has as many.
	costs := func(from, to int) [3]int64 {
		key := func(i int) ledger.OrderKey { return ledger.OrderKey{Tenant: "t1", Order: fmt.Sprintf("o-%06d", i)} }
		d.each(from, to, func(i int) ledger.Command {
			cart := &ledger.OrderCommand{Revision: 1, Total: new(int64(100)), Lines: oneLine(100), Currency: "BRL"}
			if i%10 == 0 {
				cart.Benefits = []ledger.CartBenefit{{Key: "coupon", Budget: storetest.Budget("spring"), Amount: 10, Currency: "BRL"}}
			}
			return ledger.Command{Op: ledger.OpHoldOrder, Key: key(i), TTL: time.Hour, Order: cart, Attributes: []ledger.Attribute{customerNumber(i)}}
		})
		d.each(from, to, func(i int) ledger.Command {
			return ledger.Command{Op: ledger.OpCommitOrder, Key: key(i), ID: fmt.Sprint("pay-", i), Order: &ledger.OrderCommand{Revision: 1, Paid: true}}
		})
		d.follow()

		list := func(customer string, want int) int64 {
			return d.reads(func() {
				page, err := d.api.ListOrders(t.Context(), &cofferv1.ListOrdersRequest{Customer: customer, PageSize: 50})
				d.check(err)
				d.expect("the listed orders", len(page.GetOrders()), want)
			})
		}
		return [...]int64{list("", 50), list("c-7", 1), d.reads(func() {
			d.expect("the sales", sold(d.sales(&cofferv1.GetSalesRequest{Budget: "spring"}).GetTotals()), fmt.Sprint("[spring ", to/10, to*10, to, "]"))
		})}
	}

	small := costs(0, 1000)
	t.Log("reads of a page, of a customer's page and of the sales:", small)
	d.expect("the reads at 100,000 orders", costs(1000, 100_000), small)
}
