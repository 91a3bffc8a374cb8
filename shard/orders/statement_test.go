package orders

import (
	"fmt"
	"slices"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// sell pays the orders of [shop.sales], and returns their charges.
func (s *shop) sell(n int, channel string) []payment.Booking {
	s.budget("sale", 1, 100_000)

	commands, charges := s.sales(n, channel)
	for batch := range slices.Chunk(commands, 100) {
		for _, r := range s.orders.DoAll(s.t.Context(), batch) {
			s.check(r.Err)
		}
	}
	return charges
}

// sales returns the commands that pay n orders of 100, every other one without a benefit, and the charges that a statement
// has for them.
func (s *shop) sales(n int, channel string) (_ []ledger.Command, charges []payment.Booking) {
	var holds, commits []ledger.Command
	for i := range n {
		id, due := fmt.Sprint("o", i), int64(90)

		cart := hold(id, 1, from("sale", 10))
		cart.Order.Total, cart.Order.Currency = new(int64(100)), cart.Order.Benefits[0].Currency
		if i%2 == 1 {
			cart.Order.Benefits, due = nil, 100
		}

		commit := paying(id, due)
		commit.ID, commit.Order.Channel = "pay-"+id, channel

		holds, commits = append(holds, cart), append(commits, commit)
		charges = append(charges, payment.Booking{Payment: commit.ID, Amount: due, Currency: cart.Order.Currency, Day: payment.Day(s.Clock.Now())})
	}
	return slices.Concat(holds, commits), charges
}

// book returns how many of the bookings have the given standing.
func (s *shop) book(bookings []payment.Booking, standing payment.Standing) (n int) {
	changes, _, err := s.Due.BookOnOrders(s.t.Context(), storetest.Budget("").Tenant, "psp", bookings, false)
	s.check(err)

	for _, c := range changes {
		if c.Standing == standing {
			n++
		}
	}
	return n
}

// An import sends 200 rows a call, however long its statement is.
func TestRowsOfAStatementReadTogether(t *testing.T) {
	t.Parallel()
	base := storetest.New(t)
	far := testengine.Distant(t, base.Engine, 0)
	s := openShop(t, base.OpenPeer(far, store.Options{}))
	charges := s.sell(500, "psp")

	trips := func(bookings []payment.Booking, standing payment.Standing) int {
		return far.Measure(func() { wantValue(t, "bookings", s.book(bookings, standing), len(bookings)) }).Trips()
	}
	wantValue(t, "round trips of 200 charges", trips(charges[1:201], payment.Agrees), trips(charges[:1], payment.Agrees))

	unheard := slices.Clone(charges[:202])
	for i := range unheard {
		unheard[i].Payment, unheard[i].Order = "other", fmt.Sprint("o", i)
	}
	wantValue(t, "round trips of 200 new cases", trips(unheard[2:], payment.Contrary), trips(unheard[:2], payment.Contrary))

	day := charges[0].Day
	st := payment.Statement{Tenant: storetest.Budget("").Tenant, Channel: "psp", ID: "s", From: day.AddDate(0, 0, -1), To: day.AddDate(0, 1, 0)}
	s.check(s.Due.PutStatement(t.Context(), st))

	token := ""
	for page, want := range []int{200, 99, 0} { // the last call starts again
		missing, next, err := s.Due.MarkMissingCommits(t.Context(), &st, token)
		s.check(err)
		wantValue(t, fmt.Sprint("missing payments of call ", page), missing, want)
		token = next
	}
	s.Audit()
}

// Store format 6 has sold these orders, which fill several pages of the migration.
func TestStatementsFindThePaymentsOfFormat6(t *testing.T) {
	t.Parallel()
	s := openSoleNode(t, storetest.OpenSaved(t, "testdata/sales-format-6.gz"))
	_, charges := s.sales(1100, "")

	for batch := range slices.Chunk(charges, 200) {
		wantValue(t, "payments found", s.book(batch, payment.Agrees), len(batch))
	}
	s.Audit()
}
