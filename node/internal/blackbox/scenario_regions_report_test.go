package blackbox

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/report"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestReportAsksForSeveralBudgetsAtOnce(t *testing.T) {
	t.Parallel()
	st := storetest.New(t)

	var want []string
	for _, name := range "abcdefghij" {
		st.Must(storetest.Create(string(name), 1, ledger.Policy{Region: "eu"}))
		want = append(want, string(name))
	}

	var calls atomic.Int64
	second := make(chan struct{})
	histories := func(ctx context.Context, id ledger.BudgetID, _ []time.Time) (*region.Histories, error) {
		if calls.Add(1) == 2 {
			close(second)
		}

		select {
		case <-second:
		case <-ctx.Done():
			return nil, ctx.Err()
		}

		// The region's name shows to which budget the answer belongs.
		share := region.Share{Region: id.String(), Balances: ledger.Balances{Funded: 1, Available: 1}}
		return &region.Histories{Reported: []region.History{{share, share}}}, nil
	}

	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()

	q := reports.Query{Tenant: storetest.Budget("a").Tenant, Period: report.Period{Cutoff: st.Now(), Zone: time.UTC}}
	rows, err := st.Reports().AllRegions(ctx, q, histories)
	if err != nil {
		t.Fatal(err)
	}

	var got []string
	for _, row := range rows {
		if row.Region == row.Budget {
			got = append(got, row.Budget)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the budgets with their own answer are %q, want %q", got, want)
	}
}
