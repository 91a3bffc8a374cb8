package convert

import (
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// OrderPageOf converts a page of paid orders.
func OrderPageOf(page *views.OrderPage) *cofferv1.ListOrdersResponse {
	m := &cofferv1.ListOrdersResponse{NextPageToken: page.Next}
	for i := range page.Orders {
		o := &page.Orders[i]
		m.Orders = append(m.Orders, &cofferv1.PaidOrder{
			OrderId: o.ID, PayTime: Timestamp(o.Paid), Customer: o.Customer, Verdict: orderVerdicts.To(o.Verdict), Currency: o.Currency,
			SalesMinor: o.Gross, TotalMinor: o.Total, DiscountsMinor: o.Discounts, WalletsMinor: o.Wallets, OwedMinor: o.Owed,
			ToCollectMinor: o.ToCollect, WrittenOffMinor: o.WrittenOff, Email: o.Email, GoodsMinor: o.Goods,
		})
	}
	return m
}
