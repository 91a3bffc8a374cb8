package scripts

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
)

// closingTime is how long after its end a period is certain to be closed.
const closingTime = time.Minute

// closePeriod lets time pass, because only a closed period has a report. After undo, the story sees neither this time, nor
// the rows that make the period final.
func (n *node) closePeriod() (undo func()) {
	rows, now := n.engine.Save(), n.now
	n.now = now.Add(closingTime)

	return func() {
		n.engine.Restore(rows)
		n.now = now
	}
}

// readReport returns the monthly rows of each budget and wallet, followed by those of each origin.
func (n *node) readReport(period report.Period) (rows []report.Row, _ error) {
	defer n.closePeriod()()

	q := reports.Query{Tenant: tenant, Period: period}
	err := n.store.Reports().RollForward(n.ctx, q, func(row *report.Row) error {
		rows = append(rows, *row)
		return nil
	})
	if err != nil {
		return nil, err
	}

	origins, err := n.store.Reports().Origins(n.ctx, q)
	return append(rows, origins...), err
}

func until(cutoff time.Time) report.Period {
	return report.Period{From: start, Cutoff: cutoff, Zone: time.UTC}
}

// books is what the reports and the entries say of all wallets in a period. Its maps hold minor units by origin.
type books struct {
	// spent is net of refunds, and funded of all that was taken back or has expired.
	spent, outstanding, funded, expired map[string]int64
	debt                                int64
}

func (n *node) readBooks(period report.Period) (books, error) {
	b := books{spent: map[string]int64{}, outstanding: map[string]int64{}, funded: map[string]int64{}, expired: map[string]int64{}}
	rows, err := n.readReport(period)

	added := map[string]bool{} // a wallet has two rows in the month of its first code
	for _, row := range rows {
		b.spent[row.Origin] += row.Spent - row.Refunded
		if !row.Period.Contains(period.Cutoff) {
			continue
		}
		b.outstanding[row.Origin] += row.Outstanding

		isWallet := row.Origin == "" && row.Kind != report.Promotion
		if !isWallet {
			continue
		}

		b.debt += row.Debt
		if !added[row.Budget] {
			added[row.Budget] = true
			err = cmp.Or(err, b.addEntries(n, row.Budget, period))
		}
	}
	return b, err
}

func (b books) addEntries(n *node, wallet string, period report.Period) error {
	entries, err := n.readEntries(wallet)
	for _, e := range entries {
		if !period.Contains(e.Time) {
			continue
		}

		origin := report.Bought
		if e.OfFreeCredits() {
			origin = report.Free
		}
		b.funded[origin] += e.Delta.Funded
		b.expired[origin] += report.Expired(&e.Entry)
	}
	return err
}

func showOrigins(n *node, args []string) error {
	month := strings.Join(args, " ")
	period, rejection := report.ParsePeriod(cmp.Or(month, start.Format(time.DateOnly)), month, "", n.now)
	if rejection != nil {
		return rejection
	}
	b, err := n.readBooks(period)

	for _, origin := range []string{report.Bought, report.Free, report.Overdraft} {
		var figures []string
		add := func(amount int64, name string) {
			if amount != 0 {
				figures = append(figures, fmt.Sprint(amount, " ", name))
			}
		}

		add(b.spent[origin], "spent")
		add(b.outstanding[origin], "outstanding")
		add(b.expired[origin], "expired")
		if figures != nil {
			n.printf("%s", list(strings.ToLower(origin), figures))
		}
	}
	return err
}

// showJournal prints each movement of a month, from the debited account to the credited one.
func showJournal(n *node, args []string) error {
	if len(args) != 1 {
		return errors.New("usage: journal YYYY-MM")
	}
	period, rejection := report.ParsePeriod(args[0], args[0], "", n.now)
	if rejection != nil {
		return rejection
	}

	return n.store.Reports().Journal(n.ctx, reports.Query{Tenant: tenant, Period: period}, func(d *reports.JournalDay) error {
		for pair := range slices.Chunk(d.Lines(d.Kind, nil), 2) {
			n.printf("%s %s: %d from %s to %s", d.Date, d.Budget.ID, pair[0].Debit, pair[0].Account, pair[1].Account)
		}
		return nil
	})
}

// showFunds is showOrigins for the wallet explorer, whose model knows only the sum of spent and outstanding credits.
func showFunds(n *node, _ []string) error {
	b, err := n.readBooks(until(n.now))
	reported := func(origin string) int64 { return b.spent[origin] + b.outstanding[origin] }

	for _, origin := range []string{report.Bought, report.Free} {
		n.printf("%s: %d funded, %d reported, %d expired", strings.ToLower(origin), b.funded[origin], reported(origin), b.expired[origin])
	}
	n.printf("debt: %d owed, %d reported", b.debt, reported(report.Overdraft))
	return err
}
