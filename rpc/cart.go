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

// cartService is the part of reservationService that serves HoldCart. It reads what package pricing needs to know.
type cartService struct {
	gates *cartGates
	// ungated runs the holds, because a cart enters its gate only once.
	ungated     Executor
	codes       couponService
	wallets     creditService
	orders      orderReader                 // may be nil
	requireLive func(context.Context) error // may be nil
}

func newCartService(deps *Deps, gates *cartGates) *cartService {
	regions := locator{deps.Locator}
	orders, _ := deps.Reader.(orderReader)

	return &cartService{
		gates: gates, ungated: regions.wrap(deps.Executor), orders: orders, requireLive: deps.RequireLive,
		codes:   couponService{checker: deps.CodeChecker, refused: deps.RefusedCheck, regions: regions},
		wallets: creditService{reads: deps.Reader, privacy: deps.Privacy},
	}
}

func (s *cartService) HoldCart(ctx context.Context, m *cofferv1.HoldCartRequest) (res *cofferv1.HoldCartResponse, err error) {
	cart, r := pricing.New(m)
	if r != nil {
		return nil, r
	}

	r = s.gates.do(ctx, shedding.Hold, 1, func() { res, err = s.serveCart(ctx, m, cart) })
	if r != nil {
		return nil, r
	}
	return res, err
}

func (s *cartService) serveCart(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart) (*cofferv1.HoldCartResponse, error) {
	// Even a resent call waits, because it would give the number of a lost revision to another cart.
	if s.requireLive != nil {
		if err := s.requireLive(ctx); err != nil {
			return nil, err
		}
	}

	if err := s.identifyCodes(ctx, m.GetOrderId(), cart); err != nil {
		return nil, err
	}
	if err := s.addWallet(ctx, m, cart); err != nil {
		return nil, err
	}
	return s.holdWhatFits(ctx, cart)
}

// holdWhatFits repeats the hold without what is rejected. Each round uses up a benefit, or one of its keys.
func (s *cartService) holdWhatFits(ctx context.Context, cart *pricing.Cart) (*cofferv1.HoldCartResponse, error) {
	for {
		priced := cart.Price()
		hold, r := convert.HoldOrderOf(tenantOf(ctx), priced.Hold)
		if r != nil {
			return nil, r
		}

		res, err := execute(ctx, s.ungated, hold)
		if err == nil {
			return respondToCart(priced, convert.OrderOf(&res))
		}
		if !priced.Reject(convert.RejectionOf(err)) {
			return nil, err
		}
	}
}

// respondToCart rejects a hold that a payment has overtaken between its phases. If another tab has paid 90.00, this cart
// of 108.00 would otherwise show 18.00 as its price.
func respondToCart(priced *pricing.Priced, o *cofferv1.Order) (*cofferv1.HoldCartResponse, error) {
	if paid := o.GetVerdictRevision(); paid != 0 {
		return nil, &ledger.Rejection{
			Code: ledger.OrderPaid, Field: "revision", Value: fmt.Sprint(paid), Message: "of order " + ledger.Excerpt(o.GetOrderId()) + " is paid",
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
		case !b.Refuse(check.Refusal):
			return check.Refusal
		}
	}
	return nil
}

func (s *cartService) checkCodes(ctx context.Context, order string, cart *pricing.Cart) ([]store.CodeCheck, error) {
	if len(cart.Codes) > 0 && s.codes.checker == nil {
		return nil, ledger.Invalid("codes", "set", "none", "are not supported by this server")
	}

	var queries []store.CodeQuery
	attributes := convert.AttributesOf(cart.Attributes)
	for _, b := range cart.Codes {
		queries = append(queries, store.CodeQuery{
			Tenant: tenantOf(ctx), Code: b.Code, Attributes: attributes, Order: order, Count: store.CountNever,
		})
	}

	checks, errs := s.codes.runChecks(ctx, queries)
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}

	s.codes.regions.redirectChecks(ctx, queries, checks)
	for i := range checks {
		if r := checks[i].Refusal; r != nil && s.codes.refused != nil {
			s.codes.refused(queries[i], r)
		}
	}
	return checks, nil
}

// checkStaysHere returns the redirect of one code if the whole cart must follow it. An order that has begun here stays,
// because the other region would number its revisions from 1 again. So does a cart that would lose another code there.
func (s *cartService) checkStaysHere(ctx context.Context, order string, redirect *ledger.Rejection, checks []store.CodeCheck) error {
	if redirect.Field == "attributes."+ledger.HomeAttribute {
		return redirect
	}

	isValid := func(c store.CodeCheck) bool { return c.Refusal == nil }
	if s.orders == nil || slices.ContainsFunc(checks, isValid) {
		return nil
	}

	_, err := s.orders.OrderSummary(ctx, tenantOf(ctx), order)
	if err == nil || isFailure(err) {
		return err
	}
	return redirect
}

// addWallet adds the customer's store credit, if the request asks for it and there is any.
func (s *cartService) addWallet(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart) error {
	if !m.GetUseWallet() || m.GetCustomer() == "" {
		return nil
	}

	wallet, err := s.wallets.findWallet(ctx, m.GetCustomer(), s.wallets.reads.Budget)
	if isFailure(err) {
		return err
	}
	if wallet == nil || wallet.Kind != ledger.KindWallet {
		return s.codes.regions.checkHome(ctx, m.GetOrderId(), cart.Attributes[ledger.HomeAttribute])
	}

	// What is reserved may be this order's own hold.
	if most := wallet.Total.Available + wallet.Total.Reserved; most > 0 {
		cart.AddWallet(wallet.ID.String(), wallet.Currency, most)
	}
	return nil
}

// checkFromCart keeps a caller from marking its own revision as that of a HoldCart, whose payment overrides late_commit.
func (by *caller) checkFromCart(c *ledger.Command) *ledger.Rejection {
	if c.Cart == nil || !c.Cart.FromCart || by.Resent && c.Cart.Revision > 0 {
		return nil
	}
	return ledger.Invalid("from_cart", "true", "false", "is only for a call that has a revision and is resent after a restore")
}
