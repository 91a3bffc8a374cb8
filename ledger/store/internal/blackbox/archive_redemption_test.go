package blackbox

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/approval"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestRedemptionIsNotArchivedWhileItWaits(t *testing.T) {
	t.Parallel()
	s := newShelf(t)
	w := importWorld{s.Store, t}
	w.Must(create("B", 1, ledger.Policy{}), onBudget(ledger.OpFund, "B", "f", 100), wallet("acme", ledger.Policy{}))

	_, _, err := w.Coupons.Create(t.Context(), coupon.Request{Budget: budgetID("B"), Kind: coupon.Shared, Text: "MEETUP", Terms: coupon.Terms{Uses: 10}})
	w.check(err)
	w.guard(approval.Rule{Above: 10})

	wanted := storetest.WantCode(t, ledger.ApprovalRequired, w.redeemIntoAcme("MEETUP", "wanted", "c-1", 30))
	storetest.WantCode(t, ledger.ApprovalRequired, w.redeemIntoAcme("MEETUP", "forgotten", "c-2", 20))
	s.Clock.Advance(20 * time.Minute)
	s.archive("B", 10*time.Minute)

	w.approve(wanted)
	w.wantGrants("acme", "30 wanted=30")

	s.Clock.Advance(4 * 24 * time.Hour)
	_, err = w.Approvals.Expire(t.Context(), "t1", 10)
	w.check(err)
	if got := s.Totals(budgetID("B")).Available; got != 70 {
		t.Errorf("the campaign has %d after the request expired, want 70", got)
	}

	// Once its request has ended, a redemption leaves with the next file.
	s.Clock.Advance(20 * time.Minute)
	s.archive("B", 10*time.Minute)
	wantCode(t, ledger.Gone, w.redeemIntoAcme("MEETUP", "wanted", "c-1", 30))
}
