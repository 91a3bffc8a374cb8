package relay

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/relay/sink"
)

// slowWebhook takes 100 ms for each event, and accepts 64 at a time from each node.
type slowWebhook struct{ driver }

func (*slowWebhook) Limits() sink.Limits { return sink.Limits{AtOnce: 64} }

func (d *slowWebhook) Deliver(ctx context.Context, e *event.Event) error {
	time.Sleep(100 * time.Millisecond)
	return d.driver.Deliver(ctx, e)
}

// purchase holds and pays a revision of an order, which adds a hat for 1.00.
func purchase(key ledger.OrderKey, revision int64) []ledger.Command {
	total := 100 * revision
	cart := &ledger.OrderCommand{Revision: uint64(revision), Total: &total, Currency: "BRL", Lines: []ledger.PricedLine{{ID: "hat", Quantity: revision, Price: total}}}
	payment := &ledger.OrderCommand{Revision: uint64(revision), Amount: new(int64(100))}
	return []ledger.Command{
		{Op: ledger.OpHoldOrder, Key: key, Order: cart},
		{Op: ledger.OpCommitOrder, Key: key, ID: fmt.Sprint(key.Order, "-", revision), Order: payment},
	}
}

// payTwice pays two revisions of each of n orders.
func (w *world) payTwice(n int) {
	var cmds []ledger.Command
	for i := range 2 * n {
		key := ledger.OrderKey{Tenant: hook.Tenant, Order: fmt.Sprint("o-", i/2)}
		cmds = append(cmds, purchase(key, int64(1+i%2))...)
	}

	for batch := range slices.Chunk(cmds, 128) {
		w.apply(ledger.BucketID{Budget: budget}, batch...)
	}
}

// timeToDeliver returns the fake time in which some nodes deliver a burst of one tenant's order events.
func timeToDeliver(t *testing.T, nodes int) (took time.Duration) {
	const orders = 1280

	inBubble(t, func(t *testing.T) {
		w := newWorld(t)
		w.open = func(context.Context, *schema.Sink) (sink.Sink, error) { return &slowWebhook{driver{w.to, hook}}, nil }

		ofOrders := schema.Sink{SinkID: hook, Config: []byte("{}"), Filter: event.Filter{Types: []string{"coffer.order.*"}}}
		if _, _, err := w.st.Outbox.CreateSink(t.Context(), ofOrders, outbox.From{}); err != nil {
			t.Fatal(err)
		}

		defer w.relays.Wait()
		for n := range nodes {
			_, stop := w.run(testConfig(), w.st.Outbox, fmt.Sprint("n", n))
			defer stop()
		}
		time.Sleep(15 * time.Second) // the nodes divide the partitions

		began := time.Now()
		w.payTwice(orders)
		w.wait("all events", func() bool { return w.to.count() == 2*orders })
		took = time.Since(began)

		if len(w.to.late) > 0 {
			t.Errorf("an event has overtaken another: %s", w.to.late[0])
		}
	})
	return took
}

func TestMoreNodesDeliverATenantsOrdersFaster(t *testing.T) {
	t.Parallel()
	one, three := timeToDeliver(t, 1), timeToDeliver(t, 3)

	t.Logf("one node takes %s, and three take %s", one, three)
	if three > one/2 {
		t.Errorf("three nodes take %s, want at most %s", three, one/2)
	}
}
