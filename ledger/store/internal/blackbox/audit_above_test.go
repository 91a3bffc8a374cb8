package blackbox

import (
	"context"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// tailed returns a store with a bucket whose last block has 20 entries.
func tailed(t *testing.T) (b *bench, id ledger.BucketID) {
	t.Helper()
	b = newBench(t)
	story(b)
	id = ledger.BucketID{Budget: budgetID("tail")}
	b.Must(create("tail", 1, ledger.Policy{}), onBudget(ledger.OpFund, "tail", "ft", 1000), reserve("tail", "kept", 5))
	b.block20(id, "t")
	b.Audit()
	return b, id
}

// block20 writes one block of 20 reserves.
func (b *bench) block20(id ledger.BucketID, order string) {
	b.Helper()
	var cmds []ledger.Command
	for i := range 20 {
		cmds = append(cmds, reserve("tail", fmt.Sprint(order, i), 2))
	}
	for _, g := range b.Batch(id, cmds...) {
		if g.Err != nil {
			b.Fatal(storetest.Causes(g.Err))
		}
	}
}

// dropOrders deletes the reservation rows written by block20.
func (b *bench) dropOrders(order string) {
	b.Helper()
	for i := range 20 {
		b.Drop(b.Keys.Reservation(orderKey(fmt.Sprint(order, i))))
	}
}

// The tail of a bucket's ledger is lost but the rest is self-consistent, so only dangling references reveal the loss.
func TestAuditFindsLostTail(t *testing.T) {
	const pointer, receipt = "outbox_complete", "one_entry_per_transition"
	for _, tc := range []struct {
		name   string
		checks map[string][]string // check name to expected words in its example
		plant  func(b *bench, id ledger.BucketID)
	}{
		{
			"receipts and pointers are left",
			map[string][]string{pointer: {"block 4 of bucket tail#0", "entry 3"}, receipt: {"entry 23 of bucket tail#0", "entry 3", "20 receipts"}},
			func(b *bench, id ledger.BucketID) { b.cutTail(id) },
		},
		{"receipts are left", map[string][]string{receipt: {"entry 23 of bucket tail#0", "entry 3"}}, func(b *bench, id ledger.BucketID) {
			b.dropPointers(id, b.cutTail(id).First)
		}},
		{"pointers are left", map[string][]string{pointer: {"block 4 of bucket tail#0", "entry 3"}}, func(b *bench, id ledger.BucketID) {
			b.cutTail(id)
			b.dropOrders("t")
		}},
		{"two blocks are lost, the ends of both are named", map[string][]string{pointer: {"block 24 of bucket tail#0", "entry 3"}, receipt: {"entry 43 of bucket tail#0", "40 receipts"}}, func(b *bench, id ledger.BucketID) {
			b.block20(id, "u")
			b.cutTail(id)
			b.cutTail(id)
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			b, id := tailed(t)
			tc.plant(b, id)
			rep, err := auditBothWays(t, b.Auditor())
			if err != nil {
				t.Fatal(storetest.Causes(err))
			}
			wantChecks(t, rep, tc.checks)
		})
	}
}

// wantChecks asserts that exactly the given checks fail, each with a problem that contains all the given words.
func wantChecks(t *testing.T, rep *audit.Report, want map[string][]string) {
	t.Helper()
	for _, c := range rep.Checks {
		if _, ok := want[c.Name]; ok != (c.Problems > 0) {
			t.Errorf("check %s has %d problems; the report is\n%s", c.Name, c.Problems, storetest.Failures(rep))
		}
		for _, w := range want[c.Name] {
			if !strings.Contains(strings.Join(c.Examples, "\n"), w) {
				t.Errorf("check %s does not say %q: %q", c.Name, w, c.Examples)
			}
		}
	}
}

// The audit detects rows lost or duplicated after its cutoff. Traffic continues after the cutoff, and during runs
// before receipts are read.
func TestAuditLooksAboveTheCut(t *testing.T) {
	const pointer, receipt = "outbox_complete", "one_entry_per_transition"
	for _, tc := range []struct {
		name   string
		checks map[string][]string
		during func(b *bench, id ledger.BucketID)
	}{
		{"nothing", nil, func(*bench, ledger.BucketID) {}},
		{"a bucket that is new", nil, func(b *bench, _ ledger.BucketID) {
			b.Must(create("fresh", 2, ledger.Policy{}), onBudget(ledger.OpFund, "fresh", "ff", 10), reserve("fresh", "f", 3))
		}},
		{"the tail is lost again", map[string][]string{pointer: {"block 24"}, receipt: {"entry 43"}}, func(b *bench, id ledger.BucketID) {
			b.cutTail(id)
		}},
		{"the block is lost, the row is not", map[string][]string{pointer: {"block 24"}, receipt: {"entry 43"}}, func(b *bench, id ledger.BucketID) {
			b.Drop(b.Keys.Block(id, 24))
		}},
		{"the block is unreadable", map[string][]string{"rows_readable": {"block 24"}}, func(b *bench, id ledger.BucketID) {
			b.Set(b.Keys.Block(id, 24), []byte{9})
		}},
		{"the bucket is gone", map[string][]string{pointer: {"block 24"}, receipt: {"entry 43"}}, func(b *bench, id ledger.BucketID) {
			b.Drop(b.Keys.Bucket(id))
		}},
		{"a pointer to the middle of a block", map[string][]string{pointer: {"block 30"}}, func(b *bench, id ledger.BucketID) {
			b.again(schema.EncodePlainPointer(id, 24), schema.EncodePointer(id, 30), 1)
		}},
		{"a pointer many times", map[string][]string{pointer: {"21 pointers"}}, func(b *bench, id ledger.BucketID) {
			b.again(schema.EncodePlainPointer(id, 24), schema.EncodePointer(id, 24), 20)
		}},
		{"more receipts than entries", map[string][]string{receipt: {"21 receipts"}, "expiry_index_complete": nil}, func(b *bench, _ ledger.BucketID) {
			r, err := b.Reservation(context.Background(), orderKey("u3"))
			if err != nil {
				b.Fatal(storetest.Causes(err))
			}
			r.Key = orderKey("u3-twin")
			b.Set(b.Keys.Reservation(r.Key), encodeReservation(r))
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			b, id := tailed(t)
			done := false
			rep, err := b.Auditor().Audit(context.Background(), func(phase string, _ uint64) {
				if phase != "ledger" || done {
					return
				}
				done = true
				b.block20(id, "u")
				tc.during(b, id)
			})
			if err != nil {
				t.Fatal(storetest.Causes(err))
			}
			wantChecks(t, rep, tc.checks)
		})
	}
}

// again inserts rows next to the pointer that has the given value.
func (b *bench) again(beside, value []byte, times int) {
	b.Helper()
	for _, r := range b.Rows(b.Keys.Table(schema.TableOutbox).All()) {
		if string(r.Value) != string(beside) {
			continue
		}
		for i := range times {
			k := append([]byte(nil), r.Key...)
			binary.BigEndian.PutUint16(k[len(k)-2:], uint16(100+i))
			b.Set(k, value)
		}
		return
	}
	b.Fatal("there is no such pointer")
}
