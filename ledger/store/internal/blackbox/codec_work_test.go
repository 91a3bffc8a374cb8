package blackbox

import (
	"reflect"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func sampleJob() queue.Task {
	j := queue.Task{
		Request: queued("j"), State: queue.Leased, Attempt: 3, Due: storetest.Start, Created: storetest.Start.Add(-time.Hour), Ended: storetest.Start.Add(time.Second),
		Token: "tok", Worker: "w", LastToken: "old", LastEnd: queue.Lapsed, LastError: "boom", Reason: "why", Leases: 4, Deaths: 2, Replays: 1,
	}
	j.Delay, j.Correlation = 1500*time.Millisecond, "trace"
	return j
}

func sampleFact() fact.Row {
	place := ledger.BucketID{Budget: ledger.BudgetID{Tenant: "t1", Funder: "acme", Key: "k"}, Index: 3}
	return fact.Row{
		Fact: fact.Fact{
			ID: fact.ID{Tenant: "t1", Source: "shop", Event: "e"}, Kind: fact.RefundSucceeded, Order: "o", Ref: "r", Attempt: 2, Currency: "BRL", Correlation: "trace",
			Lines: []fact.Line{{Benefit: "a", Attempt: 1, Amount: 5}, {Benefit: "b", Attempt: 2, Amount: 7}},
		},
		State: fact.Exception, Version: 9, Reason: "why", Code: ledger.RefundExceedsCommit, Received: storetest.Start, Settled: storetest.Start.Add(time.Hour),
		Deadline: storetest.Start.Add(2 * time.Hour), Due: storetest.Start.Add(time.Minute), Tries: 4, Resolution: "by hand",
		Effects: []fact.Effect{
			{Op: ledger.OpReverse, Benefit: "a", Attempt: 1, Outcome: ledger.Outcome{
				State: ledger.StateReversed, Amount: 5, Held: 1, Committed: 5, Reversed: 5, Expires: storetest.Start, At: storetest.Start, Bucket: place, Seq: 7, Late: true,
			}},
			{Op: ledger.OpRelease, Benefit: "b", Attempt: 2, Outcome: ledger.Outcome{State: ledger.StateCancelled, At: storetest.Start}},
		},
	}
}

// Rows round-trip every field. Truncated values, overlong values and unknown encodings are rejected.
func TestWorkCodecs(t *testing.T) {
	t.Parallel()
	j, f := sampleJob(), sampleFact()
	readJob := func(v []byte) (any, error) { return schema.DecodeTask(j.Key, v) }
	readFact := func(v []byte) (any, error) { return schema.DecodeFact(f.Order, f.ID, v) }
	for _, tc := range []struct {
		name string
		v    []byte
		want any
		read func([]byte) (any, error)
	}{{"job", schema.EncodeTask(&j), j, readJob}, {"fact", schema.EncodeFact(&f), f, readFact}} {
		got, err := tc.read(tc.v)
		if err != nil || !reflect.DeepEqual(got, tc.want) {
			t.Errorf("%s: %v\n got %+v\nwant %+v", tc.name, err, got, tc.want)
		}
		for n := range tc.v {
			if _, err := tc.read(tc.v[:n]); err == nil {
				t.Errorf("%s: cut to %d of %d bytes is read", tc.name, n, len(tc.v))
			}
		}
		if _, err := tc.read(append(append([]byte(nil), tc.v...), 0)); err == nil {
			t.Errorf("%s: with a byte more is read", tc.name)
		}
		if _, err := tc.read(append([]byte{schema.CodecVersion + 1}, tc.v[1:]...)); err == nil {
			t.Errorf("%s: of a later form is read", tc.name)
		}
	}
}

func FuzzDecodeJob(f *testing.F) {
	j := sampleJob()
	f.Add(schema.EncodeTask(&j))
	f.Fuzz(func(t *testing.T, v []byte) {
		got, err := schema.DecodeTask(j.Key, v)
		if err != nil {
			return
		}
		again, err := schema.DecodeTask(j.Key, schema.EncodeTask(&got))
		if err != nil || !reflect.DeepEqual(got, again) {
			t.Errorf("%v: %+v, then %+v", err, got, again)
		}
	})
}

func FuzzDecodeFact(f *testing.F) {
	r := sampleFact()
	f.Add(schema.EncodeFact(&r))
	f.Fuzz(func(t *testing.T, v []byte) {
		got, err := schema.DecodeFact(r.Order, r.ID, v)
		if err != nil {
			return
		}
		again, err := schema.DecodeFact(r.Order, r.ID, schema.EncodeFact(&got))
		if err != nil || !reflect.DeepEqual(got, again) {
			t.Errorf("%v: %+v, then %+v", err, got, again)
		}
	})
}
