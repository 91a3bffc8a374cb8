package orders

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/payments"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// milestones returns the milestones that a filter selects.
func (s *shop) milestones(f event.Filter) (all []*event.Event) {
	s.t.Helper()
	f.Tenant = cmp.Or(f.Tenant, tenant)
	for partition := range uint64(schema.Partitions) {
		for page := (outbox.EventPage{Next: outbox.StartOfEvents(partition), More: true}); page.More; {
			var err error
			if page, err = s.Outbox.ReadEvents(s.t.Context(), page.Next, &f, outbox.MaxEventBlocks); err != nil {
				s.t.Fatal(err)
			}
			all = append(all, page.Events...)
		}
	}
	return slices.DeleteFunc(all, func(e *event.Event) bool { return e.Milestone == nil })
}

// wantEvents requires the milestones of an order and its payments, and that each survives its JSON encoding.
func (s *shop) wantEvents(id string, want ...string) {
	s.t.Helper()
	var got []string
	last := map[string]uint64{}
	for _, e := range s.milestones(event.Filter{Types: event.MilestoneTypes()}) {
		m := e.Milestone
		if m.Order != id {
			continue
		}
		raw, _ := e.MarshalJSON()
		parsed, err := event.Parse(raw)
		if err != nil || !reflect.DeepEqual(parsed.Milestone, m) || parsed.Sequence() <= last[parsed.Key()] {
			s.t.Fatalf("%s follows sequence %d, and is read as %+v, %v", raw, last[e.Key()], parsed, err)
		}
		last[e.Key()] = e.Sequence()
		kind := strings.TrimSuffix(strings.TrimPrefix(e.Type(), "coffer."), ".v1")
		got = append(got, fmt.Sprintf("%s %d %s: %s", kind, m.Revision, cmp.Or(m.Refund, m.Payment), amountsText(m.Benefits)))
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("order %s has the events\n%q, want\n%q", id, got, want)
	}
}

// wantEventsToAddUp requires that the milestones of orders without edits add up to what the budgets have spent.
func (s *shop) wantEventsToAddUp(budgets ...string) {
	s.t.Helper()
	signs := map[event.MilestoneKind]int64{event.OrderPaid: 1, event.OrderRefunded: -1, event.OrderRefundUndone: 1}
	spent := map[string]int64{}
	for _, e := range s.milestones(event.Filter{Types: []string{"coffer.order.*"}}) {
		for _, b := range e.Milestone.Benefits {
			spent[b.Budget.Key] += signs[e.Milestone.Kind] * b.Amount
		}
	}
	for _, key := range budgets {
		if b := s.Totals(storetest.Budget(key)); b.Committed-b.Reversed != spent[key] {
			s.t.Errorf("budget %s has %+v, but its events add up to %d", key, b, spent[key])
		}
	}
}

func TestOneEventPerChangeOfAnOrder(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	for _, c := range []ledger.Command{
		hold("o", 1, from("A", 10), from("B", 5)), whole(ledger.OpReleaseOrder, "o", 1), whole(ledger.OpReleaseOrder, "o", 2),
		hold("o", 3, from("A", 8)), whole(ledger.OpCommitOrder, "o", 3), paidBy("o", "p", 3),
		hold("o", 4, from("A", 9)), whole(ledger.OpReleaseOrder, "o", 4),
		hold("o", 5, from("A", 12)), paidBy("o", "p2", 5), paidBy("o", "twin", 5),
		undoOf("o", "early"), refundOf("o", "early", everything),
		hold("empty", 1), whole(ledger.OpCommitOrder, "empty", 1), refundOf("empty", "r", everything), undoOf("empty", "r"),
	} {
		s.must(c)
		s.must(c)
	}
	s.wantEvents("o", "order.released 1 : A 10, B 5", "order.paid 3 : A 8", "order.paid 5 p2: A 12")
	s.wantEvents("empty", "order.paid 1 : ", "order.refunded 1 r: ", "order.owed 1 : ", "order.refund_undone 1 r: ", "order.owed 1 : ")

	for _, f := range []event.Filter{{}, {Types: []string{"coffer.*"}}, {Tenant: "other", Types: event.MilestoneTypes()}} {
		if got := s.milestones(f); len(got) > 0 {
			t.Errorf("the filter %+v selects %s", f, got[0].Type())
		}
	}
	ofB := s.milestones(event.Filter{Types: event.MilestoneTypes(), Budgets: []ledger.BudgetID{storetest.Budget("B")}, Attributes: true})
	if len(ofB) != 1 || ofB[0].Order.Attributes["customer"] != "ann" {
		t.Errorf("the events of budget B are %+v", ofB)
	}
}

func TestOneEventPerDecidedPayment(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	s.must(hold("o", 1, from("A", 10)))
	for i, result := range []payment.Result{payment.ResultFailed, payment.ResultSucceeded} {
		r := payment.Request{Tenant: tenant, ID: fmt.Sprint("p", i), Order: "o", Revision: 1, Amount: 90, Currency: "BRL", Channel: "bank"}
		if _, err := s.Due.StartPayment(t.Context(), r.Normalize()); err != nil {
			t.Fatal(err)
		}
		for _, text := range []string{"first", "first", "second"} {
			report := payment.Report{Result: result, Source: payment.ByCaller, Text: text}
			if _, err := s.Due.ReportPayment(t.Context(), payments.Key{Tenant: tenant, ID: r.ID}, report); err != nil {
				t.Fatal(err)
			}
			s.must(ledger.ResumeOrder(tenant, "o"))
		}
	}
	s.wantEvents("o", "payment.failed 1 p0: ", "payment.succeeded 1 p1: ", "order.paid 1 p1: A 10")
}

func TestStatusOfAnUnpaidOrder(t *testing.T) {
	t.Parallel()
	s := newBasketShop(t)
	_, err := s.OrderSummary(t.Context(), tenant, "o")
	storetest.WantCode(t, ledger.ReservationNotFound, err)
	s.must(hold("o", 1, from("A", 10), from("B", 5)))
	s.refused(ledger.InsufficientBudget, hold("o", 7, from("A", 200_000)))
	if got := s.wantStatus("o", ledger.StateReserved); got.Order.Revision != 1 || got.Last != 7 || got.Changing {
		t.Errorf("the order is %+v", got)
	}
	s.expire("o", "B")
	s.wantStatus("o", ledger.StateExpired)
	s.must(whole(ledger.OpReleaseOrder, "o", 0))
	s.wantStatus("o", ledger.StateReleased)
}

// A consumer that books or ships on this event must not count a gift card that another order has taken.
func TestPaidEventListsOnlyWhatWasSpent(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.budget("A", 1, 100)
	s.wallet("gift", 50)
	s.must(hold("o", 1, from("A", 10), card("gift", 50)))
	s.must(hold("o", 2, from("A", 10)))
	s.must(hold("rival", 1, card("gift", 50)))
	s.must(paidBy("o", "p", 1))
	s.wantEvents("o", "order.paid 1 p: A 10, gift 0")
	s.wantEventsToAddUp("A", "gift")
}

// partitionsOf returns the partitions of the milestones of the orders with a prefix. Each order must have only one.
func (s *shop) partitionsOf(prefix string) map[uint64]bool {
	s.t.Helper()
	all, byOrder := map[uint64]bool{}, map[string]uint64{}
	for _, e := range s.milestones(event.Filter{Types: event.MilestoneTypes()}) {
		id := e.Milestone.Order
		if !strings.HasPrefix(id, prefix) {
			continue
		}

		if earlier, ok := byOrder[id]; ok {
			wantValue(s.t, "the partition of "+id, e.At.Partition, earlier)
		}
		all[e.At.Partition], byOrder[id] = true, e.At.Partition
	}
	return all
}

func (s *shop) failPayment(id string) {
	s.t.Helper()
	revision := s.must(ledger.ResumeOrder(tenant, id)).Order.Revision
	r := payment.Request{Tenant: tenant, ID: "failed-" + id, Order: id, Revision: revision, Amount: 90, Currency: "BRL", Channel: "bank"}
	_, err := s.Due.StartPayment(s.t.Context(), r.Normalize())
	s.check(err)

	report := payment.Report{Result: payment.ResultFailed, Source: payment.ByCaller}
	_, err = s.Due.ReportPayment(s.t.Context(), payments.Key{Tenant: tenant, ID: r.ID}, report)
	s.check(err)
}

// Store format 7 has funded A and B, and has held and released revision 1 of the orders old-0 to old-3.
func TestAnOrderKeepsThePartitionOfItsEvents(t *testing.T) {
	t.Parallel()
	s := openShop(t, storetest.OpenSaved(t, "testdata/released-format-7.gz"))

	each := func(prefix string, n int, steps ...func(id string)) {
		for i := range n {
			for _, step := range steps {
				step(fmt.Sprint(prefix, i))
			}
		}
	}
	begin := func(id string) {
		s.must(hold(id, 1, from("A", 10)))
		s.must(whole(ledger.OpReleaseOrder, id, 1))
	}
	changeBudget := func(id string) { s.must(hold(id, 2, from("B", 10))) }
	buyAndReturn := func(id string) {
		s.must(paidBy(id, "p-"+id, 2))
		s.must(refundOf(id, "r-"+id, everything))
	}

	each("old-", 4, changeBudget, s.failPayment, buyAndReturn)
	each("payment-first-", 4, s.failPayment, begin, changeBudget, buyAndReturn)
	each("new-", 4, begin, changeBudget, s.failPayment, buyAndReturn)
	each("new-cart-", 96, begin)

	wantValue(t, "partitions of old orders", len(s.partitionsOf("old-")), 1)
	wantValue(t, "partitions of orders that began with a payment", len(s.partitionsOf("payment-first-")), 1)
	wantValue(t, "partitions of new orders", len(s.partitionsOf("new-")), schema.Partitions)
	s.Audit()
}
