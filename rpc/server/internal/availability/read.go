package availability

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// ReadCodes returns the availability of each code, and the standings of the campaigns and wallets that pay for them.
func ReadCodes(ctx context.Context, st *store.Store, codes []coupons.View) (_ []cofferv1.Availability, payers []store.Standing, _ error) {
	var ids []ledger.BudgetID
	positions := map[ledger.BudgetID]int{}
	for i := range codes {
		if _, known := positions[codes[i].Budget]; !known {
			positions[codes[i].Budget] = len(ids)
			ids = append(ids, codes[i].Budget)
		}
	}

	budgets, err := st.BudgetsNamed(ctx, ids)
	if err != nil {
		return nil, nil, err
	}
	payers, err = st.Standings(ctx, budgets)
	if err != nil {
		return nil, nil, err
	}

	all, now := make([]cofferv1.Availability, len(codes)), st.Now()
	for i := range codes {
		all[i] = OfCode(&codes[i], &payers[positions[codes[i].Budget]], now)
	}
	return all, payers, nil
}
