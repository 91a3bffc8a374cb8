package scan

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

func (b *testLedger) integrity(cfg IntegrityConfig, logs *bytes.Buffer) *Integrity {
	b.t.Helper()
	log := zerolog.Nop()
	if logs != nil {
		log = zerolog.New(logs)
	}
	g, err := NewIntegrity(cfg, b.store.Auditor(), b.store.Reconciler, b.Executor, log)
	if err != nil {
		b.t.Fatal(err)
	}
	return g
}

// unhurried returns the default configuration without throttling.
func unhurried() IntegrityConfig {
	c := DefaultIntegrityConfig()
	c.Rate = 1 << 26
	return c
}

func (b *testLedger) state(id ledger.BudgetID) ledger.BudgetState {
	b.t.Helper()
	d, err := b.store.Definition(context.Background(), id)
	if err != nil {
		b.t.Fatal(err)
	}
	return d.State
}

// A corrupted row freezes only its own budget, once, and the log and the FREEZE entry give the reason. No node
// overrides an unfreeze, and existing holds can still be settled.
func TestIntegrityFreezesWhatDiffers(t *testing.T) {
	b := openTestLedger(t)
	good, bad := b.funded("good", 2, 1000, ledger.Policy{}), b.funded("bad", 2, 1000, ledger.Policy{})
	for i := range 20 {
		b.must(paid(good, fmt.Sprint("g", i), 3)...)
		b.must(paid(bad, fmt.Sprint("b", i), 3)...)
	}
	held := paid(bad, "held", 5)
	b.must(held[0])
	var logs bytes.Buffer
	g := b.integrity(unhurried(), &logs)
	pass := func(g *Integrity) IntegrityStatus {
		t.Helper()
		if err := g.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
		return g.Status()
	}
	if s := pass(g); s.Differences != 0 || s.Frozen != 0 || s.Entries == 0 || s.Lag != 0 || logs.Len() != 0 {
		t.Fatalf("a ledger in order: %+v\n%s", s, logs.String())
	}
	v, err := b.store.Budget(t.Context(), bad)
	if err != nil {
		t.Fatal(err)
	}
	forged := v.Buckets[1]
	forged.Funded += 2
	forged.Available += 2
	b.store.Set(b.store.Keys.Bucket(forged.ID), schema.EncodeBucket(&forged))
	s := pass(g)
	if s.Differences != 1 || s.Frozen != 1 || b.state(bad) != ledger.BudgetFrozen || b.state(good) != ledger.BudgetOpen {
		t.Fatalf("%+v, the bad budget is %s", s, b.state(bad))
	}
	if !strings.Contains(logs.String(), "ledger integrity check failed") || !strings.Contains(logs.String(), `"level":"error"`) || !strings.Contains(logs.String(), "bucket bad#1") ||
		!strings.Contains(logs.String(), `"budget":"bad","currency":"BRL","available_minor":937,"reserved_minor":5,"message":"the budget is frozen`) {
		t.Errorf("the log says %s", logs.String())
	}
	told := ""
	for _, e := range b.store.AllEntries(bad) {
		if e.Type == ledger.EntryFreeze {
			told = e.Cause + " " + e.Correlation
		}
	}
	if !strings.HasPrefix(told, "integrity:") || !strings.Contains(told, "the entries of bucket bad#1 add up to") {
		t.Errorf("the FREEZE says %q", told)
	}
	if _, err := b.Do(t.Context(), paid(bad, "new", 1)[0]); !errors.Is(err, &ledger.Rejection{Code: ledger.BudgetFrozenCode}) {
		t.Errorf("a new reservation gives %v", err)
	}
	b.must(held[1])
	if s := pass(g); s.Frozen != 1 || s.Differences != 1 {
		t.Errorf("a second look: %+v", s)
	}
	b.must(ledger.Command{Op: ledger.OpUnfreeze, Budget: bad, ID: "a person"})
	if pass(g); b.state(bad) != ledger.BudgetOpen {
		t.Error("the person is overruled")
	}
	if s := pass(b.integrity(unhurried(), nil)); s.Differences != 1 || s.Frozen != 0 || b.state(bad) != ledger.BudgetOpen {
		t.Errorf("another node: %+v, the budget is %s", s, b.state(bad))
	}
}

// Unreadable and missing rows are detected, and only reported if freezing is disabled.
func TestIntegrityOfBrokenRows(t *testing.T) {
	b := openTestLedger(t)
	torn, quiet := b.funded("torn", 3, 300, ledger.Policy{}), b.funded("quiet", 2, 300, ledger.Policy{})
	b.store.Set(b.store.Keys.Bucket(ledger.BucketID{Budget: torn, Index: 2}), []byte{9})
	var logs bytes.Buffer
	g := b.integrity(unhurried(), &logs)
	if err := g.Pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	if s := g.Status(); s.Differences != 1 || s.Frozen != 1 || b.state(torn) != ledger.BudgetFrozen || b.state(quiet) != ledger.BudgetOpen {
		t.Errorf("%+v\n%s", s, logs.String())
	}
	b.store.Set(b.store.Keys.Budget(torn), []byte{9})
	if err := g.Pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	if s := g.Status(); s.Differences != 1 || s.Frozen != 1 || s.FreezeFailed != 0 {
		t.Errorf("a budget that cannot be read: %+v\n%s", s, logs.String())
	}
	b.store.Set(b.store.Keys.Bucket(ledger.BucketID{Budget: quiet, Index: 1}), []byte{9})
	cfg := unhurried()
	cfg.Freeze = false
	g = b.integrity(cfg, nil)
	if err := g.Pass(t.Context()); err != nil {
		t.Fatal(err)
	}
	if s := g.Status(); s.Differences != 2 || s.Frozen != 0 || b.state(quiet) != ledger.BudgetOpen {
		t.Errorf("a loop that only tells: %+v", s)
	}
}

// stuckVerifier returns canned results for one bucket.
type stuckVerifier struct {
	Verifier
	step audit.Verification
	full audit.BucketReplay
	err  error
}

func (v *stuckVerifier) VerifyNext(_ context.Context, id ledger.BucketID, _ int64, r schema.Round, _ time.Duration) (audit.Verification, error) {
	s := v.step
	s.Bucket = id
	if r == schema.RoundAll {
		s.Problem, s.More = "", false
	}
	return s, v.err
}

func (v *stuckVerifier) VerifyBucket(_ context.Context, id ledger.BucketID, _ int64) (audit.BucketReplay, error) {
	full := v.full
	full.Bucket, full.Kind = id, casefile.ChainBreak
	return full, v.err
}

func TestIntegrityDoubts(t *testing.T) {
	b := openTestLedger(t)
	id := b.funded("b", 1, 100, ledger.Policy{})
	v := &stuckVerifier{Verifier: changedBuckets{b.store.Auditor()}, step: audit.Verification{From: 3, To: 3, Head: 9, Problem: "something"}}
	var logs bytes.Buffer
	g, err := NewIntegrity(unhurried(), v, b.store.Reconciler, b.Executor, zerolog.New(&logs))
	if err != nil {
		t.Fatal(err)
	}
	// The full replay succeeds, so the saved verification state was wrong.
	if err := g.Pass(t.Context()); err != nil || g.Status().Differences != 0 || b.state(id) != ledger.BudgetOpen || !strings.Contains(logs.String(), "the ledger is consistent") {
		t.Errorf("%v, %+v\n%s", err, g.Status(), logs.String())
	}
	// Remaining entries are counted, and the next pass follows immediately.
	v.step = audit.Verification{From: 10, To: 30, Head: 100, More: true}
	if more, err := g.pass(t.Context(), &g.incremental); err != nil || !more || g.Status().Lag != 70 {
		t.Errorf("%v, %v, %+v", more, err, g.Status())
	}
	// A store error fails the pass and freezes nothing.
	v.err = &ledger.Rejection{Code: ledger.Unavailable, Message: "said the test"}
	if err := g.Pass(t.Context()); err == nil || b.state(id) != ledger.BudgetOpen {
		t.Errorf("%v", err)
	}
	v.err = &ledger.Rejection{Code: ledger.Fenced, Message: "said the test"}
	if err := g.Run(t.Context()); !isFenced(err) {
		t.Errorf("a loop that was fenced off ends with %v", err)
	}
	// A rejected FREEZE is retried.
	v.err, v.step.Problem, v.full.Problem = nil, "something", "something"
	p := &fakeLoad{code: ledger.Overloaded}
	if g, err = NewIntegrity(unhurried(), v, b.store.Reconciler, p, zerolog.Nop()); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := g.Pass(t.Context()); err == nil {
			t.Error("the pass completes")
		}
	}
	p.code = ""
	for range 3 {
		if err := g.Pass(t.Context()); err != nil {
			t.Error(err)
		}
	}
	if c := p.sent[0].Normalize(); c.Validate() != nil {
		t.Errorf("%+v: %v", c, c.Validate())
	}
	if s := g.Status(); len(p.sent) != 3 || s.FreezeFailed != 2 || s.Frozen != 1 || p.sent[0].ID != p.sent[2].ID {
		t.Errorf("%d commands, %+v, %v", len(p.sent), s, p.sent[0])
	}
	// The difference is resolved.
	v.step = audit.Verification{From: 3, To: 3, Head: 3}
	if err := g.Pass(t.Context()); err != nil || g.Status().Differences != 0 {
		t.Errorf("%v, %+v", err, g.Status())
	}
	if got := summarize("x\ny\x00 " + strings.Repeat("ü", 200)); strings.ContainsAny(got, "\n\x00") || len(got) > maxSummaryLen || !strings.HasPrefix(got, "integrity: xy ü") {
		t.Errorf("%q", got)
	}
}

// Healthy budgets stay open under orders, moves, reshards, funding, overdrawn wallets, closed budgets and two
// concurrent scanners.
func TestIntegrityLeavesHealthyBudgetsAlone(t *testing.T) {
	b := openTestLedger(t)
	hot, sink := b.funded("hot", 4, 1<<40, ledger.Policy{}), b.funded("sink", 2, 100, ledger.Policy{})
	wallet := bookID("wallet")
	b.must(ledger.Command{Op: ledger.OpCreate, Kind: ledger.KindWallet, Budget: wallet, Currency: "CREDIT", Buckets: 1, Policy: ledger.Policy{DebtCap: 100, Overdraft: 100}},
		ledger.Command{Op: ledger.OpCharge, Key: ledger.ChargeKey("t", "j1"), Budget: wallet, Amount: 60, Currency: "CREDIT"})
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for w := range 3 {
		wg.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				b.must(paid(hot, fmt.Sprintf("w%d-%d", w, i), 2)...)
			}
		})
	}
	wg.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			own := b.funded(fmt.Sprint("own", i), 1, 50, ledger.Policy{ReversalSink: sink})
			b.must(paid(own, fmt.Sprint("o", i), 20)...)
			b.must(ledger.Command{Op: ledger.OpClose, Budget: own, ID: fmt.Sprint("close", i)},
				ledger.Command{Op: ledger.OpReverse, Key: ledger.OrderKey{Tenant: "t", Order: fmt.Sprint("o", i), Benefit: "b"}, ID: "r", Amount: 7},
				ledger.Command{Op: ledger.OpFund, Budget: hot, Amount: 100, Currency: "BRL", ID: fmt.Sprint("more", i)},
				ledger.Command{Op: ledger.OpReshard, Budget: hot, Buckets: 1 + (i+1)%6, ID: fmt.Sprint("reshard", i)})
			if i == testengine.Size(40, 5) { // the test only needs some concurrent activity
				return
			}
		}
	})
	loops := []*Integrity{b.integrity(unhurried(), nil), b.integrity(unhurried(), nil)}
	for range testengine.Size(20, 4) {
		var both sync.WaitGroup
		for _, g := range loops {
			both.Go(func() {
				if err := g.Pass(ctx); err != nil {
					t.Error(err)
				}
			})
		}
		both.Wait()
	}
	cancel()
	wg.Wait()
	for _, g := range loops {
		if err := g.Pass(t.Context()); err != nil {
			t.Error(err)
		}
		if s := g.Status(); s.Differences != 0 || s.Frozen != 0 || s.FreezeFailed != 0 || s.Failed != 0 || s.Entries == 0 {
			t.Errorf("%+v", s)
		}
	}
	for _, id := range []ledger.BudgetID{hot, sink, wallet} {
		if got := b.state(id); got != ledger.BudgetOpen {
			t.Errorf("%s is %s", id, got)
		}
	}
	b.store.Audit()
}

// The scanner throttles between any two steps, within a bucket or across budgets, so that orders get CPU time.
func TestIntegrityKeepsItsRateAtEveryStep(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		b := openTestLedger(t)
		hot := b.funded("hot", 1, 1000, ledger.Policy{})
		for i := range 3 * audit.VerifyBlocks {
			b.must(paid(hot, fmt.Sprint(i), 1)[0])
		}
		b.funded("quiet", 8, 1000, ledger.Policy{})
		cfg := DefaultIntegrityConfig()
		cfg.Rate = 1
		g := b.integrity(cfg, nil)
		passed := make(chan error)
		go func() { passed <- g.Pass(t.Context()) }()
		start := time.Now()
		for steps := uint64(1); steps <= 4+8; steps++ {
			synctest.Wait()
			s := g.Status()
			if s.Looks != steps {
				t.Errorf("%d steps are made after %s, want %d", s.Looks, time.Since(start), steps)
			}
			time.Sleep(time.Duration(s.Entries+s.Looks*stepCost)*time.Second - time.Since(start))
		}
		if err := <-passed; err != nil {
			t.Fatal(err)
		}
	})
}
