package simulation

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestCouponRemovedAfterItsHoldEndedIsNotSpent(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_RECLAIM, func(a *agent) {
		a.hold("shipping", 500, shortHold)
		a.hold("coupon", 1000, shortHold)
		a.quiesce(time.Minute)
		for range 2 {
			mustFail(a, (*api).Release, &cofferv1.ReleaseRequest{OrderId: "o", BenefitKey: "coupon"}, ledger.IllegalState)
		}
		must(a, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: "o", PaymentId: "p"})
		a.expect(500, 0)
		a.inspect()
	})
}

func TestArchivedBenefitDoesNotBlockTheOthers(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.hold("coupon", 1000, longHold)
		must(a, (*api).Release, &cofferv1.ReleaseRequest{OrderId: "o", BenefitKey: "coupon"})
		a.awaitArchivedCoupon()
		a.hold("shipping", 500, longHold)
		must(a, (*api).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: "o", PaymentId: "p"})
		a.expect(500, 0)
	})
}
