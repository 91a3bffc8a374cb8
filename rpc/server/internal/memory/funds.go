package memory

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

func (m *Memory) readFunds(ctx context.Context, id ledger.BudgetID) (*views.Budget, error) {
	budgets, err := m.store.BudgetsNamed(ctx, []ledger.BudgetID{id})
	if err != nil {
		return nil, err
	}
	return budgets[0], nil
}

// LackFunds reports for each of some campaigns whether it was never funded, or has spent all its funds. errs has the error
// of each campaign that it cannot read.
func (m *Memory) LackFunds(ctx context.Context, tenant string, campaigns []string) (lack []bool, errs []error) {
	lack, errs = make([]bool, len(campaigns)), make([]error, len(campaigns))
	for i, r := range m.recallEach(ctx, ofFunds, tenant, campaigns) {
		errs[i] = r.await(ctx)
		if errs[i] != nil {
			continue
		}

		// What carts hold may return, and a campaign that regions share gets funds from the others.
		left := r.funds.Total.Available + r.funds.Total.Reserved
		lack[i] = left <= 0 && r.funds.Policy.Region == ""
	}
	return lack, errs
}
