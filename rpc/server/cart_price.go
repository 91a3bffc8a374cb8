package server

import (
	"context"
	"crypto/rand"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
	"github.com/coffer-ledger/coffer/rpc/server/internal/shedding"
)

// PriceCart does what HoldCart does, but only tries the holds.
func (s *cartService) PriceCart(ctx context.Context, m *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error) {
	if r := checkPricingRole(ctx, m); r != nil {
		return nil, r
	}
	if m.GetWhatIf() != nil {
		if r := checkWhatIf(m, s.store.Now()); r != nil {
			return nil, r
		}
	}

	orderID := m.GetOrderId()
	if m.GetEachLine() && orderID != "" {
		return nil, pricing.NotInListing("order_id")
	}

	view := triedCart{s: s, view: s.store.NewCartView(), namesOrder: orderID != ""}
	defer view.view.Close()

	// A cart without an order is like the first hold of a new one, also for the count of its guesses.
	if !view.namesOrder {
		m.OrderId = "view-" + rand.Text()
		defer func() { m.OrderId = "" }() // a caller in this process may send m again
	}

	res, err := s.admitCart(ctx, shedding.Check, m, view)
	if err != nil {
		return nil, err
	}

	res.OrderId, res.Revision, res.Hold, res.ExpireTime = orderID, 0, nil, nil
	return res, nil
}

// triedCart is the cartHolder of PriceCart.
type triedCart struct {
	s          *cartService
	view       *store.CartView
	namesOrder bool
}

func (c triedCart) expect(ctx context.Context, cart *pricing.Cart) error {
	recalled, err := c.s.memory.Recall(ctx, tenantOf(ctx), cart)
	if err != nil {
		return err
	}

	recalled.Attributes = convert.AttributesOf(cart.Attributes)
	c.view.Expect(recalled)
	return nil
}

func (c triedCart) CustomerWallet(ctx context.Context, tenant, customer, currency string) (*views.Budget, error) {
	return c.view.CustomerWallet(ctx, tenant, customer, currency)
}

func (c triedCart) hold(ctx context.Context, hold ledger.Command) (ledger.Result, error) {
	hold.By = callerFrom(ctx).Caller
	reply := c.s.regions.redirect(ctx, hold, c.view.TryHold(ctx, hold))
	return reply.Result, reply.Err
}

// noteSoldOut does nothing, so that no view changes what a HoldCart gets.
func (triedCart) noteSoldOut(context.Context, string, pricing.Shortage) {}

func (c triedCart) nearMisses(ctx context.Context, priced *pricing.Priced) ([]*cofferv1.NearMiss, error) {
	funds, err := c.s.memory.FundsForAnyone(ctx, tenantOf(ctx), priced.NearCampaigns())
	if err != nil {
		return nil, err
	}
	return priced.NearMisses(funds), nil
}

// recordMissed does nothing, because only a held cart is worth a row.
func (triedCart) recordMissed(ledger.OrderKey, *pricing.Priced, pricing.Calendar) {}

// recordRefusal keeps only the codes of named orders. Everyone who looks at a sale that is sold out would leave a row.
func (c triedCart) recordRefusal(reserve *ledger.Command, r *ledger.Rejection) {
	if c.namesOrder && reserve.Code != "" {
		c.s.callLog.RefusedInCart(reserve, r)
	}
}
