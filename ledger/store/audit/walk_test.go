package audit

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

var (
	keys   = &schema.Keys{Prefix: []byte("coffer")}
	spring = ledger.BucketID{Budget: ledger.BudgetID{Tenant: "t1", Key: "spring"}}
)

// reserves returns a bucket's first entries: a funding entry followed by reservations of 1 each.
func reserves(n int) []ledger.Entry {
	funded := ledger.Balances{Funded: int64(n), Available: int64(n)}
	es := []ledger.Entry{{Seq: 1, Type: ledger.EntryFund, Delta: funded, After: funded, Cause: "f"}}
	for i := 1; i < n; i++ {
		after := ledger.Balances{Funded: int64(n), Available: int64(n - i), Reserved: int64(i)}
		es = append(es, ledger.Entry{
			Seq: uint64(i + 1), Type: ledger.EntryReserve, Order: fmt.Sprint("order-", i), Benefit: "coupon", Attempt: 1, EventSeq: 1,
			Delta: ledger.Balances{Available: -1, Reserved: 1}, After: after,
		})
	}
	return es
}

func block(es []ledger.Entry) (k, v []byte) {
	var w schema.BlockWriter
	for i := range es {
		w.Add(&es[i])
	}
	return keys.Block(spring, es[0].Seq), w.Seal([32]byte{}, time.UnixMilli(1_770_000_000_000), "n1")
}

func walkerOver(report func(checkID, string, ...any)) *walker {
	return &walker{s: &Auditor{keys: keys}, bucket: spring, prefix: keys.Table(schema.TableBlock).Bucket(spring), report: report, digest: sha256.New()}
}

func TestWalkerAddsUp(t *testing.T) {
	es := reserves(100)
	w := walkerOver(func(_ checkID, f string, a ...any) { t.Errorf(f, a...) })
	w.block(block(es))
	if w.entries != 100 || w.seq != 100 || w.sum != es[99].After {
		t.Errorf("%d entries up to %d add up to %s, want 100 and %s", w.entries, w.seq, formatBalances(w.sum), formatBalances(es[99].After))
	}
	es[50].After.Available++
	var found []checkID
	w = walkerOver(func(c checkID, _ string, _ ...any) { found = append(found, c) })
	w.block(block(es))
	if len(found) != 3 || found[0] != checkEntryBalances || found[1] != checkAddUp || found[2] != checkEntryBalances {
		t.Errorf("an entry with a wrong balance was reported as %v", found)
	}
}

// The walker's zero-copy decoder agrees with the regular decoder and never panics.
func FuzzWalkerReadsWhatTheDecoderReads(f *testing.F) {
	k, v := block(reserves(20))
	f.Add(v)
	_, v = block(reserves(1))
	f.Add(v)
	f.Fuzz(func(t *testing.T, v []byte) {
		b, err := keys.DecodeBlock(k, v)
		w := walkerOver(func(checkID, string, ...any) {})
		w.block(k, v)
		if err == nil && w.entries != uint64(len(b.Entries)) {
			t.Errorf("one decoder reads %d entries, the other %d", len(b.Entries), w.entries)
		}
	})
}

func FuzzReadKeys(f *testing.F) {
	f.Add([]byte(keys.Block(spring, 300)))
	f.Add([]byte(keys.Receipt("t1", "f")))
	a := &Auditor{keys: keys}
	f.Fuzz(func(_ *testing.T, k []byte) {
		_, _ = a.parsePointerPartition(k)
		_, _, _ = a.parseReceiptKey(k)
	})
}

// BenchmarkWalk measures a replay without the storage engine: hashing, decoding and checking.
func BenchmarkWalk(b *testing.B) {
	k, v := block(reserves(256))
	entries := uint64(0)
	for b.Loop() {
		w := walkerOver(func(_ checkID, f string, a ...any) { b.Fatalf(f, a...) })
		w.block(k, v)
		entries += w.entries
	}
	b.ReportMetric(float64(entries)/b.Elapsed().Seconds(), "entries/s")
}
