package blackbox

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func encodeReservation(r *ledger.Reservation) []byte { return schema.AppendReservation(nil, r) }

// bare returns a key builder without a store.
func bare() *schema.Keys { return &schema.Keys{Prefix: []byte("coffer")} }

// Generators of valid ledger values.

var (
	genID    = rapid.StringN(1, 32, ledger.MaxIDBytes)
	genMaybe = rapid.OneOf(rapid.Just(""), genID)
	genMoney = rapid.OneOf(rapid.Int64(), rapid.Int64Range(0, 1000))
	genU32   = rapid.Uint32()
	genBytes = rapid.SliceOfN(rapid.Byte(), 1, 64)
)

func genTime(t *rapid.T, label string) time.Time {
	ms := rapid.OneOf(rapid.Just(int64(0)), rapid.Int64Range(1, 1<<45)).Draw(t, label)
	if ms == 0 {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

func genBalances(t *rapid.T) ledger.Balances {
	return ledger.Balances{
		Funded: genMoney.Draw(t, "funded"), Available: genMoney.Draw(t, "available"), Reserved: genMoney.Draw(t, "reserved"),
		Committed: genMoney.Draw(t, "committed"), Reversed: genMoney.Draw(t, "reversed"),
	}
}

func genBucketID(t *rapid.T, tenant string) ledger.BucketID {
	return ledger.BucketID{
		Budget: ledger.BudgetID{Tenant: tenant, Funder: genMaybe.Draw(t, "funder"), Key: genID.Draw(t, "key")},
		Index:  rapid.Uint16Range(0, ledger.Unallocated).Draw(t, "index"),
	}
}

func genHash(t *rapid.T) (h [32]byte) {
	copy(h[:], rapid.SliceOfN(rapid.Byte(), 32, 32).Draw(t, "hash"))
	return h
}

func genReceipt(t *rapid.T, tenant string, leg ledger.BucketID) ledger.Receipt {
	r := ledger.Receipt{Op: ledger.Op(rapid.IntRange(1, int(ledger.OpResolve)).Draw(t, "op")), ID: genMaybe.Draw(t, "id"), Void: rapid.Bool().Draw(t, "void")}
	if !r.Void {
		r.Request = genBytes.Draw(t, "request")
	}
	if rapid.Bool().Draw(t, "rejected") {
		r.Rejection, r.Requested, r.Available = ledger.InsufficientBudget, genMoney.Draw(t, "requested"), genMoney.Draw(t, "left")
	}
	o := &r.Outcome
	o.State = ledger.State(rapid.IntRange(0, int(ledger.StateVoid)).Draw(t, "state"))
	o.Amount, o.Held, o.Committed, o.Reversed = genMoney.Draw(t, "amount"), genMoney.Draw(t, "held"), genMoney.Draw(t, "committed"), genMoney.Draw(t, "reversed")
	o.Expires, o.At, o.Late, o.Seq = genTime(t, "expires"), genTime(t, "at"), rapid.Bool().Draw(t, "late"), rapid.Uint64().Draw(t, "seq")
	switch rapid.IntRange(0, 2).Draw(t, "place") {
	case 0:
		o.Bucket = leg
	case 1:
		o.Bucket = genBucketID(t, tenant)
	}
	if rapid.Bool().Draw(t, "sink") {
		s := genBucketID(t, tenant)
		r.Sink = &s
	}
	if rapid.Bool().Draw(t, "grants") {
		r.Grants = genGrants(t, 1)
	}
	return r
}

func genReservation(t *rapid.T) *ledger.Reservation {
	r := &ledger.Reservation{
		Key:      ledger.OrderKey{Tenant: genID.Draw(t, "tenant"), Order: genID.Draw(t, "order"), Benefit: genID.Draw(t, "benefit")},
		EventSeq: genU32.Draw(t, "event seq"),
	}
	for range rapid.IntRange(0, 4).Draw(t, "attempts") {
		a := ledger.Attempt{
			Number: genU32.Draw(t, "number"), State: ledger.State(rapid.IntRange(0, int(ledger.StateVoid)).Draw(t, "state")),
			Created: genTime(t, "created"), Expires: genTime(t, "expires"), CommitSeq: rapid.Uint64().Draw(t, "commit"),
			CaseOpened: rapid.Bool().Draw(t, "case"), Correlation: genMaybe.Draw(t, "correlation"),
		}
		if rapid.Bool().Draw(t, "leg") {
			a.Leg = ledger.Leg{
				Bucket: genBucketID(t, r.Key.Tenant), Currency: "BRL", Amount: genMoney.Draw(t, "amount"), Held: genMoney.Draw(t, "held"),
				Lapsed: genMoney.Draw(t, "lapsed"), Committed: genMoney.Draw(t, "committed"), Reversed: genMoney.Draw(t, "reversed"),
			}
		}
		for range rapid.IntRange(0, 5).Draw(t, "receipts") {
			a.Receipts = append(a.Receipts, genReceipt(t, r.Key.Tenant, a.Leg.Bucket))
		}
		r.Attempts = append(r.Attempts, a)
	}
	return r
}

func genEntry(t *rapid.T, tenant string) ledger.Entry {
	en := ledger.Entry{
		Type: ledger.EntryType(rapid.IntRange(1, int(ledger.EntryMoveIn)).Draw(t, "type")), Order: genMaybe.Draw(t, "order"),
		Delta: genBalances(t), After: genBalances(t), RefersTo: rapid.Uint64().Draw(t, "refers"), Cause: genMaybe.Draw(t, "cause"), Correlation: genMaybe.Draw(t, "correlation"),
	}
	if en.Order != "" {
		en.Benefit, en.Attempt, en.EventSeq = genID.Draw(t, "benefit"), genU32.Draw(t, "attempt"), genU32.Draw(t, "event")
	}
	if rapid.Bool().Draw(t, "peer") {
		p := genBucketID(t, tenant)
		en.Peer = &p
	}
	return en
}

// genPolicy generates a promotion budget policy.
func genPolicy(t *rapid.T) ledger.Policy {
	p := ledger.Policy{
		LateCommit: ledger.LateCommit(rapid.IntRange(0, 2).Draw(t, "late")), Exhaustion: ledger.Exhaustion(rapid.IntRange(0, 1).Draw(t, "exhaustion")),
		OnUnavailable: ledger.OnUnavailable(rapid.IntRange(0, 1).Draw(t, "unavailable")), MaxLifetime: time.Duration(rapid.Int64Range(0, 1<<32).Draw(t, "life")) * time.Millisecond,
		OverCommit: ledger.OverCommit{Percent: rapid.Int32().Draw(t, "percent"), Amount: genMoney.Draw(t, "amount")},
	}
	if rapid.Bool().Draw(t, "sink") {
		p.ReversalSink = genBucketID(t, "t").Budget
	}
	if rapid.Bool().Draw(t, "terms") {
		p.DisplayName, p.Starts, p.Ends = genMaybe.Draw(t, "name"), genTime(t, "starts"), genTime(t, "ends")
		p.AlertSpent, p.AlertDry = rapid.Int32Range(0, 100).Draw(t, "spent"), time.Duration(rapid.Int64Range(0, 1<<32).Draw(t, "dry"))*time.Millisecond
	}
	return p
}

func same(t *rapid.T, want, got any, err error) {
	t.Helper()
	if err != nil || !reflect.DeepEqual(want, got) {
		t.Fatalf("wrote %+v, read %+v (%v)", want, got, err)
	}
}

func TestCodecsRoundTrip(t *testing.T) {
	t.Parallel()
	s := bare()
	t.Run("reservation", seeded.MakeCheck(func(t *rapid.T) {
		r := genReservation(t)
		got, err := schema.DecodeReservation(r.Key, encodeReservation(r))
		same(t, r, got, err)
	}))
	// Decoding into a reused reservation leaves no data from earlier rows.
	t.Run("reservations in one place", seeded.MakeCheck(func(t *rapid.T) {
		var place ledger.Reservation
		shared := schema.Names{}
		for range rapid.IntRange(1, 5).Draw(t, "rows") {
			r := genReservation(t)
			row := kv.KeyValue{Key: s.Reservation(r.Key), Value: encodeReservation(r)}
			err := s.ReadReservation(row, shared, &place)
			if err != nil || !bytes.Equal(encodeReservation(&place), row.Value) || place.Key != r.Key {
				t.Fatalf("wrote %+v, read %+v (%v)", r, place, err)
			}
		}
	}))
	t.Run("bucket", seeded.MakeCheck(func(t *rapid.T) {
		b := ledger.Bucket{ID: genBucketID(t, "t"), Balances: genBalances(t), Seq: rapid.Uint64().Draw(t, "seq"), Hash: genHash(t), Time: genTime(t, "time")}
		if rapid.Bool().Draw(t, "a wallet with grants") {
			b.Grants = genGrants(t, 0)
		}
		got, err := schema.DecodeBucket(b.ID, schema.EncodeBucket(&b))
		same(t, b, got, err)
	}))
	t.Run("budget", seeded.MakeCheck(func(t *rapid.T) {
		b := &ledger.Budget{
			ID: genBucketID(t, "t").Budget, Currency: genID.Draw(t, "currency"), State: ledger.BudgetState(rapid.IntRange(1, 3).Draw(t, "state")),
			Created: genTime(t, "created"), Definition: genBytes.Draw(t, "definition"),
		}
		b.Policy = genPolicy(t)
		if rapid.Bool().Draw(t, "changed") {
			b.Version, b.Changed = rapid.Uint64().Draw(t, "version"), genMaybe.Draw(t, "change")
		}
		if b.Version == 0 {
			b.Changed = ""
		}
		b.Epoch = ledger.Epoch{Number: genU32.Draw(t, "epoch"), Buckets: rapid.Uint16Range(1, ledger.MaxBuckets).Draw(t, "buckets")}
		if rapid.Bool().Draw(t, "resharded") {
			b.Epoch.Retired = rapid.Uint16Range(0, ledger.MaxBuckets-b.Epoch.Buckets).Draw(t, "retired")
		}
		if rapid.Bool().Draw(t, "grace") {
			b.Policy.RefundGrace = time.Duration(rapid.Int64Range(1, 1<<32).Draw(t, "refund grace")) * time.Millisecond
		}
		if rapid.Bool().Draw(t, "final") {
			b.Final = genTime(t, "final time")
		}
		got, err := schema.DecodeBudget(b.ID, schema.EncodeBudget(b))
		same(t, b, got, err)
	}))
	t.Run("budget receipt", seeded.MakeCheck(func(t *rapid.T) {
		r := &ledger.BudgetReceipt{
			Op: ledger.Op(rapid.IntRange(1, int(ledger.OpThreshold)).Draw(t, "op")), Budget: genBucketID(t, "t").Budget, Request: genBytes.Draw(t, "request"),
			State: ledger.BudgetState(rapid.IntRange(0, 3).Draw(t, "state")), Totals: genBalances(t), At: genTime(t, "at"),
			Policy: genPolicy(t), Version: rapid.Uint64().Draw(t, "version"), Previous: genMaybe.Draw(t, "previous"),
		}
		if rapid.Bool().Draw(t, "reshard") {
			r.Epoch = ledger.Epoch{
				Number: rapid.Uint32Range(1, 1<<32-1).Draw(t, "epoch"), Buckets: rapid.Uint16Range(1, ledger.MaxBuckets).Draw(t, "buckets"),
				Retired: rapid.Uint16Range(0, ledger.MaxBuckets).Draw(t, "retired"),
			}
		}
		if rapid.Bool().Draw(t, "wallet with grants") {
			r.Grants = genGrants(t, 0)
		}
		got, err := schema.DecodeBudgetReceipt("t", schema.EncodeBudgetReceipt(r))
		same(t, r, got, err)
	}))
	t.Run("expiry", seeded.MakeCheck(func(t *rapid.T) {
		items := []schema.DueItem{}
		for range rapid.IntRange(0, schema.MaxDueItems).Draw(t, "n") {
			items = append(items, schema.DueItem{Order: genID.Draw(t, "order"), Benefit: genID.Draw(t, "benefit"), Attempt: genU32.Draw(t, "attempt")})
		}
		got, err := schema.DecodeExpiry(schema.EncodeExpiry(items))
		same(t, items, got, err)
	}))
	t.Run("pointer", seeded.MakeCheck(func(t *rapid.T) {
		b, first := genBucketID(t, genID.Draw(t, "tenant")), rapid.Uint64().Draw(t, "first")
		gotB, gotFirst, err := schema.DecodePointer(schema.EncodePointer(b, first))
		same(t, []any{b, first, false}, []any{gotB, gotFirst, schema.IsPlainPointer(schema.EncodePointer(b, first))}, err)
		gotB, gotFirst, err = schema.DecodePointer(schema.EncodePlainPointer(b, first))
		same(t, []any{b, first, true}, []any{gotB, gotFirst, schema.IsPlainPointer(schema.EncodePlainPointer(b, first))}, err)
	}))
	t.Run("block", seeded.MakeCheck(func(t *rapid.T) { blockRoundTrip(t, s) }))
}

// blockRoundTrip checks that both block decoders agree.
func blockRoundTrip(t *rapid.T, s *schema.Keys) {
	b := &ledger.Block{
		Bucket: genBucketID(t, genID.Draw(t, "tenant")), First: rapid.Uint64Range(1, 1<<40).Draw(t, "first"), Prev: genHash(t),
		Time: genTime(t, "time"), Writer: genID.Draw(t, "writer"), Entries: []ledger.Entry{},
	}
	var w schema.BlockWriter
	for i := range rapid.IntRange(1, 8).Draw(t, "n") {
		en := genEntry(t, b.Bucket.Budget.Tenant)
		en.Seq = b.First + uint64(i)
		w.Add(&en)
		b.Entries = append(b.Entries, en)
	}
	k := s.Block(b.Bucket, b.First)
	v := w.Seal(b.Prev, b.Time, b.Writer)
	b.Hash = schema.BlockHash(s.Relative(k), v)
	got, err := s.DecodeBlock(k, v)
	same(t, b, got, err)
	h, err := schema.ReadHeader(v)
	if err != nil || h.First != b.First || h.Count != uint64(len(b.Entries)) || h.Prev != b.Prev || h.Time != schema.UnixMilli(b.Time) {
		t.Fatalf("the light decoder reads header %+v of %+v", h, b)
	}
	c := &h.Entries
	for i := range b.Entries {
		var e schema.RawEntry
		c.Entry(&e)
		got := ledger.Entry{
			Seq: b.Entries[i].Seq, Type: e.Kind, Order: string(e.Order), Benefit: string(e.Benefit), Attempt: e.Attempt, EventSeq: e.EventSeq,
			Delta: e.Delta, After: e.After, RefersTo: e.RefersTo, Cause: string(e.Cause), Correlation: string(e.Correlation),
		}
		if e.Place != nil {
			p := e.Peer(b.Bucket.Budget.Tenant)
			got.Peer = &p
			if want := schema.AppendPlace(nil, p); !bytes.Equal(want, e.Place) {
				t.Fatalf("the peer's stored form is %x, want %x", e.Place, want)
			}
		}
		same(t, b.Entries[i], got, nil)
	}
	if c.Bad || len(c.B) != 0 {
		t.Fatal("the light decoder does not end where the block ends")
	}
}

// Truncated values, overlong values and unknown encodings are rejected.
func TestCodecsRefuse(t *testing.T) {
	t.Parallel()
	b := ledger.Bucket{ID: ledger.BucketID{Budget: budgetID("b")}, Balances: ledger.Balances{Funded: 300, Available: 300}, Seq: 7, Time: storetest.Start}
	v := schema.EncodeBucket(&b)
	for n := range v {
		if _, err := schema.DecodeBucket(b.ID, v[:n]); !errors.Is(err, schema.ErrTruncated) {
			t.Errorf("%d of %d bytes: %v", n, len(v), err)
		}
	}
	if _, err := schema.DecodeBucket(b.ID, append(bytes.Clone(v), 0)); !errors.Is(err, schema.ErrTrailing) {
		t.Errorf("one byte too many: %v", err)
	}
	v[0] = 5
	if _, err := schema.DecodeBucket(b.ID, v); err == nil || err.Error() != "value has form 5, this version reads 4" {
		t.Errorf("another form: %v", err)
	}
	big := binary.AppendUvarint(binary.AppendUvarint(nil, schema.CodecVersion), schema.MaxDueItems+1)
	if _, err := schema.DecodeExpiry(big); !errors.Is(err, schema.ErrValue) {
		t.Errorf("too many items: %v", err)
	}
}

// fuzz checks that a decoder never panics and that decoded values round-trip.
func fuzz[T any](f *testing.F, seeds [][]byte, decode func([]byte) (T, error), encode func(T) []byte) {
	for _, s := range seeds {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, v []byte) {
		got, err := decode(v)
		if err != nil {
			return
		}
		again, err := decode(encode(got))
		if err != nil || fmt.Sprintf("%+v", again) != fmt.Sprintf("%+v", got) {
			t.Errorf("%x reads as %+v, written and read again %+v (%v)", v, got, again, err)
		}
	})
}

// seeds returns one table's values from a store that has rows of all kinds.
func seeds(f *testing.F, table string) [][]byte {
	b := newBench(f)
	story(b)
	var out [][]byte
	for _, r := range b.Rows(b.Keys.Table(table).All()) {
		out = append(out, r.Value)
	}
	return out
}

func FuzzDecodeReservation(f *testing.F) {
	k := orderKey("o")
	fuzz(f, seeds(f, schema.TableReservation), func(v []byte) (*ledger.Reservation, error) { return schema.DecodeReservation(k, v) }, encodeReservation)
}

func FuzzDecodeBucket(f *testing.F) {
	fuzz(f, seeds(f, schema.TableBucket), func(v []byte) (ledger.Bucket, error) { return schema.DecodeBucket(ledger.BucketID{}, v) }, func(b ledger.Bucket) []byte { return schema.EncodeBucket(&b) })
}

func FuzzDecodeBudget(f *testing.F) {
	fuzz(f, seeds(f, schema.TableBudget), func(v []byte) (*ledger.Budget, error) { return schema.DecodeBudget(budgetID("b"), v) }, schema.EncodeBudget)
}

func FuzzDecodeBudgetReceipt(f *testing.F) {
	fuzz(f, seeds(f, schema.TableReceipt), func(v []byte) (*ledger.BudgetReceipt, error) { return schema.DecodeBudgetReceipt("t", v) }, schema.EncodeBudgetReceipt)
}

func FuzzDecodeExpiry(f *testing.F) {
	fuzz(f, seeds(f, schema.TableExpiry), schema.DecodeExpiry, schema.EncodeExpiry)
}

func FuzzDecodePointer(f *testing.F) {
	type pointer struct {
		b     ledger.BucketID
		first uint64
	}
	fuzz(f, seeds(f, schema.TableOutbox), func(v []byte) (p pointer, err error) { p.b, p.first, err = schema.DecodePointer(v); return p, err },
		func(p pointer) []byte { return schema.EncodePointer(p.b, p.first) })
}

func FuzzDecodeCase(f *testing.F) {
	s := bare()
	k := schema.Cases.Prefix(s, "t1", storetest.Start, "LATE_COMMIT/case/coupon")
	fuzz(f, seeds(f, schema.TableCase), func(v []byte) (casefile.Case, error) { return s.DecodeCaseFile(kv.KeyValue{Key: k, Value: v}) }, func(c casefile.Case) []byte { return schema.EncodeCaseFile(&c) })
}

func FuzzReadKeys(f *testing.F) {
	s := bare()
	f.Add([]byte(s.Block(ledger.BucketID{Budget: budgetID("b")}, 300)))
	f.Add([]byte(s.Reservation(orderKey("o"))))
	f.Add([]byte(s.Expiry(1<<33, ledger.BucketID{Budget: budgetID("b")}, 1, 2)))
	f.Fuzz(func(_ *testing.T, k []byte) {
		for _, table := range []string{schema.TableBudget, schema.TableBucket, schema.TableReservation, schema.TableBlock, schema.TableExpiry} {
			r := s.Read(k, table)
			r.Bucket()
			_ = r.End()
		}
		_, _ = s.ReservationOf(k, nil)
		_, _ = s.DecodeDue(k, nil)
	})
}
