package order

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// shoes returns revision 1 of a HoldCart for 100, with a coupon of 10 and a gift card of 50.
func shoes() revision.Revision {
	return revision.Revision{
		Number: 1, FromCart: true, Price: &account.Price{Total: 100, Currency: "BRL"},
		Costs:  []revision.Cost{{Benefit: "card", Attempt: 1, Amount: 50}, {Benefit: "coupon", Attempt: 1, Amount: 10}},
		Basket: &revision.Basket{Table: basket.Table{Lines: []basket.Line{{ID: "shoes", Quantity: 1, Shares: []int64{40, 50, 10}}}}},
	}
}

func TestKeepsRevision(t *testing.T) {
	// Each case changes one thing in a reload of the same cart.
	type reload struct {
		order         *Order
		request       *ledger.OrderCommand
		current, next *revision.Revision
	}

	for _, c := range []struct {
		name   string
		change func(reload)
		want   bool
	}{
		{"a reload", func(reload) {}, true},
		{"no lines in either", func(r reload) { r.current.Basket, r.next.Basket = nil, nil }, true},
		{"a purchase of an earlier revision", func(r reload) { withPayment(r.order, revision.Payment{Bought: true}) }, true},

		{"a HoldOrder", func(r reload) { r.request.FromCart = false }, false},
		{"a resent cart", func(r reload) { r.request.Revision = 2 }, false},
		{"a first revision", func(r reload) { r.order.History.Revisions = nil }, false},
		{"a revision of HoldOrder", func(r reload) { r.current.FromCart = false }, false},
		{"a released revision", func(r reload) { r.current.End = revision.Released }, false},
		{"a revision that was bought", func(r reload) { withPayment(r.order, purchase) }, false},

		{"another total", func(r reload) { r.next.Price.Total++ }, false},
		{"another currency", func(r reload) { r.next.Price.Currency = "USD" }, false},
		{"another benefit", func(r reload) { r.next.Costs[1].Benefit = "voucher" }, false},
		{"another attempt", func(r reload) { r.next.Costs[1].Attempt++ }, false},
		{"another amount", func(r reload) { r.next.Costs[1].Amount-- }, false},
		{"a benefit less", func(r reload) { r.next.Costs = r.next.Costs[:1] }, false},
		{"other shares", func(r reload) { r.next.Basket.Lines[0].Shares = []int64{40, 51, 9} }, false},
		{"the first lines", func(r reload) { r.current.Basket = nil }, false},
		{"no more lines", func(r reload) { r.next.Basket = nil }, false},
	} {
		o := withRevision(newOrder(), shoes())
		r := reload{o, &ledger.OrderCommand{FromCart: true}, &o.History.Revisions[0], new(shoes())}
		c.change(r)

		o.Pending = &Change{Command: ledger.Command{Order: r.request}}
		expect(t, c.name, pendingCart(o).keepsRevision(r.next), c.want)
	}
}

func TestResendsKnownCart(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(*ledger.Command, *revision.Revision)
		want   bool
	}{
		{"the same cart", func(*ledger.Command, *revision.Revision) {}, true},
		{"a call that is not resent", func(c *ledger.Command, _ *revision.Revision) { c.By.Resent = false }, false},
		{"a call without the mark", func(c *ledger.Command, _ *revision.Revision) { c.Order.FromCart = false }, false},
		{"a revision without the mark", func(_ *ledger.Command, r *revision.Revision) { r.FromCart = false }, false},
		{"a lost revision", func(c *ledger.Command, _ *revision.Revision) { c.Order.Revision++ }, false},
		{"another total", func(_ *ledger.Command, r *revision.Revision) { r.Price.Total++ }, false},
		{"a benefit less", func(c *ledger.Command, _ *revision.Revision) { c.Order.Benefits = c.Order.Benefits[:1] }, false},
		{"another benefit", func(c *ledger.Command, _ *revision.Revision) { c.Order.Benefits[1].Key = "wallet" }, false},
		{"a larger amount", func(c *ledger.Command, _ *revision.Revision) { c.Order.Benefits[1].Amount++ }, false},
		{"a smaller amount", func(c *ledger.Command, _ *revision.Revision) { c.Order.Benefits[1].Amount-- }, false},
	} {
		o := withRevision(newOrder(), shoes())
		command := &ledger.Command{By: ledger.Caller{Resent: true}, Order: &ledger.OrderCommand{
			Revision: 1, FromCart: true, Total: new(int64(100)), Benefits: []ledger.CartBenefit{{Key: "coupon", Amount: 10}, {Key: "card", Amount: 50}},
		}}
		c.change(command, &o.History.Revisions[0])

		expect(t, c.name, resendsKnownCart(call{Order: o, command: command}), c.want)
	}
}

func TestCheckCartCommit(t *testing.T) {
	ofCart := withRevision(newOrder(), shoes())
	edited := withRevision(withRevision(newOrder(), shoes()), revision.Revision{Number: 2})
	nothing, oneCent := new(int64(0)), new(int64(1))

	for _, c := range []struct {
		name    string
		order   *Order
		op      ledger.Op
		request ledger.OrderCommand
		// lacks is the field that the rejection names, if there is one.
		lacks string
	}{
		{"a full report", ofCart, ledger.OpCommitOrder, ledger.OrderCommand{Revision: 1, Amount: oneCent, Paid: true}, ""},
		{"no revision", ofCart, ledger.OpCommitOrder, ledger.OrderCommand{Amount: oneCent, Paid: true}, "revision"},
		{"no amount", ofCart, ledger.OpCommitOrder, ledger.OrderCommand{Revision: 1, Paid: true}, "amount_minor"},
		{"one cent that is not paid", ofCart, ledger.OpCommitOrder, ledger.OrderCommand{Revision: 1, Amount: oneCent}, "paid"},
		{"nothing to pay", ofCart, ledger.OpCommitOrder, ledger.OrderCommand{Revision: 1, Amount: nothing}, ""},
		{"a release", ofCart, ledger.OpReleaseOrder, ledger.OrderCommand{}, ""},
		{"an order without a revision", newOrder(), ledger.OpCommitOrder, ledger.OrderCommand{}, ""},
		{"a later revision of HoldOrder", edited, ledger.OpCommitOrder, ledger.OrderCommand{}, ""},
	} {
		var lacks string
		if r := checkCartCommit(call{Order: c.order, command: &ledger.Command{Op: c.op, Order: &c.request}}); r != nil {
			lacks = r.Field
		}
		expect(t, "the field that is missing in "+c.name, lacks, c.lacks)
	}
}
