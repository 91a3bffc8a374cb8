package scan

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// forge changes a block's author, which changes its hash but no balance.
func (b *testLedger) forge(id ledger.BucketID, seq uint64) {
	b.t.Helper()
	k := b.store.Keys.Block(id, seq)
	rows := b.store.Rows(kv.KeyRange(k))
	if len(rows) != 1 || !bytes.Contains(rows[0].Value, []byte("\x02n1")) {
		b.t.Fatalf("bucket %s has no block %d of this node: %q", id, seq, rows)
	}
	b.store.Set(k, bytes.Replace(rows[0].Value, []byte("\x02n1"), []byte("\x02n2"), 1))
}

// A broken chain is never repaired. After an operator closes its case, the audit lists it as known and later entries
// are verified. A new break reopens the case.
func TestAcknowledgedBreak(t *testing.T) {
	b := openTestLedger(t)
	id := b.funded("b", 1, 1000, ledger.Policy{})
	bucket := ledger.BucketID{Budget: id}
	for i := range 8 {
		b.must(paid(id, fmt.Sprint("o", i), 3)...)
	}
	g := b.integrity(unhurried(), nil)
	pass := func() IntegrityStatus {
		t.Helper()
		if err := g.Pass(t.Context()); err != nil {
			t.Fatal(storetest.Causes(err))
		}
		return g.Status()
	}
	file := func() *casefile.Case {
		t.Helper()
		c, err := b.store.Cases.Case(t.Context(), id.Tenant, "CHAIN_BREAK/b#0")
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		return c
	}
	b.forge(bucket, 4)
	if s := pass(); s.Frozen != 1 || file().State != casefile.Open {
		t.Fatalf("%+v, %+v", s, file())
	}
	acknowledge := func() {
		t.Helper()
		if _, _, err := b.store.Cases.Dismiss(t.Context(), id.Tenant, file().ID(), file().Digest(), "a disk was restored"); err != nil {
			t.Fatal(storetest.Causes(err))
		}
		b.must(ledger.Command{Op: ledger.OpUnfreeze, Budget: id, ID: fmt.Sprint("open ", g.Status().Frozen)})
	}
	b.forge(bucket, 8) // not yet detected
	acknowledge()
	if s := pass(); s.Frozen != 2 || file().State != casefile.Open || !strings.HasSuffix(file().Evidence, "(the first of 2 faults)") {
		t.Errorf("what was closed had one fault: %+v, %+v", s, file())
	}
	acknowledge()
	if s := pass(); s.Differences != 0 || b.state(id) != ledger.BudgetOpen {
		t.Errorf("it is known, and the loop says %+v", s)
	}
	if r := b.store.Audit(); len(r.Known) != 1 {
		t.Errorf("the audit knows %q", r.Known)
	}
	v, err := b.store.Budget(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	b.must(paid(id, "later", 3)...)
	b.forge(bucket, v.Buckets[0].Seq+1)
	if s := pass(); s.Differences != 1 || s.Frozen != 3 || file().State != casefile.Open {
		t.Errorf("another break: %+v, %+v", s, file())
	}
}

// A budget that an operator reopened stays open when the full replay finds the same difference.
func TestFullRoundOverrulesNobody(t *testing.T) {
	b := newTestLedger(t, storetest.New(t))
	id := b.funded("b", 1, 1000, ledger.Policy{})
	for i := range 8 {
		b.must(paid(id, fmt.Sprint("o", i), 3)...)
	}
	passLeaves := func(want ledger.BudgetState) {
		t.Helper()
		if err := b.integrity(unhurried(), nil).Pass(t.Context()); err != nil || b.state(id) != want {
			t.Fatalf("the budget is %s, want %s: %v", b.state(id), want, err)
		}
	}
	b.forge(ledger.BucketID{Budget: id}, 4)
	passLeaves(ledger.BudgetFrozen)
	b.must(ledger.Command{Op: ledger.OpUnfreeze, Budget: id, ID: "a person"})
	b.store.Clock.Advance(unhurried().FullEvery)
	passLeaves(ledger.BudgetOpen)
	b.forge(ledger.BucketID{Budget: id}, 8)
	passLeaves(ledger.BudgetFrozen)
}
