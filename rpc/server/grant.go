package server

import (
	"cmp"
	"context"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// changeWallet converts m to a command and runs it on a wallet. It first reads the budget to check that it is a
// wallet. That read cannot become stale, because a budget's kind never changes.
func changeWallet[M any](ctx context.Context, s *creditService, m M, commandOf func(string, M) (ledger.Command, *ledger.Rejection)) (*cofferv1.Wallet, ledger.Result, error) {
	c, r := commandOf(tenantOf(ctx), m)
	if r == nil {
		r = checkBudget(c.Budget)
	}
	if r == nil {
		r = c.AcceptCallerKey()
	}
	if r != nil {
		return nil, ledger.Result{}, r
	}
	if err := s.checkIsWallet(ctx, c.Budget); err != nil {
		return nil, ledger.Result{}, err
	}
	return s.runWalletCommand(ctx, c)
}

// checkIsWallet returns the error of [views.Views.Wallet], without reading all grants of a wallet.
func (s *creditService) checkIsWallet(ctx context.Context, id ledger.BudgetID) error {
	wallet, err := hasKind(ctx, s.store, id, ledger.KindWallet)
	if err == nil && !wallet {
		_, err = s.store.Wallet(ctx, id)
	}
	return err
}

func (s *creditService) Grant(ctx context.Context, m *cofferv1.GrantRequest) (*cofferv1.GrantResponse, error) {
	if asksForReward(m) {
		return s.grantReward(ctx, m)
	}

	w, res, err := changeWallet(ctx, s, m, convert.GrantOf)
	if err != nil {
		return nil, err
	}

	e := effectsOf(&res)
	return &cofferv1.GrantResponse{
		Wallet: w, Replayed: res.Replayed, Warning: cmp.Or(priceWarning(res.PriceIgnored), skipWarning(e.Skipped)),
		CarriedMinor: e.Carried, OverageMinor: e.Billed, OveragePriceMinor: e.BilledPrice,
	}, nil
}

func effectsOf(res *ledger.Result) *ledger.GrantEffects {
	return cmp.Or(res.Effects, &ledger.GrantEffects{})
}

func skipWarning(skipped []string) string {
	if len(skipped) == 0 {
		return ""
	}
	return "replaces skips " + strings.Join(skipped, ", ") + ": the wallet has no such valid grant with an expiry of its own"
}

func priceWarning(ignored bool) string {
	if !ignored {
		return ""
	}
	return "the price is ignored, because this idempotency key was first used without one"
}

func (s *creditService) VoidGrant(ctx context.Context, m *cofferv1.VoidGrantRequest) (*cofferv1.VoidGrantResponse, error) {
	if r := checkAmounts(ctx, m); r != nil {
		return nil, r
	}

	w, res, err := changeWallet(ctx, s, m, convert.VoidGrantOf)
	if err != nil {
		return nil, err
	}
	return &cofferv1.VoidGrantResponse{
		Wallet: w, Replayed: res.Replayed,
		RemovedMinor: res.Outcome.Amount, ExpiredMinor: res.Outcome.Expired, ForgivenMinor: effectsOf(&res).Forgiven,
	}, nil
}

func (s *creditService) UndoVoid(ctx context.Context, m *cofferv1.UndoVoidRequest) (*cofferv1.UndoVoidResponse, error) {
	if r := checkAmounts(ctx, m); r != nil {
		return nil, r
	}

	w, res, err := changeWallet(ctx, s, m, convert.UndoVoidOf)
	if err != nil {
		return nil, err
	}
	return &cofferv1.UndoVoidResponse{Wallet: w, Replayed: res.Replayed, RestoredMinor: res.Outcome.Amount, ExpiredMinor: res.Outcome.Expired}, nil
}

func (s *creditService) UpdateGrant(ctx context.Context, m *cofferv1.UpdateGrantRequest) (*cofferv1.UpdateGrantResponse, error) {
	w, res, err := changeWallet(ctx, s, m, convert.UpdateGrantOf)
	if err != nil {
		return nil, err
	}
	return &cofferv1.UpdateGrantResponse{Wallet: w, Replayed: res.Replayed}, nil
}

func (s *creditService) SetPlan(ctx context.Context, m *cofferv1.SetPlanRequest) (*cofferv1.SetPlanResponse, error) {
	w, res, err := changeWallet(ctx, s, m, convert.SetPlanOf)
	if err != nil {
		return nil, err
	}
	return &cofferv1.SetPlanResponse{Wallet: w, Replayed: res.Replayed, Warning: priceWarning(res.PriceIgnored)}, nil
}

func (s *creditService) EndPlan(ctx context.Context, m *cofferv1.EndPlanRequest) (*cofferv1.EndPlanResponse, error) {
	w, res, err := changeWallet(ctx, s, m, convert.EndPlanOf)
	if err != nil {
		return nil, err
	}
	return &cofferv1.EndPlanResponse{Wallet: w, Replayed: res.Replayed}, nil
}

func (s *creditService) UpdateWallet(ctx context.Context, m *cofferv1.UpdateWalletRequest) (*cofferv1.UpdateWalletResponse, error) {
	w, res, err := changeWallet(ctx, s, m, convert.UpdateWalletOf)
	if err != nil {
		return nil, err
	}
	return &cofferv1.UpdateWalletResponse{Wallet: w, Replayed: res.Replayed}, nil
}

func (s *creditService) MergeWallets(ctx context.Context, m *cofferv1.MergeWalletsRequest) (*cofferv1.MergeWalletsResponse, error) {
	_, res, err := changeWallet(ctx, s, m, convert.MergeWalletsOf)
	if err != nil {
		return nil, err
	}
	w, err := s.walletAfter(ctx, ledger.ParseBudget(tenantOf(ctx), m.GetInto()))
	if err != nil {
		return nil, err
	}
	return &cofferv1.MergeWalletsResponse{Wallet: w, Replayed: res.Replayed, MovedMinor: res.Outcome.Amount}, nil
}

func (s *creditService) TransferCredits(ctx context.Context, m *cofferv1.TransferCreditsRequest) (*cofferv1.TransferCreditsResponse, error) {
	w, res, err := changeWallet(ctx, s, m, convert.TransferCreditsOf)
	if err != nil {
		return nil, err
	}
	return &cofferv1.TransferCreditsResponse{Wallet: w, Replayed: res.Replayed}, nil
}

func (s *creditService) RedeemCode(ctx context.Context, m *cofferv1.RedeemCodeRequest) (*cofferv1.RedeemCodeResponse, error) {
	fund, r := convert.GrantOf(tenantOf(ctx), &cofferv1.GrantRequest{
		Wallet: m.GetWallet(), IdempotencyKey: m.GetIdempotencyKey(), AmountMinor: m.GetAmountMinor(), Currency: m.GetCurrency(),
		ExpireTime: m.GetExpireTime(), ExpiresIn: m.GetExpiresIn(), Kinds: m.GetKinds(), Notice: m.GetNotice(), Free: true,
	})
	if r = cmp.Or(r, checkBudget(fund.Budget), fund.AcceptCallerKey()); r != nil {
		return nil, r
	}

	fund.By = callerFrom(ctx).Caller
	redemption, r := s.store.Redemption(m.GetCode(), convert.AttributesOf(m.GetAttributes()), fund)
	if r != nil {
		return nil, r
	}

	w, paid, err := s.redeem(ctx, redemption)
	if err != nil {
		return nil, err
	}
	return &cofferv1.RedeemCodeResponse{Wallet: w, Replayed: paid.Replayed, Budget: paid.Budget.String(), OrderId: paid.Key.Order}, nil
}

// walletAfter reads a wallet after a change. Its error does not claim that nothing was done.
func (s *creditService) walletAfter(ctx context.Context, id ledger.BudgetID) (*cofferv1.Wallet, error) {
	v, err := s.store.Wallet(ctx, id)
	if err != nil {
		return nil, &ledger.Rejection{Code: ledger.OutcomeUnknown, Message: "the changed wallet could not be read", Cause: err}
	}
	return walletOf(v), nil
}
