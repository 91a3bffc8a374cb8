package facts

import (
	"context"
	"sync"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
)

// The node crashes after each commit in turn, and the next node completes the work exactly once.
func TestCrashAnywhere(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	for at := range 12 {
		b := newBench(t, DefaultConfig())
		b.budget(1000, ledger.Policy{})
		b.must(hold("o", 100))
		commits := 0
		crashed := func() embedded.Fault {
			if commits++; commits > at {
				return embedded.Fault{Kind: embedded.FaultTimeoutLate, Release: make(chan struct{})} // no further commit of this node is applied
			}
			return embedded.Fault{}
		}
		b.st.OnCommit(crashed)
		facts := []fact.Fact{paid("o", "p1", 400), reversed("o", "r1")}
		_, _ = b.Submit(ctx, facts)
		b.st.OnCommit(nil)
		b.submit(facts...) // at-least-once delivery: the source resends
		if err := b.Settle(ctx, "t", "o"); err != nil {
			t.Fatal(err)
		}
		if row := b.wantState(facts[0], fact.Applied, ""); len(row.Effects) != 1 {
			t.Errorf("crash after %d commits: the payment has the effects %+v", at, row.Effects)
		}
		b.wantState(facts[1], fact.Applied, "")
		b.money(1000, 0, 100, 100)
		if es := b.entries(); es[ledger.EntryCommit] != 1 || es[ledger.EntryReverse] != 1 {
			t.Errorf("crash after %d commits: entries %v", at, es)
		}
		b.st.Audit()
	}
}

// Each fact takes effect once under any commit fault.
func TestUnknownOutcomes(t *testing.T) {
	t.Parallel()
	const conflict, landed, lost = embedded.FaultConflict, embedded.FaultUnknownLanded, embedded.FaultUnknownLost
	for _, fates := range [][]embedded.FaultKind{
		{landed},
		{lost},
		{landed, landed, landed, landed},
		{lost, lost, lost, lost, lost},
		{conflict, landed, lost, landed, conflict, lost},
		{0, landed},
		{0, lost},
		{0, 0, landed},
		{0, 0, lost},
		{0, 0, 0, landed},
	} {
		b := newBench(t, DefaultConfig())
		b.budget(1000, ledger.Policy{})
		b.must(hold("o", 100))
		b.st.NextCommits(fates...)
		f := paid("o", "p1", 400)
		if got := b.submit(f)[0]; got.State != fact.Applied || got.Replayed {
			t.Errorf("%v: %+v", fates, got)
		}
		b.money(900, 0, 100, 0)
		if es := b.entries(); es[ledger.EntryCommit] != 1 {
			t.Errorf("%v: entries %v", fates, es)
		}
	}
	// A commit times out and is applied later. The fact stays pending until the next pass finds the effect.
	b := newBench(t, DefaultConfig())
	b.budget(1000, ledger.Policy{})
	b.must(hold("o", 100))
	release, done := make(chan struct{}), make(chan struct{})
	n := 0
	late := func() embedded.Fault {
		if n++; n != 2 {
			return embedded.Fault{}
		}
		return embedded.Fault{Kind: embedded.FaultTimeoutLate, Release: release, Landed: func(_ kv.Stamp, _ error) { close(done) }}
	}
	b.st.OnCommit(late)
	f := paid("o", "p1", 400)
	if got := b.submit(f)[0]; got.State != fact.Pending || got.Code != ledger.OrderPending {
		t.Errorf("while nothing is known: %s %s", got.State, got.Reason)
	}
	close(release)
	<-done
	if row, err := b.Retry(context.Background(), f.ID); err != nil || row.State != fact.Applied || len(row.Effects) != 1 {
		t.Errorf("after the late landing: %+v %v", row, err)
	}
	b.money(900, 0, 100, 0)
	b.st.Audit()
}

// Many callers, two nodes, one order: each fact takes effect once.
func TestManyAtOnce(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	b := newBench(t, DefaultConfig())
	b.budget(100000, ledger.Policy{LateCommit: ledger.LateReclaim})
	other, err := New(DefaultConfig(), b.st.Due, b.exec, b.log)
	if err != nil {
		t.Fatal(err)
	}
	b.must(hold("o", 100))
	facts := []fact.Fact{
		paid("o", "p1", 400), paidOut("o", "r1", 60), makeFact(fact.RefundCancelled, "o", "r1"), reversed("o", "r2"),
	}
	var wg sync.WaitGroup
	for i := range 40 {
		in := []*Intake{b.Intake, other}[i%2]
		wg.Go(func() {
			f := facts[i/2%len(facts)]
			if got, err := in.Submit(ctx, []fact.Fact{f}); err != nil || got[0].Err != nil {
				t.Errorf("%v %v", err, got)
			}
		})
	}
	wg.Wait()
	if err := b.Settle(ctx, "t", "o"); err != nil {
		t.Fatal(err)
	}
	for _, f := range facts {
		b.wantState(f, fact.Applied, "")
	}
	b.money(100000, 0, 100, 100)
	if es := b.entries(); es[ledger.EntryCommit] != 1 || es[ledger.EntryReverse] != 1 {
		t.Errorf("entries %v", es)
	}
	b.st.Audit()
}
