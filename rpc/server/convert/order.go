package convert

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file converts the requests on whole orders to commands. order_message.go has the inverse, and order_result.go the
// results.

// wholeOrderRequest is implemented by all requests for a whole order.
type wholeOrderRequest interface {
	GetOrderId() string
	GetRevision() uint64
	GetCorrelationId() string
}

// wholeOrderCommand returns a command with the fields that all such requests have. Its key names no benefit, and its Order
// takes the other fields of the request.
func wholeOrderCommand(op ledger.Op, tenant string, m wholeOrderRequest) ledger.Command {
	return ledger.Command{
		Op:          op,
		Key:         ledger.OrderKey{Tenant: tenant, Order: m.GetOrderId()},
		Correlation: m.GetCorrelationId(),
		Order:       &ledger.OrderCommand{Revision: m.GetRevision()},
	}
}

// HoldOrderOf converts a HoldOrder request to a command. HoldCart also uses it, for the request that pricing has made.
func HoldOrderOf(tenant string, m *cofferv1.HoldOrderRequest) (ledger.Command, *ledger.Rejection) {
	c := wholeOrderCommand(ledger.OpHoldOrder, tenant, m)
	c.Attributes = AttributesOf(m.GetAttributes())

	cart := c.Order
	cart.Net = m.GetNet()
	cart.UpToTotal = m.GetUpToTotalMinor()
	cart.MinimumCharge = m.GetMinimumChargeMinor()
	cart.FromCart = m.GetFromCart()

	// A total of 0 says that the order is free. Without a total, its price is unknown.
	statesTotal := m != nil && m.TotalMinor != nil
	if statesTotal {
		cart.Total = new(m.GetTotalMinor())
		cart.Currency = m.GetCurrency()
	}
	addLines(cart, m)

	cart.Benefits = slices.Grow(cart.Benefits, len(m.GetBenefits()))
	for _, b := range m.GetBenefits() {
		benefit, r := cartBenefitOf(tenant, b, m.GetCurrency())
		if r != nil {
			return c, r
		}
		cart.Benefits = append(cart.Benefits, benefit)
	}

	ttl, r := DurationOf("ttl", m.GetTtl())
	c.TTL = ttl
	return c, r
}

// cartBenefitOf converts one benefit of a HoldOrder. Its currency defaults to the order's.
func cartBenefitOf(tenant string, m *cofferv1.CartBenefit, orderCurrency string) (ledger.CartBenefit, *ledger.Rejection) {
	fromWallet := m.GetWallet() != ""
	if fromWallet && m.GetBudget() != "" {
		r := ledger.Invalid("benefits.wallet", ledger.Excerpt(m.GetWallet()), "either a budget or a wallet", "cannot be combined with budget")
		return ledger.CartBenefit{}, r
	}

	// A wallet is a budget. The tenant is set even without either, so that validation reports the budget as missing.
	budget := optionalBudget(tenant, cmp.Or(m.GetWallet(), m.GetBudget()))
	budget.Tenant = tenant

	return ledger.CartBenefit{
		Key:      m.GetBenefitKey(),
		Budget:   budget,
		Wallet:   fromWallet,
		Amount:   m.GetAmountMinor(),
		Currency: cmp.Or(m.GetCurrency(), orderCurrency),
		UpTo:     m.GetUpTo(),
		ZeroCost: m.GetZeroCost(),
		Quote:    quoteOf(m.GetQuote()),
		Code:     m.GetCode(),
		CodeType: CodeTypes.From(m.GetCodeType()),
		Scope:    ledger.ScopeOf(m.GetLineIds()),
	}, nil
}

// CommitOrderOf converts a CommitOrder request to a command.
func CommitOrderOf(tenant string, m *cofferv1.CommitOrderRequest) ledger.Command {
	c := wholeOrderCommand(ledger.OpCommitOrder, tenant, m)
	c.ID = m.GetPaymentId()

	cart := c.Order
	cart.Paid = m.GetPaid()
	cart.Currency = m.GetCurrency()
	cart.Channel = m.GetChannel()

	// An invalid time becomes one that validation rejects, and never the zero time, which means no date.
	if date := m.GetCollectByTime(); date != nil {
		cart.CollectBy = time.UnixMilli(0).UTC()
		if date.IsValid() && date.GetSeconds() > 0 {
			cart.CollectBy = date.AsTime().Truncate(time.Millisecond)
		}
	}

	// An unset amount differs from 0. If 40 are due, the first stands for 40, and the second says that nothing was charged.
	if m != nil {
		cart.Amount = m.AmountMinor
		cart.ExpectedDue = m.ExpectedDueMinor
	}

	// The quotes are sorted, so that a retry makes the same command.
	quotes := m.GetQuotes()
	for _, key := range slices.Sorted(maps.Keys(quotes)) {
		cart.Benefits = append(cart.Benefits, ledger.CartBenefit{Key: key, Quote: quoteOf(quotes[key])})
	}
	return c
}

// ReleaseOrderOf converts a ReleaseOrder request to a command.
func ReleaseOrderOf(tenant string, m *cofferv1.ReleaseOrderRequest) ledger.Command {
	return wholeOrderCommand(ledger.OpReleaseOrder, tenant, m)
}
