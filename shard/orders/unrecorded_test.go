package orders

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// interrupted is a command that a node of store format 3 has left pending. Each order had 10 of A and 20 of B as its first
// revision, and the number in its ID is that of the transactions that have run.
type interrupted struct {
	command ledger.Command
	// holdings is what the order has once the command is complete, and paid what it has after a further commit.
	holdings, paid string
}

func interruptedInFormat3() []interrupted {
	const first, firstPaid, second, secondPaid = "A 10, B 20", "A 0+10, B 0+20", "A 30, C 5", "A 0+30, C 0+5"
	accepted := []ledger.CartBenefit{from("A", 30), from("C", 5)}
	refused := []ledger.CartBenefit{from("A", 30), from("C", 5), from("empty", 2)}

	moved := hold("moved-1", 2, accepted...)
	moved.Attributes = []ledger.Attribute{{Name: "customer", Value: "bob"}}

	return []interrupted{
		{whole(ledger.OpCommitOrder, "expired-1", 1), firstPaid, firstPaid}, // the hold of A had expired
		{whole(ledger.OpCommitOrder, "commit-1", 1), firstPaid, firstPaid},
		{hold("accepted-1", 2, accepted...), second, secondPaid},
		{hold("accepted-2", 2, accepted...), second, secondPaid},
		{hold("refused-1", 2, refused...), first, firstPaid},
		{hold("refused-3", 2, refused...), first, firstPaid},
		{hold("refused-4", 2, refused...), first, firstPaid},
		{moved, second, secondPaid},
	}
}

func TestChangesFromBeforeHistoriesAreCompleted(t *testing.T) {
	t.Parallel()
	all := interruptedInFormat3()

	for name, complete := range map[string]func(*shop){
		"repeat": func(s *shop) {
			for _, c := range all {
				s.do(c.command)
			}
		},
		"scanner": func(s *shop) {
			s.Clock.Advance(order.ResumeAfter + time.Second)
			completed, err := s.orders.Due(s.t.Context(), tenant, 100)
			s.check(err)
			wantValue(s.t, "completed changes", completed, len(all))
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := openShop(t, storetest.OpenSaved(t, "testdata/pending-format-3.gz"))
			complete(s)

			// Any changed attribute has replaced a hold, even if no limit reads it.
			wantValue(t, "attempts of a moved hold", len(s.rows("moved-1")[0].Attempts), 2)

			for _, c := range all {
				id := c.command.Key.Order
				s.want(id, c.holdings)
				s.must(whole(ledger.OpCommitOrder, id, 0))
				s.want(id, c.paid)
			}
			s.Audit()
		})
	}
}
