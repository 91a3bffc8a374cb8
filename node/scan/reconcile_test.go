package scan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/store/reconciler"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// fakeOrders returns one order per partition and fails on demand.
type fakeOrders struct {
	now      time.Time
	broken   uint64
	compared []string
	done     int
	skipped  time.Time
}

func (s *fakeOrders) Now() time.Time { return s.now }

func (*fakeOrders) Unread(context.Context) ([]bool, error) {
	return slices.Repeat([]bool{true}, schema.Partitions), nil
}

// EntriesOf fails for several partitions, so that the scanner asks for each alone.
func (s *fakeOrders) EntriesOf(_ context.Context, partitions []uint64, before time.Time) (reconciler.Part, []time.Time, error) {
	if len(partitions) > 1 || partitions[0] == s.broken {
		return reconciler.Part{}, nil, errors.New("said the test")
	}

	part := reconciler.Part{Orders: []reconciler.Key{{Tenant: "t", Order: fmt.Sprint(partitions[0])}}}
	return part, []time.Time{before.Add(time.Minute)}, nil
}

func (s *fakeOrders) Changed(context.Context, time.Time) (reconciler.Part, error) {
	return reconciler.Part{}, nil
}

func (s *fakeOrders) Open(context.Context, []byte) ([]reconciler.Key, []byte, error) {
	return nil, nil, nil
}

func (s *fakeOrders) Done(context.Context, *reconciler.Part) error { s.done++; return nil }

func (s *fakeOrders) Skip(_ context.Context, before time.Time) error { s.skipped = before; return nil }

func (s *fakeOrders) Orders(_ context.Context, orders []reconciler.Key, _ reconciler.Look) ([]reconciler.Result, time.Time, error) {
	for _, k := range orders {
		s.compared = append(s.compared, k.Order)
	}
	return make([]reconciler.Result, len(orders)), s.now, nil
}

// An unreadable partition does not block the others and is retried in the next pass. A partition with nothing due is
// skipped.
func TestReconcilePasses(t *testing.T) {
	s := &fakeOrders{now: storetest.Start, broken: 3}
	x, err := NewReconcile(DefaultReconcileConfig(), s, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if err := x.Pass(t.Context()); err == nil || len(s.compared) != schema.Partitions-1 || s.done != schema.Partitions {
		t.Errorf("%v; compared %v, %d parts are done", err, s.compared, s.done)
	}
	s.broken, s.compared = schema.Partitions, nil
	if err := x.Pass(t.Context()); err != nil || !slices.Equal(s.compared, []string{"3"}) {
		t.Errorf("%v; then compared %v", err, s.compared)
	}
	s.now = s.now.Add(time.Minute)
	if err := x.Pass(t.Context()); err != nil || len(s.compared) != 1+schema.Partitions || x.Status().Orders != 2*schema.Partitions {
		t.Errorf("%v; a minute later compared %v, %+v", err, s.compared, x.Status())
	}
}

// A disabled scanner compares nothing and clears the change markers.
func TestReconcileOff(t *testing.T) {
	s, cfg := &fakeOrders{now: storetest.Start}, DefaultReconcileConfig()
	cfg.Enabled = false
	x, err := NewReconcile(cfg, s, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if err := x.Pass(t.Context()); err != nil || len(s.compared) != 0 || !s.skipped.Equal(storetest.Start.Add(-cfg.Grace)) {
		t.Errorf("%v; compared %v, skipped up to %s", err, s.compared, s.skipped)
	}
}
