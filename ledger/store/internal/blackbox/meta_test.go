package blackbox

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hooks"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// incarnations returns the incarnations of the outbox pointers in key order.
func (b *bench) incarnations() []uint64 {
	b.Helper()
	var out []uint64
	for _, row := range b.Rows(b.Keys.Table(schema.TableOutbox).All()) {
		r := b.Keys.Read(row.Key, schema.TableOutbox)
		out = append(out, r.Uint())
	}
	return out
}

// After a restore, all nodes use the new incarnation, so new events sort after old ones regardless of the new
// cluster's stamps.
func TestIncarnation(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 10))
	before := len(b.incarnations())
	if was, err := b.Cluster.SetIncarnation(t.Context(), 7); err != nil || was != 1 {
		t.Fatalf("set incarnation: was %d, %v; want 1", was, err)
	}
	b.Must(on(ledger.OpCommit, "a", "p", 0), reserve("spring", "b", 10))
	got := b.incarnations()
	if len(got) != before+2 {
		t.Fatalf("%d pointers, want %d", len(got), before+2)
	}
	for i, n := range got {
		want := uint64(1)
		if i >= before {
			want = 7
		}
		if n != want {
			t.Errorf("pointer %d has incarnation %d, want %d", i, n, want)
		}
	}
	if was, err := b.Cluster.SetIncarnation(t.Context(), 7); err != nil || was != 7 {
		t.Errorf("the same incarnation again: was %d, %v; want 7 and no error", was, err)
	}
	for n, want := range map[uint64]string{6: "allowed: more than 7", 0: "allowed: 1 to", schema.MaxIncarnation + 1: "allowed: 1 to"} {
		if _, err := b.Cluster.SetIncarnation(t.Context(), n); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("incarnation %d: %v, want %q", n, err, want)
		}
	}
	if in, err := b.Cluster.Info(t.Context()); err != nil || in != (cluster.Info{Format: 11, Incarnation: 7, Quiet: true}) {
		t.Errorf("info %+v, %v", in, err)
	}
	for _, want := range []bool{true, false} {
		if was, err := b.Cluster.GoLive(t.Context()); err != nil || was != want {
			t.Errorf("go live: was quiet %t, %v; want %t", was, err, want)
		}
	}
	if in, err := b.Cluster.Info(t.Context()); err != nil || in.Quiet {
		t.Errorf("info %+v, %v", in, err)
	}
	b.Audit()
}

// An incarnation change conflicts with batches in flight, so no event is written with the old value afterwards.
func TestIncarnationConflictsWithBatch(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	calls := 0
	hooks.Of(b).BeforeDecide = func(*ledger.Command) {
		if calls++; calls != 2 { // the first call only finds the bucket
			return
		}
		if _, err := b.Cluster.SetIncarnation(context.Background(), 2); err != nil {
			t.Error(err)
		}
	}
	b.Must(reserve("spring", "a", 10))
	got := b.incarnations()
	if last := got[len(got)-1]; last != 2 || b.Retries() != 1 {
		t.Errorf("the reserve's event has incarnation %d after %d retries, want 2 after 1", last, b.Retries())
	}
	b.Audit()
}

// An old copy cannot know later incarnations. The next one must exceed them all, even in the same second or after a
// fast clock.
func TestNextIncarnationWasNeverThere(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	clock := uint64(b.Now().Unix())
	for i, want := range []uint64{clock, clock + 1, clock + 1001} {
		if i == 2 {
			if _, err := b.Cluster.SetIncarnation(t.Context(), clock+1000); err != nil {
				t.Fatal(err)
			}
		}
		if was, now, err := b.Cluster.NextIncarnation(t.Context()); err != nil || now != want || was >= now {
			t.Errorf("after incarnation %d comes %d (%v), want %d", was, now, err, want)
		}
	}
}

func TestProbeLeavesTheLedgerAlone(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	before := b.Totals(budgetID("spring"))
	for range 2 {
		w, r, err := b.Cluster.Probe(t.Context())
		if err != nil || w <= 0 || r <= 0 {
			t.Fatalf("probe: write %s, read %s, %v", w, r, err)
		}
	}
	if got := b.Totals(budgetID("spring")); got != before {
		t.Errorf("balances %+v, before %+v", got, before)
	}
	b.Audit()
}

func TestOpenSaysWhatIsNotALedger(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	if _, err := store.Open(t.Context(), b.Engine, store.Options{Prefix: []byte("elsewhere"), ReadOnly: true}); !errors.Is(err, schema.ErrNoLedger) {
		t.Errorf("empty prefix: %v", err)
	}
	b.Tamper(func(tx kv.Tx) { tx.Set(b.Keys.Meta(schema.MetaFormat), []byte{0, 0, 0, 0, 0, 0, 0, 12}) })
	if _, err := store.Open(t.Context(), b.Engine, store.Options{Prefix: b.Keys.Prefix}); !errors.Is(err, schema.ErrFormat) || !strings.Contains(err.Error(), "format 12, this version reads 11") {
		t.Errorf("newer format: %v", err)
	}
	b.Tamper(func(tx kv.Tx) { tx.Set(b.Keys.Meta(schema.MetaFormat), []byte("odd")) })
	if _, err := store.Open(t.Context(), b.Engine, store.Options{Prefix: b.Keys.Prefix}); !errors.Is(err, schema.ErrFormat) || !strings.Contains(err.Error(), `meta row "format" has 3 bytes`) {
		t.Errorf("odd row: %v", err)
	}
}
