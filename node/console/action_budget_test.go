package console_test

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestRenamingKeepsAnEndInTheRepeatedHour(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.b.fill(d.b.open("zone"), "zone", "Europe/Berlin")

	for name, hour := range map[string]int{"FIRST": 0, "SECOND": 1} { // both are 02:30 in Berlin
		end := time.Date(2030, 10, 27, hour, 30, 0, 0, time.UTC)
		d.must(d.api.CreateBudget(t.Context(), &cofferv1.CreateBudgetRequest{Budget: name, Currency: "BRL", EndTime: timestamppb.New(end)}))
		d.b.fill(d.b.open("update?id="+name), "name", "Autumn", "until", "2030-10-27T02:30", "reason", "r").has(t, "The changes were saved.")

		b, err := d.api.GetBudget(t.Context(), name)
		d.must(nil, err)
		if got := b.GetBudget().GetEndTime().AsTime(); !got.Equal(end) {
			t.Errorf("%s ends at %v, want %v", name, got, end)
		}
	}
}
