//go:build long

package calls_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestMain(m *testing.M) { testengine.Main(m) }

// duplicates returns a record of commits that were repeated between the seconds first and last.
func duplicates(order string, count uint64, first, last int, ids ...string) schema.Calls {
	at := func(s int) time.Time { return storetest.Start.Add(time.Duration(s) * time.Second) }
	return schema.Calls{
		CallKey: schema.CallKey{OrderKey: storetest.Order(order), Attempt: 1, Op: ledger.OpCommit, ID: "p-" + order},
		Count:   count, First: at(first), Last: at(last), Correlations: ids,
	}
}

func refused(c schema.Calls, why ledger.Code, detail string) schema.Calls {
	c.Reason, c.Detail = why, detail
	return c
}

func add(s *storetest.Store, calls ...schema.Calls) {
	s.Helper()
	if err := s.Calls.Add(context.Background(), calls); err != nil {
		s.Fatal(storetest.Causes(err))
	}
}

func of(s *storetest.Store, order string) []schema.Calls {
	s.Helper()
	got, err := s.Calls.Of(context.Background(), "t1", order, "")
	if err != nil {
		s.Fatal(storetest.Causes(err))
	}
	return got
}

// Records with the same key are merged regardless of write order.
func TestCallsAreCounted(t *testing.T) {
	s := storetest.New(t)
	add(s, duplicates("o", 2, 5, 6, "b"), refused(duplicates("o", 1, 3, 3), ledger.IllegalState, "is RELEASED"), duplicates("other", 7, 1, 1))
	add(s, duplicates("o", 3, 8, 9, "d", "c"))
	add(s, duplicates("o", 1, 1, 1, "a", "b"))
	add(s, duplicates("o", 1, 10, 10, "e"), refused(duplicates("o", 2, 4, 7), ledger.IllegalState, "is EXPIRED"))
	got := of(s, "o")
	if len(got) != 2 {
		t.Fatalf("the order has %+v", got)
	}
	if c := got[0]; c.Reason != "" || c.Count != 7 || !c.First.Equal(storetest.Start.Add(time.Second)) || !c.Last.Equal(storetest.Start.Add(10*time.Second)) ||
		!slices.Equal(c.Correlations, []string{"e", "d", "c", "b"}) {
		t.Errorf("repeated: %+v", c)
	}
	if c := got[1]; c.Reason != ledger.IllegalState || c.Count != 3 || c.Detail != "is EXPIRED" || c.Correlations != nil {
		t.Errorf("refused: %+v", c)
	}
	for id, want := range map[string]int{"a": 1, "c": 1, "p-o": 1, "o": 2, "p-other": 1, "x": 0} {
		if keys, err := s.Calls.Orders(t.Context(), "t1", id); err != nil || len(keys) != want {
			t.Errorf("%s finds %v, %v; want %d", id, keys, err, want)
		}
	}
	if got, err := s.Calls.Of(t.Context(), "t2", "o", ""); err != nil || len(got) != 0 {
		t.Errorf("another tenant reads %v, %v", got, err)
	}
}

// Corrupt rows block neither reads nor writes.
func TestDamageIsLeftOut(t *testing.T) {
	s := storetest.New(t)
	add(s, duplicates("o", 1, 1, 1), refused(duplicates("o", 1, 2, 2), ledger.IllegalState, ""))
	damaged := duplicates("o", 1, 1, 1).CallKey
	s.Set(s.Keys.Call(0, &damaged), []byte{9})
	s.Set(s.Keys.CallRing(), []byte{9})
	if ex, err := s.Explain(t.Context(), "t1", "o", ""); err != nil || len(ex.Timeline) != 1 || ex.Timeline[0].Calls.Reason != ledger.IllegalState {
		t.Errorf("the story is %+v, %v", ex, err)
	}
	add(s, duplicates("o", 3, 3, 3))
	if got := of(s, "o"); len(got) != 2 || got[1].Count != 3 {
		t.Errorf("afterwards the order has %+v", got)
	}
}

// The log stays within its generations and drops the oldest calls first.
func TestRecordIsBounded(t *testing.T) {
	s := storetest.New(t)
	const full, orders = 2000, 400
	s.Calls.SetFull(full)
	for i := range orders {
		add(s, duplicates(fmt.Sprint(i), 1, i, i, fmt.Sprint("c-", i)), duplicates("always", 1, i, i))
	}
	size, kept := 0, 0
	for _, row := range s.Rows(s.Keys.Table(schema.TableCalls).All()) {
		size += len(row.Key) + len(row.Value)
	}
	for i := range orders {
		switch n := len(of(s, fmt.Sprint(i))); {
		case n > 0:
			kept++
		case kept > 0:
			t.Errorf("order %d is forgotten, and an earlier one is not", i)
		}
	}
	if most := schema.CallGenerations * (full + 500); size > most || size < most/2 || kept < 20 || kept > orders/2 {
		t.Errorf("%d orders are kept in %d bytes, of which there may be %d", kept, size, most)
	}
	if got := of(s, "always"); len(got) != 1 || got[0].Count < uint64(kept) || !got[0].Last.Equal(storetest.Start.Add((orders-1)*time.Second)) {
		t.Errorf("calls of all generations are %+v, want at least %d together", got, kept)
	}
}

// Retrying a write after an unknown commit result counts nothing twice.
func TestUnknownWritesCountOnce(t *testing.T) {
	s := storetest.New(t)
	add(s, duplicates("o", 1, 1, 1))
	for i, fault := range []embedded.FaultKind{embedded.FaultUnknownLanded, embedded.FaultUnknownLost, embedded.FaultConflict} {
		s.NextCommits(fault)
		add(s, duplicates("o", 1, 2+i, 2+i))
	}
	if got := of(s, "o"); len(got) != 1 || got[0].Count != 4 {
		t.Errorf("4 calls are counted as %+v", got)
	}
}
