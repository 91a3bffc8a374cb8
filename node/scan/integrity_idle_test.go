package scan

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// The check of a whole page misses no change to an idle bucket that a step of its own would find.
func TestIdleBucketIsStillVerified(t *testing.T) {
	t.Parallel()
	b := openTestLedger(t)
	row := func(change func(*ledger.Bucket)) func(ledger.Bucket) {
		return func(k ledger.Bucket) {
			change(&k)
			b.store.Set(b.store.Keys.Bucket(k.ID), schema.EncodeBucket(&k))
		}
	}
	tamper := map[string]func(ledger.Bucket){
		"balances": row(func(k *ledger.Bucket) { k.Funded++; k.Available++ }),
		"hash":     row(func(k *ledger.Bucket) { k.Hash[0]++ }),
		"head":     row(func(k *ledger.Bucket) { k.Seq++ }),
		"time":     row(func(k *ledger.Bucket) { k.Time = k.Time.Add(time.Hour) }),
		"block":    func(k ledger.Bucket) { b.store.Set(b.store.Keys.Block(k.ID, k.Seq+1), []byte{9}) },
		"begin": func(k ledger.Bucket) {
			b.store.Set(b.store.Keys.Begin(k.ID), schema.EncodeBegin(&schema.Begin{Seq: k.Seq + 1}))
		},
	}
	good := b.funded("good", 2, 1000, ledger.Policy{})
	for name := range tamper {
		b.funded(name, 2, 1000, ledger.Policy{})
	}
	g := b.integrity(unhurried(), nil)
	for range 2 {
		if err := g.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if a, b := len(g.incremental.verified), len(g.fullReplay.verified); a != 2*(len(tamper)+1) || b != a {
		t.Fatalf("%d and %d idle buckets needed no step", a, b)
	}
	for name, change := range tamper {
		v, err := b.store.Budget(t.Context(), bookID(name))
		if err != nil {
			t.Fatal(err)
		}
		change(v.Buckets[1])
	}
	if err := g.Pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	for name := range tamper {
		if b.state(bookID(name)) != ledger.BudgetFrozen {
			t.Errorf("a change of the %s is not found", name)
		}
	}
	if b.state(good) != ledger.BudgetOpen {
		t.Error("the unchanged budget is frozen")
	}
}

// The full replay takes a pass for each page of budgets in which nothing is due, and goes on at once after any other.
func TestFullReplayRestsAfterAnIdlePage(t *testing.T) {
	t.Parallel()
	const budgets, buckets = 12, 256 // three pages
	b := openTestLedger(t)
	for i := range budgets {
		b.must(ledger.Command{Op: ledger.OpCreate, Budget: bookID(fmt.Sprint("b", i)), Currency: "BRL", Buckets: buckets})
	}

	g := b.integrity(unhurried(), nil)
	looksOfPass := func() uint64 {
		before := g.Status().Looks
		if err := g.fullReplay.once(t.Context()); err != nil {
			t.Fatal(err)
		}
		return g.Status().Looks - before
	}

	// The first pass gives each bucket its checkpoint.
	for pass, want := range []uint64{12 * buckets, 4 * buckets, 4 * buckets, 4 * buckets} {
		if got := looksOfPass(); got != want {
			t.Errorf("pass %d looks at %d buckets, want %d", pass+1, got, want)
		}
	}
	if !g.fullReplay.betweenRounds() {
		t.Error("three passes do not finish the round")
	}
}
