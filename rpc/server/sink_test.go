package server

import (
	"errors"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// blankDrivers shows every sink without a configuration.
type blankDrivers struct{ SinkDrivers }

func (blankDrivers) Show([]byte) ([]byte, error) { return []byte("{}"), nil }

// GetSink succeeds even if one cursor is invalid for this store.
func TestGetSinkWithABadCursor(t *testing.T) {
	st, id := storetest.New(t), schema.SinkID{Tenant: "default", Name: "shop"}
	ctx := withCaller(t.Context(), &caller{tenant: id.Tenant})

	// The budget's three entries are in one partition, in which the sink is behind.
	openBudget(st, spring)
	st.Must(holdOf(spring, "o", 1))
	if _, _, err := st.Outbox.CreateSink(ctx, schema.Sink{SinkID: id, Filter: event.Filter{Tenant: id.Tenant}}, outbox.From{}); err != nil {
		t.Fatal(err)
	}

	behind := schema.PartitionOf(ledger.BucketID{Budget: spring})
	ahead, stuck := (behind+1)%schema.Partitions, (behind+2)%schema.Partitions
	for _, c := range []schema.Cursor{
		{At: outbox.StartOfEvents(behind), Delivered: 5},
		{At: event.Position{Incarnation: 9, Partition: ahead}, Delivered: 6},
		{At: event.Position{Incarnation: 9, Partition: stuck}, Trouble: "status 500"},
	} {
		st.Set(st.Keys.Cursor(id, c.At.Partition), schema.EncodeCursor(&c))
	}

	served, engine := hookReads(st)
	s := &sinkService{sinks: served.Outbox, drivers: blankDrivers{}}
	res, err := s.GetSink(ctx, &cofferv1.GetSinkRequest{Name: "shop"})
	if err != nil || len(res.GetCursors()) != schema.Partitions {
		t.Fatalf("%v, %v", res, err)
	}

	well, lost, troubled := res.GetCursors()[behind], res.GetCursors()[ahead], res.GetCursors()[stuck]
	if well.GetDelivered() != 5 || well.GetBehindBlocks() != 3 || well.GetTrouble() != "" {
		t.Errorf("a good cursor is %v", well)
	}
	if lost.GetDelivered() != 6 || !strings.HasPrefix(lost.GetTrouble(), "BAD_CURSOR: cursor "+lost.GetCursor()+" is from incarnation 9") {
		t.Errorf("a bad cursor is %v", lost)
	}
	if troubled.GetTrouble() != "status 500" {
		t.Errorf("what the relay met is not shown: %v", troubled)
	}

	for _, other := range []error{
		errors.New("disk"), &ledger.Rejection{Code: ledger.Unavailable}, &ledger.Rejection{Code: ledger.Corrupt},
	} {
		engine.failReads(st.Keys.Trimmed(behind), other) // an error that is unrelated to the cursor
		if _, err := s.GetSink(ctx, &cofferv1.GetSinkRequest{Name: "shop"}); !errors.Is(err, other) {
			t.Errorf("got %v, want %v", err, other)
		}
	}
}
