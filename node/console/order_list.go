package console

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// benefitFilters lists the parameters that select the list of benefits.
var benefitFilters = []string{"budget", "with", "state", "age"}

// The values of the parameters "only" and "sort".
const (
	withCampaign = "campaigns"
	oldestFirst  = "oldest"
)

// orderList lists the paid orders.
type orderList struct {
	Customer, From, To        string
	WithCampaign, OldestFirst bool
	Paid                      []paidOrderRow
	Next                      string
}

func showOrderList(v *visit) (*page, error) {
	byBenefit := v.arg("tab") == "benefits" || slices.ContainsFunc(benefitFilters, v.r.Form.Has)
	if byBenefit || !v.CanSee("paid-orders") {
		return showBenefitList(v)
	}

	d := &orderList{Customer: v.arg("customer"), From: v.arg("from"), To: v.arg("to")}
	req := v.ordersRequest(pageSize, v.arg("page"))
	d.WithCampaign, d.OldestFirst = req.GetWithCampaign(), req.GetOldestFirst()

	res, err := v.reservations.ListOrders(v.ctx, req)
	if err != nil {
		return nil, err
	}

	// A tenant that only charges wallets, or commits single benefits, would always arrive at an empty list.
	fromMenu := !slices.ContainsFunc([]string{"tab", "customer", "from", "to", "page"}, v.r.Form.Has)
	if fromMenu && len(res.GetOrders()) == 0 {
		return showBenefitList(v)
	}

	d.Paid, err = v.paidOrderRows(res)
	d.Next = newListPage(v, res.GetOrders(), res.GetNextPageToken()).Next
	return &page{Title: "Orders", Area: "Orders", Name: "paid-orders", Data: d, CLI: "coffer order list"}, err
}

// ordersRequest returns the request for a page of the orders that the page's filter selects.
func (v *visit) ordersRequest(size uint32, token string) *cofferv1.ListOrdersRequest {
	return &cofferv1.ListOrdersRequest{
		Customer: v.arg("customer"), PeriodStart: v.arg("from"), PeriodEnd: v.arg("to"), TimeZone: v.Zone(),
		WithCampaign: v.arg("only") == withCampaign, OldestFirst: v.arg("sort") == oldestFirst, PageSize: size, PageToken: token,
	}
}

// paidOrderRow is an order in a list, with the state that its own page shows.
type paidOrderRow struct {
	*cofferv1.PaidOrder
	State string
}

func (v *visit) paidOrderRows(res *cofferv1.ListOrdersResponse) ([]paidOrderRow, error) {
	return mapConcurrently(res.GetOrders(), func(o *cofferv1.PaidOrder) (paidOrderRow, error) {
		s, err := v.orderState(o.GetOrderId())
		if err != nil || s.GetOrderResponse == nil { // one order that cannot be read must not hide the others
			return paidOrderRow{o, enumLabel(o.GetVerdict())}, v.ctx.Err()
		}
		return paidOrderRow{o, s.Advice().Label}, nil
	})
}

// findCarts returns the latest orders without a benefit that have an attribute, in upper or lower case.
func findCarts(v *visit, name, value string) ([]string, error) {
	res, err := v.reservations.FindReservations(v.ctx, &cofferv1.FindReservationsRequest{Attribute: name, Id: value, PageSize: customerRows})
	return res.GetOrderIds(), ignoreFailedLookup(err)
}
