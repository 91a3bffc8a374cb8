package fact

import (
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// A failure that arrives after its charge was archived needs review only if it would have refunded the charge.
func TestFailureOfArchivedCharge(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		view *View
		want State
	}{
		"delivered": {jobView(ledger.StateCommitted, ledger.Receipt{Op: ledger.OpReclaimCharge}), Applied},
		"refunded":  {jobView(ledger.StateReversed, ledger.Receipt{Op: ledger.OpRefund}), Applied},
		"charged":   {jobView(ledger.StateCommitted), Exception},
	} {
		v := tc.view
		v.Facts, v.Archived = v.Facts[:1], slices.Clone(v.Reservations)
		v.Reservations[0] = ledger.Reservation{Key: v.Archived[0].Key, Archive: 1}
		if got := Plan(v)[0]; got.State != tc.want || len(got.Send) != 0 {
			t.Errorf("%s: %+v, want %s", name, got, tc.want)
		}
	}
}
