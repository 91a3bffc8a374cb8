package server

import (
	"cmp"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// asksForReward reports whether m, which may be nil, has a field of a grant that a campaign pays for.
func asksForReward(m *cofferv1.GrantRequest) bool {
	return m.GetCampaign() != "" || len(m.GetAttributes()) > 0
}

// grantReward implements Grant for a request with a campaign.
func (s *creditService) grantReward(ctx context.Context, m *cofferv1.GrantRequest) (*cofferv1.GrantResponse, error) {
	reward, err := rewardOf(ctx, s.store, m)
	if err != nil {
		return nil, err
	}

	w, paid, err := s.redeem(ctx, reward)
	if r, rejected := errors.AsType[*ledger.Rejection](err); rejected && r.Code == ledger.InsufficientBudget {
		short := *r
		short.Instead = "fund the campaign, and send the same request again"
		return nil, &short
	}
	if err != nil {
		return nil, err
	}
	return &cofferv1.GrantResponse{Wallet: w, Replayed: paid.Replayed, OrderId: paid.Key.Order}, nil
}

// redeem runs a redemption. It returns the wallet afterwards, and the result of the campaign's commit.
func (s *creditService) redeem(ctx context.Context, redemption ledger.Command) (w *cofferv1.Wallet, paid ledger.Result, err error) {
	wallet := redemption.Grant.Budget
	if err := s.checkIsWallet(ctx, wallet); err != nil {
		return nil, paid, err
	}
	if err := s.regions.CheckFunding(ctx, &redemption); err != nil {
		return nil, paid, err
	}
	if paid, err = execute(ctx, s.exec, redemption); err != nil {
		return nil, paid, err
	}

	w, err = s.walletAfter(ctx, wallet)
	return w, paid, err
}

// rewardOf returns the command for a grant that a campaign pays for, if the caller may send it.
func rewardOf(ctx context.Context, st *store.Store, m *cofferv1.GrantRequest) (none ledger.Command, _ error) {
	// Whoever may only propose a grant, or give goodwill, must not spend a campaign.
	if !hasRoleOrIsOperator(ctx, serviceRole) {
		return none, roleDenied(ctx, "may not have a campaign pay for a grant", serviceRole|access.Operator)
	}

	fund, r := convert.GrantOf(tenantOf(ctx), m)
	campaign, badCampaign := parseBudgetName(ctx, m.GetCampaign())
	if badCampaign != nil {
		badCampaign.Field = "campaign"
	}
	if r = cmp.Or(checkRewardTerms(m), r, badCampaign, checkBudget(fund.Budget), fund.AcceptCallerKey()); r != nil {
		return none, r
	}

	fund.By = callerFrom(ctx).Caller
	reward, r := store.Reward(campaign, convert.AttributesOf(m.GetAttributes()), fund)
	if r != nil {
		return none, r
	}
	return reward, nil
}

func checkRewardTerms(m *cofferv1.GrantRequest) *ledger.Rejection {
	if m.GetCampaign() == "" {
		return ledger.Invalid("campaign", "", "a campaign, or no attributes", "is missing: attributes count only in a campaign's limits")
	}

	for _, term := range []struct {
		field    string
		isStated bool
	}{
		{"free", m.GetFree()},
		{"price_minor", m.PriceMinor != nil},
		{"start_time", m.GetStartTime() != nil},
		{"order_id", m.GetOrderId() != ""},
		{"replaces", len(m.GetReplaces()) > 0},
		{"carry_up_to_minor", m.GetCarryUpToMinor() != 0},
		{"overage", m.GetOverage()},
	} {
		if term.isStated {
			return ledger.Invalid("campaign", ledger.Excerpt(m.GetCampaign()), "either campaign or "+term.field, "cannot be combined with "+term.field)
		}
	}

	if !ledger.IsCurrency(m.GetCurrency()) {
		r := ledger.Invalid("currency", ledger.Excerpt(m.GetCurrency()), "an ISO 4217 code, such as USD", "is not a currency, which campaign requires")
		r.Instead = "grant the credits as free, without a campaign"
		return r
	}
	return nil
}
