package simulation

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func TestCouponRemovedAfterItsHoldEndedIsNotSpent(t *testing.T) {
	for name, endHolds := range map[string]func(*agent){
		"expired":        func(a *agent) { a.quiesce(time.Minute) },
		"failed payment": func(a *agent) { a.hear(cofferv1.FactKind_FACT_KIND_PAYMENT_FAILED, "p-1") },
	} {
		t.Run(name, func(t *testing.T) {
			script(t, cofferv1.LateCommit_LATE_COMMIT_RECLAIM, func(a *agent) {
				a.hold("shipping", 500, shortHold)
				a.hold("coupon", 1000, shortHold)
				endHolds(a)
				for range 2 {
					if _, refused := send(a, (*api).Release, &cofferv1.ReleaseRequest{OrderId: "o", BenefitKey: "coupon"}, ledger.IllegalState); refused == "" {
						a.abort("an ended hold was released")
					}
				}
				a.hear(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, "p-2")
				a.expect(500, 0)
				a.inspect()
			})
		})
	}
}

func TestArchivedBenefitDoesNotBlockTheOthers(t *testing.T) {
	script(t, cofferv1.LateCommit_LATE_COMMIT_REJECT, func(a *agent) {
		a.hold("coupon", 1000, longHold)
		must(a, (*api).Release, &cofferv1.ReleaseRequest{OrderId: "o", BenefitKey: "coupon"})
		a.until("the archive", func() bool {
			a.quiesce(2 * retention)
			return a.isArchived(&cofferv1.Reservation{OrderId: "o", BenefitKey: "coupon"})
		})
		a.hold("shipping", 500, longHold)
		a.hear(cofferv1.FactKind_FACT_KIND_PAYMENT_SUCCEEDED, "p")
		a.expect(500, 1) // an operator decides whether the archived benefit was part of the price
	})
}
