package blackbox

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func sampleSaga(t *testing.T) *saga.Saga {
	t.Helper()
	d, r := saga.Parse(`{"name":"checkout","steps":[{"name":"a","url":"https://a.example"},{"name":"b","queue":"q","after":[]}]}`)
	if r != nil {
		t.Fatal(r)
	}
	at := storetest.Start
	return &saga.Saga{
		Key: saga.Key{Tenant: "t1", ID: "o-1"}, Definition: d, Input: map[string]string{"k": "v", "l": ""}, Signer: saga.Signer{ID: "1", Secret: "whsec_x"},
		Phase: saga.PhaseCompensate, Reason: "why", Stopped: true, Created: at, Due: at.Add(time.Minute),
		Steps: []saga.Progress{
			{State: saga.Cancelling, Sent: true, Due: at.Add(time.Minute), Tries: 3, Doubt: true, Error: "boom", Result: json.RawMessage(`{"a":1}`)},
			{State: saga.Stuck, Error: "no"},
		},
		Story: []saga.Line{{At: at, Status: saga.Running}, {At: at.Add(time.Second), Step: "b", State: saga.Stuck, Text: "no"}},
	}
}

// Saga rows round-trip every field, and truncated or overlong values are rejected.
func TestSagaCodec(t *testing.T) {
	t.Parallel()
	s := sampleSaga(t)
	v := schema.EncodeSaga(s)
	got, err := schema.DecodeSaga(s.Key, v)
	if err != nil || !reflect.DeepEqual(got, s) {
		t.Errorf("%v\n got %+v\nwant %+v", err, got, s)
	}
	for n := range v {
		if _, err := schema.DecodeSaga(s.Key, v[:n]); err == nil {
			t.Errorf("cut to %d of %d bytes is read", n, len(v))
		}
	}
	if _, err := schema.DecodeSaga(s.Key, append(v, 0)); err == nil {
		t.Error("a byte too many is read")
	}
	k := bare()
	for name, tc := range map[string]struct {
		key  schema.Key
		want string
	}{
		"saga":   {k.Saga(s.Key), "636f66666572026700027431001402" + "6f2d3100"},
		"status": {schema.SagasByStatus.Prefix(k, s.Key.Tenant, uint64(saga.Running), s.Created, s.Key.ID), "636f66666572026700027431001501" + "15011a019ca9450a0002" + "6f2d3100"},
	} {
		if got := hex.EncodeToString(tc.key); got != tc.want {
			t.Errorf("%s key is %s, want %s", name, got, tc.want)
		}

		got, err := schema.SagasByStatus.Parse(k, tc.key)
		if err != nil {
			got, err = schema.Sagas.Parse(k, tc.key)
		}
		if err != nil || got.Key != s.Key {
			t.Errorf("%s key is read as %v, %v", name, got.Key, err)
		}
	}
}

// Sagas are listed by status and ID, and the audit detects unscheduled or unindexed ones.
func TestAuditOfSagas(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		row   func(k *schema.Keys, s *saga.Saga) schema.Key
		words string
	}{
		"":                          {nil, ""},
		"no place in the due-index": {func(k *schema.Keys, s *saga.Saga) schema.Key { return schema.SagasDue.Key(k, s) }, "missing from the due-index: it will not advance"},
		"not in its list":           {func(k *schema.Keys, s *saga.Saga) schema.Key { return schema.SagasByStatus.Key(k, s) }, "is RUNNING and missing from the status index"},
		"counted wrong":             {func(k *schema.Keys, s *saga.Saga) schema.Key { return k.SagaGauge(s.Status()) }, "0 sagas are counted as RUNNING, but the actual count is 1"},
		"gone":                      {func(k *schema.Keys, s *saga.Saga) schema.Key { return k.Saga(s.Key) }, "refers to saga o-1 of tenant t1, which does not exist"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t)
			ctx := context.Background()
			want := sampleSaga(t)
			s, calls, err := b.Due.ChangeSaga(ctx, want.Key, func(now time.Time, cur *saga.Saga) (*saga.Saga, *ledger.Rejection) {
				next, _, r := saga.Start(now, cur, saga.Request{Key: want.Key, Definition: want.Definition, Input: want.Input, Signer: want.Signer})
				return next, r
			})
			if err != nil || len(calls) != 1 || s.Status() != saga.Running {
				t.Fatalf("%v, %d calls", err, len(calls))
			}
			for _, st := range []saga.Status{0, saga.Running, saga.Completed} {
				got, _, err := b.Due.Sagas(ctx, "t1", st, db.Page{})
				if want := map[saga.Status]int{0: 1, saga.Running: 1}[st]; err != nil || len(got) != want {
					t.Errorf("%d sagas are %q, want %d; %v", len(got), st, want, err)
				}
			}
			if tc.row == nil {
				b.Audit()
				return
			}
			b.Drop(tc.row(b.Keys, s))
			rep, err := b.Auditor().Audit(ctx, nil)
			if err != nil || rep.OK() || !strings.Contains(storetest.Failures(rep), tc.words) {
				t.Errorf("%v, %s", err, storetest.Failures(rep))
			}
		})
	}
}

// A saga timeout set by a clock that was a day ahead does not delay the saga.
func TestSagaAfterAClockThatWasAhead(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	want := sampleSaga(t)
	b.Clock.Advance(24 * time.Hour)
	_, _, err := b.Due.ChangeSaga(context.Background(), want.Key, func(now time.Time, cur *saga.Saga) (*saga.Saga, *ledger.Rejection) {
		next, _, r := saga.Start(now, cur, saga.Request{Key: want.Key, Definition: want.Definition, Signer: want.Signer})
		return next, r
	})
	if err != nil {
		t.Fatal(err)
	}
	b.Clock.Advance(-24 * time.Hour)
	if err := b.Due.RepairDueTimes(context.Background()); err != nil {
		t.Fatal(err)
	}
	b.Clock.Advance(20 * time.Second)
	if due, err := b.Due.DueSagas(context.Background(), "t1", 10); err != nil || len(due) != 1 || due[0].ID != "o-1" {
		t.Errorf("%v, %v", due, err)
	}
	b.Audit()
}
