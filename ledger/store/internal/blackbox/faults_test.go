package blackbox

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// Under any commit fault, a batch takes effect once and callers get original results, never replays of their own
// attempt.
func TestUnknownOutcomes(t *testing.T) {
	t.Parallel()
	const conflict, landed, lost = embedded.FaultConflict, embedded.FaultUnknownLanded, embedded.FaultUnknownLost
	for _, fates := range [][]embedded.FaultKind{
		{conflict}, {landed}, {lost}, {lost, landed}, {lost, lost, conflict}, {conflict, landed}, {lost, conflict, landed},
	} {
		t.Run(fmt.Sprint(fates), func(t *testing.T) {
			b := newBench(t)
			b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "paid", 50))
			cmds := []ledger.Command{
				reserve("spring", "a", 100), on(ledger.OpCommit, "paid", "p", 0), reserve("spring", "b", 5000),
				on(ledger.OpCommit, "never", "p", 0), reserve("spring", "a", 100), reserve("spring", "c", 7),
			}
			for i := range cmds {
				cmds[i] = cmds[i].Normalize()
			}
			b.NextCommits(fates...)
			got, err := b.Apply(context.Background(), &ledger.BucketID{Budget: budgetID("spring")}, cmds)
			if err != nil {
				t.Fatal(storetest.Causes(err))
			}
			for i, want := range []struct {
				code     ledger.Code
				replayed bool
				seq      uint64
			}{{"", false, 4}, {"", false, 5}, {ledger.InsufficientBudget, false, 0}, {ledger.ReservationNotFound, false, 0}, {"", true, 4}, {"", false, 6}} {
				g := got[i]
				if want.code != "" {
					if r := wantCode(t, want.code, g.Err); r.Replayed {
						t.Errorf("command %d: the refusal says that it is replayed", i)
					}
					continue
				}
				if g.Err != nil || g.Result.Replayed != want.replayed || g.Result.Outcome.Seq != want.seq {
					t.Errorf("command %d: %+v, %v; want entry %d, replayed %v", i, g.Result, g.Err, want.seq, want.replayed)
				}
			}
			if got := b.Totals(budgetID("spring")); got != (ledger.Balances{Funded: 1000, Available: 843, Reserved: 107, Committed: 50}) {
				t.Errorf("after it: %+v", got)
			}
			if n := len(b.AllEntries(budgetID("spring"))); n != 6 {
				t.Errorf("there are %d entries, want 6", n)
			}
			if rep := b.Audit(); rep.Events != 6 {
				t.Errorf("there are %d events, want 6", rep.Events)
			}
		})
	}
}

// Like TestUnknownOutcomes, for commands that write no block by which to detect the commit.
func TestUnknownOutcomeWithoutEntries(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name string
		cmd  ledger.Command
		code ledger.Code
	}{
		{"tombstone", on(ledger.OpRelease, "x", "", 0), ""},
		{"void", ledger.Command{Op: ledger.OpResolve, Key: orderKey("x"), Target: ledger.OpReserve}, ""},
		{"recorded refusal", reserve("spring", "x", 5000), ledger.InsufficientBudget},
	} {
		for _, fate := range []embedded.FaultKind{embedded.FaultUnknownLanded, embedded.FaultUnknownLost, embedded.FaultConflict} {
			t.Run(fmt.Sprint(tc.name, fate), func(t *testing.T) {
				b := newBench(t)
				b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
				b.NextCommits(fate)
				got := b.Do(tc.cmd)
				replayed := got.Result.Replayed
				if tc.code != "" {
					replayed = wantCode(t, tc.code, got.Err).Replayed
				} else if got.Err != nil {
					t.Fatal(storetest.Causes(got.Err))
				}
				if replayed {
					t.Error("the first answer says that it is replayed")
				}
				b.Audit()
			})
		}
	}
}

// A commit that times out may still be applied. The caller gets an unknown outcome, and Resolve determines the
// result.
func TestLateLanding(t *testing.T) {
	t.Parallel()
	for _, landsFirst := range []bool{true, false} {
		b := newBench(t)
		b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
		release, done := make(chan struct{}), make(chan error, 1)
		first := true
		f := func() embedded.Fault {
			if !first {
				return embedded.Fault{}
			}
			first = false
			return embedded.Fault{Kind: embedded.FaultTimeoutLate, Release: release, Landed: func(_ kv.Stamp, err error) { done <- err }}
		}
		cmd := reserve("spring", "a", 100).Normalize()
		b.OnCommit(f)
		_, err := b.Apply(context.Background(), &ledger.BucketID{Budget: budgetID("spring")}, []ledger.Command{cmd})
		r := wantCode(t, ledger.OutcomeUnknown, err)
		if !errors.Is(r, kv.ErrTimedOut) {
			t.Errorf("the cause is %v", storetest.Causes(r))
		}
		if landsFirst {
			close(release)
			if err := <-done; err != nil {
				t.Fatal(err)
			}
		}
		res := b.Must(ledger.Command{Op: ledger.OpResolve, Key: cmd.Key, Target: ledger.OpReserve})
		if res.Void == landsFirst {
			t.Errorf("resolve says void %v when the attempt landed first: %v", res.Void, landsFirst)
		}
		if landsFirst {
			if res.Refusal != nil || res.Outcome.Amount != 100 || res.Outcome.State != ledger.StateReserved {
				t.Errorf("resolve gives %+v", res)
			}
			if again := b.Must(reserve("spring", "a", 100)); !again.Replayed || again.Outcome != res.Outcome {
				t.Errorf("reserve again gives %+v", again)
			}
		} else {
			close(release)
			if err := <-done; !errors.Is(err, kv.ErrConflict) {
				t.Errorf("the late landing ends with %v, want a conflict with the void receipt", err)
			}
			b.Refused(ledger.Voided, reserve("spring", "a", 100))
			if got := b.Totals(budgetID("spring")); got.Reserved != 0 {
				t.Errorf("a voided reserve holds %d", got.Reserved)
			}
		}
		b.Audit()
	}
}

// Persistent conflicts and an unavailable store are reported as not committed.
func TestNotCommitted(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	impatient := b.OpenPeer(b.Engine, store.Options{Tx: kv.Options{Retries: 3, MaxBackoff: time.Microsecond}})
	b.NextCommits(embedded.FaultConflict, embedded.FaultConflict, embedded.FaultConflict, embedded.FaultConflict)
	r := impatient.Refused(ledger.Unavailable, reserve("spring", "a", 1))
	if !errors.Is(r, kv.ErrRetriesExhausted) || r.RetryAfter <= 0 || impatient.Retries() != 3 {
		t.Errorf("%s, after %d retries", storetest.Causes(r), impatient.Retries())
	}
	b.Must(reserve("spring", "a", 1))
	// An unknown outcome followed by definite failures is still unknown.
	b.NextCommits(embedded.FaultUnknownLost, embedded.FaultConflict, embedded.FaultConflict, embedded.FaultConflict)
	impatient.Refused(ledger.OutcomeUnknown, reserve("spring", "b", 1))
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := b.Apply(ctx, &ledger.BucketID{Budget: budgetID("spring")}, []ledger.Command{reserve("spring", "c", 1).Normalize()})
	wantCode(t, ledger.Unavailable, err)
	b.Audit()
}

// damaged is an engine that reports a damaged file after a number of transactions.
type damaged struct {
	kv.Store
	after int
}

func (d *damaged) Begin(ctx context.Context) (kv.Tx, error) {
	if d.after--; d.after >= 0 {
		return d.Store.Begin(ctx)
	}
	return nil, &kv.Error{Code: kv.CodeIO, Op: "get", Cause: fmt.Errorf("%w: data/000005.sst", kv.ErrDamaged)}
}

// Errors from a damaged store are not retryable.
func TestDamagedStore(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}))
	engine := &damaged{Store: b.Engine, after: 1000}
	b.Store = b.OpenPeer(engine, store.Options{})
	engine.after = 0
	_, err := b.Apply(context.Background(), &ledger.BucketID{Budget: budgetID("spring")}, []ledger.Command{reserve("spring", "a", 1).Normalize()})
	_, aerr := b.Auditor().Audit(context.Background(), nil)
	for _, err := range []error{err, aerr} {
		r := wantCode(t, ledger.Corrupt, err)
		if !errors.Is(r, kv.ErrDamaged) || r.Code.Retryable() || r.RetryAfter != 0 {
			t.Errorf("%s, to be sent again: %v, after %s", storetest.Causes(r), r.Code.Retryable(), r.RetryAfter)
		}
		if want := "CORRUPT: the store is damaged, and nothing was done; run coffer audit; do not repair by hand"; r.Error() != want {
			t.Errorf("got  %s\nwant %s", r, want)
		}
	}
}

// An audit that hits a damaged file stops with an error. It neither reports findings nor passes.
func TestAuditOfADamagedStore(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	story(b)
	engine := &damaged{Store: b.Engine, after: 1000}
	b.Store = b.OpenPeer(engine, store.Options{})
	for n := 0; ; n++ {
		engine.after = n
		rep, err := b.Auditor().Audit(context.Background(), nil)
		if err == nil && engine.after >= -1 { // the last transaction only resumes the archiver, which resumes anyway
			break
		}
		if !errors.Is(err, kv.ErrDamaged) {
			t.Fatalf("damage met by transaction %d: %v, %+v", n, err, rep)
		}
	}
}

// Finding a committed attempt reads all its blocks in one round; the test engine fails a read loop.
func TestUnknownOutcomeOfManyBlocks(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("wide", 32, ledger.Policy{}))
	b.NextCommits(embedded.FaultUnknownLanded)
	if got := b.Do(onBudget(ledger.OpFund, "wide", "f", 3200)); got.Err != nil || got.Result.Replayed || got.Result.Totals.Funded != 3200 {
		t.Errorf("got %+v, want the first response to a funding of 3200", got)
	}
}
