package storetest

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
)

// CompareSums reads a whole report from the sums and from a replay, and returns an error for the first row that differs.
// It returns the report, or nil if the sums cannot answer.
func CompareSums(ctx context.Context, s *store.Store, q reports.Query) (*reports.Summary, error) {
	all := reports.Sections{Shares: true, Origins: true}
	summed, err := s.Reports().FromSums(ctx, q, all)
	if err != nil || summed == nil {
		return nil, err
	}
	replayed, err := s.Reports().Replay(ctx, q, all)
	if err != nil {
		return nil, err
	}

	got, want := rowsOf(summed), rowsOf(replayed)
	for i := range min(len(got), len(want)) {
		if got[i] != want[i] {
			return nil, fmt.Errorf("from %s to %s, the sums give\n%+v\nand the replay\n%+v", q.From, q.Cutoff, got[i], want[i])
		}
	}
	return summed, compareEarnings(ctx, s, q)
}

func compareEarnings(ctx context.Context, s *store.Store, q reports.Query) error {
	summed, err := s.Reports().Earnings(ctx, q, false)
	if err != nil {
		return err
	}

	withoutIndex := *s.Reports()
	replayed, err := withoutIndex.UseIndex(nil).Earnings(ctx, q, false)
	if err == nil && !reflect.DeepEqual(summed, replayed) {
		return fmt.Errorf("the sums give the earnings\n%+v\nand the replay\n%+v", summed, replayed)
	}
	return err
}

// rowsOf ends each section with an empty row, so that a missing row differs from something.
func rowsOf(s *reports.Summary) []report.Row {
	end := []report.Row{{}}
	return slices.Concat(s.Budgets, end, s.Funders, end, s.Liabilities, end, s.Shares, end, s.Origins, end)
}
