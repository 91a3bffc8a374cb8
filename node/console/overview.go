package console

import (
	"cmp"
	"fmt"
	"html/template"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

const (
	// overviewBudgets limits the budgets on the overview.
	overviewBudgets = 100
	// overviewPeriod is the time range of the overview.
	overviewPeriod = time.Hour
	// maxConcurrentCalls limits the calls in flight per page.
	maxConcurrentCalls = 8
	// exhaustionWarning is the remaining time below which a budget is highlighted.
	exhaustionWarning = time.Hour
)

// budgetRow is a budget in a list.
type budgetRow struct {
	*cofferv1.Budget
	State       string
	UsageBar    template.HTML
	PerMinute   int64  // amount consumed per minute
	Spent       int64  // net of refunds
	RunsOut     string // untilExhausted as text, such as "in 2 h"; empty without a forecast
	RunsOutSoon bool   // untilExhausted is below exhaustionWarning

	untilExhausted time.Duration // estimated time until the funds run out
	history        []*cofferv1.SpendingPoint
}

// budgetState returns a budget's display state. It depends on no forecast, so it is the same on every page.
func (v *visit) budgetState(b *cofferv1.Budget) string {
	switch {
	case b.GetState() != cofferv1.BudgetState_BUDGET_STATE_OPEN, b.GetKind() == cofferv1.BudgetKind_BUDGET_KIND_WALLET:
		return enumLabel(b.GetState())
	case b.GetEndTime() != nil && !v.now.Before(b.GetEndTime().AsTime()):
		return "ended"
	case b.GetBalances().GetFundedMinor() <= 0:
		return "not funded"
	case v.now.Before(b.GetStartTime().AsTime()):
		return "scheduled"
	case b.GetBalances().GetAvailableMinor() <= 0:
		return "exhausted"
	}
	return "open"
}

// budgetRowOf returns a budget with its display state and forecast.
func (v *visit) budgetRowOf(b *cofferv1.Budget, history []*cofferv1.SpendingPoint) budgetRow {
	balances := b.GetBalances()
	row := budgetRow{Budget: b, State: v.budgetState(b), Spent: netSpent(balances), UsageBar: usageBar(balances), history: history, untilExhausted: math.MaxInt64}
	rate := recentGrowth(consumed, history, b.GetCreateTime().AsTime())
	row.PerMinute = rate.perMinute()
	if remaining, ok := rate.timeToExhaust(balances.GetAvailableMinor()); ok && row.State == "open" {
		row.RunsOut, row.RunsOutSoon, row.untilExhausted = "in "+formatDuration(remaining), remaining < exhaustionWarning, remaining
	}
	return row
}

// currencyRow totals the budgets of one currency.
type currencyRow struct {
	Currency         string
	Spent, PerMinute int64 // spent in the period, and per minute
	Held, Available  int64
	Bars             template.HTML
	budgets          int // number of budgets
}

// overviewData is the template data of the overview.
type overviewData struct {
	BarInterval       string // duration of one bar
	Currencies        []currencyRow
	Budgets           []budgetRow
	More              bool // the tenant has further budgets
	Cases             []caseSummary
	Cluster           *cofferv1.GetClusterResponse
	Live, Unreachable int // numbers of nodes
}

func (v *visit) overview() (*page, error) {
	if !v.May(cofferv1connect.BudgetServiceListBudgetsProcedure) { // for example, a token with only the monitor role
		return v.cluster()
	}
	res, err := v.budgets.ListBudgets(v.ctx, &cofferv1.ListBudgetsRequest{PageSize: overviewBudgets})
	if err != nil {
		return nil, err
	}
	d := &overviewData{Budgets: make([]budgetRow, len(res.GetBudgets())), More: res.GetNextPageToken() != ""}
	buckets := uint32(0)
	for _, b := range res.GetBudgets() {
		buckets += b.GetBuckets()
	}
	intervals := chartIntervals(buckets)
	var g errgroup.Group
	g.SetLimit(maxConcurrentCalls)
	for i, b := range res.GetBudgets() {
		g.Go(func() error {
			h, err := v.spendingHistory(b, overviewPeriod, intervals)
			d.Budgets[i] = v.budgetRowOf(b, h)
			return err
		})
	}
	g.Go(func() (err error) {
		d.Cases, err = v.openCases()
		return err
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	d.BarInterval = formatDuration(overviewPeriod / time.Duration(intervals))
	d.Currencies = currencyTotals(d.Budgets, d.BarInterval)
	slices.SortStableFunc(d.Budgets, func(a, b budgetRow) int {
		return cmp.Or(cmp.Compare(urgency(a), urgency(b)), cmp.Compare(a.untilExhausted, b.untilExhausted), cmp.Compare(b.PerMinute, a.PerMinute))
	})
	if v.May(cofferv1connect.OperatorServiceGetClusterProcedure) {
		if d.Cluster, err = v.operator.GetCluster(v.ctx, &cofferv1.GetClusterRequest{}); err != nil {
			return nil, err
		}
		for _, n := range d.Cluster.GetNodes() {
			if n.GetLive() {
				d.Live++
			} else {
				d.Unreachable++
			}
		}
	}
	return &page{Title: "Overview", Area: "Overview", Name: "overview", Data: d, CLI: budgetListCLI(d.Budgets)}, nil
}

// chartIntervals returns the number of intervals in a chart of budgets that have the given total number of buckets.
// More buckets get fewer intervals, because each interval costs one ledger search per bucket and a page should load in
// 100 ms.
func chartIntervals(buckets uint32) uint32 {
	for _, n := range []uint32{30, 12} {
		if n*buckets <= 1000 {
			return n
		}
	}
	return 6
}

// spendingHistory returns a budget's balances at intervals over period, ending now.
func (v *visit) spendingHistory(b *cofferv1.Budget, period time.Duration, intervals uint32) ([]*cofferv1.SpendingPoint, error) {
	h, err := v.budgets.GetSpending(v.ctx, &cofferv1.GetSpendingRequest{Budget: b.GetBudget(), Period: durationpb.New(period), Points: intervals + 1})
	if err != nil && detailOf(err).GetReason() == "GONE" { // an archive file is unreadable, so omit the chart
		return nil, nil
	}
	return h.GetPoints(), err
}

// urgency returns a sort key that puts budgets needing attention first.
func urgency(r budgetRow) int {
	return slices.Index([]string{"frozen", "exhausted", "open", "not funded", "scheduled", "ended", "closed"}, r.State)
}

// currencyTotals sums budgets by currency, ordered by descending number of budgets.
func currencyTotals(budgets []budgetRow, interval string) (out []currencyRow) {
	barValues := map[string][]int64{}
	for _, b := range budgets {
		cur := b.GetCurrency()
		i := slices.IndexFunc(out, func(c currencyRow) bool { return c.Currency == cur })
		if i < 0 {
			i, out = len(out), append(out, currencyRow{Currency: cur})
		}
		c := &out[i]
		c.budgets++
		c.Held += b.GetBalances().GetReservedMinor()
		c.Available += b.GetBalances().GetAvailableMinor()
		c.PerMinute += recentGrowth(spent, b.history, b.GetCreateTime().AsTime()).perMinute()
		for j := 1; j < len(b.history); j++ {
			growth := spent(b.history[j]) - spent(b.history[j-1])
			if c.Spent += growth; len(barValues[cur]) < j {
				barValues[cur] = append(barValues[cur], 0)
			}
			barValues[cur][j-1] += max(0, growth)
		}
	}
	slices.SortStableFunc(out, func(a, b currencyRow) int { return b.budgets - a.budgets })
	for i := range out {
		peak := slices.Max(append(barValues[out[i].Currency], 0))
		out[i].Bars = bars(fmt.Sprintf("%s spent in each %s of the last hour, at most %s", out[i].Currency, interval, money.Text(peak, out[i].Currency)), barValues[out[i].Currency])
	}
	return out
}

// caseSummary is a link to the open cases of one kind.
type caseSummary struct{ Text, To string }

// openCases summarizes the open cases by kind, most severe first.
func (v *visit) openCases() (out []caseSummary, err error) {
	if !v.May(cofferv1connect.CaseServiceListCasesProcedure) {
		return nil, nil
	}
	res, err := v.caseService.ListCases(v.ctx, &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN, PageSize: pageSize})
	if err != nil {
		return nil, err
	}
	for remaining := res.GetCases(); len(remaining) > 0; {
		kind := remaining[0].GetKind()
		n := 1
		for n < len(remaining) && remaining[n].GetKind() == kind {
			n++
		}
		text := caseLabel(kind)
		if n > 1 {
			text += fmt.Sprintf(" ×%d", n)
		}
		out, remaining = append(out, caseSummary{text, v.To("cases", "kind", kind)}), remaining[n:]
	}
	if res.GetNextPageToken() != "" {
		out = append(out, caseSummary{"All cases", v.To("cases")})
	}
	return out, nil
}
