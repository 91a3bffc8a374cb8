package blackbox

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func reshard(key, id string, buckets int) ledger.Command {
	return ledger.Command{Op: ledger.OpReshard, Budget: budgetID(key), ID: id, Buckets: buckets}
}

func moveOf(key, id string, from, to uint16, amount int64) ledger.Command {
	return ledger.Command{Op: ledger.OpMove, Budget: budgetID(key), ID: id, From: from, To: to, Amount: amount}
}

// routed sends a command to the bucket given by the budget's current epoch first, as the executor does.
func (b *bench) routed(key string, c ledger.Command) ledger.Reply {
	b.Helper()
	def, err := b.Definition(context.Background(), budgetID(key))
	if err != nil {
		b.Fatal(storetest.Causes(err))
	}
	at := def.Route(c.Key)
	for range 4 {
		got := b.Batch(at, c)[0]
		if got.Reroute == nil {
			return got.Reply
		}
		at = *got.Reroute
	}
	b.Fatalf("%s of %s finds no bucket", c.Op, c.Key)
	return ledger.Reply{}
}

// Every operation runs in the first epoch. In later epochs, duplicates return the original results and new operations
// use the reservation's original bucket.
func TestRetriesFindTheirBucketInEveryEpoch(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 3, ledger.Policy{LateCommit: ledger.LateReclaim}), onBudget(ledger.OpFund, "spring", "f1", 100_000))
	partial := on(ledger.OpCommit, "parts", "p1", 40)
	partial.Partial = true
	first := []ledger.Command{
		reserve("spring", "held", 100),
		reserve("spring", "extended", 100), on(ledger.OpExtend, "extended", "x", 0),
		reserve("spring", "parts", 100), partial,
		reserve("spring", "paid", 100), on(ledger.OpCommit, "paid", "p", 0),
		reserve("spring", "released", 100), on(ledger.OpRelease, "released", "", 0),
		reserve("spring", "reclaimed", 100), on(ledger.OpRelease, "reclaimed", "", 0), on(ledger.OpReclaim, "reclaimed", "", 0),
		reserve("spring", "refunded", 100), on(ledger.OpCommit, "refunded", "", 0), on(ledger.OpReverse, "refunded", "r1", 30),
		reserve("spring", "restored", 100), on(ledger.OpCommit, "restored", "", 0), on(ledger.OpReverse, "restored", "r1", 100), on(ledger.OpReinstate, "restored", "r1", 0),
		reserve("spring", "lapsed", 100),
		reserve("spring", "late", 100),
	}
	expiry := []ledger.Command{on(ledger.OpExpire, "lapsed", "", 0), on(ledger.OpExpire, "late", "", 0), on(ledger.OpCommit, "late", "p", 0)}
	answers := map[int]ledger.Result{}
	all := append(append([]ledger.Command{}, first...), expiry...)
	for i, c := range all {
		if i == len(first) {
			b.Clock.Advance(16 * time.Minute)
		}
		answers[i] = b.Must(c)
	}
	b.Refused(ledger.InsufficientBudget, reserve("spring", "refused", 1_000_000))
	b.Must(on(ledger.OpRelease, "tomb", "", 0))
	b.Must(ledger.Command{Op: ledger.OpResolve, Key: orderKey("void"), Target: ledger.OpReserve})
	moved := 0
	for epoch, n := range []int{16, 2, 7, 1} {
		b.Must(reshard("spring", fmt.Sprint("to ", n), n))
		for i, c := range all {
			c = c.Normalize()
			for name, got := range map[string]ledger.Reply{"routed": b.routed("spring", c), "located": b.Do(c)} {
				want := answers[i]
				want.Replayed = true
				if got.Err != nil || got.Result.Outcome != want.Outcome || !got.Result.Replayed || got.Result.Key != want.Key {
					t.Fatalf("epoch %d, %s: %s of %s again gives %+v, %v; first it gave %+v", epoch+2, name, c.Op, c.Key, got.Result, storetest.Causes(got.Err), want)
				}
			}
		}
		if r := wantCode(t, ledger.InsufficientBudget, b.routed("spring", reserve("spring", "refused", 1_000_000).Normalize()).Err); !r.Replayed {
			t.Errorf("epoch %d: the refusal is made anew", epoch+2)
		}
		wantCode(t, ledger.CancelledBeforeReserve, b.routed("spring", reserve("spring", "tomb", 5).Normalize()).Err)
		wantCode(t, ledger.Voided, b.routed("spring", reserve("spring", "void", 5).Normalize()).Err)
		// Reusing the key with another amount is a conflict, not a second reservation.
		wantCode(t, ledger.IdempotencyConflict, b.routed("spring", reserve("spring", "held", 101).Normalize()).Err)
		// New operations use the original bucket.
		old := b.legOf("refunded")
		if got := b.Must(on(ledger.OpReverse, "refunded", fmt.Sprint("r", epoch+2), 10)); got.Outcome.Bucket != old {
			t.Errorf("a refund of bucket %s went to %s", old, got.Outcome.Bucket)
		}
		def, _ := b.Definition(context.Background(), budgetID("spring"))
		if def.Route(orderKey("refunded")) != old {
			moved++
		}
		b.Audit()
	}
	if moved == 0 {
		t.Error("no epoch routes the order elsewhere: the test shows nothing")
	}
	last := b.legOf("held")
	for _, c := range []ledger.Command{on(ledger.OpExtend, "held", "y", 0), on(ledger.OpCommit, "held", "", 0)} {
		if got := b.Must(c); got.Outcome.Bucket != last {
			t.Errorf("%s works in %s, the reservation is in %s", c.Op, got.Outcome.Bucket, last)
		}
	}
	// A new attempt is a separate reservation and goes to an active bucket.
	again := withAttempt(reserve("spring", "released", 60), 2)
	if got := b.Must(again); got.Outcome.Bucket.Index != 0 {
		t.Errorf("attempt 2 went to %s of a budget with one bucket", got.Outcome.Bucket)
	}
	if got := b.Totals(budgetID("spring")).Funded; got != 100_000 {
		t.Errorf("funded is %d after all epochs", got)
	}
	b.Audit()
}

// Commands that follow a reshard in the same batch are rerouted in order, not rejected.
func TestReshardInTheMiddleOfABatch(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "old", 10))
	cmds := []ledger.Command{reserve("spring", "before", 10), reshard("spring", "up", 16), on(ledger.OpCommit, "old", "", 0)}
	for i := range 20 {
		cmds = append(cmds, reserve("spring", fmt.Sprint("o", i), 10), on(ledger.OpCommit, fmt.Sprint("o", i), "", 0))
	}
	got := b.Batch(ledger.BucketID{Budget: budgetID("spring")}, cmds...)
	def, _ := b.Definition(context.Background(), budgetID("spring"))
	if got[0].Err != nil || got[1].Err != nil || got[2].Err != nil || got[1].Result.Definition.Epoch != (ledger.Epoch{Number: 2, Buckets: 16, ByOrder: true}) || def.Epoch != got[1].Result.Definition.Epoch {
		t.Fatalf("%+v, %+v, %+v", got[0], got[1], got[2])
	}
	sent := 0
	for i := 3; i < len(cmds); i++ {
		to := def.Route(cmds[i].Key)
		switch {
		case got[i].Err != nil:
			t.Errorf("%s of %s: %v", cmds[i].Op, cmds[i].Key, got[i].Err)
		case to.Index == 0 && (got[i].Reroute != nil || got[i].Result.Outcome.Bucket != to):
			t.Errorf("%s of %s stays in bucket 0: %+v", cmds[i].Op, cmds[i].Key, got[i])
		case to.Index != 0 && (got[i].Reroute == nil || *got[i].Reroute != to || got[i].Budget.Version != 1):
			t.Errorf("%s of %s belongs to %s: %+v", cmds[i].Op, cmds[i].Key, to, got[i])
		case to.Index != 0:
			sent++
		}
	}
	if sent < 10 {
		t.Errorf("only %d commands were sent on", sent)
	}
	b.Audit()
}

// Funds returned to retired buckets stay usable: directly in an EXACT budget, and after a move in a STRICT one.
func TestRetiredBucketsCount(t *testing.T) {
	t.Parallel()
	for _, p := range []ledger.Exhaustion{ledger.Exact, ledger.Strict} {
		b := newBench(t)
		b.Must(create("spring", 8, ledger.Policy{Exhaustion: p}), onBudget(ledger.OpFund, "spring", "f1", 800))
		var retired ledger.BucketID
		for i := 0; retired.Index == 0; i++ {
			order := fmt.Sprint("o", i)
			if r := b.Must(reserve("spring", order, 10)); r.Outcome.Bucket.Index > 0 {
				retired = r.Outcome.Bucket
			}
			b.Must(on(ledger.OpCommit, order, "", 0))
			if retired.Index != 0 {
				b.Must(reshard("spring", "down", 1), on(ledger.OpReverse, order, "r", 10))
			}
		}
		if got := b.bucketRow(retired).Available; got != 10 {
			t.Fatalf("%s: the retired bucket %s has %d available", p, retired, got)
		}
		all := b.Totals(budgetID("spring")).Available
		if p == ledger.Strict {
			if r := b.Refused(ledger.InsufficientBudget, reserve("spring", "greedy", all)); r.Available != all-10 {
				t.Errorf("%s: refused at %d of %d", p, r.Available, all)
			}
			b.Must(moveOf("spring", "m1", retired.Index, 0, 10))
			b.Must(reserve("spring", "next", all))
		} else {
			if r := b.Refused(ledger.InsufficientBudget, reserve("spring", "too much", all+1)); r.Available != all {
				t.Errorf("%s: refused at %d of %d", p, r.Available, all)
			}
			b.Must(reserve("spring", "next", all))
		}
		if got := b.Totals(budgetID("spring")).Available; got != 0 {
			t.Errorf("%s: %d left", p, got)
		}
		b.Audit()
	}
}

// RESHARD and MOVE take effect once under any commit fault and return the original results.
func TestUnknownOutcomesOfReshardAndMove(t *testing.T) {
	t.Parallel()
	const conflict, landed, lost = embedded.FaultConflict, embedded.FaultUnknownLanded, embedded.FaultUnknownLost
	for _, fates := range [][]embedded.FaultKind{{conflict}, {landed}, {lost}, {lost, landed}, {conflict, landed}} {
		b := newBench(t)
		b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
		b.NextCommits(fates...)
		if r := b.Must(reshard("spring", "up", 4)); r.Replayed || r.Definition.Epoch.Buckets != 4 || r.Totals.Available != 1000 {
			t.Errorf("%v: %+v", fates, r)
		}
		b.NextCommits(fates...)
		if r := b.Must(moveOf("spring", "m", 1, 2, 50)); r.Replayed {
			t.Errorf("%v: the move is replayed the first time", fates)
		}
		if r := b.Must(moveOf("spring", "m", 1, 2, 50)); !r.Replayed {
			t.Errorf("%v: the move is made twice", fates)
		}
		b.Refused(ledger.IdempotencyConflict, moveOf("spring", "m", 1, 2, 51))
		b.Must(reshard("spring", "down", 2))
		if r := b.Must(reshard("spring", "up", 4)); !r.Replayed || r.Definition.Epoch != (ledger.Epoch{Number: 2, Buckets: 4, ByOrder: true}) {
			t.Errorf("%v: the first reshard again gives %+v", fates, r)
		}
		for i, want := range []int64{500, 500, 0, 0} {
			if got := b.bucketRow(ledger.BucketID{Budget: budgetID("spring"), Index: uint16(i)}).Available; got != want {
				t.Errorf("%v: bucket %d has %d, want %d", fates, i, got, want)
			}
		}
		b.Audit()
	}
}

// A duplicate create after a reshard returns the original result.
func TestCreateAgainAfterReshard(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 2, ledger.Policy{}), reshard("spring", "up", 5))
	if r := b.Must(create("spring", 2, ledger.Policy{})); !r.Replayed || r.Definition.Epoch != (ledger.Epoch{Number: 1, Buckets: 2, ByOrder: true}) {
		t.Errorf("%+v", r.Definition)
	}
	b.Refused(ledger.IdempotencyConflict, create("spring", 5, ledger.Policy{}))
	b.Audit()
}

// Resharding from 1 to 256 buckets and back fits in one transaction each, and every cutoff in between balances.
func TestReshardToTheMostBuckets(t *testing.T) {
	if testing.Short() {
		t.Skip("replays 256 buckets five times")
	}
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1_000_003))
	for i, n := range []int{256, 1, 256, 100} {
		b.Clock.Advance(time.Second)
		b.Must(reshard("spring", fmt.Sprint("k", i), n))
	}
	b.Clock.Advance(time.Second)
	for i := range 5 {
		if r := b.replay(budgetID("spring"), storetest.Start.Add(time.Duration(i)*time.Second)); !r.OK() || r.Total.Funded != 1_000_003 {
			t.Errorf("after %d s: %+v", i, r.Total)
		}
	}
	v, err := b.Budget(context.Background(), budgetID("spring"))
	if err != nil || len(v.Buckets) != 256 || v.Epoch != (ledger.Epoch{Number: 5, Buckets: 100, Retired: 156, ByOrder: true}) {
		t.Fatalf("%d buckets, %+v, %v", len(v.Buckets), v.Epoch, err)
	}
	for i, k := range v.Buckets {
		want := int64(0)
		if i < 100 {
			want = 10_000
			if i < 3 {
				want++
			}
		}
		if k.Available != want {
			t.Errorf("bucket %d has %d, want %d", i, k.Available, want)
		}
	}
	b.Audit()
}

// All blocks of a transaction share one timestamp, even if a fast clock last wrote the destination bucket, so a
// cutoff cannot split a move.
func TestMovesAreOfOneTime(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 2, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 100))
	at := func(d time.Duration) { b.Clock.Advance(storetest.Start.Add(d).Sub(b.Now())) }
	at(10 * time.Second)
	b.Must(moveOf("spring", "m1", 0, 1, 10)) // both at 10 s
	for i := 0; ; i++ {                      // only bucket 0 is at 12 s
		at(12 * time.Second)
		if r := b.Must(reserve("spring", fmt.Sprint("o", i), 1)); r.Outcome.Bucket.Index == 0 {
			break
		}
	}
	at(11 * time.Second)
	b.Must(moveOf("spring", "m2", 1, 0, 20))
	at(20 * time.Second)
	for ms := int64(0); ms <= 20_000; ms += 500 {
		if r := b.replay(budgetID("spring"), storetest.Start.Add(time.Duration(ms)*time.Millisecond)); !r.OK() || r.Total.Funded != 100 {
			t.Errorf("at %d ms: %+v", ms, r.Total)
		}
	}
	b.Audit()
}

// Audits find no problems during reshards, moves and client traffic.
func TestAuditUnderReshards(t *testing.T) {
	long.Test(t)
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 2, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1_000_000))
	// Without the executor's queues, conflicts between two writers can outlast the retries of one call.
	may := func(c ledger.Command) {
		var r *ledger.Rejection
		if got := b.Do(c); errors.As(got.Err, &r) && r.Code != ledger.Unavailable && r.Code != ledger.BudgetIllegalState && r.Code != ledger.InsufficientBudget {
			t.Errorf("%s: %s", c.Op, storetest.Causes(got.Err))
		}
	}
	b.auditsWhile(testengine.Size(20, 3), func(w, i int) {
		if w == 0 {
			may(reserve("spring", fmt.Sprint("o", i), 5))
			may(on(ledger.OpCommit, fmt.Sprint("o", i), "", 0))
			return
		}
		may(reshard("spring", fmt.Sprint("r", i), 1+i*5%12))
		may(moveOf("spring", fmt.Sprint("m", i), uint16(i%2), uint16(1-i%2), 3))
	})
	if !t.Failed() {
		b.Audit()
	}
}
