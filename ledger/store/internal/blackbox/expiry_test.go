package blackbox

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// due returns the due rows of all slots.
func (b *bench) due() []schema.DueBlock {
	b.Helper()
	var out []schema.DueBlock
	for slot := range uint64(schema.ExpirySlots) {
		blocks, err := b.DueBlocks(context.Background(), slot, schema.DueBlock{}, 100)
		if err != nil {
			b.Fatal(storetest.Causes(err))
		}
		if rest, err := b.DueBlocks(context.Background(), slot, schema.DueBlock{Key: []byte{0xff}}, 100); err != nil || len(rest) > 0 {
			b.Errorf("slot %d: %d rows behind one that is not due yet, %v", slot, len(rest), err)
		}
		for i := range blocks { // resuming after any row returns the remaining rows
			rest, err := b.DueBlocks(context.Background(), slot, blocks[i], 100)
			if err != nil || !slices.EqualFunc(rest, blocks[i+1:], func(x, y schema.DueBlock) bool { return bytes.Equal(x.Key, y.Key) }) {
				b.Errorf("slot %d: %d rows behind number %d of %d, %v", slot, len(rest), i, len(blocks), err)
			}
		}
		for _, bl := range blocks {
			if schema.SlotOf(bl.Bucket) != slot {
				b.Errorf("bucket %s is in slot %d, not %d", bl.Bucket, slot, schema.SlotOf(bl.Bucket))
			}
		}
		out = append(out, blocks...)
	}
	return out
}

// expireAll simulates the expiry scanner and returns the number of expired holds.
func (b *bench) expireAll() (n int) {
	b.Helper()
	blocks := b.due()
	for _, bl := range blocks {
		for _, k := range bl.Keys {
			if r := b.Do(ledger.Command{Op: ledger.OpExpire, Key: k.OrderKey, Attempt: k.Attempt}); r.Err == nil {
				n++
			}
		}
	}
	if err := b.DropDue(context.Background(), blocks); err != nil {
		b.Fatal(storetest.Causes(err))
	}
	return n
}

func TestDueBlocksAppearWhenDue(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000))
	if _, ok, err := b.OldestDue(context.Background()); ok || err != nil {
		t.Errorf("an empty index has an oldest row (%v)", err)
	}
	c := reserve("spring", "a", 10)
	c.TTL = 90 * time.Second
	b.Must(c)
	oldest, ok, err := b.OldestDue(context.Background())
	if err != nil || !ok || !oldest.Equal(storetest.Start.Add(90*time.Second)) {
		t.Errorf("the oldest is due at %s (%v, %v)", oldest, ok, err)
	}
	b.Clock.Advance(90*time.Second - time.Millisecond)
	if got := b.due(); len(got) != 0 {
		t.Errorf("due before its time: %+v", got)
	}
	b.Clock.Advance(time.Millisecond)
	got := b.due()
	if len(got) != 1 || len(got[0].Keys) != 1 || got[0].Keys[0] != (schema.DueKey{OrderKey: orderKey("a"), Attempt: 1}) ||
		got[0].Bucket != (ledger.BucketID{Budget: budgetID("spring")}) || !got[0].Due.Equal(storetest.Start.Add(90*time.Second)) {
		t.Fatalf("due: %+v", got)
	}
	if n := b.expireAll(); n != 1 {
		t.Errorf("%d expired, want 1", n)
	}
	if got := b.due(); len(got) != 0 {
		t.Errorf("still due after it was dropped: %+v", got)
	}
	if got := b.Totals(budgetID("spring")); got != (ledger.Balances{Funded: 1000, Available: 1000}) {
		t.Errorf("after the expiry: %+v", got)
	}
	if err := b.DropDue(context.Background(), got); err != nil {
		t.Errorf("dropping twice: %v", err)
	}
	b.Audit()
}

// Due times are rounded up, more coarsely for longer TTLs, so a hold never expires early.
func TestDueAtRoundsUp(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ ttl, want time.Duration }{
		{time.Millisecond, time.Second},
		{time.Second, time.Second},
		{119 * time.Second, 119 * time.Second},
		{2*time.Minute + time.Millisecond, 121 * time.Second},
		{14*time.Minute + 59*time.Second, 15 * time.Minute},
		{15 * time.Minute, 15 * time.Minute},
		{15*time.Minute + time.Millisecond, 905 * time.Second},
		{100*time.Minute + time.Millisecond, 101 * time.Minute},
		{-time.Second, -time.Second},
	} {
		if got := time.Unix(schema.DueAt(storetest.Start, storetest.Start.Add(tc.ttl)), 0).Sub(storetest.Start); got != tc.want {
			t.Errorf("a hold of %s is due after %s, want %s", tc.ttl, got, tc.want)
		}
	}
	for ttl := time.Second; ttl < 24*time.Hour; ttl += 997 * time.Millisecond {
		late := time.Unix(schema.DueAt(storetest.Start, storetest.Start.Add(ttl)), 0).Sub(storetest.Start.Add(ttl))
		if late < 0 || late > max(time.Second, ttl/100) {
			t.Fatalf("a hold of %s is due %s late", ttl, late)
		}
	}
}

func TestUnreadableDueRowDoesNotBlockItsSlot(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 10))
	bucket := ledger.BucketID{Budget: budgetID("spring")}
	b.Set(b.Keys.Expiry(1, bucket, 1, 0), []byte{9})
	b.Clock.Advance(time.Hour)
	if n := b.expireAll(); n != 1 {
		t.Errorf("%d expired beside a row that cannot be read, want 1", n)
	}
	oldest, ok, err := b.OldestDue(context.Background())
	if err != nil || !ok || oldest.Unix() != 1 {
		t.Errorf("the row that cannot be read is not seen: %s, %v, %v", oldest, ok, err)
	}
}

// The expiry index can be rebuilt after a total loss.
func TestRebuildExpiry(t *testing.T) {
	long.Test(t)
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 4, ledger.Policy{}), create("other", 1, ledger.Policy{}),
		onBudget(ledger.OpFund, "spring", "f1", 100_000), onBudget(ledger.OpFund, "other", "f2", 100_000))
	const n = 700
	for i := range n {
		budget := "spring"
		if i%3 == 0 {
			budget = "other"
		}
		b.Must(reserve(budget, fmt.Sprint("o", i), 10))
	}
	b.Must(on(ledger.OpCommit, "o1", "", 0), on(ledger.OpRelease, "o2", "", 0), on(ledger.OpExtend, "o3", "e", 0))
	b.Tamper(func(tx kv.Tx) { tx.ClearRange(b.Keys.Table(schema.TableExpiry).All()) })
	for range 2 { // rebuilding is idempotent
		var scanned, written uint64
		if err := b.Auditor().RebuildExpiry(context.Background(), func(s, w uint64) { scanned, written = s, w }); err != nil {
			t.Fatal(storetest.Causes(err))
		}
		if scanned != n || written != n-2 {
			t.Errorf("scanned %d and wrote %d, want %d and %d", scanned, written, n, n-2)
		}
		b.Audit()
	}
	b.Clock.Advance(16 * time.Minute)
	if got := b.expireAll(); got != n-3 {
		t.Errorf("%d expired, want %d", got, n-3)
	}
	b.Audit()
	b.Clock.Advance(time.Hour)
	if got := b.expireAll(); got != 1 {
		t.Errorf("%d expired after the extension, want 1", got)
	}
	if got := b.Totals(budgetID("spring")); got.Reserved != 0 || got.Committed != 10 {
		t.Errorf("after all expired: %+v", got)
	}
	b.Audit()
}

// A rebuild during traffic leaves every hold in the index.
func TestRebuildExpiryUnderTraffic(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.coverShortfall("spring", 2, 2000)
	err := b.Auditor().RebuildExpiry(context.Background(), func(scanned, _ uint64) {
		o := fmt.Sprint("during", scanned)
		b.Must(reserve("spring", o, 1), on(ledger.OpExtend, o, "e", 0), reserve("spring", o+"x", 1), on(ledger.OpCommit, o+"x", "", 0))
	})
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	b.Audit()
}

func TestRebuildExpiryPassesOverUnreadableRows(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 1000), reserve("spring", "a", 10), reserve("spring", "b", 10))
	b.Set(b.Keys.Reservation(orderKey("a")), []byte{9})
	wantCode(t, ledger.Corrupt, b.Auditor().RebuildExpiry(context.Background(), nil))
	b.Clock.Advance(time.Hour)
	if n := b.expireAll(); n != 1 {
		t.Errorf("%d expired, want 1", n)
	}
}

// The expiry rows of a batch have distinct keys, for any number of holds.
func TestExpiryRowsOfOneBatch(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 1, ledger.Policy{}), onBudget(ledger.OpFund, "spring", "f1", 10_000))
	bucket := ledger.BucketID{Budget: budgetID("spring")}
	cmds := make([]ledger.Command, 600)
	for i := range cmds {
		cmds[i] = reserve("spring", fmt.Sprint("o", i), 1).Normalize()
	}
	if _, err := b.Apply(context.Background(), &bucket, cmds); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	rows := b.Rows(b.Keys.Table(schema.TableExpiry).All())
	if len(rows) != 3 {
		t.Errorf("600 holds make %d expiry rows, want 3", len(rows))
	}
	for i := 1; i < len(rows); i++ {
		if bytes.Equal(rows[i].Key, rows[i-1].Key) {
			t.Error("two rows with one key")
		}
	}
	b.Audit()
}
