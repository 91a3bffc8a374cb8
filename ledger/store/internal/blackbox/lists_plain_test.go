package blackbox

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// indexRows returns the index keys, excluding cursors, hints and sums. A backfill may write more hints than are needed.
func indexRows(s *storetest.Store) (keys []string) {
	for _, row := range s.Rows(kv.Range{Begin: kv.After(s.Keys.IndexBackfill()), End: s.Keys.Hints(0)}) {
		keys = append(keys, fmt.Sprintf("%q", s.Keys.Relative(row.Key)))
	}
	return keys
}

// anyCommand generates a command on one of a few orders of budget spring or charges of wallet acme.
func anyCommand(rt *rapid.T, at ledger.BudgetID) ledger.Command {
	order := fmt.Sprint("o", rapid.IntRange(0, 7).Draw(rt, "order"))
	c := storetest.Reserve(at.Key, order, 10)
	if at.Key == "spring" {
		c.Op = rapid.SampledFrom([]ledger.Op{ledger.OpReserve, ledger.OpReserve, ledger.OpCommit, ledger.OpRelease}).Draw(rt, "op")
	} else {
		c.Key = ledger.ChargeKey(at.Tenant, order)
		c.Op = rapid.SampledFrom([]ledger.Op{ledger.OpCharge, ledger.OpHold, ledger.OpSettle, ledger.OpRefund}).Draw(rt, "op")
	}
	c.Attempt = uint32(rapid.IntRange(1, 2).Draw(rt, "attempt"))
	c.Correlation = rapid.SampledFrom([]string{"", "trace-1", "trace-2"}).Draw(rt, "correlation")
	switch {
	case c.Op.Opens():
		c.Attributes = rapid.SampledFrom([][]ledger.Attribute{
			nil, nil, {{Name: "customer", Value: "c1"}}, {{Name: "code", Value: "X"}, {Name: "customer", Value: "c2"}},
		}).Draw(rt, "attributes")
	case c.Op != ledger.OpRefund:
		c.ID = "id-" + order
	}
	return c
}

// Rows derived from blocks and their pointers are byte-identical to rows derived from reservations.
func TestEntriesGiveTheRowsThatReservationsGive(t *testing.T) {
	t.Parallel()
	seeded.Check(t, func(rt *rapid.T) {
		s := storetest.New(t)
		wallet := storetest.Create("acme", 1, ledger.Policy{})
		wallet.Kind = ledger.KindWallet
		s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f1", 1000),
			wallet, storetest.OnBudget(ledger.OpFund, "acme", "f2", 1000))
		indexAll(s)
		for range rapid.IntRange(1, 12).Draw(rt, "batches") {
			// A small backward clock step gives a block a later time than its attempts.
			s.Clock.Advance(rapid.SampledFrom([]time.Duration{0, 1500 * time.Microsecond, time.Second, -20 * time.Millisecond}).Draw(rt, "passed"))
			at := storetest.Budget(rapid.SampledFrom([]string{"spring", "acme"}).Draw(rt, "budget"))
			cmds := make([]ledger.Command, rapid.IntRange(1, 3).Draw(rt, "commands"))
			for i := range cmds {
				cmds[i] = anyCommand(rt, at)
			}
			s.Batch(ledger.BucketID{Budget: at}, cmds...)
			if rapid.Bool().Draw(rt, "follows") {
				indexAll(s)
			}
		}
		indexAll(s)
		followed := indexRows(s)
		if err := s.Lists.Drop(t.Context()); err != nil {
			rt.Fatal(err)
		}
		indexAll(s)
		if again := indexRows(s); !slices.Equal(followed, again) {
			rt.Errorf("the index that followed has\n%v\nand the one made from the reservations\n%v", followed, again)
		}
	})
}

// followWithoutReservations indexes while the reservations are deleted, so only those that need no read are indexed.
func followWithoutReservations(s *storetest.Store) {
	table := s.Keys.Table(schema.TableReservation).All()
	rows := s.Rows(table)
	s.Tamper(func(tx kv.Tx) { tx.ClearRange(table) })
	indexAll(s)
	s.Tamper(func(tx kv.Tx) {
		for _, row := range rows {
			tx.Set(row.Key, row.Value)
		}
	})
}

func reserveFor(order, customer string) ledger.Command {
	c := storetest.Reserve("spring", order, 1)
	c.Attributes = []ledger.Attribute{{Name: "customer", Value: customer}}
	return c
}

// The saved store has format 2, whose pointers had no attributes. Its orders are not indexed yet: plain, format2 of the
// customer c1, and paid.
func TestNewAttemptsAreIndexedWithoutTheirReservations(t *testing.T) {
	t.Parallel()
	s := openSaved(t, "basic-pointers")
	s.Batch(ledger.BucketID{Budget: storetest.Budget("spring")}, reserveFor("raised", "c1"), reserveFor("together", "c2"))
	s.Must(reserveFor("alone", "c1")) // one read costs less than removing the attributes from its pointer
	followWithoutReservations(s)
	wantOrders(t, "indexed without a read", listOrders(s, lists.Query{}, 0), "plain", "raised", "together")
	wantOrders(t, "by attribute", listOrders(s, lists.Query{Attributes: reserveFor("", "c1").Attributes}, 0), "raised")
}

// A batch fills two blocks. The attributes of the first exceed a pointer, so its reservations are read.
func TestEachBlockOfABatchHasItsOwnAttributes(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 1000))
	indexAll(s)
	cmds := make([]ledger.Command, 514)
	for i := range cmds {
		cmds[i] = reserveFor(fmt.Sprint("o", i), fmt.Sprintf("%064d", i))
	}
	s.Batch(ledger.BucketID{Budget: storetest.Budget("spring")}, cmds...)
	followWithoutReservations(s)
	wantOrders(t, "indexed without a read", listOrders(s, lists.Query{}, 0), "o512", "o513")
	wantOrders(t, "by attribute", listOrders(s, lists.Query{Attributes: cmds[513].Attributes}, 0), "o513")
}

// Damaged attributes do not keep a pointer's events from their readers.
func TestDamagedAttributesAreReadFromTheReservations(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 100))
	indexAll(s)
	c := reserveFor("o", "c1")
	s.Batch(ledger.BucketID{Budget: c.Budget}, reserveFor("other", "c2"), c)
	pointers := s.Rows(s.Keys.Table(schema.TableOutbox).All())
	last := pointers[len(pointers)-1]
	last.Value[len(last.Value)-len("c1")-1]++ // the length of the value
	s.Set(last.Key, last.Value)
	if _, err := schema.DecodePointerAttributes(last.Value); err == nil {
		t.Fatal("the damaged attributes are readable")
	}
	indexAll(s)
	wantOrders(t, "by attribute", listOrders(s, lists.Query{Attributes: c.Attributes}, 0), "o")
}

// A restored event is indexed even though the index's cursor has passed it.
func TestRestoredEventsAreIndexed(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 100))
	indexAll(s)
	s.Must(storetest.Reserve("spring", "paid", 1), storetest.On(ledger.OpCommit, "paid", "p", 0), storetest.Reserve("spring", "held", 1))
	pointers := s.Rows(s.Keys.Table(schema.TableOutbox).All())
	lost := pointers[len(pointers)-2]
	s.Drop(lost.Key)
	indexAll(s)
	wantOrders(t, "committed while the event is lost", listOrders(s, lists.Query{State: ledger.StateCommitted}, 0))

	bucket, first, err := schema.DecodePointer(lost.Value)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Outbox.Restore(t.Context(), bucket, first); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	if n, more, err := s.Lists.Follow(t.Context()); n != 0 || more || err != nil {
		t.Errorf("the restore leaves %d entries to index again, more: %v (%v)", n, more, err)
	}
	wantOrders(t, "committed", listOrders(s, lists.Query{State: ledger.StateCommitted}, 0), "paid")
	if rows := s.Rows(s.Keys.InState(bucket.Budget, ledger.StateReserved).All()); len(rows) != 1 {
		t.Errorf("%d rows for one hold", len(rows))
	}
}

// Attributes may be personal data, and an erasure relies on the index to remove them from the outbox.
func TestIndexRemovesAttributesFromPointers(t *testing.T) {
	t.Parallel()
	s := storetest.New(t)
	s.Must(storetest.Create("spring", 1, ledger.Policy{}), storetest.OnBudget(ledger.OpFund, "spring", "f", 100))
	indexAll(s)

	outboxHasAttributes := func() bool {
		pointers := s.Rows(s.Keys.Table(schema.TableOutbox).All())
		return slices.ContainsFunc(pointers, func(row kv.KeyValue) bool { return schema.HasAttributes(row.Value) })
	}

	s.Batch(ledger.BucketID{Budget: storetest.Budget("spring")}, reserveFor("o1", "c1"), reserveFor("o2", "c2"))
	if !outboxHasAttributes() {
		t.Fatal("the batch's pointer has no attributes")
	}

	indexAll(s)
	if outboxHasAttributes() {
		t.Error("the attributes are still in the outbox")
	}
}
