package order

import (
	"fmt"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// expect compares two values as they print.
func expect(t *testing.T, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func minute(n int) time.Time { return time.Date(2030, 1, 1, 0, n, 0, 0, time.UTC) }

var now = minute(30)

func customer(name string) []ledger.Attribute {
	return []ledger.Attribute{{Name: ledger.CustomerAttribute, Value: name}}
}

// newOrder returns an order with a benefit for each attempt. Their keys are a, b and so on.
func newOrder(attempts ...ledger.Attempt) *Order {
	o := &Order{Now: now, History: &revision.History{}}
	for i, a := range attempts {
		a.Number = 1
		o.Benefits = append(o.Benefits, &ledger.Reservation{Key: ledger.OrderKey{Benefit: string(rune('a' + i))}, Attempts: []ledger.Attempt{a}})
	}
	return o
}

// withRevision makes r the current revision.
func withRevision(o *Order, r revision.Revision) *Order {
	o.History.Revisions = append(o.History.Revisions, r)
	o.History.Accepted = r.Number
	return o
}

func withPayment(o *Order, p revision.Payment) *Order {
	o.History.Payments = append(o.History.Payments, p)
	return o
}

func heldAt(created int, attributes []ledger.Attribute) ledger.Attempt {
	return ledger.Attempt{State: ledger.StateReserved, Created: minute(created), Attributes: attributes}
}

func spentAt(spent int, attributes []ledger.Attribute) ledger.Attempt {
	return ledger.Attempt{
		State: ledger.StateCommitted, CommitSeq: 2, Created: minute(0), Attributes: attributes,
		Receipts: []ledger.Receipt{receipt(ledger.OpReserve, 1, 0), receipt(ledger.OpCommit, 2, spent)},
	}
}

func receipt(op ledger.Op, seq uint64, at int) ledger.Receipt {
	return ledger.Receipt{Op: op, Outcome: ledger.Outcome{Seq: seq, At: minute(at)}}
}

var (
	oneCost  = []revision.Cost{{Benefit: "a", Attempt: 1, Amount: 10}}
	purchase = revision.Payment{ID: "p", Revision: 1, Outcome: revision.Succeeded, Bought: true}
)

func TestKeepAttributes(t *testing.T) {
	ann, bob, store := customer("ann"), customer("bob"), []ledger.Attribute{{Name: "store", Value: "rio"}}

	for _, c := range []struct {
		name           string
		stored, stated []ledger.Attribute
		costs          []revision.Cost
		paid           bool
		replaces       bool
	}{
		{name: "a cart without a benefit", stated: ann, replaces: true},
		{name: "a cart with a benefit", stated: ann, costs: oneCost},
		{name: "a benefit after the row has had attributes", stored: ann, stated: bob, costs: oneCost, replaces: true},
		{name: "the same attributes", stored: ann, stated: ann},
		{name: "no attributes", stored: ann},
		{name: "a cart without a customer", stored: ann, stated: store, replaces: true},
		{name: "an edit without a customer", stored: ann, stated: store, paid: true},
		{name: "an edit with another customer", stored: ann, stated: bob, paid: true, replaces: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := newOrder()
			o.Attributes, o.Named = c.stored, minute(1)
			o.Pending = &Change{Command: ledger.Command{Attributes: c.stated}}
			if c.paid {
				withPayment(o, purchase)
			}

			keepAttributes(o, &revision.Revision{Costs: c.costs})

			want, named := c.stored, minute(1)
			if c.replaces {
				want, named = c.stated, now
			}
			expect(t, "the attributes", o.Attributes, want)
			expect(t, "their time", o.Named, named)
		})
	}
}

func TestCurrentAttributes(t *testing.T) {
	ann, bob, cy := customer("ann"), customer("bob"), customer("cy")
	inRow := newOrder(spentAt(5, bob))
	inRow.Attributes = ann

	for _, c := range []struct {
		name  string
		order *Order
		want  []ledger.Attribute
	}{
		{"none", newOrder(), nil},
		{"the row before a paid benefit", inRow, ann},
		{"a paid benefit before a later hold", newOrder(heldAt(9, ann), spentAt(5, bob), heldAt(9, cy)), bob},
		{"a paid benefit that has none", newOrder(spentAt(5, nil), heldAt(1, ann)), ann},
		{"the latest hold", newOrder(heldAt(1, ann), heldAt(3, bob), heldAt(2, cy)), bob},
		{"the last of equally old holds", newOrder(heldAt(1, ann), heldAt(1, bob)), bob},
		{"the latest hold that has any", newOrder(heldAt(1, ann), heldAt(2, nil)), ann},
	} {
		expect(t, c.name, c.order.CurrentAttributes(), c.want)
	}
}

func TestStamp(t *testing.T) {
	var never time.Time
	plain := func() *Order { return withRevision(newOrder(), revision.Revision{Number: 1}) }

	paidBefore := withPayment(plain(), purchase)
	paidBefore.Paid = minute(2)

	for _, c := range []struct {
		name       string
		order      *Order
		paid, idle time.Time
	}{
		{"no accepted revision", newOrder(), never, now},
		{"a cart without a benefit", plain(), never, now},
		{"a cart with a benefit", withRevision(newOrder(heldAt(1, nil)), revision.Revision{Number: 1, Costs: oneCost}), never, never},
		{"a cart that has dropped its benefit", withRevision(newOrder(heldAt(1, nil)), revision.Revision{Number: 2}), never, now},
		{"a payment in flight", withPayment(plain(), revision.Payment{ID: "p"}), never, now},
		{"a purchase", withPayment(plain(), purchase), now, never},
		{"a payment that has bought nothing", withPayment(plain(), revision.Payment{ID: "p", Outcome: revision.Succeeded}), now, never},
		{"an earlier purchase", paidBefore, minute(2), never},
		{"benefits that were spent in format 7", newOrder(spentAt(7, nil), spentAt(5, nil), spentAt(6, nil), heldAt(1, nil)), minute(5), never},
	} {
		c.order.Idle = minute(1)
		c.order.Stamp()

		expect(t, "Paid of "+c.name, c.order.Paid, c.paid)
		expect(t, "Idle of "+c.name, c.order.Idle, c.idle)
	}
}

func TestFirstSpent(t *testing.T) {
	for _, c := range []struct {
		name     string
		receipts []ledger.Receipt
		want     int
	}{
		{"the first of two commits", []ledger.Receipt{receipt(ledger.OpReserve, 1, 2), receipt(ledger.OpCommit, 2, 3), receipt(ledger.OpCommit, 3, 4)}, 3},
		{"a reclaim after a commit without an entry", []ledger.Receipt{receipt(ledger.OpCommit, 0, 2), receipt(ledger.OpReclaim, 1, 3)}, 3},
		{"no receipt", nil, 1},
	} {
		expect(t, c.name, firstSpent(&ledger.Attempt{Created: minute(1), Receipts: c.receipts}), minute(c.want))
	}
}

func TestPaidWithoutBenefit(t *testing.T) {
	archived := withPayment(newOrder(), purchase)
	archived.Benefits = []*ledger.Reservation{{Archive: 1}}

	expect(t, "an unpaid cart", newOrder().PaidWithoutBenefit(), false)
	expect(t, "a purchase", withPayment(newOrder(), purchase).PaidWithoutBenefit(), true)
	expect(t, "one that only held a benefit", withPayment(newOrder(heldAt(1, nil)), purchase).PaidWithoutBenefit(), true)
	expect(t, "one that spent a benefit", withPayment(newOrder(heldAt(1, nil), spentAt(1, nil)), purchase).PaidWithoutBenefit(), false)
	expect(t, "one with an archived benefit", archived.PaidWithoutBenefit(), false)
}

func TestSaleToRecord(t *testing.T) {
	spring, vip := ledger.BudgetID{Funder: "acme", Key: "SPRING"}, ledger.BudgetID{Funder: "acme", Key: "VIP"}
	namesake := ledger.BudgetID{Funder: "globex", Key: "SPRING"}
	of := func(campaign ledger.BudgetID, a ledger.Attempt) ledger.Attempt {
		a.Leg.Bucket.Budget = campaign
		return a
	}

	stepsOf := func(budgets ...ledger.BudgetID) (steps []ledger.Command) {
		for _, id := range budgets {
			steps = append(steps, ledger.Command{Budget: id, Step: &ledger.Step{}})
		}
		return steps
	}

	// The commit has started at minute 20, and spends this hold.
	hold := of(spring, heldAt(1, nil))

	counted := of(spring, spentAt(20, nil))
	counted.Receipts[1].Sale = &ledger.OrderTotal{Amount: 70}

	credit := hold
	credit.Charge = &lots.Charge{}

	for _, c := range []struct {
		name    string
		order   *Order
		earlier []ledger.Command
		noTotal bool
		counts  bool
	}{
		{name: "the first discount", order: newOrder(hold), counts: true},
		{name: "no total", order: newOrder(hold), noTotal: true},
		{name: "a wallet", order: newOrder(credit)},
		{name: "after a step of the campaign", order: newOrder(hold), earlier: stepsOf(vip, spring)},
		{name: "after a step of another", order: newOrder(hold), earlier: stepsOf(vip), counts: true},
		{name: "after a step of a namesake", order: newOrder(hold), earlier: stepsOf(namesake), counts: true},
		{name: "a namesake was spent before", order: newOrder(hold, of(namesake, spentAt(19, nil))), counts: true},
		{name: "the campaign was spent before", order: newOrder(hold, of(spring, spentAt(19, nil)))},
		{name: "another was spent before", order: newOrder(hold, of(vip, spentAt(19, nil))), counts: true},
		{name: "this commit has counted it", order: newOrder(hold, counted)},
		{name: "this commit has spent it without counting", order: newOrder(hold, of(spring, spentAt(20, nil))), counts: true},
	} {
		c.order.Pending = &Change{Started: minute(20), Command: ledger.Command{Order: &ledger.OrderCommand{}}}
		r := &revision.Revision{Price: &account.Price{Total: 100, Due: 90, Refunded: 5, Currency: "BRL"}}
		if c.noTotal {
			r.Price = nil
		}

		var want *ledger.OrderTotal
		if c.counts {
			want = &ledger.OrderTotal{Amount: 100, Currency: "BRL"}
		}
		expect(t, c.name, saleToRecord(c.order, r, &oneCost[0], c.earlier), want)
	}
}

func TestUndoKeepsTheCallOfItsRefund(t *testing.T) {
	made := revision.Act{At: minute(5), By: "ana", Correlation: "reason:made"}
	r := &revision.Refund{At: made.At, By: made.By, Correlation: made.Correlation}

	var f refundIntake
	f.Order = newOrder()
	f.attributeUndo(r, &ledger.Command{By: ledger.Caller{Person: "ben"}, Correlation: "reason:undone"})

	expect(t, "the refund", r.Made, &made)
	expect(t, "the undo", r.LastAct(), revision.Act{At: now, By: "ben", Correlation: "reason:undone"})
}
