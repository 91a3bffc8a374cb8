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

// recallFunds starts the reads of some campaigns, so that they run at once.
func (m *Memory) recallFunds(ctx context.Context, tenant string, campaigns []string) []*read {
	now := m.store.Now()

	reads := make([]*read, len(campaigns))
	for i, name := range campaigns {
		reads[i] = m.recall(ctx, key{subject: ofFunds, tenant: tenant, campaign: name}, now)
	}
	return reads
}

// Unannounced returns those of some campaigns that are frozen or not funded, such as a sale that awaits its approval.
func (m *Memory) Unannounced(ctx context.Context, tenant string, campaigns []string) (found []string, _ error) {
	if len(campaigns) == 0 {
		return nil, nil
	}

	for i, r := range m.recallFunds(ctx, tenant, campaigns) {
		if err := r.await(ctx); err != nil {
			return nil, err
		}
		if r.funds.State == ledger.BudgetFrozen || r.funds.Total.Funded <= 0 {
			found = append(found, campaigns[i])
		}
	}
	return found, nil
}

// LackFunds reports for each of some campaigns whether it was never funded, or has spent all its funds. It reports false
// for a campaign that it cannot read, because the caller's own transaction then finds the cause.
func (m *Memory) LackFunds(ctx context.Context, tenant string, campaigns []string) []bool {
	lack := make([]bool, len(campaigns))
	for i, r := range m.recallFunds(ctx, tenant, campaigns) {
		if r.await(ctx) != nil {
			continue
		}

		// What carts hold may return, and a campaign that regions share gets funds from the others.
		left := r.funds.Total.Available + r.funds.Total.Reserved
		lack[i] = left <= 0 && r.funds.Policy.Region == ""
	}
	return lack
}
