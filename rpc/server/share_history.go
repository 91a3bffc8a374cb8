package server

import (
	"context"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

// history returns the local share at each cutoff. That makes the last one final, so not every reader may ask for it.
func (s *budgetService) history(ctx context.Context, id ledger.BudgetID, cutoffs []*timestamppb.Timestamp) ([]*cofferv1.Share, error) {
	if len(cutoffs) == 0 {
		return nil, nil
	}
	if !hasRoleOrIsOperator(ctx, access.Region) {
		return nil, &ledger.Rejection{Code: ledger.PermissionDenied, Field: "cutoff_times", Message: "requires the role region or operator"}
	}

	times := make([]time.Time, len(cutoffs))
	for i, cutoff := range cutoffs {
		times[i] = cutoff.AsTime()
		if !cutoff.IsValid() || times[i].Unix() < 0 || i > 0 && times[i].Before(times[i-1]) {
			return nil, ledger.Invalid("cutoff_times", times[i].Format(time.RFC3339), "ascending times from 1970 on", "is out of order")
		}
	}

	h, err := s.store.Regions.History(ctx, id, times)
	if awaitCutoff(ctx, err) {
		h, err = s.store.Regions.History(ctx, id, times)
	}
	return convert.HistoryMessages(h), err
}

// addAllRegions adds the rows of all regions of the shared budgets to a report.
func (s *reportService) addAllRegions(ctx context.Context, q reports.Query, res *cofferv1.GetReportResponse) error {
	// A region that is missing once is not asked again, or each budget would wait for it.
	var missing []string
	var mu sync.Mutex
	rows, err := s.reports.AllRegions(ctx, q, func(ctx context.Context, id ledger.BudgetID, times []time.Time) (*region.Histories, error) {
		mu.Lock()
		skip := slices.Clone(missing)
		mu.Unlock()

		h, err := s.sharing.Histories(ctx, id, times, skip)
		if err != nil {
			return nil, err
		}

		mu.Lock()
		defer mu.Unlock()
		for i := range h.Missing {
			if name := h.Missing[i].Region; !slices.Contains(missing, name) {
				missing = append(missing, name)
			}
		}
		return h, nil
	})
	if err != nil {
		return err
	}

	res.MissingRegions = slices.Sorted(slices.Values(missing))
	for i := range rows {
		m := reportRows([]report.Row{rows[i].Row})[0]
		m.Region, m.InTransitMinor = rows[i].Region, rows[i].InTransit
		if m.Region == "" {
			res.AllRegions = append(res.AllRegions, m)
		} else {
			res.Regions = append(res.Regions, m)
		}
	}
	return nil
}
