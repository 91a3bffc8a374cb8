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

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

const (
	// overviewBudgets limits the budgets on the overview.
	overviewBudgets = 100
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
	Spent       int64  // net of refunds
	RunsOut     string // untilExhausted as text, such as "in 2 h"; empty without a forecast
	RunsOutSoon bool   // untilExhausted is below exhaustionWarning

	untilExhausted time.Duration // estimated time until the funds run out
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

// budgetRowOf returns a budget with its display state, and with a forecast if history covers the last rateWindow.
func (v *visit) budgetRowOf(b *cofferv1.Budget, history []*cofferv1.SpendingPoint) budgetRow {
	balances := b.GetBalances()
	row := budgetRow{Budget: b, State: v.budgetState(b), Spent: netSpent(balances), UsageBar: usageBar(balances), untilExhausted: math.MaxInt64}
	rate := growthOf(history, b.GetCreateTime().AsTime())
	if remaining, ok := rate.timeToExhaust(balances.GetAvailableMinor()); ok && row.State == "open" {
		row.RunsOut, row.RunsOutSoon, row.untilExhausted = "in "+formatDuration(remaining), remaining < exhaustionWarning, remaining
	}
	return row
}

// currencyFunds totals the funds of the campaigns in one currency.
type currencyFunds struct{ Held, Available int64 }

// overviewPage is the first page: the sales and funds of all campaigns, and what needs attention.
type overviewPage struct {
	v *visit

	Sales             campaignSales
	Budgets           []budgetRow
	More              bool // the tenant has further budgets
	Cases             []caseSummary
	Live, Unreachable int // numbers of nodes
}

func showOverview(v *visit) (*page, error) {
	if !v.May(cofferv1connect.BudgetServiceListBudgetsProcedure) { // for example, a token with only the monitor role
		return v.cluster()
	}

	p := &overviewPage{v: v}
	var g errgroup.Group
	g.Go(p.loadBudgets)
	g.Go(p.loadCases)
	g.Go(p.loadNodes)
	p.Sales = readSales(v, "", salesDays)

	err := g.Wait()
	return &page{Title: "Overview", Area: "Overview", Name: "overview", Data: p, CLI: budgetListCLI(p.Budgets)}, err
}

// loadBudgets adds the campaigns with their forecasts, most urgent first.
func (p *overviewPage) loadBudgets() error {
	res, err := p.v.budgets.ListBudgets(p.v.ctx, &cofferv1.ListBudgetsRequest{PageSize: overviewBudgets})
	if err != nil {
		return err
	}
	p.Budgets, p.More = make([]budgetRow, len(res.GetBudgets())), res.GetNextPageToken() != ""

	var g errgroup.Group
	g.SetLimit(maxConcurrentCalls)
	for i, b := range res.GetBudgets() {
		g.Go(func() error {
			recent, err := p.v.spendingHistory(b, rateWindow, 1)
			p.Budgets[i] = p.v.budgetRowOf(b, recent)
			return err
		})
	}
	err = g.Wait()

	slices.SortStableFunc(p.Budgets, func(a, b budgetRow) int {
		return cmp.Or(cmp.Compare(urgency(a), urgency(b)), cmp.Compare(a.untilExhausted, b.untilExhausted))
	})
	return err
}

func (p *overviewPage) loadNodes() error {
	if !p.v.May(cofferv1connect.OperatorServiceGetClusterProcedure) {
		return nil
	}

	res, err := p.v.operator.GetCluster(p.v.ctx, &cofferv1.GetClusterRequest{})
	for _, n := range res.GetNodes() {
		if n.GetLive() {
			p.Live++
		} else {
			p.Unreachable++
		}
	}
	return err
}

// chartIntervals returns the number of intervals in a chart of a budget that has the given number of buckets.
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

// Funds sums the listed campaigns by currency.
func (p *overviewPage) Funds() map[string]currencyFunds {
	all := map[string]currencyFunds{}
	for _, b := range p.Budgets {
		funds := all[b.GetCurrency()]
		funds.Held += b.GetBalances().GetReservedMinor()
		funds.Available += b.GetBalances().GetAvailableMinor()
		all[b.GetCurrency()] = funds
	}
	return all
}

// caseSummary is a link to the open cases of one kind.
type caseSummary struct{ Text, To string }

// loadCases summarizes the open cases by kind, most severe first.
func (p *overviewPage) loadCases() error {
	if !p.v.May(cofferv1connect.CaseServiceListCasesProcedure) {
		return nil
	}
	res, err := p.v.caseService.ListCases(p.v.ctx, &cofferv1.ListCasesRequest{State: cofferv1.CaseState_CASE_STATE_OPEN, PageSize: pageSize})
	if err != nil {
		return err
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
		p.Cases, remaining = append(p.Cases, caseSummary{text, p.v.To("cases", "kind", kind)}), remaining[n:]
	}
	if res.GetNextPageToken() != "" {
		p.Cases = append(p.Cases, caseSummary{"All cases", p.v.To("cases")})
	}
	return nil
}
