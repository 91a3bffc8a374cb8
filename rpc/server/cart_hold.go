package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
	"github.com/coffer-ledger/coffer/rpc/server/internal/shedding"
)

// HoldCart prices a cart, and holds its discounts, gift cards and store credit as a revision of its order.
func (s *cartService) HoldCart(ctx context.Context, m *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	if r := ledger.CheckID("order_id", m.GetOrderId()); r != nil {
		return nil, r
	}
	if m.GetEachLine() {
		return nil, ledger.Invalid("each_line", "true", "false", "is only for PriceCart")
	}
	if m.GetWhatIf() != nil {
		return nil, ledger.Invalid("what_if", "set", "none", "is only for PriceCart")
	}
	return s.admitCart(ctx, shedding.NewWork, m, heldCart{s})
}

// heldCart is the cartHolder of HoldCart.
type heldCart struct{ s *cartService }

func (heldCart) expect(context.Context, *pricing.Cart) error { return nil }

func (c heldCart) CustomerWallet(ctx context.Context, tenant, customer, currency string) (*views.Budget, error) {
	return c.s.store.CustomerWallet(ctx, tenant, customer, currency)
}

func (c heldCart) hold(ctx context.Context, hold ledger.Command) (ledger.Result, error) {
	return execute(ctx, c.s.ungated, hold)
}

func (c heldCart) noteSoldOut(ctx context.Context, campaign string, shortage pricing.Shortage) {
	c.s.memory.Suspend(tenantOf(ctx), campaign, shortage)
}

// nearMisses lists none, because the shopper has gone to pay.
func (heldCart) nearMisses(context.Context, *pricing.Priced) ([]*cofferv1.NearMiss, error) {
	return nil, nil
}

func (c heldCart) recordRefusal(reserve *ledger.Command, r *ledger.Rejection) {
	c.s.callLog.RefusedInCart(reserve, r)
}

func (c heldCart) recordMissed(order ledger.OrderKey, priced *pricing.Priced, calendar pricing.Calendar) {
	if priced.MissesAny(calendar) {
		c.s.callLog.MissedInCart(order, priced.Missed(calendar))
	}
}

// checkFromCart keeps a caller from marking its own revision as that of a HoldCart, whose payment overrides late_commit.
func (by *caller) checkFromCart(c *ledger.Command) *ledger.Rejection {
	if c.Order == nil || !c.Order.FromCart {
		return nil
	}

	// After a restore, the shop resends the HoldOrder that HoldCart has returned, which has the mark.
	resendsCart := by.Resent && c.Order.Revision > 0
	if resendsCart {
		return nil
	}
	return ledger.Invalid("from_cart", "true", "false", "is only for a call that has a revision and is resent after a restore")
}
