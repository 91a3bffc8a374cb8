package server

import (
	"context"
	"fmt"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/memory"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
	"github.com/coffer-ledger/coffer/rpc/server/internal/shedding"
)

// cartService is the part of reservationService that serves PriceCart and HoldCart. It reads what package pricing needs
// to know, and holds or tries the result. The ledger has no command for a cart: what it gets is a HoldOrder.
type cartService struct {
	gates *cartGates
	// ungated is executorChain.ungated. HoldCart enters its gate itself, and must not wait there again for each hold.
	ungated Executor

	store   *store.Store
	wallets walletFinder
	regions locator
	memory  *memory.Memory
	callLog CallLog
}

func newCartService(deps *Deps, ungated Executor, gates *cartGates) *cartService {
	return &cartService{
		gates:   gates,
		ungated: ungated,

		store:   deps.Store,
		wallets: walletFinder{deps.Store},
		regions: locator{deps.Locator},
		memory:  memory.New(deps.Store),
		callLog: deps.CallLog,
	}
}

// cartHolder is all in which one call of PriceCart differs from one of HoldCart.
type cartHolder interface {
	customerWallets

	// expect announces the next hold of a cart, whose wallet may still be unread.
	expect(ctx context.Context, cart *pricing.Cart) error
	// hold runs a HoldOrder, or tries it.
	hold(ctx context.Context, hold ledger.Command) (ledger.Result, error)
	// noteSoldOut says that an automatic campaign has rejected an amount which it would reject in every cart.
	noteSoldOut(ctx context.Context, campaign string, shortage pricing.Shortage)
	// recordRefusal tells support of a benefit that the cart has left out, given as a reserve.
	recordRefusal(reserve *ledger.Command, r *ledger.Rejection)
	// recordMissed tells support which automatic campaigns an accepted cart has missed. After it, the call may only read the cart.
	recordMissed(order ledger.OrderKey, priced *pricing.Priced, calendar pricing.Calendar)
	// nearMisses lists what an accepted cart would get with a little more.
	nearMisses(ctx context.Context, priced *pricing.Priced) ([]*cofferv1.NearMiss, error)
}

// admitCart checks a cart, and serves it once its gate lets it in.
func (s *cartService) admitCart(
	ctx context.Context, kind shedding.Kind, m *cofferv1.HoldCartRequest, holder cartHolder,
) (res *cofferv1.HoldCartResponse, err error) {
	if r := checkAmounts(ctx, m); r != nil {
		return nil, r
	}

	cart, r := pricing.New(m)
	if r != nil {
		return nil, r
	}

	// The cart enters the gate once, for all of its reads and holds. So the gate never refuses it half way, although
	// the limits of package shard still can.
	serve := func() {
		switch {
		case m.GetWhatIf() != nil:
			res, err = s.serveWhatIf(ctx, m, cart)
		case m.GetEachLine():
			res, err = s.serveListing(ctx, m, cart, holder)
		default:
			res, err = s.serveCart(ctx, m, cart, holder)
		}
	}
	if r := s.gates.do(ctx, kind, 1, serve); r != nil {
		return nil, r
	}
	return res, err
}

// serveCart does the work of a cart that has entered its gate.
func (s *cartService) serveCart(
	ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart, holder cartHolder,
) (*cofferv1.HoldCartResponse, error) {
	// Pricing reads nothing itself, so it must first learn the automatic campaigns, the balance of the wallet and the terms
	// of the codes.
	offers, err := s.findOffers(ctx, m, cart)
	if err != nil {
		return nil, err
	}
	wallet := sync.OnceValues(func() (*views.Budget, error) { return s.findWallet(ctx, m, holder) })

	// A cart with one shared code that this node remembers needs no check. Its hold confirms the terms.
	if terms, remembered := s.memory.Terms(tenantOf(ctx), cart); remembered {
		addOffers(cart, offers)
		if applies := cart.Assume(terms); applies {
			res, err := s.holdWhatFits(ctx, m, cart, offers.Calendar, holder, wallet)
			if !ledger.IsUnconfirmed(err) {
				return res, err
			}
			s.memory.ForgetTerms(tenantOf(ctx), cart)
		}
		cart, _ = pricing.New(m) // it has accepted m before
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
	res, err := s.holdWhatFits(ctx, m, cart, offers.Calendar, holder, wallet)
	if err == nil && len(checks) > 0 {
		s.memory.RememberTerms(tenantOf(ctx), cart, checkedOf(&checks[0]))
	}
	return res, err
}

// holdWhatFits prices the cart and sends its HoldOrder, until the order accepts one. Each round uses up a benefit, one of
// its keys, or one of the amounts that it can have.
func (s *cartService) holdWhatFits(
	ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart, calendar pricing.Calendar, holder cartHolder,
	findWallet func() (*views.Budget, error),
) (*cofferv1.HoldCartResponse, error) {
	if err := holder.expect(ctx, cart); err != nil {
		return nil, err
	}

	wallet, err := findWallet()
	if err != nil {
		return nil, err
	}
	if err := s.addWallet(ctx, m, cart, wallet); err != nil {
		return nil, err
	}

	refusals := cartRefusals{record: holder.recordRefusal}
	for {
		priced := cart.Price()
		hold, r := convert.HoldOrderOf(tenantOf(ctx), priced.Hold)
		if r != nil {
			return nil, r
		}
		hold.Order.RenewsLazily = m.GetTtl() == nil
		priced.StateTerms(&hold)

		result, err := holder.hold(ctx, hold)
		if err == nil {
			refusals.recordLeftOut(&hold, priced)

			if err := s.concealUnannounced(ctx, priced); err != nil {
				return nil, err
			}
			res, err := respondToCart(priced, convert.OrderOf(&result))
			if err != nil {
				return nil, err
			}
			res.NearMisses, err = holder.nearMisses(ctx, priced)
			holder.recordMissed(hold.Key, priced, calendar)
			return res, err
		}

		rejection := convert.RejectionOf(err)
		if campaign, shortage := priced.SoldOut(rejection); campaign != "" {
			holder.noteSoldOut(ctx, campaign, shortage)
		}

		// Goods of 100 have a coupon of 10, whose campaign has run out. The next round prices them without it, so that a
		// gift card pays 100 and not 90. An error that will pass, such as an overload, fails the call instead.
		pricesAgain := priced.Reject(rejection)
		if !pricesAgain {
			refusals.recordFailure(&hold, rejection)
			return nil, err
		}
		refusals.note(&hold, rejection)

		if err := holder.expect(ctx, cart); err != nil {
			return nil, err
		}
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
func (s *cartService) findWallet(ctx context.Context, m *cofferv1.HoldCartRequest, source customerWallets) (wallet *views.Budget, err error) {
	if !usesWallet(m) {
		return nil, nil
	}

	wallet, err = s.wallets.findBudget(ctx, source, m.GetCustomer(), m.GetCurrency())
	if isFailure(err) && !views.NamesNoWallet(err) {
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
