package sums

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
)

// maxCells limits the figures that Totals read from rows keep in memory, to about 22 MB.
const maxCells = 10 * report.MaxRows

// Totals holds the changes of each group in each period. The first period is all time before the report's months.
type Totals struct {
	scope  Scope
	months []report.Period
	// ends holds the first millisecond after each period.
	ends   []int64
	groups map[group]map[int]*figures
	cells  int
	books  map[book][]bookedPeriod
}

// NewTotals returns empty totals for consecutive months.
func NewTotals(scope Scope, months []report.Period) *Totals {
	t := &Totals{scope: scope, months: months, groups: map[group]map[int]*figures{}, books: map[book][]bookedPeriod{}}
	t.ends = []int64{max(0, months[0].From.UnixMilli())}
	for _, m := range months {
		t.ends = append(t.ends, max(0, m.Cutoff.UnixMilli()+1))
	}
	return t
}

func (t *Totals) periodOf(at int64) int {
	period, _ := slices.BinarySearch(t.ends, at+1)
	return period
}

func (t *Totals) add(c *change) {
	period := t.periodOf(c.at)
	if !t.scope.contains(&c.group) || c.since != 0 && t.periodOf(c.since) != period {
		return
	}

	t.addToBooks(c, period)
	if c.ofEnded() {
		return
	}

	g := c.withoutBooks()
	if t.scope.Sales { // a campaign's cost is the sum of all shares
		g.payer = ""
	}
	if t.groups[g] == nil {
		t.groups[g] = map[int]*figures{}
	}
	if t.groups[g][period] == nil {
		t.cells++
	}
	addTo(t.groups[g], period, &c.figures)
}

func (t *Totals) tooLarge() bool { return t.cells > maxCells }

func (t *Totals) mayOverflow() bool {
	for _, periods := range t.groups {
		var sum uint64
		for _, f := range periods {
			sum += min(uint64(f[magnitude]), maxMagnitude)
		}
		if sum >= maxMagnitude {
			return true
		}
	}
	return false
}

// month is one group in one month.
type month struct {
	group
	period                   report.Period
	opening, change, closing figures
}

// each calls visit for every month of the groups of the given classes.
func (t *Totals) each(visit func(*month) error, classes ...class) error {
	for g, periods := range t.groups {
		if !slices.Contains(classes, g.class) {
			continue
		}

		m := month{group: g, closing: *cmp.Or(periods[0], &figures{})}
		for i, period := range t.months {
			m.period, m.opening, m.change = period, m.closing, *cmp.Or(periods[i+1], &figures{})
			m.closing.add(&m.change, 1)
			if err := visit(&m); err != nil {
				return err
			}
		}
	}
	return nil
}

var kinds = [...]report.Kind{
	campaigns: report.Promotion, wallets: report.Wallet, giftCards: report.GiftCard,
	campaignShares: report.Promotion, walletShares: report.Wallet,
}

func (m *month) row(funder string, f report.Figures) *report.Row {
	return &report.Row{
		Group:  report.Group{Month: m.period.Month(), Funder: funder, Kind: kinds[m.class], Currency: m.currency},
		Period: m.period, Figures: f,
	}
}

func (f *figures) balances() ledger.Balances {
	return ledger.Balances{
		Funded: f[funded], Available: f.balance() - f[reserved], Reserved: f[reserved], Committed: f[spent], Reversed: f[refunded],
	}
}

// rollForward returns a row whose Count is 0 if no budget has a figure.
func (m *month) rollForward() *report.Row {
	f := report.RollForward(m.opening.balances(), m.closing.balances(), m.change[expired])
	row := m.row(m.funder, f.WithImported(m.change[imported]))

	switch {
	case m.class != campaigns:
		row.Debt, row.Outstanding = m.closing[debt], row.Closing+m.closing[debt]
		row.Count = m.closing[occupied] + m.change[emptied]
	case row.Figures != report.Figures{}:
		row.Budget, row.Count = ledger.BudgetID{Funder: m.funder, Key: m.key}.String(), 1
	}
	return row
}

// RollForward calls visit with the rows of each campaign, and of each funder's wallets and gift cards, in no order.
func (t *Totals) RollForward(visit func(*report.Row) error) error {
	return t.each(func(m *month) error {
		if row := m.rollForward(); row.Count != 0 {
			return visit(row)
		}
		return nil
	}, campaigns, wallets, giftCards)
}

// Shares returns what each funder has paid and got back, by kind of budget, currency and month.
func (t *Totals) Shares() ([]report.Row, error) {
	var shares report.Report
	err := t.each(func(m *month) error {
		if m.change[additions] == 0 {
			return nil
		}
		return shares.Add(m.row(m.payer, report.Figures{Spent: m.change[spent], Refunded: m.change[refunded]}))
	}, campaignShares, walletShares)

	shares.Sort()
	return shares.Funders, err
}

// Origins splits the spending and the liability of wallets and gift cards into bought credits, free credits and overdrafts.
func (t *Totals) Origins() ([]report.Row, error) {
	var origins report.Report
	err := t.each(func(m *month) error {
		var none report.Figures
		all := m.rollForward()
		free := report.Figures{Spent: m.change[freeSpent], Refunded: m.change[freeRefunded], Outstanding: m.closing[freeOutstanding]}
		overdraft := report.Figures{Spent: m.change[overdraftSpent], Refunded: m.change[overdraftRefunded], Outstanding: m.closing[overdraftHeld]}
		if all.Count == 0 && free == none && overdraft == none {
			return nil
		}

		bought := report.Figures{
			Spent:       all.Spent - free.Spent - overdraft.Spent,
			Refunded:    all.Refunded - free.Refunded - overdraft.Refunded,
			Outstanding: all.Outstanding - free.Outstanding - overdraft.Outstanding,
		}
		add := func(origin string, f report.Figures) error {
			if origin == report.Overdraft && f == none {
				return nil
			}
			row := m.row("", f)
			row.Origin = origin
			return origins.Add(row)
		}
		return cmp.Or(add(report.Bought, bought), add(report.Free, free), add(report.Overdraft, overdraft))
	}, wallets, giftCards)

	origins.Sort()
	return origins.Liabilities, err
}
