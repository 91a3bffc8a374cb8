package availability

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ReadCampaigns returns the availability of each campaign.
func ReadCampaigns(ctx context.Context, st *store.Store, campaigns []store.Standing) ([]Campaign, error) {
	var g errgroup.Group
	g.SetLimit(db.MaxParallel)

	all, now := make([]Campaign, len(campaigns)), st.Now()
	for i := range campaigns {
		all[i] = ofCampaign(&campaigns[i], now)
		if all[i].Availability != open || !needsCodes(&campaigns[i]) {
			continue
		}

		g.Go(func() error {
			usedUp, err := st.Coupons.UsedUp(ctx, campaigns[i].ID)
			if usedUp {
				all[i] = withoutCodes
			}
			return err
		})
	}
	return all, g.Wait()
}

// ReadCodes returns the availability of each code, and the standings of the campaigns and wallets that pay for them.
func ReadCodes(ctx context.Context, st *store.Store, codes []coupons.View) (_ []cofferv1.Availability, payers []store.Standing, _ error) {
	ids := make([]ledger.BudgetID, len(codes))
	for i := range codes {
		ids[i] = codes[i].Budget
	}

	payers, positions, err := readPayers(ctx, st, ids)
	if err != nil {
		return nil, nil, err
	}

	all, now := make([]cofferv1.Availability, len(codes)), st.Now()
	for i := range codes {
		all[i] = OfCode(&codes[i], &payers[positions[ids[i]]], now)
	}
	return all, payers, nil
}

// AddToBatches sets the availability of each of a tenant's batches that is completed.
func AddToBatches(ctx context.Context, st *store.Store, tenant string, batches []*cofferv1.CodeBatch) error {
	var completed []*cofferv1.CodeBatch
	var ids []ledger.BudgetID
	for _, b := range batches {
		if b.GetState() == cofferv1.CodeBatchState_CODE_BATCH_STATE_COMPLETED {
			completed, ids = append(completed, b), append(ids, ledger.ParseBudget(tenant, b.GetBudget()))
		}
	}

	payers, positions, err := readPayers(ctx, st, ids)
	if err != nil {
		return err
	}

	for i, b := range completed {
		b.Availability = ofBatch(b, &payers[positions[ids[i]]], st.Now())
	}
	return nil
}

// readPayers reads each of the budgets once, and returns its position among the standings.
func readPayers(ctx context.Context, st *store.Store, ids []ledger.BudgetID) ([]store.Standing, map[ledger.BudgetID]int, error) {
	var distinct []ledger.BudgetID
	positions := map[ledger.BudgetID]int{}
	for _, id := range ids {
		if _, known := positions[id]; !known {
			positions[id] = len(distinct)
			distinct = append(distinct, id)
		}
	}

	budgets, err := st.BudgetsNamed(ctx, distinct)
	if err != nil {
		return nil, nil, err
	}
	payers, err := st.Standings(ctx, budgets)
	return payers, positions, err
}
