package blackbox

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// The key encoding must never change.
func TestKeysAreFixed(t *testing.T) {
	t.Parallel()
	s := bare()
	bucket := ledger.BucketID{Budget: ledger.BudgetID{Tenant: "t1", Funder: "brand", Key: "spring"}, Index: 7}
	for _, tc := range []struct {
		name string
		key  schema.Key
		want string
	}{
		{"budget", s.Budget(bucket.Budget), "636f6666657202420002743100026272616e640002737072696e6700"},
		{"bucket", s.Bucket(bucket), "636f66666572024b0002743100026272616e640002737072696e67001507"},
		{"reservation", s.Reservation(orderKey("o")), "636f6666657202520015bc02743100026f0002636f75706f6e00"},
		{"block", s.Block(bucket, 300), "636f66666572024c0002743100026272616e640002737072696e6700150716012c"},
		{"expiry", s.Expiry(1_772_366_400, bucket, 300, 0), "636f6666657202580015381869a42a4002743100026272616e640002737072696e6700150716012c14"},
		{"receipt", s.Receipt("t1", "f1"), "636f666665720249000274310002663100"},
		{"signal", s.SignalToAll(), "636f666665720253001510"},
		{"allocation", s.Allocation(orderKey("o"), 1, ""), "636f6666657202410015bc02743100026f0002636f75706f6e0015010200"},
		{"split", s.Allocation(orderKey("o"), 1, "r1"), "636f6666657202410015bc02743100026f0002636f75706f6e00150102723100"},
	} {
		if got := hex.EncodeToString(tc.key); got != tc.want {
			t.Errorf("%s key is %s, want %s", tc.name, got, tc.want)
		}
	}
	if got := [2]uint64{schema.SlotOf(bucket), schema.PartitionOf(bucket)}; got != [2]uint64{56, 9} {
		t.Errorf("slot and partition are %d, want 56 and 9", got)
	}
}

// Encoded keys sort in the order of their elements, which ranges and paging rely on.
func TestKeyOrder(t *testing.T) {
	t.Parallel()
	seeded.Check(t, func(t *rapid.T) {
		genPart := rapid.OneOf(rapid.String(), rapid.SampledFrom([]string{"", "a", "a\x00", "a\x00b", "ab", "\xff", "a\x01"}))
		a, b := genPart.Draw(t, "a"), genPart.Draw(t, "b")
		m, n := rapid.Uint64().Draw(t, "m"), rapid.Uint64().Draw(t, "n")
		want := cmp.Or(cmp.Compare(a, b), cmp.Compare(m, n))
		if got := bytes.Compare(schema.Key(nil).Str(a).Uint(m), schema.Key(nil).Str(b).Uint(n)); got != want {
			t.Fatalf("(%q, %d) and (%q, %d) sort as %d, want %d", a, m, b, n, got, want)
		}
		k := schema.Key(nil).Str(a)
		longer := k.Uint(m)
		if rng := k.All(); bytes.Compare(longer, rng.Begin) < 0 || bytes.Compare(longer, rng.End) >= 0 {
			t.Fatalf("%x is not in the range of its prefix %x", longer, k)
		}
		if other := schema.Key(nil).Str(b).Uint(m); a != b {
			if rng := k.All(); bytes.Compare(other, rng.Begin) >= 0 && bytes.Compare(other, rng.End) < 0 {
				t.Fatalf("%x is in the range of %q", other, a)
			}
		}
	})
}

func TestKeyRoundTrip(t *testing.T) {
	t.Parallel()
	s := bare()
	seeded.Check(t, func(t *rapid.T) {
		b, seq := genBucketID(t, genID.Draw(t, "tenant")), rapid.Uint64().Draw(t, "seq")
		r := s.Read(s.Block(b, seq), schema.TableBlock)
		if got, n := r.Bucket(), r.Uint(); got != b || n != seq || r.End() != nil {
			t.Fatalf("block key of %v, %d reads as %v, %d", b, seq, got, n)
		}
		k := ledger.OrderKey{Tenant: genID.Draw(t, "t"), Order: genID.Draw(t, "order"), Benefit: genID.Draw(t, "benefit")}
		if got, err := s.ReservationOf(s.Reservation(k), nil); err != nil || got != k {
			t.Fatalf("reservation key of %v reads as %v (%v)", k, got, err)
		}
		due := rapid.Int64Range(0, 1<<40).Draw(t, "due")
		if got, err := s.DecodeDue(s.Expiry(due, b, seq, 3), schema.EncodeExpiry(nil)); err != nil || got.Bucket != b || got.Due.Unix() != due {
			t.Fatalf("expiry key of %v, %d reads as %+v (%v)", b, due, got, err)
		}
		if r := s.Read(s.Block(b, seq), schema.TableBucket); r.End() == nil {
			t.Fatal("a key of one table is read as one of another")
		}
	})
}

// The due range covers exactly the current second and earlier.
func TestExpiryDueRange(t *testing.T) {
	t.Parallel()
	s := bare()
	b := ledger.BucketID{Budget: budgetID("b")}
	seeded.Check(t, func(t *rapid.T) {
		due, now := rapid.Int64Range(0, 1<<34).Draw(t, "due"), rapid.Int64Range(0, 1<<34).Draw(t, "now")
		rng, k := s.ExpiryDue(schema.SlotOf(b), time.Unix(now, 999)), s.Expiry(due, b, 1, 0)
		in := bytes.Compare(k, rng.Begin) >= 0 && bytes.Compare(k, rng.End) < 0
		if in != (due <= now) {
			t.Fatalf("a row due at %d is found at %d: %v", due, now, in)
		}
	})
}
