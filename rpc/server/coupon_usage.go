package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/availability"
)

func (s *couponService) FindGiftCards(
	ctx context.Context, m *cofferv1.FindGiftCardsRequest,
) (*cofferv1.FindGiftCardsResponse, error) {
	all, next, err := s.findCards(ctx, m)
	if err != nil {
		return nil, err
	}
	availabilities, wallets, err := availability.ReadCodes(ctx, s.store, all)
	if err != nil {
		return nil, err
	}
	return &cofferv1.FindGiftCardsResponse{
		Coupons: couponMessages(all, availabilities, false), Wallets: states{s.store}.walletsOf(wallets), NextPageToken: next,
	}, nil
}

func (s *couponService) findCards(ctx context.Context, m *cofferv1.FindGiftCardsRequest) ([]coupons.View, string, error) {
	page := db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()}

	switch {
	case m.GetAll():
		return s.codes.Cards(ctx, tenantOf(ctx), page)
	case m.GetSaleKey() != "":
		return s.codes.CardsOfSale(ctx, tenantOf(ctx), m.GetSaleKey(), page)
	default:
		return s.codes.FindCards(ctx, tenantOf(ctx), m.GetSuffix(), page)
	}
}

func (s *couponService) GetCodeRedemptions(
	ctx context.Context, m *cofferv1.GetCodeRedemptionsRequest,
) (*cofferv1.GetCodeRedemptionsResponse, error) {
	budget, r := parseBudgetName(ctx, m.GetBudget())
	if r != nil {
		return nil, r
	}
	sum, err := s.codes.Redemptions(ctx, budget)
	if err != nil {
		return nil, err
	}
	top, err := states{s.store}.codes(ctx, sum.Top, false)
	if err != nil {
		return nil, err
	}
	return &cofferv1.GetCodeRedemptionsResponse{Redemptions: sum.Total, Top: top, Incomplete: sum.Incomplete}, nil
}

// customerUsage returns what a customer has left of a code. It returns nil if there is no customer or no such maximum.
func (s *couponService) customerUsage(ctx context.Context, v *coupons.View, customer string) (*cofferv1.LimitUsage, error) {
	var attributes []ledger.Attribute
	if customer != "" {
		attributes = []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: customer}}
	}
	u, err := s.codes.CustomerUsage(ctx, &v.Code, attributes)
	if err != nil || u == nil {
		return nil, err
	}
	return convert.UsageOf(u, attributes), nil
}
