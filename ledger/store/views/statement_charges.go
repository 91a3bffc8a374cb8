package views

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
)

// startsRow reports whether an entry can start a row of the statement.
func (q *StatementQuery) startsRow(en *ledger.Entry) bool {
	switch {
	case !q.ByCharge:
		return en.Delta != (ledger.Balances{})
	case en.Order == "":
		return en.Delta.Available != 0 && en.Type != ledger.EntryRollover
	}
	return charges.IsCost(en)
}

// groupByCharge reduces the page to one row per charge and sets the running balances. A charge's row is at its first entry
// in the statement, so its other entries give no row, on any page. The net cost comes from the
// charge's receipts, which also cover its entries on other pages.
func (st *statementReader) groupByCharge(attempts map[uint64]*ledger.Attempt) {
	v := st.view
	v.Opening, v.Closing = withoutHolds(v.Opening), withoutHolds(v.Closing)

	rows := v.Rows[:0]
	for _, en := range v.Rows {
		amount := en.Delta.Available
		if en.Order != "" {
			cost, counts := charges.NetCost(&en.Entry, attempts[en.Seq], st.first, st.last)
			if !counts {
				continue
			}
			if amount, en.Type = -cost, ledger.EntryCharge; cost < 0 {
				en.Type = ledger.EntryRefund
			}
			en.Cause, en.RefersTo = "", 0
		}

		balance := v.Opening.Available + st.net + amount
		if st.q.NewestFirst {
			balance = v.Closing.Available - st.net
		}
		st.net += amount
		en.Delta, en.After = ledger.Balances{Available: amount}, ledger.Balances{Available: balance}
		rows = append(rows, en)
	}
	v.Rows = rows
}

// withoutHolds counts held credits as available.
func withoutHolds(b ledger.Balances) ledger.Balances {
	b.Available, b.Reserved = b.Available+b.Reserved, 0
	return b
}

// netPayers returns each grant's part of [charges.NetCost].
func netPayers(a *ledger.Attempt, fromSeq, toSeq uint64) (payers []ledger.Grant) {
	for _, step := range report.Steps(a) {
		if step.Outcome.Seq < fromSeq || step.Outcome.Seq > toSeq {
			continue
		}
		for _, part := range step.ByGrant() {
			i := slices.IndexFunc(payers, func(g ledger.Grant) bool { return g.Key == part.Name })
			if i < 0 {
				i = len(payers)
				payers = append(payers, ledger.Grant{Key: part.Name, Free: part.Origin == report.Free})
			}
			payers[i].Amount += part.Spent - part.Refunded
		}
	}
	return slices.DeleteFunc(payers, func(g ledger.Grant) bool { return g.Key == "" || g.Amount == 0 })
}
