package blackbox

import (
	"context"
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Restored events return to their positions, and sinks already past them receive them before newer events. Each is
// delivered once under any commit fault.
func TestRestoreEvents(t *testing.T) {
	t.Parallel()
	for name, faults := range map[string][]embedded.FaultKind{
		"answered": nil, "lost": {embedded.FaultUnknownLost}, "landed without an answer": {embedded.FaultUnknownLanded},
	} {
		t.Run(name, func(t *testing.T) { restoreEvents(t, faults) })
	}
}

func restoreEvents(t *testing.T, faults []embedded.FaultKind) {
	b := newBench(t)
	ctx, id := context.Background(), ledger.BucketID{Budget: budgetID("spring")}
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	for i := range 5 {
		b.Must(reserve("spring", fmt.Sprint("o", i), 1))
	}
	b.Must(on(ledger.OpCommit, "o2", "p", 0))
	partition, bus := schema.PartitionOf(id), schema.SinkID{Tenant: "t1", Name: "bus"}
	if _, _, err := b.Outbox.CreateSink(ctx, schema.Sink{SinkID: bus}, outbox.From{Now: true}); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	b.dropPointers(id, 5)
	b.dropPointers(id, 6)
	b.NextCommits(faults...)
	for _, want := range []int{2, 0} {
		if n, err := b.Outbox.Restore(ctx, id, 5); err != nil || n != want {
			t.Errorf("%d events are made again, want %d; %v", n, want, err)
		}
	}
	b.Audit()
	page, err := b.Outbox.ReadEvents(ctx, outbox.StartOfEvents(partition), &event.Filter{Tenant: "t1"}, outbox.MaxEventBlocks)
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	for i, e := range page.Events {
		if e.Entry.Seq != uint64(i+1) {
			t.Errorf("event %d is of entry %d", i, e.Entry.Seq)
		}
	}
	for seq, order := range map[uint64]string{5: "o2", 6: "o3"} {
		name := page.Events[seq-1].Key()
		k, events, err := b.Outbox.ParkedEvents(ctx, bus, partition, name, 10)
		if err != nil || !k.Retrying || len(events) != 1 || events[0].Entry.Seq != seq || events[0].Entry.Order != order {
			t.Errorf("the sink has %+v with %v waiting, want entry %d; %v", k, events, seq, err)
		}
	}
}
