package account

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
)

// The gift card's 50 are in the archive, so the order must not ask the customer for them. Scripts cannot archive.
func TestArchivedBenefitLeavesTheAccountUnknown(t *testing.T) {
	a := Of(Order{
		Price:    Price{Total: 100, Currency: "USD"},
		Benefits: Benefits{Spent: 10, Archived: true},
		Money:    Money{{ID: "pi_1", Amount: 40, Known: true, Arrived: true, Settled: true}},
	})

	if a.Gap.Verdict != ledger.VerdictReview {
		t.Errorf("the verdict is %v, want a review", a.Gap.Verdict)
	}
	if due, known := a.Due(0); known {
		t.Errorf("%d are due, want an unknown amount", due)
	}
}
