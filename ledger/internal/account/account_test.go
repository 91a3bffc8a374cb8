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

// Only a refund that has waited since store format 10 names its payment and everything, so no script gets here.
func TestPaidOutGoodwillMakesNoDuplicate(t *testing.T) {
	payout := Item{ID: "re_1", Kind: Payout, Amount: 40}
	first := Payment{ID: "pi_1", Amount: 40, Known: true, Arrived: true, Settled: true, Items: []Item{payout}}
	second := Payment{ID: "pi_2", Amount: 40, Known: true, Arrived: true, Settled: true}

	// Goodwill of 40 has been paid out, and the benefits cover the 60 that are left.
	paidBy := func(payments ...Payment) Account {
		return Of(Order{
			Price:    Price{Total: 100, Currency: "USD"},
			Benefits: Benefits{Spent: 60},
			Money:    payments,
			Returns:  Returns{HasLines: true, Paid: true, Value: 40, InMoney: 40, ListPrice: 100},
		})
	}

	if !paidBy(first).Needs(first) {
		t.Error("the order does not need its only payment")
	}
	if paidBy(first, second).Needs(second) {
		t.Error("the order needs its duplicate payment")
	}
}
