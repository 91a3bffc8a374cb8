package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/node/scan"
)

// budgetStat returns a gauge with per-budget labels.
func budgetStat(name, help string, get func(*scan.BudgetSpending) float64) stat[scan.BudgetSpending] {
	return stat[scan.BudgetSpending]{prometheus.NewDesc("coffer_budget_"+name, help, []string{"tenant", "budget", "currency"}, nil), prometheus.GaugeValue, get}
}

var budgetStats = stats[scan.BudgetSpending]{
	budgetStat("funded_minor", "Funded amount of the budget, in minor units.", func(b *scan.BudgetSpending) float64 { return float64(b.Total.Funded) }),
	budgetStat("available_minor", "Available amount of the budget, in minor units.", func(b *scan.BudgetSpending) float64 { return float64(b.Total.Available) }),
	budgetStat("reserved_minor", "Reserved amount of the budget, in minor units.", func(b *scan.BudgetSpending) float64 { return float64(b.Total.Reserved) }),
	budgetStat("committed_minor", "Committed amount of the budget, net of refunds, in minor units.", func(b *scan.BudgetSpending) float64 { return float64(b.Total.Committed - b.Total.Reversed) }),
	budgetStat("rate_minor", "Amount reserved or committed per second over the last few minutes, in minor units.", func(b *scan.BudgetSpending) float64 { return b.Rate }),
	budgetStat("dry_seconds", "Time until the budget is exhausted at the current rate; infinite if nothing is being spent.", func(b *scan.BudgetSpending) float64 { return ledger.SecondsUntilExhausted(b.Total.Available, b.Rate) }),
}

var spendingStats = stats[scan.SpendingStatus]{
	counter("coffer_budget_thresholds_total", "Budget alert thresholds that this node found crossed.", func(s *scan.SpendingStatus) float64 { return float64(s.Reached) }),
	counter("coffer_spending_failed_passes_total", "Failed passes of the spending scanner.", func(s *scan.SpendingStatus) float64 { return float64(s.Failed) }),
}

// budgetCollector exports the leader's metrics for budgets with alerts or high spend rates.
type budgetCollector struct{ *scan.Spending }

// Describe implements prometheus.Collector.
func (budgetCollector) Describe(ch chan<- *prometheus.Desc) {
	spendingStats.describe(ch)
	budgetStats.describe(ch)
}

// Collect implements prometheus.Collector.
func (c budgetCollector) Collect(ch chan<- prometheus.Metric) {
	st := c.Status()
	spendingStats.collect(ch, st)
	for _, b := range st.Budgets {
		budgetStats.collect(ch, b, b.ID.Tenant, b.ID.String(), b.Currency)
	}
}
