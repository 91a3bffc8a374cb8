package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// serveListing is serveCart for a PriceCart with each_line. It tries each campaign, and not each line, so 48 products in
// two sales cost two trials.
func (s *cartService) serveListing(
	ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart, holder cartHolder,
) (*cofferv1.HoldCartResponse, error) {
	// No trial has all lines, and a listing without a sale has no trial.
	if r := checkUnheld(ctx, cart); r != nil {
		return nil, r
	}

	offers, err := s.findOffers(ctx, m, cart)
	if err != nil {
		return nil, err
	}
	addOffers(cart, offers)

	listing := cart.List()
	if err := holder.expect(ctx, cart); err != nil {
		return nil, err
	}

	for trial := listing.NextTrial(); trial != nil; trial = listing.NextTrial() {
		hold, r := convert.HoldOrderOf(tenantOf(ctx), trial.Hold)
		if r != nil {
			return nil, r
		}
		hold.Order.RenewsLazily = m.GetTtl() == nil

		_, err := holder.hold(ctx, hold)
		if err == nil {
			listing.Accept(trial)
			continue
		}

		// The lines of a sale that is sold out may get another campaign. An error that will pass fails the call instead.
		if pricesAgain := listing.Reject(trial, convert.RejectionOf(err)); !pricesAgain {
			return nil, err
		}
		if err := holder.expect(ctx, cart); err != nil {
			return nil, err
		}
	}
	return listing.Response(), nil
}

// checkUnheld rejects what the hold of a cart would, before the cart has any campaign. A wrong currency must not just give
// full prices.
func checkUnheld(ctx context.Context, cart *pricing.Cart) *ledger.Rejection {
	undiscounted, r := convert.HoldOrderOf(tenantOf(ctx), cart.Price().Hold)
	if r != nil {
		return r
	}
	return new(undiscounted.Normalize()).Validate()
}
