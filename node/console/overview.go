package console

import (
	"cmp"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
)

const (
	// overviewBudgets limits the budgets on the overview.
	overviewBudgets = 100
	// maxConcurrentCalls limits the calls in flight per page.
	maxConcurrentCalls = 8
)

// currencyFunds totals the funds of the campaigns in one currency. Unspent is what is left in those that are over.
type currencyFunds struct{ Held, Available, Unspent int64 }

func fundsOf(b *cofferv1.Budget) currencyFunds {
	held, left := b.GetBalances().GetReservedMinor(), b.GetBalances().GetAvailableMinor()
	if isOver(b) {
		return currencyFunds{Held: held, Unspent: left}
	}
	return currencyFunds{Held: held, Available: left}
}

// overviewPage is the first page: the sales and funds of all campaigns, the credits, and what needs attention.
type overviewPage struct {
	v *visit

	Sales             campaignSales
	Budgets           []budgetRow
	More              bool // the tenant has further budgets
	Cases             []caseSummary
	Live, Unreachable int // numbers of nodes

	Credits            []*creditSales
	CreditsUnavailable bool // the tenant has wallets, but the sums cannot answer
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
	p.Sales = readSales(v, &cofferv1.GetSalesRequest{OmitLifetime: true}, salesDays)
	p.loadCredits()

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
			p.Budgets[i] = budgetRowOf(b)
			return p.Budgets[i].forecast(p.v)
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

// urgency returns a sort key that puts budgets needing attention first.
func urgency(r budgetRow) int {
	return slices.Index([]string{"frozen", soldOut, "used up", "open", "not funded", "scheduled", "ended", "closed"}, r.State)
}

// FirstToRunOut returns the campaign with the earliest forecast, or nil if none has one.
func (p *overviewPage) FirstToRunOut() *budgetRow {
	if i := slices.IndexFunc(p.Budgets, func(r budgetRow) bool { return r.RunsOut != "" }); i >= 0 {
		return &p.Budgets[i]
	}
	return nil
}

// SoldOut returns the IDs of the campaigns that are sold out.
func (p *overviewPage) SoldOut() (ids []string) {
	for _, r := range p.Budgets {
		if r.State == soldOut {
			ids = append(ids, r.GetBudget())
		}
	}
	return ids
}

// Funds sums the listed campaigns by currency.
func (p *overviewPage) Funds() map[string]currencyFunds {
	all := map[string]currencyFunds{}
	for _, b := range p.Budgets {
		sum, own := all[b.GetCurrency()], fundsOf(b.Budget)
		all[b.GetCurrency()] = currencyFunds{sum.Held + own.Held, sum.Available + own.Available, sum.Unspent + own.Unspent}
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

	res, err := p.v.caseService.ListCases(p.v.ctx, &cofferv1.ListCasesRequest{CountOpen: true})
	for _, c := range res.GetOpenCounts() {
		text := caseLabel(c.GetKind())
		if c.GetCount() > 1 {
			text += fmt.Sprintf(" ×%d", c.GetCount())
		}
		if c.GetMore() {
			text += " and more"
		}
		p.Cases = append(p.Cases, caseSummary{text, p.v.To("cases", "kind", c.GetKind())})
	}
	return err
}
