package server

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/memory"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// findOffers returns the automatic campaigns that a cart may get.
func (s *cartService) findOffers(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart) (memory.Offers, error) {
	if convert.IsFalse(m.Automatic) {
		return memory.Offers{}, nil
	}

	offers, err := s.memory.OffersAt(ctx, tenantOf(ctx), m.GetCurrency(), s.store.Now())
	if err != nil {
		return offers, err
	}

	if !slices.ContainsFunc(offers.Running, func(o memory.Offer) bool { return o.IsShort() && cart.Admits(o.Terms) }) {
		return offers, nil
	}
	return offers, s.exemptHolder(ctx, m.GetOrderId(), offers.Running)
}

// exemptHolder removes the shortage of each campaign that the order holds. A campaign of 20.74 looks sold out because this
// order holds 20.00 of it, and a reload must not cost the shopper those 20.00.
func (s *cartService) exemptHolder(ctx context.Context, orderID string, offers []memory.Offer) error {
	summary, err := s.store.OrderSummary(ctx, tenantOf(ctx), orderID)
	if isFailure(err) {
		return err
	}
	if err != nil { // the order is new
		return nil //nolint:nilerr // the hold repeats any other rejection
	}

	for i := range offers {
		holds := func(b ledger.OrderBenefit) bool {
			return b.Leg.Held > 0 && b.Leg.Bucket.Budget.String() == offers[i].Campaign
		}
		if slices.ContainsFunc(summary.Order.Benefits, holds) {
			offers[i].Shortage = pricing.Shortage{}
		}
	}
	return nil
}

// concealUnannounced keeps shoppers from reading the name of Friday's sale while it awaits its approval or its funds.
func (s *cartService) concealUnannounced(ctx context.Context, priced *pricing.Priced) error {
	unannounced, err := s.memory.Unannounced(ctx, tenantOf(ctx), priced.LostCampaigns())
	priced.Conceal(unannounced)
	return err
}

func addOffers(cart *pricing.Cart, offers memory.Offers) {
	for _, o := range offers.Running {
		cart.AddAutomatic(o.Offer)
	}
}

// ForgetOffers makes carts read the campaigns again. It is for a test that replaces the rows of the store without moving its
// clock.
func (s *Server) ForgetOffers() { s.cartService.memory.Forget() }
