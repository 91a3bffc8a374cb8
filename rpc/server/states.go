package server

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/availability"
)

// states converts campaigns, codes and wallets to messages that have their availability. It reads what package
// availability needs for a whole page at once.
type states struct{ store *store.Store }

func pointersTo[T any](values []T) []*T {
	pointers := make([]*T, len(values))
	for i := range values {
		pointers[i] = &values[i]
	}
	return pointers
}

// unreadAfterChange wraps the error of a read that follows a change, so that it does not claim that nothing was done.
func unreadAfterChange(err error) error {
	return &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "the state after the change could not be read", Cause: err}
}

func (s states) budgets(ctx context.Context, budgets ...*views.Budget) ([]*cofferv1.Budget, error) {
	messages := make([]*cofferv1.Budget, len(budgets))

	var campaigns []*views.Budget
	var ofCampaigns []*cofferv1.Budget
	for i, b := range budgets {
		if b == nil {
			continue
		}
		messages[i] = convert.BudgetOf(&b.Budget, b.Total)
		if b.Kind != ledger.KindWallet {
			campaigns, ofCampaigns = append(campaigns, b), append(ofCampaigns, messages[i])
		}
	}

	standings, err := s.store.Standings(ctx, campaigns)
	if err != nil {
		return nil, err
	}
	all, err := availability.ReadCampaigns(ctx, s.store, standings)
	if err != nil {
		return nil, err
	}

	for i, m := range ofCampaigns {
		m.Availability, m.AvailabilityNote = all[i].Availability, all[i].Note
		m.TotalUses = availability.TotalUses(&standings[i])
	}
	return messages, nil
}

func (s states) budget(ctx context.Context, b *views.Budget) (*cofferv1.Budget, error) {
	messages, err := s.budgets(ctx, b)
	if err != nil {
		return nil, err
	}
	return messages[0], nil
}

// budgetAfter returns the budget in the result of a command.
func (s states) budgetAfter(ctx context.Context, res *ledger.Result) (*cofferv1.Budget, error) {
	m, err := s.budget(ctx, &views.Budget{Budget: *res.Definition, Total: res.Totals})
	if err != nil {
		return nil, unreadAfterChange(err)
	}
	return m, nil
}

func (s states) wallets(ctx context.Context, wallets ...*views.Budget) ([]*cofferv1.Wallet, error) {
	standings, err := s.store.Standings(ctx, wallets)
	if err != nil {
		return nil, err
	}
	return s.walletsOf(standings), nil
}

func (s states) walletsOf(standings []store.Standing) []*cofferv1.Wallet {
	messages := make([]*cofferv1.Wallet, len(standings))
	for i := range standings {
		m := walletOf(standings[i].Budget)
		m.Availability = availability.OfWallet(&standings[i], s.store.Now())
		if card := standings[i].Card; card != nil {
			m.Card = &cofferv1.WalletCard{CodeId: card.ID, MaskedCode: card.Masked(), Customer: card.Holder}
		}
		messages[i] = m
	}
	return messages
}

// codes converts codes. Unless reveal is set, it masks the secret ones.
func (s states) codes(ctx context.Context, codes []coupons.View, reveal bool) ([]*cofferv1.Coupon, error) {
	all, _, err := availability.ReadCodes(ctx, s.store, codes)
	if err != nil {
		return nil, err
	}
	return couponMessages(codes, all, reveal), nil
}

func couponMessages(codes []coupons.View, all []cofferv1.Availability, reveal bool) []*cofferv1.Coupon {
	messages := make([]*cofferv1.Coupon, len(codes))
	for i := range codes {
		messages[i] = convert.CouponMessage(&codes[i], reveal)
		messages[i].Availability = all[i]
	}
	return messages
}

func (s states) code(ctx context.Context, v *coupons.View, reveal bool) (*cofferv1.Coupon, error) {
	messages, err := s.codes(ctx, []coupons.View{*v}, reveal)
	if err != nil {
		return nil, err
	}
	return messages[0], nil
}

// codeAfter is like code after a change.
func (s states) codeAfter(ctx context.Context, v *coupons.View, reveal bool) (*cofferv1.Coupon, error) {
	m, err := s.code(ctx, v, reveal)
	if err != nil {
		return nil, unreadAfterChange(err)
	}
	return m, nil
}

func (s states) limit(l *ledger.Limit) *cofferv1.Limit {
	m := convert.LimitMessage(l)
	m.Availability = availability.OfLimit(l, s.store.Now())
	return m
}
