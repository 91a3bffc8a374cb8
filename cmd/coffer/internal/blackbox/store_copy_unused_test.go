package blackbox

import (
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storecopy"
	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestCopyToAnUnusedLedger(t *testing.T) {
	long.Test(t)
	t.Parallel()
	from := newLedger(t)
	for _, to := range engineTour(t) {
		s := serve(t, to)
		s.cli(t, "audit")
		coffer(t, "order", "reserve", "o1", "b", "--budget", "B", "--amount", "1.00", "--server", s.url) // refused
		s.end(t)

		must(t, "store", "copy", from, to)
		contains(t, must(t, "audit", "--store", to), "audit: ok")
		from = to
	}
	contains(t, serve(t, from).cli(t, "campaign", "get", "B"), "99.00")
}

func TestCopySparesADestinationInUse(t *testing.T) {
	t.Parallel()
	r := newCopyRig(t)
	target := storetest.Open(t, r.target, store.Options{Prefix: r.prefix})
	wantRefusal := func(words string) {
		t.Helper()
		if _, err := r.Run(t.Context()); err == nil || !strings.Contains(err.Error(), words) {
			t.Fatalf("got %v, want %q", err, words)
		}
		if source, target := r.usable(); !source || !target {
			t.Fatalf("usable: source %t, destination %t", source, target)
		}
	}

	for _, table := range []string{schema.TableAllocation, schema.TableFact, schema.TableSink, schema.TableLimit, "~unknown"} {
		row := target.Keys.Table(table).Uint(0)
		target.Set(row, []byte{1})
		wantRefusal("already has a ledger")
		target.Tamper(func(tx kv.Tx) { tx.Clear(row) })
	}

	// A node starts just before the destination is claimed, and is then killed.
	r.onCommit = func() embedded.FaultKind {
		r.onCommit = nil
		if _, err := target.Cluster.Heartbeat(t.Context(), schema.Member{Node: "n1", Run: 7}, schema.Member{}); err != nil {
			t.Error(err)
		}
		return embedded.FaultUnknownLost
	}
	wantRefusal("node n1 is running")
	r.finish()
}

func TestCopyOfAnUnusedLedgerOntoItself(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	side := storecopy.NewSide("store", s.Engine, s.Keys.Prefix)
	move := storecopy.Copy{From: side, To: side, Progress: func(string, uint64) {}}
	if _, err := move.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "same store") {
		t.Errorf("the copy: %v", err)
	}
	if err := move.Abort(t.Context()); err != nil {
		t.Errorf("the abort: %v", err)
	}
}
