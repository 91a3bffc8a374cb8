package server

import (
	"context"
	"errors"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// identifyCodes tells the cart what each of its codes is, or why it is refused.
func (s *cartService) identifyCodes(ctx context.Context, order string, cart *pricing.Cart) ([]store.CodeCheck, error) {
	checks, err := s.checkCodes(ctx, order, cart)
	if err != nil {
		return nil, err
	}

	for i, b := range cart.Codes {
		switch check := &checks[i]; {
		case check.Refusal == nil:
			cart.Identify(b, checkedOf(check))
		case check.Refusal.Code == ledger.WrongRegion:
			if err := s.checkStaysHere(ctx, order, check.Refusal, checks); err != nil {
				return nil, err
			}
			elsewhere := ledger.RefuseCode(ledger.CodeUnknown)
			elsewhere.Region = check.Refusal.Region // for support staff
			b.Refuse(elsewhere)
		case check.NeedsLogin:
			b.RequireLogin(check.Refusal)
		default:
			if check.Personal {
				b.MarkPersonal()
			}
			if leftOut := b.Refuse(check.Refusal); !leftOut {
				return nil, check.Refusal
			}
		}
	}
	return checks, nil
}

func checkedOf(c *store.CodeCheck) pricing.Checked {
	return pricing.Checked{Code: c.Code, Currency: c.Currency, Discount: c.CampaignDiscount, Available: c.Available, Held: c.Held}
}

// checkCodes returns a check for each code of the cart.
func (s *cartService) checkCodes(ctx context.Context, order string, cart *pricing.Cart) ([]store.CodeCheck, error) {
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

	checks, errs := s.store.CheckCodes(ctx, queries)
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}

	s.regions.redirectChecks(ctx, queries, checks)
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
	if slices.ContainsFunc(checks, isValid) {
		return nil
	}

	_, err := s.store.OrderSummary(ctx, tenantOf(ctx), order)
	switch {
	case err == nil: // the order has begun here
		return nil
	case isFailure(err):
		return err
	default:
		return redirect
	}
}
