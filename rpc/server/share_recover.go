package server

import (
	"context"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// RecoverShare takes over a lost region's available balance and the transfers in transit to it. It names the rest, and
// takes that too if the caller asks for all.
func (s *budgetService) RecoverShare(ctx context.Context, m *cofferv1.RecoverShareRequest) (*cofferv1.RecoverShareResponse, error) {
	id, shares, err := s.shares(ctx, m.GetBudget())
	if err != nil {
		return nil, err
	}
	lost, lostShare, err := s.remoteShare(ctx, "from_region", m.GetFromRegion(), shares)
	if err != nil {
		return nil, err
	}
	if err := s.checkTakeover(ctx, lost, shares); err != nil {
		return nil, err
	}

	// left is negative once the holds have been taken over.
	left := region.Add(shares).Left(lost.Name)
	res := &cofferv1.RecoverShareResponse{AmountMinor: max(0, left), HeldMinor: max(0, lostShare.Balances.Reserved+min(0, left))}
	if m.GetAll() {
		res.AmountMinor, res.HeldMinor = res.AmountMinor+res.HeldMinor, 0
	}

	remainders := region.Remainders(shares, &lostShare)
	takesLimits := m.GetAll() && len(remainders) > 0
	if res.AmountMinor == 0 && !takesLimits {
		return nil, nothingToRecover(lost.Name, res.HeldMinor > 0 || len(remainders) > 0)
	}

	if res.Budget, err = s.recoverFunds(ctx, id, &shares[0], lost.Name, res.AmountMinor); err != nil {
		return nil, err
	}

	var taken []string
	if takesLimits {
		if taken, err = s.store.Regions.TakeOverLimits(ctx, id, lost.Name, callerFrom(ctx).Caller); err != nil {
			return nil, err
		}
	}
	for _, rest := range remainders {
		res.Limits = append(res.Limits, &cofferv1.RecoveredLimit{Limit: rest.Name, Amount: rest.Amount, Taken: slices.Contains(taken, rest.Name)})
	}
	return res, nil
}

// checkTakeover rejects a takeover unless the region is drained and unreachable, and this region is its only heir.
func (s *budgetService) checkTakeover(ctx context.Context, lost region.Region, shares []region.Share) error {
	if !lost.Drained {
		return &ledger.Rejection{
			Code: ledger.WrongRegion, Field: "from_region", Value: lost.Name, Message: "is not drained",
			Instead: "wait for the region; if it is permanently lost, drain it first (coffer region drain " + lost.Name + ")",
		}
	}
	if lost.Error == "" {
		return &ledger.Rejection{
			Code: ledger.WrongRegion, Field: "from_region", Value: lost.Name, Message: "is reachable and still spends its share",
			Instead: "wait until it has sent its share (coffer region status); an unreachable region is detected within seconds (coffer region list)",
		}
	}
	if successor := region.Heir(shares); successor != shares[0].Region {
		heir, _, err := s.remoteShare(ctx, "from_region", successor, shares)
		if err != nil {
			return err
		}
		return &ledger.Rejection{
			Code: ledger.WrongRegion, Field: "from_region", Value: lost.Name, Limit: successor, Address: redact.URL(heir.Address), Message: "can be recovered by only one region",
			Instead: "recover it in region " + successor + "; if that region is lost too, drain it first (coffer region drain " + successor + ")",
		}
	}
	return nil
}

func nothingToRecover(lost string, hasMore bool) *ledger.Rejection {
	r := &ledger.Rejection{
		Code: ledger.InsufficientBudget, Field: "from_region", Value: lost, Message: "had no funds left at its last report",
		Instead: "check the shares (coffer region status)",
	}
	if hasMore {
		r.Instead = fmt.Sprintf("take over the holds, or the uses of codes and limits, that region %s had left (coffer region recover --all)", lost)
	}
	return r
}

// recoverFunds credits an amount, which may be 0, from a lost region, and returns the budget.
func (s *budgetService) recoverFunds(ctx context.Context, id ledger.BudgetID, own *region.Share, lost string, amount int64) (*cofferv1.Budget, error) {
	if amount == 0 {
		v, err := s.store.Budget(ctx, id)
		if err != nil {
			return nil, err
		}
		return states{s.store}.budget(ctx, v)
	}

	t := ledger.Recovery(id, lost, own.Region, own.Received[lost])
	b, _, err := s.run(ctx, ledger.Command{Op: ledger.OpFund, Budget: id, ID: t.Key(), Amount: amount, Currency: own.Currency})
	return b, err
}
