package rpc

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/convert"
	"github.com/coffer-ledger/coffer/rpc/internal/pricing"
	"github.com/coffer-ledger/coffer/rpc/internal/shedding"
)

// cartService is the part of reservationService that serves HoldCart. It reads what package pricing needs to know, and
// holds the result. The ledger has no command for a cart: what it gets is a HoldOrder.
type cartService struct {
	gates *cartGates
	// ungated is executorChain.ungated. HoldCart enters its gate itself, and must not wait there again for each hold.
	ungated Executor

	reads   Reader
	orders  orderReader // may be nil
	checks  codeChecks
	wallets walletFinder
	regions locator

	recordRefusal func(store.CodeQuery, *ledger.Rejection) // may be nil
	requireLive   func(context.Context) error              // may be nil
}

func newCartService(deps *Deps, ungated Executor, gates *cartGates) *cartService {
	return &cartService{
		gates:   gates,
		ungated: ungated,

		reads:   deps.Reader,
		orders:  optional[orderReader](deps.Reader),
		checks:  newCodeChecks(deps.CodeChecker),
		wallets: walletFinder{privacy: deps.Privacy},
		regions: locator{deps.Locator},

		recordRefusal: deps.RefusedCheck,
		requireLive:   deps.RequireLive,
	}
}

// HoldCart prices a cart, and holds its discounts, gift cards and store credit as a revision of its order.
func (s *cartService) HoldCart(ctx context.Context, m *cofferv1.HoldCartRequest) (res *cofferv1.HoldCartResponse, err error) {
	cart, r := pricing.New(m)
	if r != nil {
		return nil, r
	}

	// The cart enters the gate once, for all of its reads and holds. So the gate never refuses it half way, although
	// the limits of package shard still can.
	serve := func() { res, err = s.serveCart(ctx, m, cart) }
	if r := s.gates.do(ctx, shedding.Hold, 1, serve); r != nil {
		return nil, r
	}
	return res, err
}

// serveCart does the work of a HoldCart that has entered its gate.
func (s *cartService) serveCart(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart) (*cofferv1.HoldCartResponse, error) {
	// A store in standby refuses even a resent call, because it would give the number of a lost revision to another cart.
	if s.requireLive != nil {
		if err := s.requireLive(ctx); err != nil {
			return nil, err
		}
	}

	// Pricing reads nothing itself, so it first learns the terms of the codes and the balance of the wallet. The codes are
	// checked in a transaction of their own, which concurrent checks share and which records wrong guesses; see
	// store.Store.CheckCodes.
	if err := s.identifyCodes(ctx, m.GetOrderId(), cart); err != nil {
		return nil, err
	}
	if err := s.addWallet(ctx, m, cart); err != nil {
		return nil, err
	}

	return s.holdWhatFits(ctx, cart)
}

// holdWhatFits prices the cart and sends its HoldOrder, until the order accepts one. Each round uses up a benefit, or one
// of its keys.
func (s *cartService) holdWhatFits(ctx context.Context, cart *pricing.Cart) (*cofferv1.HoldCartResponse, error) {
	for {
		priced := cart.Price()
		hold, r := convert.HoldOrderOf(tenantOf(ctx), priced.Hold)
		if r != nil {
			return nil, r
		}

		result, err := execute(ctx, s.ungated, hold)
		if err == nil {
			return respondToCart(priced, convert.OrderOf(&result))
		}

		// Goods of 100 have a coupon of 10, whose campaign has run out. The next round prices them without it, so that a
		// gift card pays 100 and not 90. An error that will pass, such as an overload, fails the call instead.
		pricesAgain := priced.Reject(convert.RejectionOf(err))
		if !pricesAgain {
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

// identifyCodes tells the cart what each of its codes is, or why it is refused.
func (s *cartService) identifyCodes(ctx context.Context, order string, cart *pricing.Cart) error {
	checks, err := s.checkCodes(ctx, order, cart)
	if err != nil {
		return err
	}

	for i, b := range cart.Codes {
		switch check := &checks[i]; {
		case check.Refusal == nil:
			cart.Identify(b, check.Code, check.Currency, check.Available)
		case check.Refusal.Code == ledger.WrongRegion:
			if err := s.checkStaysHere(ctx, order, check.Refusal, checks); err != nil {
				return err
			}
			b.Refuse(ledger.RefuseCode(ledger.CodeUnknown))
		case check.NeedsLogin:
			b.RequireLogin()
		default:
			if leftOut := b.Refuse(check.Refusal); !leftOut {
				return check.Refusal
			}
		}
	}
	return nil
}

// checkCodes returns a check for each code of the cart, and records the refusals for support staff.
func (s *cartService) checkCodes(ctx context.Context, order string, cart *pricing.Cart) ([]store.CodeCheck, error) {
	if len(cart.Codes) > 0 && s.checks.checker == nil {
		return nil, ledger.Invalid("codes", "set", "none", "are not supported by this server")
	}

	var queries []store.CodeQuery
	attributes := convert.AttributesOf(cart.Attributes)
	for _, b := range cart.Codes {
		queries = append(queries, store.CodeQuery{
			Tenant:     tenantOf(ctx),
			Code:       b.Code,
			Attributes: attributes,
			Order:      order,
			Count:      store.CountNever,
		})
	}

	checks, errs := s.checks.run(ctx, queries)
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}

	s.regions.redirectChecks(ctx, queries, checks)
	for i := range checks {
		if r := checks[i].Refusal; r != nil && s.recordRefusal != nil {
			s.recordRefusal(queries[i], r)
		}
	}
	return checks, nil
}

// checkStaysHere returns the redirect of one code if the whole cart must follow it. An order that has begun here stays,
// because the other region would number its revisions from 1 again. So does a cart that would lose another code there.
func (s *cartService) checkStaysHere(ctx context.Context, order string, redirect *ledger.Rejection, checks []store.CodeCheck) error {
	namesOtherHome := redirect.Field == "attributes."+ledger.HomeAttribute
	if namesOtherHome {
		return redirect
	}

	isValid := func(c store.CodeCheck) bool { return c.Refusal == nil }
	if s.orders == nil || slices.ContainsFunc(checks, isValid) {
		return nil
	}

	_, err := s.orders.OrderSummary(ctx, tenantOf(ctx), order)
	switch {
	case err == nil: // the order has begun here
		return nil
	case isFailure(err):
		return err
	default:
		return redirect
	}
}

// addWallet adds the customer's store credit, if the request asks for it and there is any.
func (s *cartService) addWallet(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart) error {
	if !m.GetUseWallet() || m.GetCustomer() == "" {
		return nil
	}

	wallet, err := s.wallets.find(ctx, m.GetCustomer(), s.reads.Budget)
	if isFailure(err) {
		return err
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
	if c.Cart == nil || !c.Cart.FromCart {
		return nil
	}

	// After a restore, the shop resends the HoldOrder that HoldCart has returned, which has the mark.
	resendsCart := by.Resent && c.Cart.Revision > 0
	if resendsCart {
		return nil
	}
	return ledger.Invalid("from_cart", "true", "false", "is only for a call that has a revision and is resent after a restore")
}
