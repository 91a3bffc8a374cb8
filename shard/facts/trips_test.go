package facts

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store"
	paymentstore "github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/payments"
)

// trip is the round trip between a farNode and its store, in fake time.
const trip = 10 * time.Millisecond

// farNode is a node with its own connection to a distant store.
type farNode struct {
	*bench
	payments *payments.Payments
}

func newFarNode(t *testing.T, engine kv.Store, name string) farNode {
	t.Helper()
	b := &bench{TB: t, st: storetest.Open(t, distant.New(engine, distant.Options{RoundTrip: trip}), store.Options{Writer: name})}
	var err error
	if b.exec, err = shard.New(shard.DefaultConfig(), b.st.Store); err != nil {
		t.Fatal(err)
	}
	if b.Intake, err = New(DefaultConfig(), b.st.Due, b.exec, zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	return farNode{b, payments.New(b.st.Due, b.Intake, b.exec, nil, zerolog.Nop())}
}

// checkout holds an order and starts its payment, which has the order's ID.
func (n farNode) checkout(t *testing.T, order string) {
	t.Helper()
	n.must(hold(order, 10))
	if _, err := n.payments.Start(t.Context(), payment.Request{Tenant: "t", ID: order, Order: order, Revision: 1, Amount: 490, Currency: "BRL", Channel: "card"}); err != nil {
		t.Fatal(err)
	}
}

// pay reports a payment's success, checks that its hold is committed and its fact applied, and returns the round trips
// of the report.
func (n farNode) pay(t *testing.T, order string) float64 {
	t.Helper()
	began := time.Now()
	c, err := n.payments.Report(t.Context(), paymentstore.Key{Tenant: "t", ID: order}, payment.Report{Result: payment.ResultSucceeded, Source: payment.ByCaller})
	took := time.Since(began)
	if err != nil || c.Standing != payment.Applied {
		t.Fatalf("report: %+v, %v", c, err)
	}
	v, err := n.st.Due.OrderFacts(t.Context(), "t", order)
	if err != nil || v.Reservations[0].Attempts[0].State != ledger.StateCommitted || len(v.Facts) != 1 || v.Facts[0].State != fact.Applied {
		t.Fatalf("order after the report: %+v, %v", v, err)
	}
	return float64(took) / float64(trip)
}

func TestTripsOfAPaymentReport(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		engine := testengine.Embedded(t, vfs.NewMem(), nil)
		a, b := newFarNode(t, engine, "a"), newFarNode(t, engine, "b")
		a.budget(1000, ledger.Policy{})
		a.checkout(t, "first")
		if got := a.pay(t, "first"); got != 13 {
			t.Errorf("the first report of a channel took %v round trips, want 13", got)
		}
		a.checkout(t, "second")
		if got := a.pay(t, "second"); got != 12 {
			t.Errorf("a report took %v round trips, want 12", got)
		}
		b.checkout(t, "elsewhere") // a's last commit precedes it, and a must not defer the report as early
		a.pay(t, "elsewhere")
		a.st.Audit()
	})
}
