package reports

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
)

// freeMonth holds a wallet's figures of free credits in one month.
type freeMonth struct{ spent, refunded, closing int64 }

// Origins splits the spending and the liability of wallets and gift cards into bought and free credits. It replays the
// wallets' whole history, and keeps the figures of each wallet that has had free credits in memory.
func (s *Reports) Origins(ctx context.Context, q Query) ([]report.Row, error) {
	months, rej := q.Months()
	if rej != nil {
		return nil, rej
	}
	if !q.matchesKind(ledger.KindWallet) {
		return nil, nil
	}
	q.Kinds = []ledger.BudgetKind{ledger.KindWallet}
	free, err := s.freeCredits(ctx, q, months)
	if err != nil {
		return nil, err
	}
	var totals report.Report
	err = s.RollForward(ctx, q, func(all *report.Row) error {
		var f freeMonth
		if byMonth := free[all.Budget]; byMonth != nil {
			f = byMonth[slices.IndexFunc(months, func(m report.Period) bool { return m.Contains(all.Period.From) })]
		}
		f.closing = min(max(0, f.closing), all.Outstanding) // debt reduces what is owed
		add := func(origin string, spent, refunded, outstanding int64) error {
			row := report.Row{Group: all.Group, Period: all.Period}
			row.Origin, row.Spent, row.Refunded, row.Outstanding = origin, spent, refunded, outstanding
			return totals.Add(&row)
		}
		return cmp.Or(
			add(report.Bought, all.Spent-f.spent, all.Refunded-f.refunded, all.Outstanding-f.closing),
			add(report.Free, f.spent, f.refunded, f.closing),
		)
	})
	totals.Sort()
	return totals.Liabilities, err
}

// freeCredits returns the figures of free credits by wallet and month. Entries say what was granted and removed, and
// the orders' receipts what was spent.
func (s *Reports) freeCredits(ctx context.Context, q Query, months []report.Period) (map[string][]freeMonth, error) {
	q.From = time.Time{}
	free := map[string][]freeMonth{}
	err := s.Ledgers(ctx, q, func(l *Ledger) error {
		wallet := l.Budget.ID.String()
		return l.Scan(func(b *ledger.Block) error {
			for i := range b.Entries {
				e := &b.Entries[i]
				if !e.OfFreeCredits() {
					continue
				}
				if free[wallet] == nil {
					free[wallet] = make([]freeMonth, len(months))
				}
				if e.RefersTo == 0 { // the credits repaid debt, and only a refund brings them back
					continue
				}
				for m := len(months) - 1; m >= 0 && !b.Time.After(months[m].Cutoff); m-- {
					free[wallet][m].closing += e.Delta.Funded
				}
			}
			return nil
		})
	})
	if err != nil || len(free) == 0 {
		return nil, err
	}
	r := orderReader{Reports: s, q: &q, times: boundariesOf(months), anyAge: true}
	r.visit = func(o *Order) error {
		byMonth := free[o.Attempt.Leg.Bucket.Budget.String()]
		if byMonth == nil {
			return nil
		}
		for m := range byMonth {
			byMonth[m].closing -= report.FreeUsed(o.Attempt, o.positions()[m+1].Seq)
		}
		return o.eachPart(byGrant, func(p *Part) error {
			if p.Origin == report.Free {
				byMonth[p.period].spent += p.Spent
				byMonth[p.period].refunded += p.Refunded
			}
			return nil
		})
	}
	return free, r.read(ctx)
}
