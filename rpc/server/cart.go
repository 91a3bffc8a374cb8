package server

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
	"github.com/coffer-ledger/coffer/rpc/server/internal/shedding"
)

// cartService is the part of reservationService that serves HoldCart. It reads what package pricing needs to know, and
// holds the result. The ledger has no command for a cart: what it gets is a HoldOrder.
type cartService struct {
	gates *cartGates
	// ungated is executorChain.ungated. HoldCart enters its gate itself, and must not wait there again for each hold.
	ungated Executor

	store   *store.Store
	wallets walletFinder
	regions locator
	terms   termsMemory
	offers  offerMemory
	callLog CallLog
}

func newCartService(deps *Deps, ungated Executor, gates *cartGates) *cartService {
	return &cartService{
		gates:   gates,
		ungated: ungated,

		store:   deps.Store,
		wallets: walletFinder{deps.Store},
		regions: locator{deps.Locator},
		offers:  offerMemory{store: deps.Store},
		callLog: deps.CallLog,
	}
}

// HoldCart prices a cart, and holds its discounts, gift cards and store credit as a revision of its order.
func (s *cartService) HoldCart(ctx context.Context, m *cofferv1.HoldCartRequest) (res *cofferv1.HoldCartResponse, err error) {
	if r := checkAmounts(ctx, s.store, m); r != nil {
		return nil, r
	}

	cart, r := pricing.New(m)
	if r != nil {
		return nil, r
	}

	// The cart enters the gate once, for all of its reads and holds. So the gate never refuses it half way, although
	// the limits of package shard still can.
	serve := func() { res, err = s.serveCart(ctx, m, cart) }
	if r := s.gates.do(ctx, shedding.NewWork, 1, serve); r != nil {
		return nil, r
	}
	return res, err
}

// serveCart does the work of a HoldCart that has entered its gate.
func (s *cartService) serveCart(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart) (*cofferv1.HoldCartResponse, error) {
	// Pricing reads nothing itself, so it must first learn the automatic campaigns, the balance of the wallet and the terms
	// of the codes.
	offers, err := s.findOffers(ctx, m, cart)
	if err != nil {
		return nil, err
	}
	wallet := sync.OnceValues(func() (*views.Budget, error) { return s.findWallet(ctx, m) })

	// A cart with one shared code that this node remembers needs no check. Its hold confirms the terms.
	if remembered := s.priceFromMemory(ctx, m, cart, offers); remembered != nil {
		res, err := s.holdWhatFits(ctx, m, remembered, wallet)
		if !ledger.IsUnconfirmed(err) {
			return res, err
		}
		s.terms.forget(tenantOf(ctx), cart)
	}

	// The codes are checked in a transaction of their own, which concurrent checks share and which records wrong guesses;
	// see store.Store.CheckCodes. The wallet is read meanwhile.
	var reading sync.WaitGroup
	if len(cart.Codes) > 0 && usesWallet(m) {
		reading.Go(func() { _, _ = wallet() }) // holdWhatFits takes the result
	}
	checks, err := s.identifyCodes(ctx, m.GetOrderId(), cart)
	reading.Wait()
	if err != nil {
		return nil, err
	}

	addOffers(cart, offers)
	res, err := s.holdWhatFits(ctx, m, cart, wallet)
	if err == nil {
		s.terms.remember(tenantOf(ctx), cart, checks)
	}
	return res, err
}

// priceFromMemory returns a copy of a new cart whose code has its remembered terms, or nil if the code needs a check.
func (s *cartService) priceFromMemory(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart, offers []offer) *pricing.Cart {
	terms, remembered := s.terms.of(tenantOf(ctx), cart)
	if !remembered {
		return nil
	}

	copied, _ := pricing.New(m) // it has accepted m before
	addOffers(copied, offers)
	if applies := copied.Assume(terms); !applies {
		return nil
	}
	return copied
}

// holdWhatFits prices the cart and sends its HoldOrder, until the order accepts one. Each round uses up a benefit, one of
// its keys, or one of the amounts that it can have.
func (s *cartService) holdWhatFits(
	ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart, findWallet func() (*views.Budget, error),
) (*cofferv1.HoldCartResponse, error) {
	wallet, err := findWallet()
	if err != nil {
		return nil, err
	}
	if err := s.addWallet(ctx, m, cart, wallet); err != nil {
		return nil, err
	}

	refusals := cartRefusals{log: s.callLog}
	for {
		priced := cart.Price()
		hold, r := convert.HoldOrderOf(tenantOf(ctx), priced.Hold)
		if r != nil {
			return nil, r
		}
		hold.Order.RenewsLazily = m.GetTtl() == nil
		priced.StateTerms(&hold)

		result, err := execute(ctx, s.ungated, hold)
		if err == nil {
			refusals.recordLeftOut(&hold, priced)
			return respondToCart(priced, convert.OrderOf(&result))
		}

		rejection := convert.RejectionOf(err)
		if campaign, ceiling := priced.SoldOut(rejection); campaign != "" {
			s.offers.suspend(tenantOf(ctx), campaign, ceiling)
		}

		// Goods of 100 have a coupon of 10, whose campaign has run out. The next round prices them without it, so that a
		// gift card pays 100 and not 90. An error that will pass, such as an overload, fails the call instead.
		pricesAgain := priced.Reject(rejection)
		if !pricesAgain {
			refusals.recordFailure(&hold, rejection)
			return nil, err
		}
		refusals.note(&hold, rejection)
	}
}

// respondToCart rejects a hold that a payment has overtaken between its phases. If another tab has paid 90.00, this cart
// of 108.00 would otherwise show 18.00 as its price.
func respondToCart(priced *pricing.Priced, o *cofferv1.Order) (*cofferv1.HoldCartResponse, error) {
	if paid := o.GetVerdictRevision(); paid != 0 {
		return nil, &ledger.Rejection{
			Code:    ledger.OrderPaid,
			Field:   "revision",
			Value:   fmt.Sprint(paid),
			Message: "of order " + ledger.Excerpt(o.GetOrderId()) + " is paid",
		}
	}
	return priced.Response(o), nil
}

// findWallet returns the budget that has the customer's store credit, or nil if there is none or the request uses none.
func (s *cartService) findWallet(ctx context.Context, m *cofferv1.HoldCartRequest) (wallet *views.Budget, err error) {
	if !usesWallet(m) {
		return nil, nil
	}

	wallet, err = s.wallets.findBudget(ctx, m.GetCustomer())
	namesCampaign := errors.Is(err, &ledger.Rejection{Code: ledger.BudgetKindMismatch})
	if isFailure(err) && !namesCampaign {
		return nil, err
	}
	return wallet, nil
}

func usesWallet(m *cofferv1.HoldCartRequest) bool { return m.GetUseWallet() && m.GetCustomer() != "" }

// addWallet adds the result of findWallet to the cart.
func (s *cartService) addWallet(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart, wallet *views.Budget) error {
	if !usesWallet(m) {
		return nil
	}

	// The cart goes on without store credit, unless it names another region as its home, which may have the wallet.
	hasWallet := wallet != nil && wallet.Kind == ledger.KindWallet
	if !hasWallet {
		return s.regions.checkHome(ctx, m.GetOrderId(), cart.Attributes[ledger.HomeAttribute])
	}

	// What is reserved may be this order's own hold. A wallet of 50 has 0 available once the cart holds all of it, and a
	// reload of the cart must still get the 50.
	if most := wallet.Total.Available + wallet.Total.Reserved; most > 0 {
		cart.AddWallet(wallet.ID.String(), wallet.Currency, most)
	}
	return nil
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
