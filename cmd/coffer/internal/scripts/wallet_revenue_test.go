package scripts

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
)

func showRevenue(n *node, args []string) error {
	month := strings.Join(args, " ")
	period, rejection := report.ParsePeriod(cmp.Or(month, start.Format(time.DateOnly)), month, "", n.now)
	if rejection != nil {
		return rejection
	}

	defer n.closePeriod()()
	earnings, err := n.readEarnings(period)

	for _, r := range earnings.Revenue {
		n.showFigures(fmt.Sprint(r.Period.Month(), " ", r.Kind, " ", r.Currency),
			"opening,sold,imported,issued,transferred,taken back,revenue,redeemed,discount,breakage,deferred",
			r.Opening, r.Sold, r.Imported, r.Issued, r.Transferred, r.TakenBack, r.Revenue, r.Redeemed, r.Discount, r.Breakage, r.Closing)
	}
	for _, u := range earnings.Unearned {
		n.showFigures(u.Period.Month()+" "+u.Unit, "free,unpriced,unpaid", u.Free, u.Unpriced, u.Unpaid)
	}
	return cmp.Or(err, n.compareDetails(reports.Query{Tenant: tenant, Period: period}, earnings.Revenue))
}

// readEarnings returns a report, which must be the same whether it replays the ledger or reads the sums.
func (n *node) readEarnings(period report.Period) (reports.Earnings, error) {
	q := reports.Query{Tenant: tenant, Period: period}
	replayed, err := n.store.Reports().UseIndex(nil).Earnings(n.ctx, q, false)
	if err != nil {
		return replayed, err
	}

	if err := follow(n, nil); err != nil {
		return replayed, err
	}
	summed, err := n.store.Reports().Earnings(n.ctx, q, false)
	if err == nil && fmt.Sprint(summed) != fmt.Sprint(replayed) {
		err = fmt.Errorf("the sums give\n%+v\nand the ledger\n%+v", summed, replayed)
	}
	return replayed, err
}

// showFigures prints the amounts that are not 0, each with its part of names.
func (n *node) showFigures(subject, names string, amounts ...int64) {
	var figures []string
	for i, name := range strings.Split(names, ",") {
		if amounts[i] != 0 {
			figures = append(figures, fmt.Sprint(amounts[i], " ", name))
		}
	}
	n.printf("%s", list(subject, figures))
}

func showEnded(n *node, args []string) error {
	month, zone, _ := strings.Cut(strings.Join(args, " "), " ")
	period, rejection := report.ParsePeriod(month, month, zone, n.now)
	if rejection != nil {
		return rejection
	}

	defer n.closePeriod()()
	earnings, err := n.readEarnings(period)

	for _, r := range earnings.Revenue {
		ended := "unknown"
		if r.EndedKnown {
			ended = fmt.Sprint(r.Ended)
		}
		n.printf("%s %s: %s of %d", r.Kind, r.Currency, ended, r.Closing)
	}
	return err
}

func showSold(n *node, _ []string) error {
	q := reports.Query{Tenant: tenant, Period: report.Period{From: start, Cutoff: n.now, Zone: time.UTC}}

	defer n.closePeriod()()
	return n.store.Reports().CreditSales(n.ctx, q, func(s *reports.CreditSale) error {
		subject := fmt.Sprint(s.Time.Format(time.DateOnly), " ", s.Wallet, " ", s.Keys)
		n.showFigures(subject, "sold,imported,issued,taken back", s.Sold, s.Imported, s.Issued, s.TakenBack)
		return nil
	})
}

// compareDetails returns an error unless the sales and the wallets' roll-forwards each add up to the rows of a report.
func (n *node) compareDetails(q reports.Query, rows []report.Revenue) error {
	missing := map[string]int64{}
	add := func(source string, r *report.Revenue, sign int64, amounts ...int64) {
		for i, amount := range amounts {
			missing[fmt.Sprintln(source, r.Period.Month(), r.Kind, r.Currency, "figure", i)] += sign * amount
		}
	}
	addWallets := func(r *report.Revenue, sign int64) {
		add("wallets", r, sign, r.Opening, r.Sold, r.Imported, r.Issued, r.Transferred, r.TakenBack, r.Revenue, r.Redeemed, r.Breakage, r.Closing)
	}

	for _, r := range rows {
		addWallets(&r, 1)
		add("sales", &r, 1, r.Sold, r.Imported-r.Unrecorded, r.Issued, r.TakenBack)
	}

	walletsErr := n.store.Reports().RevenueByWallet(n.ctx, q, func(_ ledger.BudgetID, r *report.Revenue) error {
		addWallets(r, -1)
		return nil
	})
	salesErr := n.store.Reports().CreditSales(n.ctx, q, func(s *reports.CreditSale) error {
		r := report.Revenue{Period: report.Period{From: s.Time, Cutoff: s.Time, Zone: time.UTC}, Kind: s.Kind, Currency: s.Currency}
		add("sales", &r, -1, s.Sold, s.Imported, s.Issued, s.TakenBack)
		return nil
	})
	if err := cmp.Or(walletsErr, salesErr); err != nil {
		return err
	}

	maps.DeleteFunc(missing, func(_ string, amount int64) bool { return amount == 0 })
	if len(missing) > 0 {
		return fmt.Errorf("the details lack these amounts of the report: %v", missing)
	}
	return nil
}
