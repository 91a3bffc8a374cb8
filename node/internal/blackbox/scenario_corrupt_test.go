package blackbox

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A corrupt row of one order must not keep other holds from expiring or from being extended. If it may hide a
// payment, the order's own hold is kept.
func TestCorruptRowDoesNotStopExpiry(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		key      func(k *schema.Keys) []byte
		reserved int64
	}{
		"fact": {func(k *schema.Keys) []byte {
			return k.Fact("damaged", fact.ID{Tenant: "default", Source: "shop", Event: "e"})
		}, 110},
		"payment": {func(k *schema.Keys) []byte { return k.Payment("default", "damaged", "p") }, 110},
		"reservation": {func(k *schema.Keys) []byte {
			return k.Reservation(ledger.OrderKey{Tenant: "default", Order: "damaged", Benefit: "coupon:A"})
		}, 110},
		"budget": {func(k *schema.Keys) []byte { return k.Budget(ledger.ParseBudget("default", "other")) }, 10},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w, ctx := newWorld(t, storetest.New(t)), t.Context()
			w.budget("spring", 1, 1000, nil)
			w.budget("other", 1, 1000, nil)
			budget := "spring"
			if name == "budget" {
				budget = "other"
			}
			w.ok(w.client.Reserve(ctx, reserve("spring", "abandoned", 1)))
			w.holdMugs("spring", "paying", 10)
			w.holdMugs(budget, "damaged", 100)
			w.pay("q", "paying")
			w.pay("p", "damaged")
			if name == "fact" { // the payment succeeds, but its fact is not applied
				report := payment.Report{Result: payment.ResultSucceeded, Source: payment.ByCaller}
				if _, err := w.store.Due.ReportPayment(ctx, payments.Key{Tenant: "default", ID: "p"}, report); err != nil {
					t.Fatal(err)
				}
			}
			w.store.Set(tc.key(w.store.Keys), []byte{0xff})
			w.expire(16 * time.Minute)
			w.expect("spring", 1000, 1000-tc.reserved, tc.reserved, 0, 0)
		})
	}
}

func TestCorruptPaymentDoesNotStopPolls(t *testing.T) {
	t.Parallel()
	w := newWorld(t, storetest.New(t))
	w.pay("a", "damaged")
	w.pay("b", "sound")
	w.store.Set(w.store.Keys.Payment("default", "damaged", "a"), []byte{0xff})
	w.store.Clock.Advance(time.Minute)
	if err := w.pays.Pass(t.Context()); !schema.IsCorrupt(err) {
		t.Errorf("the pass returned %v, want CORRUPT", err)
	}
	w.payment("b", "UNKNOWN")
}
