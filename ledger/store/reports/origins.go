package reports

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
)

// originFigures is one origin's part of a wallet's month.
type originFigures struct{ spent, refunded, outstanding int64 }

// walletMonth is what a wallet's entries and receipts say about one month.
type walletMonth struct {
	// closing is what the last block up to the month's end records.
	closing ledger.WalletTotals
	// free and overdraft are what the receipts have spent and refunded. Their outstanding amount is what is held.
	free, overdraft originFigures
	// freeFunded is what the entries have added to the free credits, net.
	freeFunded int64
	// freeEstimate stands in for the unspent and held free credits if closing is not known.
	freeEstimate int64
}

// freeOutstanding returns the free credits at the month's end, when the wallet had the given balance.
func (m *walletMonth) freeOutstanding(balance int64) int64 {
	if m.closing.Known {
		return m.closing.Free + m.free.outstanding
	}
	return max(0, min(m.freeEstimate, balance))
}

// unpaid returns the spending that no credits covered at the month's end, when the wallet had the given balance.
func (m *walletMonth) unpaid(balance int64) int64 {
	if m.closing.Known {
		return m.closing.Debt - m.overdraft.outstanding
	}
	return max(0, -balance)
}

// split returns the parts of a month's figures that are not bought.
func (m *walletMonth) split(previous *walletMonth, all *report.Figures) (free, overdraft originFigures) {
	free, overdraft = m.free, m.overdraft
	free.outstanding = m.freeOutstanding(all.Closing)
	if !m.closing.Known {
		return free, overdraft
	}

	// A repayment or a void changes what pays for a charge, but not its receipts. So the net spending of an origin is
	// what its totals have lost.
	opening := all.Opening - all.Imported
	free.spent = free.refunded + previous.freeOutstanding(opening) + m.freeFunded - free.outstanding
	overdraft.spent = overdraft.refunded + m.unpaid(all.Closing) - previous.unpaid(opening)
	return free, overdraft
}

// Origins splits the spending and the liability of wallets and gift cards into bought credits, free credits and overdrafts.
// Credits that repay a debt count as spent then, and lower the spending of overdrafts. It replays the wallets' whole
// history, and keeps the figures of each wallet that has had free credits or debt in memory.
func (s *Reports) Origins(ctx context.Context, q Query) ([]report.Row, error) {
	months, rej := q.Months()
	if rej != nil {
		return nil, rej
	}
	if !q.matchesKind(ledger.KindWallet) {
		return nil, nil
	}
	q.Kinds = []ledger.BudgetKind{ledger.KindWallet}

	wallets, err := s.walletMonths(ctx, q, boundariesOf(months))
	if err != nil {
		return nil, err
	}

	var totals report.Report
	err = s.eachRow(ctx, q, func(all *report.Row) error {
		var free, overdraft originFigures
		if history := wallets[all.Budget]; history != nil {
			i := slices.IndexFunc(months, func(m report.Period) bool { return m.Contains(all.Period.From) })
			free, overdraft = history[i+1].split(&history[i], &all.Figures)
		}
		if all.Figures == (report.Figures{}) && cmp.Or(free, overdraft) == (originFigures{}) {
			return nil
		}

		bought := originFigures{
			spent:       all.Spent - free.spent - overdraft.spent,
			refunded:    all.Refunded - free.refunded - overdraft.refunded,
			outstanding: all.Outstanding - free.outstanding - overdraft.outstanding,
		}

		add := func(origin string, f originFigures) error {
			if origin == report.Overdraft && f == (originFigures{}) {
				return nil
			}
			row := report.Row{Group: all.Group, Period: all.Period}
			row.Origin, row.Spent, row.Refunded, row.Outstanding = origin, f.spent, f.refunded, f.outstanding
			return totals.Add(&row)
		}
		return cmp.Or(add(report.Bought, bought), add(report.Free, free), add(report.Overdraft, overdraft))
	})
	totals.Sort()
	return totals.Liabilities, err
}

// walletMonths returns the month that ends at each boundary, for the wallets that have had free credits or debt. The first
// of those months stands for all earlier time.
func (s *Reports) walletMonths(ctx context.Context, q Query, boundaries []time.Time) (map[string][]walletMonth, error) {
	q.From = time.Time{}
	wallets := map[string][]walletMonth{}
	err := s.Ledgers(ctx, q, func(l *Ledger) error {
		history := make([]walletMonth, len(boundaries))
		return l.Scan(func(b *ledger.Block) error {
			month, _ := slices.BinarySearchFunc(boundaries, b.Time, time.Time.Compare)
			addBlock(history[month:], b)
			if hasOtherOrigins(b) {
				wallets[l.Budget.ID.String()] = history
			}
			return nil
		})
	})
	if err != nil || len(wallets) == 0 {
		return nil, err
	}

	r := orderReader{Reports: s, q: &q, times: boundaries, anyAge: true}
	r.visit = func(o *Order) error {
		if history := wallets[o.Attempt.Leg.Bucket.Budget.String()]; history != nil {
			return addOrder(history, o)
		}
		return nil
	}
	return wallets, r.read(ctx)
}

// hasOtherOrigins reports whether a block may involve anything but bought credits. A merged wallet overdraws through its peer.
func hasOtherOrigins(b *ledger.Block) bool {
	other := func(e ledger.Entry) bool { return e.OfFreeCredits() || e.After.Available < 0 || e.Peer != nil }
	return b.Wallet.Debt > 0 || b.Wallet.Free > 0 || slices.ContainsFunc(b.Entries, other)
}

// addBlock adds a block to its own month, which is the first, and to the later ones.
func addBlock(months []walletMonth, b *ledger.Block) {
	var funded, listed int64
	for i := range b.Entries {
		e := &b.Entries[i]
		if !e.OfFreeCredits() {
			continue
		}

		funded += e.Delta.Funded
		if e.RefersTo != 0 { // otherwise the credits repaid debt, and only a refund brings them back
			listed += e.Delta.Funded
		}
	}

	for m := range months {
		months[m].closing = b.Wallet
		months[m].freeEstimate += listed
		if m == 0 {
			months[m].freeFunded += funded
		}
	}
}

// addOrder adds what an order or charge has spent, refunded and held.
func addOrder(history []walletMonth, o *Order) error {
	a := o.Attempt
	for m, end := range o.positions() {
		history[m].freeEstimate -= report.FreeUsed(a, end.Seq)

		receipts := 0
		for receipts < len(a.Receipts) && a.Receipts[receipts].Outcome.Seq <= end.Seq {
			receipts++
		}
		_, held := a.Payers(receipts)
		for _, g := range held {
			switch {
			case g.Free:
				history[m].free.outstanding += g.Amount
			case g.IsOverdraft():
				history[m].overdraft.outstanding += g.Amount
			}
		}
	}

	return o.eachPart(byGrant, func(p *Part) error {
		month := &history[p.period+1]
		f := &month.free
		switch p.Origin {
		case report.Bought:
			return nil
		case report.Overdraft:
			f = &month.overdraft
		}

		f.spent += p.Spent
		f.refunded += p.Refunded
		return nil
	})
}
