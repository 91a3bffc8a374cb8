package blackbox

import (
	"context"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A commit with an unknown outcome neither loses a channel query nor counts a report twice.
func TestPaymentOfALostCommit(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.pays("p", "card")
	k := paymentKey("p")
	decide := func(what string, call func() (payment.Change, error)) payment.Change {
		t.Helper()
		b.NextCommits(embedded.FaultUnknownLanded)
		c, err := call()
		if err != nil || c.Replayed {
			t.Fatalf("%s: %+v, %v", what, c, storetest.Causes(err))
		}
		return c
	}
	b.Clock.Advance(30 * time.Second)
	if c := decide("a look", func() (payment.Change, error) { return b.Due.CheckPayment(t.Context(), k) }); len(c.Questions) != 1 {
		t.Errorf("%d questions", len(c.Questions))
	}
	c := decide("a report", func() (payment.Change, error) {
		return b.Due.ReportPayment(t.Context(), k, payment.Report{Result: payment.ResultSucceeded, Source: payment.ByCaller})
	})
	if r := c.Payment.Reports[len(c.Payment.Reports)-1]; c.Standing != payment.Applied || r.Count != 1 {
		t.Errorf("%s, %+v", c.Standing, r)
	}
	decide("a refund", func() (payment.Change, error) {
		return b.Due.RefundPayment(t.Context(), k, payment.Return{ID: "r", Amount: 5})
	})
	b.OnCommit(nil)
	b.Audit()
}

// An open case shows its current amount.
func TestCaseFollowsTheMoney(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.pays("p", "card", payment.ResultSucceeded)
	book := func(n uint32) {
		t.Helper()
		k := payment.Booking{Payment: "p", Amount: 10000, Currency: "BRL", Day: payment.Day(b.Clock.Now()), Occurrence: n}
		_, rejections, err := b.Due.BookPayments(context.Background(), "t1", "acme", []payment.Booking{k})
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		if rejections[0] != nil {
			t.Fatal(rejections[0])
		}
	}
	book(1)
	for n := uint32(2); n < 4; n++ {
		book(n)
		all, _, err := b.Cases.List(t.Context(), cases.Query{Tenant: "t1"}, db.Page{})
		if err != nil || len(all) != 1 || all[0].Amount != int64(n-1)*10000 {
			t.Errorf("after %d bookings: %+v, %v", n, all, storetest.Causes(err))
		}
	}
	b.Audit()
}

// An order's history describes its payments, even if it has no reservation.
func TestStoryOfPayments(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.pays("p", "card", payment.ResultUnknown, payment.ResultFailed)
	k := paymentKey("p")
	say := func(r payment.Report) {
		t.Helper()
		b.Clock.Advance(time.Second)
		if _, err := b.Due.ReportPayment(t.Context(), k, r); err != nil {
			t.Fatal(storetest.Causes(err))
		}
	}
	say(payment.Report{Result: payment.ResultSucceeded, Source: payment.ByQuery, Ref: "ch-1"})
	say(payment.Report{Result: payment.ResultSucceeded, Source: payment.ByPerson, Text: "seen in the bank"})
	b.Clock.Advance(time.Second)
	if _, err := b.Due.RefundPayment(t.Context(), k, payment.Return{ID: "r", Amount: 3000}); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	b.Clock.Advance(time.Second)
	if _, err := b.Due.RefundPayment(t.Context(), k, payment.Return{ID: "d", Amount: 2000, Taken: true}); err != nil {
		t.Fatal(storetest.Causes(err))
	}
	ex, err := b.Explain(t.Context(), "t1", "o", "")
	if err != nil {
		t.Fatal(storetest.Causes(err))
	}
	want := []string{
		"payment p of 100.00 BRL was sent to acme, for part card of 4",
		"payment p has an unknown outcome, reported by the caller (TIMEOUT)",
		"payment p failed, reported by the caller (TIMEOUT)",
		"payment p succeeded, according to a channel query (ch-1); not applied: it contradicts the known state",
		`case PAID_AFTER_ALL/p was opened: channel "acme" reported at 2026-03-01 12:00:03 UTC that it succeeded, but it was FAILED`,
		"payment p succeeded, settled manually (seen in the bank)",
		"case PAID_AFTER_ALL/p was closed: seen in the bank",
		"refund r of 30.00 BRL was sent to acme, for payment p",
		"acme charged back 20.00 BRL of payment p (d)",
	}
	for i, e := range ex.Timeline {
		about := "payment p"
		if strings.HasPrefix(e.Text, "case") {
			about = "case PAID_AFTER_ALL/p"
		}
		if i >= len(want) || e.Text != want[i] || e.About+" "+e.AboutID != about {
			t.Errorf("%d: %s %s: %s", i, e.About, e.AboutID, e.Text)
		}
	}
	if len(ex.Timeline) != len(want) {
		t.Errorf("%d events, want %d", len(ex.Timeline), len(want))
	}
}

// Payment gauges track the payments and can be recounted.
func TestPaymentGauges(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.pays("old", "a", payment.ResultUnknown)
	b.Clock.Advance(time.Hour)
	b.pays("new", "b", payment.ResultUnknown)
	b.pays("done", "c", payment.ResultUnknown, payment.ResultSucceeded, payment.ResultFailed)
	check := func() {
		t.Helper()
		g, err := b.Due.PaymentGauges(t.Context())
		if err != nil || !g.OldestUnknown.Equal(storetest.Start) {
			t.Errorf("%+v, %v", g, storetest.Causes(err))
		}
		got := map[payment.State]int64{}
		for _, c := range g.Counts {
			got[c.Status] += c.Count
		}
		if want := map[payment.State]int64{payment.Processing: 0, payment.Unknown: 2, payment.Succeeded: 1}; !maps.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	}
	check()
	b.Set(schema.PaymentCounter.Key(b.Keys, &payment.Payment{Request: payment.Request{Tenant: "t1", Channel: "acme"}, Transfer: payment.Transfer{State: payment.Unknown}}), schema.Plus(9))
	if n, err := b.Auditor().Recount(t.Context(), nil); err != nil || n.Wrong != 1 {
		t.Errorf("%+v, %v", n, storetest.Causes(err))
	}
	check()
	b.Audit()
}

// A full refund without lines creates no fact. It must still make the order due, in case the node dies before it
// settles the order.
func TestFullRefundReopensThePaymentsException(t *testing.T) {
	t.Parallel()
	b, ctx := newBench(t), t.Context()
	if _, err := b.Due.StartPayment(ctx, payment.Request{Tenant: "t1", ID: "p", Order: "o", Amount: 10000, Currency: "BRL", Channel: "acme"}.Normalize()); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Due.ReportPayment(ctx, paymentKey("p"), payment.Report{Result: payment.ResultSucceeded, Source: payment.ByCaller}); err != nil {
		t.Fatal(err)
	}
	inState := func(state fact.State) []fact.Row {
		t.Helper()
		all, _, err := b.Due.Facts(ctx, "t1", state, db.Page{})
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	success := inState(fact.Pending)[0]
	verdict := fact.Verdict{ID: success.ID, Version: success.Version, State: fact.Exception, Reason: "paid after the release"}
	if _, err := b.Due.MarkFacts(ctx, success.Order, []fact.Verdict{verdict}, fact.DefaultSchedule()); err != nil {
		t.Fatal(err)
	}
	for i, id := range []string{"first half", "second half"} {
		if _, err := b.Due.RefundPayment(ctx, paymentKey("p"), payment.Return{ID: id, Amount: 5000}); err != nil {
			t.Fatal(err)
		}
		if _, err := b.Due.ReportPayment(ctx, paymentKey("p"), payment.Report{Refund: id, Result: payment.ResultSucceeded, Source: payment.ByCaller}); err != nil {
			t.Fatal(err)
		}
		if pending, exceptions := inState(fact.Pending), inState(fact.Exception); len(pending) != i || len(exceptions) != 1-i {
			t.Errorf("after the %s: pending %+v, exceptions %+v", id, pending, exceptions)
		}
	}
	b.Audit()
}
