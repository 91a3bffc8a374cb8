package payment

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// books applies statement bookings to a payment. Negative amounts are debits.
func (b *fixture) books(id string, amounts ...int64) *Payment {
	b.Helper()
	b.Now = b.Now.Add(time.Second)
	for _, a := range amounts {
		b.n++
		k := Booking{Payment: id, Amount: max(a, -a), Back: a < 0, Currency: "BRL", Day: Day(t0), Occurrence: b.n}
		b.keep(b.Booking(b.Find(id), "acme", k))
	}
	return b.Find(id)
}

// The result does not depend on the order of a payment's bookings.
func TestBookingsInAnyOrder(t *testing.T) {
	for _, tc := range []struct {
		before         State
		takeLate       bool
		bookings       []int64
		state          State
		rest           int64
		cases, comment string
	}{
		{Unknown, false, []int64{10000}, Succeeded, 10000, "", "it was paid"},
		{Unknown, false, []int64{10000, -3000}, Succeeded, 7000, "", "and refunded in part"},
		{Unknown, false, []int64{10000, -10000}, Revoked, 0, "", "and taken back"},
		{Unknown, false, []int64{10000, 10000}, Succeeded, 10000, "BOOKED_TWICE/p 10000", "charged twice"},
		{Unknown, false, []int64{10000, 10000, -10000}, Succeeded, 10000, "", "charged twice, and one of them was given back"},
		{Unknown, false, []int64{10000, -3000, 3000}, Succeeded, 10000, "", "a dispute that was won"},
		{Unknown, false, []int64{10000, -3000, 3000, -3000}, Succeeded, 7000, "", "and lost after all"},
		{Unknown, false, []int64{42956}, Unknown, 0, "AMOUNT_DIFFERS/p 42956", "another amount"},
		{Unknown, false, []int64{42956, -42956}, Unknown, 0, "", "which went back"},
		{Unknown, false, []int64{-3000}, Unknown, 0, "OVER_REFUNDED/p 3000", "a refund of what never came"},
		{Succeeded, false, []int64{10000, 2000}, Succeeded, 10000, "AMOUNT_DIFFERS/p 2000", "more than was due"},
		{Succeeded, false, []int64{-3000, -3000}, Succeeded, 4000, "", "two refunds of one amount"},
		{Failed, false, []int64{10000}, Failed, 0, "PAID_AFTER_ALL/p 10000", "paid after all"},
		{Failed, false, []int64{10000, -10000}, Failed, 0, "", "and given back"},
		{Failed, true, []int64{10000, -10000}, Revoked, 0, "", "and given back, where late successes count"},
		{Failed, true, []int64{10000, -3000}, Succeeded, 7000, "", "and refunded in part"},
	} {
		permute(tc.bookings, func(order []int64) {
			b := newFixture(t)
			b.Channel.TakeLate = tc.takeLate
			b.start(request("p"))
			b.says("p", map[State]Result{Unknown: ResultUnknown, Succeeded: ResultSucceeded, Failed: ResultFailed}[tc.before])
			p := b.books("p", order...)
			var cases []string
			for _, c := range Cases(b.All) {
				cases = append(cases, fmt.Sprint(c.ID(), " ", c.Amount))
			}
			if p.Status() != tc.state || p.Unrefunded() != tc.rest || strings.Join(cases, ", ") != tc.cases {
				t.Errorf("%s: %s, and then %v: %s with %d left, cases %q", tc.comment, tc.before, order, p.Status(), p.Unrefunded(), cases)
			}
		})
	}
}

// permute calls visit with each permutation of all.
func permute(all []int64, visit func([]int64)) {
	var next func(rest, chosen []int64)
	next = func(rest, chosen []int64) {
		if len(rest) == 0 {
			visit(chosen)
		}
		for i := range rest {
			next(slices.Delete(slices.Clone(rest), i, i+1), append(slices.Clone(chosen), rest[i]))
		}
	}
	next(all, nil)
}

// A debit matches the most likely refund, and never a refund known to have failed while another is open.
func TestBookingOfARefund(t *testing.T) {
	b := newFixture(t)
	b.start(request("p"))
	b.says("p", ResultSucceeded)
	b.gives("p", Return{ID: "failed", Amount: 3000})
	b.says("p", ResultFailed, about("failed"))
	b.gives("p", Return{ID: "lost", Amount: 3000})
	b.says("p", ResultUnknown, about("lost"))
	if p := b.books("p", -3000); p.refund("lost").State != Succeeded || p.refund("failed").State != Failed || p.Unrefunded() != 7000 {
		t.Errorf("%+v", p.Refunds)
	}
	b.says("p", ResultFailed, about("lost")) // days later the bank returns it, as the next statement shows
	if p := b.books("p", 3000); p.Unrefunded() != 10000 || p.Status() != Succeeded {
		t.Errorf("%s with %d left: %+v", p.Status(), p.Unrefunded(), p.Refunds)
	}
	b.has()
}

// A booking in another currency opens a case. The payment is neither booked nor missing.
func TestOtherCurrency(t *testing.T) {
	b := newFixture(t)
	b.Channel.Statements = true
	b.start(request("p"))
	k := Booking{Payment: "p", Amount: 10000, Currency: "EUR", Day: Day(t0)}
	b.keep(b.Booking(b.Find("p"), "acme", k))
	b.has("AMOUNT_DIFFERS/p")
	if c := b.Missing(b.Find("p")); !c.Replayed || b.Find("p").State != Processing {
		t.Errorf("%+v", c)
	}
}

// Absence from statements counts only for a channel that sends them, and only for unrefunded money.
func TestMissingThere(t *testing.T) {
	b := newFixture(t)
	b.start(request("lost"))
	b.says("lost", ResultUnknown)
	if c := b.Missing(b.Find("lost")); !c.Replayed {
		t.Errorf("it is %s", c.Payment.State)
	}
	b.Channel.Statements = true
	if p := b.keep(b.Missing(b.Find("lost")), nil); p.State != Failed {
		t.Errorf("it is %s", p.State)
	}
	b.start(request("paid"))
	b.says("paid", ResultSucceeded)
	b.keep(b.Missing(b.Find("paid")), nil)
	b.has("MISSING_THERE/paid")
	b.gives("paid", Return{ID: "r"})
	b.says("paid", ResultSucceeded, about("r"))
	b.has()
}
