package blackbox

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A preview lists the command's events and the limits that it changes in the order's period.
func TestPreviewShowsLimitsAndEvents(t *testing.T) {
	t.Parallel()
	w := withLimits(t,
		ledger.Limit{Name: "all", Max: 1000, Currency: "BRL"},
		ledger.Limit{Name: "daily", By: []string{"customer"}, Max: 1, Per: ledger.PerDay},
	)
	w.budget("spring", 4, "all", "daily")
	w.Must(customerReserve("spring", "other", "c2", 100))
	for _, step := range []struct {
		later   time.Duration
		command ledger.Command
		want    string
	}{
		{0, customerReserve("spring", "o1", "c1", 60), "[all 100>160 daily 0>1 coffer.reservation.reserved.v1]"},
		{0, customerReserve("spring", "o1", "c1", 60), "[]"}, // A replay changes nothing.
		{0, customerReserve("spring", "o2", "c1", 60), "[]"}, // A rejection changes nothing.
		{0, storetest.On(ledger.OpCommit, "o1", "", 0), "[coffer.reservation.committed.v1]"},
		{0, storetest.On(ledger.OpReverse, "o1", "r1", 10), "[all 160>150 coffer.reservation.reversed.v1]"},
		{48 * time.Hour, storetest.On(ledger.OpReverse, "o1", "r2", 50), "[all 150>100 daily 1>0 coffer.reservation.reversed.v1]"},
	} {
		w.Clock.Advance(step.later)
		p, err := w.Preview(t.Context(), step.command)
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		var got []string
		for _, l := range p.Limits {
			got = append(got, fmt.Sprintf("%s %d>%d", l.Before.Limit.Name, l.Before.Taken, l.After.Taken))
		}
		for _, e := range p.Events {
			got = append(got, e.Type())
		}
		if fmt.Sprint(got) != step.want {
			t.Errorf("%s: %v, want %s", step.command.Op, got, step.want)
		}
		w.Do(step.command)
	}
	w.Audit()
}
