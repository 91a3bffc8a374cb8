package regions

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
)

// ReportOverspending opens, updates or closes a budget's REGION_OVERSPENT case according to its shares. It writes only
// if the case changes.
func (s *Regions) ReportOverspending(ctx context.Context, id ledger.BudgetID, shares []region.Share) error {
	before := []casefile.Case{{Tenant: id.Tenant, Kind: casefile.RegionOverspent, Subject: id.String()}}
	after := region.Overspent(id, shares)
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		return s.cases.Change(tx, s.db.Now(), before, after, "the region has surrendered all funds that were taken over")
	})
}

// TakeOverLimits adds what a lost region had left of a budget's global limits and codes to this region's parts, and
// returns their names. If the region returns, it gives up as much as it still has.
//
// The lost region may have used more since its last report, so this can exceed a maximum. TakeOverLimits therefore takes
// nothing if the caller would need approval to raise one.
func (s *Regions) TakeOverLimits(ctx context.Context, id ledger.BudgetID, lost string, by ledger.Caller) (taken []string, err error) {
	var shares []region.Share
	var approvals int
	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		if shares, err = s.shares(r, id); err != nil {
			return err
		}
		approvals, err = s.limits.Approvals(r, id.Tenant, by)
		return err
	})
	if err != nil {
		return nil, err
	}

	i := slices.IndexFunc(shares, func(share region.Share) bool { return share.Region == lost })
	if i <= 0 || approvals > 0 {
		return nil, nil
	}

	for _, rest := range region.Remainders(shares, &shares[i]) {
		own, exists := shares[0].Limits[rest.Name]
		if !exists {
			continue
		}

		if err := s.TakeLimit(ctx, id.Tenant, rest.Name, lost, own.Received[lost]+rest.Amount); err != nil {
			return taken, err
		}
		taken = append(taken, rest.Name)
	}
	return taken, nil
}

// CompleteByTakeover completes a pending transfer to a failed region after this region has taken over the failed
// region's funds, including the transferred amount.
func (s *Regions) CompleteByTakeover(ctx context.Context, transfer region.Pending) error {
	return s.finishAttempt(ctx, transfer, "", "the money was taken over with the share of region "+transfer.To)
}
