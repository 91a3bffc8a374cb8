package blackbox

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/queue"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/due"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// tailsOf counts the key ranges of a group that have entries: its slots, and the plain range.
func tailsOf(s *storetest.Store, group schema.Key) int {
	tails := map[string]bool{}
	for _, row := range s.Rows(group.All()) {
		k := schema.KeyReader{B: row.Key[len(group):]}
		tails[k.Str()] = true
	}
	return len(tails)
}

// Rows with plain and with spread index entries form one list and one schedule. The saved store has format 3, and the
// payments and sagas 1000 to 991.
func TestSpreadIndexesAcrossTheRaise(t *testing.T) {
	t.Parallel()
	ctx, old := t.Context(), openSaved(t, "plain-indexes")
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
	}
	var ids []string
	for i := range 10 {
		ids = append(ids, fmt.Sprint(1000-i))
	}
	sample := sampleSaga(t)
	start := func(s *storetest.Store, n int) {
		for range n {
			id := fmt.Sprint(1000 - len(ids))
			ids = append(ids, id)
			old.Clock.Advance(time.Minute)
			r := payment.Request{Tenant: "t1", ID: id, Order: id, Amount: 1, Currency: "BRL", Channel: "acme"}
			_, err := s.Due.StartPayment(ctx, r.Normalize())
			ok(err)
			key := saga.Key{Tenant: "t1", ID: id}
			_, _, err = s.Due.ChangeSaga(ctx, key, func(now time.Time, cur *saga.Saga) (*saga.Saga, *ledger.Rejection) {
				req := saga.Request{Key: key, Definition: sample.Definition, Input: sample.Input, Signer: sample.Signer}
				next, _, rej := saga.Start(now, cur, req)
				return next, rej
			})
			ok(err)
		}
	}
	tenant := queue.Place{Tenant: "t1"}
	wantTails := func(want int) {
		t.Helper()
		for _, group := range []schema.Key{
			old.Keys.PaymentsOfChannel("t1", "acme"), old.Keys.LanePlace(schema.LanePayment, tenant),
			old.Keys.SagasIn("t1", saga.Running), old.Keys.LanePlace(schema.LaneSaga, tenant),
		} {
			if got := tailsOf(old, group); got != want {
				t.Errorf("%q is written at %d ends, want %d", group, got, want)
			}
		}
	}
	wantTails(1)
	first, err := old.Due.Payment(ctx, paymentKey(ids[0]))
	ok(err)
	query := payments.Query{Status: first.Status()}
	listed, token, err := old.Due.Payments(ctx, "t1", query, db.Page{Size: 7})
	ok(err)

	s := old.OpenPeer(old.Engine, store.Options{})
	start(s, 90)
	wantTails(17)
	s.Audit()
	for token != "" {
		var page []payment.Payment
		page, token, err = s.Due.Payments(ctx, "t1", query, db.Page{Size: 7, Token: token})
		ok(err)
		listed = append(listed, page...)
	}
	if !slices.EqualFunc(listed, ids, func(p payment.Payment, id string) bool { return p.ID == id }) {
		t.Errorf("%d payments are listed, or they are out of order", len(listed))
	}
	sagas, _, err := s.Due.Sagas(ctx, "t1", saga.Running, db.Page{})
	if !slices.EqualFunc(sagas, ids, func(g *saga.Saga, id string) bool { return g.ID == id }) {
		t.Errorf("%d sagas are listed, or they are out of order; %v", len(sagas), err)
	}

	old.Clock.Advance(time.Hour)
	for _, id := range ids {
		old.Clock.Advance(time.Millisecond)
		payments, err := s.Due.DuePayments(ctx, "t1", 1)
		ok(err)
		owners, err := s.Due.DueOwners(ctx, due.LanePayments, queue.Place{}, 8)
		ok(err)
		if len(payments) != 1 || payments[0].ID != id || len(owners) != 1 || !owners[0].Due.Equal(payments[0].Due) {
			t.Fatalf("want payment %s next; due are %v, of %v", id, payments, owners)
		}
		_, err = old.Due.ReportPayment(ctx, paymentKey(id), payment.Report{Result: payment.ResultSucceeded, Source: payment.ByCaller})
		ok(err)
		wake, err := s.Due.DueSagas(ctx, "t1", 1)
		if len(wake) != 1 || wake[0].ID != id {
			t.Fatalf("want saga %s next; due are %v, %v", id, wake, err)
		}
		_, err = old.Due.WakeSaga(ctx, wake[0])
		ok(err)
	}
	facts, _, err := s.Due.Facts(ctx, "t1", fact.Pending, db.Page{})
	if !slices.EqualFunc(facts, ids, func(f fact.Row, id string) bool { return f.Order == id }) {
		t.Errorf("%d facts are listed, or they are out of order; %v", len(facts), err)
	}
	s.Audit()
}

// ReadSpread returns what one sorted range would, however the entries fall into slots.
func TestReadSpread(t *testing.T) {
	t.Parallel()
	const entries = 200
	s, random := storetest.New(t), rand.New(rand.NewPCG(1, 1))
	for _, events := range []int{1, 3, 1000} { // the event ID selects the slot
		tenant := fmt.Sprint("t", events)
		var keys []schema.Key
		for i := range entries {
			f := fact.Row{State: fact.Pending, Received: time.UnixMilli(int64(i)), Spread: random.IntN(5) > 0}
			f.Tenant, f.Event = tenant, fmt.Sprint(random.IntN(events))
			keys = append(keys, schema.FactsByState.Key(s.Keys, &f))
		}
		s.Tamper(func(tx kv.Tx) {
			for _, k := range keys {
				tx.Set(k, nil)
			}
		})
		group := s.Keys.FactsIn(tenant, fact.Pending)
		for range 50 {
			from := random.Uint64N(entries / 2)
			to := from + random.Uint64N(entries/2)
			rng := kv.Range{Begin: slices.Clone(group).Uint(from), End: slices.Clone(group).Uint(to)}
			opt := kv.RangeOptions{Limit: 1 + random.IntN(entries/2), Reverse: random.IntN(2) == 0}
			want := slices.Clone(keys[from:to])
			if opt.Reverse {
				slices.Reverse(want)
			}
			want = want[:min(len(want), opt.Limit)]
			s.Tamper(func(tx kv.Tx) {
				got, err := schema.ReadSpread(tx, group, rng, opt)
				if !slices.EqualFunc(got, want, func(row kv.KeyValue, k schema.Key) bool { return slices.Equal(row.Key, k) }) {
					t.Errorf("%d events, %d to %d, %+v: %d entries, want %d; %v", events, from, to, opt, len(got), len(want), err)
				}
			})
		}
	}
}
