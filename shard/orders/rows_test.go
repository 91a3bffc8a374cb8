package orders

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func (s *shop) wantRows(table string, want int) {
	s.t.Helper()
	if got := len(s.Rows(s.Keys.Table(table).All())); got != want {
		s.t.Errorf("table %s has %d rows, want %d", table, got, want)
	}
}

func paidFor(order string, revision uint64) ledger.Command {
	c := whole(ledger.OpCommitOrder, order, revision)
	c.ID, c.Order.Paid = "pay-"+order, true
	return c
}

// Store format 4 has held 5 of the campaign A and 7 of the wallet W for revision 1. The order's next change takes its
// history along.
func TestCartsShareRowsFromFormat5(t *testing.T) {
	t.Parallel()
	s := openShop(t, storetest.OpenSaved(t, "testdata/cart-format-4.gz"))
	s.wantRows(schema.TableHistory, 1)
	s.wantRows(schema.TableExpiry, 2)

	s.Clock.Advance(5 * time.Minute)
	s.must(reserveAll("o", 2, card("W", 8), from("A", 6)))
	s.wantRows(schema.TableHistory, 0)
	s.wantRows(schema.TableExpiry, 3)
	s.Audit()

	s.must(paidFor("o", 2))
	s.want("o", "A 0+6, W 0+8")
	s.Audit()
}

func TestLongHistoryLeavesTheRow(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 10_000)
	revise := func(revision int64) {
		var cart []ledger.CartBenefit
		for i := range ledger.MaxCartBenefits {
			cart = append(cart, named(fmt.Sprint(strings.Repeat("k", 60), i), "A", revision))
		}
		s.must(hold("o", uint64(revision), cart...))
	}

	revise(1)
	s.wantRows(schema.TableHistory, 0)
	for revision := range int64(4) {
		revise(2 + revision)
	}
	s.wantRows(schema.TableHistory, 5)

	s.must(paidFor("o", 1))
	if got := s.Totals(storetest.Budget("A")).Committed; got != ledger.MaxCartBenefits {
		t.Errorf("the payment of revision 1 spent %d, want %d", got, ledger.MaxCartBenefits)
	}
}

func TestAuditFindsADamagedInlineHistory(t *testing.T) {
	t.Parallel()
	for _, ownKey := range []bool{false, true} {
		s := openShop(t, storetest.New(t))
		s.budget("A", 1, 100)
		s.must(hold("o", 1, from("A", 5)))

		carrier := s.rows("o")[0]
		row, err := schema.DecodeInlineOrder(&carrier)
		s.check(err)
		row.InlineHistory = row.InlineHistory[:4]
		carrier.InlineOrder = string(schema.EncodeOrderRow(row))
		if ownKey {
			s.Tamper(func(tx kv.Tx) { s.Keys.MoveOrderOut(tx, &carrier) })
		}
		s.store(carrier)

		s.refused(ledger.Corrupt, paidFor("o", 1))
		s.wantFinding("the history of order o")
	}
}

func (s *shop) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(storetest.Causes(err))
	}
}

func (s *shop) wantFinding(text string) {
	s.t.Helper()
	report, err := s.Auditor().Audit(s.t.Context(), nil)
	s.check(err)
	if got := storetest.Failures(report); !strings.Contains(got, text) {
		s.t.Errorf("the audit reports %q, want %q", got, text)
	}
}

// What a node remembers of its carts is only a hint, and a wrong one must not make a batch read in a loop.
func TestCartsChangeOnAnotherNode(t *testing.T) {
	atDistance(t, func(admin *shop) {
		s, shared := admin.sale()
		admin.budget("B", 1, 1000)
		other := openShop(admin.t, admin.OpenPeer(admin.Engine, store.Options{Writer: "n3"}))
		all := func(node *shop, command func(id string) ledger.Command) {
			var cmds []ledger.Command
			for i := range 60 {
				cmds = append(cmds, command(fmt.Sprint("o", i)))
			}
			node.mustAll(cmds)
		}

		all(s, func(id string) ledger.Command { return own(id, 1, shared) })
		all(other, func(id string) ledger.Command { return own(id, 2) })
		all(s, func(id string) ledger.Command { return own(id, 3, shared) })
		s.want("o7", "sale 5")

		all(other, func(id string) ledger.Command { return own(id, 4, from("B", 3)) })
		all(s, func(id string) ledger.Command { return paidFor(id, 4) })
		s.want("o7", "B 0+3")
	})
}

// A batch with many wallets writes one bundle, which the readers of every partition notice.
func TestOneBundleMovesAllHeads(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 1000)
	cart := []ledger.CartBenefit{from("A", 1)}
	for i := range ledger.MaxCartBenefits - 1 {
		s.wallet(fmt.Sprint("W", i), 100)
		cart = append(cart, card(fmt.Sprint("W", i), 1))
	}

	heads := func() [schema.Partitions]outbox.Head {
		all, err := s.Outbox.ReadHeads(t.Context(), db.Owned(t.Context()))
		if err != nil {
			t.Fatal(err)
		}
		return all.Partitions
	}

	before := heads()
	s.must(hold("o", 1, cart...))
	for p, head := range heads() {
		if head == before[p] {
			t.Errorf("the head of partition %d has not moved", p)
		}
	}
}

func (s *shop) mustAll(cmds []ledger.Command) {
	s.t.Helper()
	for _, r := range s.orders.DoAll(s.t.Context(), cmds) {
		if r.Err != nil {
			s.t.Fatal(r.Err)
		}
	}
}
