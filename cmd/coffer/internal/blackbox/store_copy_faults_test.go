package blackbox

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storecopy"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// copyRig is a copy of several pages to another prefix, with a hook on the commits of both sides.
type copyRig struct {
	storecopy.Copy
	t        *testing.T
	source   *storetest.Store
	target   kv.Store
	prefix   []byte
	onCommit func() embedded.FaultKind
}

const fillerTable = "filler"

func newCopyRig(t *testing.T) *copyRig {
	r := &copyRig{t: t, source: storetest.New(t)}
	r.source.Tamper(func(tx kv.Tx) {
		for i := range uint64(60) {
			tx.Set(r.source.Keys.Table(fillerTable).Uint(i), make([]byte, i))
		}
	})
	r.target, r.prefix = testengine.Open(t)
	r.prefix = append(r.prefix, "-moved"...)
	hook := func() (f embedded.Fault) {
		if r.onCommit != nil {
			f.Kind = r.onCommit()
		}
		return f
	}
	r.From = storecopy.NewSide("from", testengine.Faulty(t, r.source.Engine, hook), r.source.Keys.Prefix)
	r.To = storecopy.NewSide("to", testengine.Faulty(t, r.target, hook), r.prefix)
	r.Silence, r.Progress = time.Millisecond, func(string, uint64) {}
	return r
}

// usable reports which sides have a ledger that opens.
func (r *copyRig) usable() (source, target bool) {
	opens := func(engine kv.Store, prefix []byte) bool {
		_, err := store.Open(r.t.Context(), engine, store.Options{Prefix: prefix, ReadOnly: true})
		if err != nil && !errors.Is(err, schema.ErrSealed) && !errors.Is(err, schema.ErrNoLedger) {
			r.t.Error(err)
		}
		return err == nil
	}
	return opens(r.source.Engine, r.source.Keys.Prefix), opens(r.target, r.prefix)
}

// interrupt runs the copy, and stops it before its commit number n. It reports whether there were that many.
func (r *copyRig) interrupt(n int) bool {
	ctx, cancel := context.WithCancel(r.t.Context())
	defer cancel()
	r.onCommit = func() (none embedded.FaultKind) {
		if n--; n > 0 {
			return none
		}
		cancel()
		return embedded.FaultUnknownLost
	}
	_, _ = r.Run(ctx)
	r.onCommit = nil
	return n <= 0
}

// finish runs the copy to its end, and checks the destination.
func (r *copyRig) finish() {
	r.t.Helper()
	if _, err := r.Run(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
	if source, target := r.usable(); source || !target {
		r.t.Fatalf("usable: source %t, destination %t", source, target)
	}
	filler := func(s *storetest.Store) (values []string) {
		for _, row := range s.Rows(s.Keys.Table(fillerTable).All()) {
			values = append(values, string(row.Value))
		}
		return values
	}
	moved := storetest.Open(r.t, r.target, store.Options{Prefix: r.prefix})
	if !reflect.DeepEqual(filler(moved), filler(r.source)) {
		r.t.Error("the rows differ")
	}
	if info, err := moved.Cluster.Info(r.t.Context()); err != nil || info.Quiet || info.Incarnation < 2 {
		r.t.Errorf("the destination has %+v, %v", info, err)
	}
}

func (r *copyRig) refuses(words string) {
	r.t.Helper()
	if _, err := r.Run(r.t.Context()); err == nil || !strings.Contains(err.Error(), words) {
		r.t.Errorf("got %v, want %q", err, words)
	}
	if _, target := r.usable(); target {
		r.t.Error("the destination is usable")
	}
}

// Wherever a copy stops, its destination is unusable, and it can be aborted or resumed.
func TestCopyInterrupted(t *testing.T) {
	t.Parallel()
	const commits = 6 // claim, seal, three pages, finish
	for n := 2; n <= commits; n++ {
		r := newCopyRig(t)
		everything := schema.Key(r.source.Keys.Prefix).All()
		before := r.source.Rows(everything)
		if !r.interrupt(n) {
			t.Fatalf("there is no commit %d", n)
		}
		if source, target := r.usable(); source != (n == 2) || target {
			t.Errorf("usable before commit %d: source %t, destination %t", n, source, target)
		}
		if err := r.Abort(t.Context()); err != nil || !reflect.DeepEqual(r.source.Rows(everything), before) {
			t.Errorf("an abort before commit %d leaves a changed source: %v", n, err)
		}
		r.interrupt(n)
		if remaining := commits - n + 1; n > 2 && r.interrupt(remaining+1) {
			t.Errorf("resuming at commit %d repeats work", n)
		}
		r.finish()
	}
}

func TestCopyWithUnknownOutcomes(t *testing.T) {
	t.Parallel()
	for n := range 6 {
		r := newCopyRig(t)
		r.onCommit = func() (none embedded.FaultKind) {
			if n--; n == -1 {
				return embedded.FaultUnknownLanded
			}
			return none
		}
		r.finish()
	}
}

func TestCopyNoticesALateWrite(t *testing.T) {
	t.Parallel()
	r := newCopyRig(t)
	r.interrupt(5)
	r.source.Set(r.source.Keys.Table(fillerTable).Uint(1), []byte{1})
	r.refuses("differs from the source")
	r.finish()
}

func TestCopyOfAStoreWithNodes(t *testing.T) {
	t.Parallel()
	r := newCopyRig(t)
	member := schema.Member{Node: "n1", Run: 7}
	beat := func() (accepted bool) {
		member.Beat++
		stored, err := r.source.Cluster.Heartbeat(t.Context(), member, schema.Member{})
		return err == nil && stored.Run == member.Run
	}
	beat()
	r.onCommit = func() (none embedded.FaultKind) { beat(); return none }
	r.refuses("node n1 is running")
	if source, _ := r.usable(); !source {
		t.Error("a running node's store was sealed")
	}

	// n1 is paused, and n2 opened the store just before the seal.
	r.onCommit, member.Node = nil, "n2"
	r.Progress = func(string, uint64) { beat() }
	r.refuses("node n2 is running")
	r.finish()

	member.Node = "n1"
	if beat() {
		t.Error("a paused node keeps its ID")
	}
	create := storetest.Create("B", 1, ledger.Policy{})
	if _, err := r.source.Apply(t.Context(), nil, []ledger.Command{create}); !errors.Is(err, schema.ErrSealed) {
		t.Errorf("a paused node's command: %v", err)
	}
}
