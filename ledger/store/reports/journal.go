package reports

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/internal/sums"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// JournalDay holds the movements of one budget on one day.
type JournalDay struct {
	// Date is the day in the query's time zone, such as 2026-04-15.
	Date   string
	Budget *ledger.Budget
	Kind   report.Kind
	*report.Day
}

// Journal calls visit for each day on which a budget has entries, ordered by budget and date. The day on which a wallet
// becomes a gift card is visited once for each kind.
func (s *Reports) Journal(ctx context.Context, q Query, visit func(*JournalDay) error) error {
	s, copies := s.spooled(ctx, &q)
	defer copies.Clear()

	return s.eachPage(ctx, &q, func(budgets []views.Budget) error {
		kinds, err := s.kinds(ctx, budgets)
		if err != nil {
			return err
		}

		days, i := journal{}, 0
		return s.ledgersOf(ctx, &q, budgets, func(l *Ledger) error {
			if err := days.addLedger(l, kinds[i], q.Period); err != nil {
				return err
			}
			if buckets := budgets[i].Buckets; l.Bucket != buckets[len(buckets)-1].ID {
				return nil
			}

			i++
			return days.drain(l.Budget, visit)
		})
	})
}

// journal collects the days of one budget.
type journal map[journalKey]*report.Day

type journalKey struct {
	date string
	kind report.Kind
}

func (j journal) day(at time.Time, zone *time.Location, kind report.Kind) *report.Day {
	key := journalKey{at.In(zone).Format(time.DateOnly), kind}
	if j[key] == nil {
		j[key] = &report.Day{}
	}
	return j[key]
}

// addLedger adds a bucket's movements in a period. first is the kind with which its budget began.
func (j journal) addLedger(l *Ledger, first report.Kind, p report.Period) error {
	if start := l.Budget.BecameCard; start != nil {
		wasCard := sums.IsCardAt(start, l.From.Seq, p.From.Add(-time.Millisecond))
		if !wasCard && sums.IsCardAt(start, l.To.Seq, p.Cutoff) {
			j.addCardStart(l.Bucket, start, p.Zone)
		}
	}

	return l.Scan(func(b *ledger.Block) error {
		day := j.day(b.Time, p.Zone, kindOfEntry(l.Budget, first, b.First))
		for i := range b.Entries {
			day.Add(&b.Entries[i])
		}
		return nil
	})
}

// addCardStart books a wallet's balance as a transfer to the gift card that it becomes.
func (j journal) addCardStart(wallet ledger.BucketID, start *ledger.CardStart, zone *time.Location) {
	balance := start.Balances.Available + start.Balances.Reserved
	j.day(start.Time, zone, report.Wallet).Add(&ledger.Entry{Type: ledger.EntryDefund, Peer: &wallet, Delta: ledger.Balances{Funded: -balance}})
	j.day(start.Time, zone, report.GiftCard).Add(&ledger.Entry{Type: ledger.EntryFund, Peer: &wallet, Delta: ledger.Balances{Funded: balance}})
}

// drain visits the days in order, a wallet's before a gift card's, and removes them.
func (j journal) drain(b *ledger.Budget, visit func(*JournalDay) error) error {
	defer clear(j)

	inOrder := func(x, y journalKey) int { return cmp.Or(cmp.Compare(x.date, y.date), cmp.Compare(y.kind, x.kind)) }
	for _, key := range slices.SortedFunc(maps.Keys(j), inOrder) {
		if err := visit(&JournalDay{key.date, b, key.kind, j[key]}); err != nil {
			return err
		}
	}
	return nil
}
