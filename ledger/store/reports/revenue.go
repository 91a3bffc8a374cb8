package reports

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/report"
)

// periodsPerRead bounds the memory of a report by days.
const periodsPerRead = 124

// Earnings is what wallets and gift cards have earned, and what they have not, in the order of the periods.
type Earnings struct {
	Revenue  []report.Revenue
	Unearned []report.Unearned
}

// Earnings returns the figures of each month, or of each day. It reads them from the sums if they can answer.
func (s *Reports) Earnings(ctx context.Context, q Query, daily bool) (e Earnings, _ error) {
	months, rej := q.Months()
	if rej != nil {
		return e, rej
	}
	if !q.matchesKind(ledger.KindWallet) {
		return e, nil
	}
	q.Kinds = []ledger.BudgetKind{ledger.KindWallet}

	periods := months
	if daily {
		q.From = months[0].From
		periods = q.Days()
	}

	expired, err := s.sums.ReadExpired(ctx)
	if err != nil {
		return e, err
	}

	for part := range slices.Chunk(periods, periodsPerRead) {
		totals, err := s.readSums(ctx, &q, part)
		if err == nil && totals == nil {
			totals, err = s.replayWallets(kv.WithPriority(ctx, kv.PriorityBatch), q, part, expired)
		}
		if err != nil {
			return e, err
		}

		rows, err := totals.Revenue(expired)
		if err != nil {
			return e, err
		}
		e.Revenue = append(e.Revenue, rows...)
		e.Unearned = append(e.Unearned, totals.Unearned()...)
	}
	return e, nil
}
