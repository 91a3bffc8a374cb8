package client

import (
	"context"
	"maps"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ordersDeadline is short because a shopper is waiting.
const ordersDeadline = 5 * time.Second

// Orders has the calls of a checkout. Get it from [Client.Orders].
//
// A call whose context has no deadline ends after 5 seconds, with all its attempts.
type Orders struct{ client *Client }

// Orders returns the calls of a checkout.
func (c *Client) Orders() Orders { return Orders{c} }

// PriceCart returns what HoldCart would charge, and holds nothing. Call it whenever you show a cart or a product. The
// OrderId is optional, and the response has no Revision, Hold and ExpireTime.
func (o Orders) PriceCart(ctx context.Context, req *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	return withDefaultDeadline(ctx, o.client.PriceCart, req)
}

// HoldCart prices a cart's codes, holds its discounts and gift cards, and returns the amount to charge. Call it when the
// shopper goes to pay, and keep the response's Revision with the payment. If DueMinor or DiscountMinor differs from what
// you have shown, show the new price, and ask the shopper again.
//
// The response's Hold has the text of the codes, so neither show nor log it. Store it, for example with protojson. After a
// restore, pass it to [Client.HoldOrder] of a client that has [WithResent].
func (o Orders) HoldCart(ctx context.Context, req *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	return withDefaultDeadline(ctx, o.client.HoldCart, req)
}

// CommitOrder spends the revision that was paid. It requires Revision and AmountMinor, and Paid if the amount is positive.
// The order's Verdict says whether to ship.
func (o Orders) CommitOrder(ctx context.Context, req *cofferv1.CommitOrderRequest) (*cofferv1.Order, error) {
	return withDefaultDeadline(ctx, o.client.CommitOrder, req)
}

// ReleaseOrder returns the holds of a cancelled order. Do not call it for a closed payment page, because another page may
// still pay the same revision.
func (o Orders) ReleaseOrder(ctx context.Context, req *cofferv1.ReleaseOrderRequest) (*cofferv1.Order, error) {
	return withDefaultDeadline(ctx, o.client.ReleaseOrder, req)
}

// RefundOrder reports that goods have come back or that money was paid out, or undoes such a report.
func (o Orders) RefundOrder(ctx context.Context, req *cofferv1.RefundOrderRequest) (*cofferv1.Order, error) {
	return withDefaultDeadline(ctx, o.client.RefundOrder, req)
}

// ReversePayment reports that a payment has gone back though no goods did, as in a chargeback, or undoes such a report.
func (o Orders) ReversePayment(ctx context.Context, req *cofferv1.ReversePaymentRequest) (*cofferv1.Order, error) {
	return withDefaultDeadline(ctx, o.client.ReversePayment, req)
}

// GetOrder returns an order with its lines, payments and refunds.
func (o Orders) GetOrder(ctx context.Context, req *cofferv1.GetOrderRequest) (*cofferv1.GetOrderResponse, error) {
	return withDefaultDeadline(ctx, o.client.GetOrder, req)
}

// GiftCardCheck is a gift card's code as a shopper has typed it. Wrong codes are counted by Customer and by Address, so
// state at least one of them.
type GiftCardCheck struct {
	Code     string
	Customer string // who has logged in, or empty for a guest
	Address  string // the shopper's IP address
}

// CheckGiftCard returns a gift card's BalanceMinor, and the HeldMinor that unpaid orders hold beside it. A refused code
// is not an error: the response is not Valid, and has a Rejection. A wrong code counts as a guess, as in a cart.
func (o Orders) CheckGiftCard(ctx context.Context, card GiftCardCheck) (*cofferv1.CheckCodeResponse, error) {
	attributes := map[string]string{ledger.CustomerAttribute: card.Customer, "address": card.Address}
	maps.DeleteFunc(attributes, func(_, value string) bool { return value == "" })

	req := &cofferv1.CheckCodeRequest{Code: card.Code, Attributes: attributes, CodeType: cofferv1.CodeType_CODE_TYPE_GIFT_CARD}
	return withDefaultDeadline(ctx, o.client.CheckCode, req)
}

func withDefaultDeadline[Req, Res any](ctx context.Context, send func(context.Context, Req) (*Res, error), req Req) (*Res, error) {
	if _, hasDeadline := ctx.Deadline(); hasDeadline {
		return send(ctx, req)
	}
	return withTimeout(ordersDeadline, send)(ctx, req)
}
