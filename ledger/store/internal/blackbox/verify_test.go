package blackbox

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const everyDay = 24 * time.Hour

// verify runs verification steps until the bucket is done.
func (b *bench) verify(id ledger.BucketID, r schema.Round) audit.Verification {
	b.Helper()
	for range 1000 {
		v, err := b.Auditor().VerifyNext(context.Background(), id, 0, r, everyDay)
		if err != nil {
			b.Fatal(storetest.Causes(err))
		}
		if !v.More || v.Problem != "" {
			return v
		}
	}
	b.Fatal("the verification does not come to an end")
	return audit.Verification{}
}

// Each step resumes from the last, even in another process. RoundAll restarts when it is due.
func TestVerifyGoesOnWhereItStopped(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	id := ledger.BucketID{Budget: budgetID("spring")}
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	for i := range 2*audit.VerifyBlocks + 3 {
		b.Must(reserve("spring", fmt.Sprint("o", i), 1))
	}
	head := uint64(2*audit.VerifyBlocks + 5)
	for i, want := range []audit.Verification{
		{Bucket: id, From: 0, To: audit.VerifyBlocks, Head: head, Since: storetest.Start, More: true},
		{Bucket: id, From: audit.VerifyBlocks, To: 2 * audit.VerifyBlocks, Head: head, Since: storetest.Start, More: true},
		{Bucket: id, From: 2 * audit.VerifyBlocks, To: head, Head: head, Since: storetest.Start},
		{Bucket: id, From: head, To: head, Head: head},
	} {
		if got, err := b.Auditor().VerifyNext(context.Background(), id, 0, schema.RoundNew, everyDay); err != nil || got != want {
			t.Errorf("step %d: %+v, %v; want %+v", i, got, err, want)
		}
	}
	b.Must(reserve("spring", "late", 1))
	if got := b.verify(id, schema.RoundNew); got.From != head || got.To != head+1 {
		t.Errorf("after one more entry: %+v", got)
	}
	if got := b.verify(id, schema.RoundAll); got.To != 0 || got.Head != 0 {
		t.Errorf("the first round begins at once: %+v", got)
	}
	b.Clock.Advance(everyDay)
	if got := b.verify(id, schema.RoundAll); got.To != head+1 {
		t.Errorf("a day later: %+v", got)
	}
	if got := b.verify(id, schema.RoundAll); got.To != 0 {
		t.Errorf("a second round begins at once: %+v", got)
	}
	b.Clock.Advance(everyDay)
	if got, err := b.Auditor().VerifyNext(context.Background(), id, 0, schema.RoundAll, everyDay); err != nil || got.From != 0 || got.To != audit.VerifyBlocks {
		t.Errorf("the next round: %+v, %v", got, err)
	}
	if got, err := b.Auditor().VerifyNext(context.Background(), ledger.BucketID{Budget: budgetID("none")}, 0, schema.RoundNew, everyDay); err != nil || got.Problem != "bucket none#0 has no row" {
		t.Errorf("a bucket that is not there: %+v, %v", got, err)
	}
	// A missing or corrupt progress record only causes repeated work.
	b.Set(b.Keys.VerifiedKey(schema.RoundNew, id), []byte{77})
	if got := b.verify(id, schema.RoundNew); got.Problem != "" || got.To != head+1 {
		t.Errorf("after a bad record: %+v", got)
	}
	b.Audit()
}

func TestVerifyFindsWhatWasChanged(t *testing.T) {
	id := ledger.BucketID{Budget: budgetID("spring")}
	for _, tc := range []struct {
		name  string
		round schema.Round
		want  string
		plant func(b *bench)
	}{
		{"a balance", schema.RoundNew, "available 971", func(b *bench) { b.editBucket(id, func(k *ledger.Bucket) { k.Available++; k.Funded++ }) }},
		{"a hash", schema.RoundNew, "its row says", func(b *bench) { b.editBucket(id, func(k *ledger.Bucket) { k.Hash[3]++ }) }},
		{"a time", schema.RoundNew, "is of", func(b *bench) { b.editBucket(id, func(k *ledger.Bucket) { k.Time = k.Time.Add(time.Hour) }) }},
		{"a number", schema.RoundNew, "entries 33 to 40 of bucket spring#0 are missing", func(b *bench) { b.editBucket(id, func(k *ledger.Bucket) { k.Seq = 40 }) }},
		{"an older row", schema.RoundNew, "its row says", func(b *bench) { b.Set(b.Keys.Bucket(id), b.older) }},
		{"a row that cannot be read", schema.RoundNew, "cannot be read", func(b *bench) { b.Set(b.Keys.Bucket(id), []byte{9}) }},
		{"no row", schema.RoundNew, "has no row", func(b *bench) { b.Drop(b.Keys.Bucket(id)) }},
		{"a new block", schema.RoundNew, "hash", func(b *bench) { b.Must(reserve("spring", "new", 1)); b.spoil(id, 33) }},
		{"a new block lost", schema.RoundNew, "entries 34 to 34 of bucket spring#0 are missing", func(b *bench) {
			b.Must(reserve("spring", "x", 1), reserve("spring", "y", 1))
			b.Drop(b.Keys.Block(id, 34))
		}},
		{"an old block", schema.RoundAll, "hash", func(b *bench) { b.spoil(id, 5) }},
		{"an old block lost", schema.RoundAll, "entries 5 to 5 of bucket spring#0 are missing", func(b *bench) { b.Drop(b.Keys.Block(id, 5)) }},
		{"an old block that cannot be read", schema.RoundAll, "block 5 of bucket spring#0 cannot be read", func(b *bench) { b.Set(b.Keys.Block(id, 5), []byte{1}) }},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t)
			b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
			b.older = b.Rows(kv.KeyRange(b.Keys.Bucket(id)))[0].Value
			for i := range 30 {
				b.Must(reserve("spring", fmt.Sprint("o", i), 1))
			}
			b.verify(id, schema.RoundNew)
			b.verify(id, schema.RoundAll)
			b.Clock.Advance(everyDay)
			tc.plant(b)
			got := b.verify(id, tc.round)
			if !strings.Contains(got.Problem, tc.want) {
				t.Errorf("%+v, want %q", got, tc.want)
			}
			if again := b.verify(id, tc.round); again.Problem != got.Problem {
				t.Errorf("found once: %+v", again)
			}
			full, err := b.Auditor().VerifyBucket(context.Background(), id, 0)
			if err != nil || full.Problem == "" {
				t.Errorf("the whole bucket: %+v, %v", full, err)
			}
		})
	}
}

// spoil changes one byte of a block without breaking its encoding.
func (b *bench) spoil(id ledger.BucketID, first uint64) {
	b.Helper()
	r := b.Rows(kv.KeyRange(b.Keys.Block(id, first)))[0]
	b.Set(r.Key, []byte(strings.Replace(string(r.Value), "n1", "n2", 1)))
}

// A wrong progress record is detected by a full pass and discarded.
func TestVerifyWithAWrongRecord(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	id := ledger.BucketID{Budget: budgetID("spring")}
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 1))
	b.Set(b.Keys.VerifiedKey(schema.RoundNew, id), schema.EncodeVerified(&schema.Verified{Seq: 2, Hash: [32]byte{1}, Sum: ledger.Balances{Funded: 7, Available: 7}}))
	if got := b.verify(id, schema.RoundNew); got.Problem == "" {
		t.Fatalf("%+v", got)
	}
	if full, err := b.Auditor().VerifyBucket(context.Background(), id, 0); err != nil || full.Problem != "" || full.Seq != 3 {
		t.Fatalf("%+v, %v", full, err)
	}
	if got := b.verify(id, schema.RoundNew); got.Problem != "" || got.From != 0 || got.To != 3 {
		t.Errorf("%+v", got)
	}
}

// Verification finds no problems during traffic, moves and reshards.
func TestVerifyUnderTraffic(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 2, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1_000_000))
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			b.Do(reserve("spring", fmt.Sprint("o", i), 5))
			b.Do(moveOf("spring", fmt.Sprint("m", i), uint16(i%2), uint16(1-i%2), 3))
			if i%10 == 0 {
				b.Do(reshard("spring", fmt.Sprint("r", i), 2+i/10%3))
			}
		}
	})
	for i := range testengine.Size(300, 30) {
		id := ledger.BucketID{Budget: budgetID("spring"), Index: uint16(i % 2)}
		for _, r := range []schema.Round{schema.RoundNew, schema.RoundAll} {
			if v, err := b.Auditor().VerifyNext(ctx, id, 0, r, 0); err != nil || v.Problem != "" {
				t.Fatalf("%+v, %v", v, err)
			}
		}
	}
	cancel()
	wg.Wait()
	for i := range uint16(2) {
		if full, err := b.Auditor().VerifyBucket(context.Background(), ledger.BucketID{Budget: budgetID("spring"), Index: i}, 0); err != nil || full.Problem != "" {
			t.Errorf("%+v, %v", full, err)
		}
	}
}

// A scanner with a stale term records nothing.
func TestVerifyBehindTheFence(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	id := ledger.BucketID{Budget: budgetID("spring")}
	b.Must(create("spring", 1, ledger.Policy{}))
	if err := b.Cluster.Claim(context.Background(), 5, "other"); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	_, err := b.Auditor().VerifyNext(db.WithTerm(context.Background(), 4), id, 0, schema.RoundNew, everyDay)
	wantCode(t, ledger.Fenced, err)
	if n := len(b.Rows(b.Keys.Table(schema.TableVerified).All())); n != 0 {
		t.Errorf("%d records", n)
	}
}

// A budget can be frozen even if one of its buckets is corrupt.
func TestFreezeWithABrokenBucket(t *testing.T) {
	t.Parallel()
	for _, broken := range [][]byte{{9}, nil} {
		b := newBench(t)
		b.Must(create("spring", 3, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 300))
		at := b.Keys.Bucket(ledger.BucketID{Budget: budgetID("spring"), Index: 2})
		if broken == nil {
			b.Drop(at)
		} else {
			b.Set(at, broken)
		}
		if r := b.Must(onBudget(ledger.OpFreeze, "spring", "stop", 0)); r.Definition.State != ledger.BudgetFrozen || r.Totals.Funded != 100 {
			t.Errorf("%+v", r)
		}
		b.Refused(ledger.Corrupt, onBudget(ledger.OpFund, "spring", "f2", 300))
	}
}

func TestVerifiedRoundTrips(t *testing.T) {
	t.Parallel()
	seeded.Check(t, func(t *rapid.T) {
		v := schema.Verified{Seq: rapid.Uint64().Draw(t, "seq"), Time: rapid.Int64().Draw(t, "time"), Sum: genBalances(t), Began: genTime(t, "began"), Through: rapid.Bool().Draw(t, "through")}
		v.Hash[0] = rapid.Byte().Draw(t, "hash")
		got, err := schema.DecodeVerified(schema.EncodeVerified(&v))
		same(t, v, got, err)
	})
	if _, err := schema.DecodeVerified([]byte{1, 2}); err == nil {
		t.Error("a short value is read")
	}
}
