package blackbox

import (
	"fmt"
	"time"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// drillCart is an order that is paid from the budgets C and D and the wallet W.
type drillCart struct {
	id    string
	calls []drillCall // those not yet made
	// spends is what the order takes from each budget in the end.
	spends map[string]int64
}

// drillCarts tracks the drill's carts.
type drillCarts struct {
	// spent adds up the finished carts, by budget. The drill's mu guards it.
	spent map[string]int64
	// soon and late hold the carts that wait for their last call: until the next stage, or until the format is raised.
	soon, late []*drillCart
}

const cartScripts = 5

// newCart returns a cart that follows one of the scripts.
func (d *drill) newCart(script int) *drillCart {
	id := fmt.Sprint("c", d.next.Add(1))
	first := drillHold(id, 1,
		&cofferv1.CartBenefit{BenefitKey: "coupon", Budget: "C", AmountMinor: 100},
		&cofferv1.CartBenefit{BenefitKey: "credit", Wallet: "W", AmountMinor: 50})
	second := drillHold(id, 2, // lowers, raises and adds a benefit, which takes every phase
		&cofferv1.CartBenefit{BenefitKey: "coupon", Budget: "C", AmountMinor: 60},
		&cofferv1.CartBenefit{BenefitKey: "credit", Wallet: "W", AmountMinor: 70},
		&cofferv1.CartBenefit{BenefitKey: "shipping", Budget: "D", AmountMinor: 30})
	spendsSecond := map[string]int64{"C": 60, "W": 70, "D": 30}
	start := drillStart(id, 1)
	succeed := drillReport(id, "", cofferv1.PaymentResult_PAYMENT_RESULT_SUCCEEDED)
	switch script % cartScripts {
	case 0:
		unknown := drillReport(id, "", cofferv1.PaymentResult_PAYMENT_RESULT_UNKNOWN)
		return &drillCart{id, []drillCall{first, second, drillStart(id, 2), unknown, succeed}, spendsSecond}
	case 1:
		return &drillCart{id, []drillCall{first, start, drillReport(id, "", cofferv1.PaymentResult_PAYMENT_RESULT_FAILED)}, nil}
	case 2:
		commit := drillRequest((*client.Client).CommitOrder, &cofferv1.CommitOrderRequest{OrderId: id, Revision: 2, PaymentId: id, AmountMinor: new(int64(drillDue))})
		return &drillCart{id, []drillCall{first, second, commit}, spendsSecond}
	case 3:
		release := drillRequest((*client.Client).ReleaseOrder, &cofferv1.ReleaseOrderRequest{OrderId: id, Revision: 1})
		return &drillCart{id, []drillCall{first, release}, nil}
	default:
		return &drillCart{id, append([]drillCall{first, start, succeed}, drillRefund(id)...), nil}
	}
}

func (d *drill) fundCarts() {
	d.Helper()
	d.carts = &drillCarts{spent: map[string]int64{}}
	url := d.nodes[0].url
	for _, budget := range []string{"C", "D"} {
		must(d.T, "campaign", "create", budget, "--currency", "BRL", "--buckets", "2", "--server", url)
		must(d.T, "campaign", "fund", budget, "--amount", "1000000.00", "--server", url)
	}
	must(d.T, "wallet", "create", "W", "--currency", "BRL", "--server", url)
	must(d.T, "wallet", "grant", "W", "--amount", "1000000.00", "--server", url)
}

// advance makes all but the given number of a cart's calls, each on another node.
func (d *drill) advance(c *drillCart, leave int) {
	for node := int(d.next.Add(1)); len(c.calls) > leave; node++ {
		if err := d.retry(node, c.calls[0]); err != nil {
			d.Errorf("cart %s, with %d calls left: %v", c.id, len(c.calls), err)
			return
		}
		c.calls = c.calls[1:]
	}
	if leave > 0 {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for budget, amount := range c.spends {
		d.carts.spent[budget] += amount
	}
}

// loadCarts sends whole carts until the load is stopped, so that nodes are replaced between a cart's phases.
func (d *drill) loadCarts() {
	d.wg.Go(func() {
		for n := 0; !d.stop.Load() && !d.Failed(); n++ {
			d.advance(d.newCart(n), 0)
			time.Sleep(2 * d.pace)
		}
	})
}

// rotateCarts finishes the carts of the previous stage, and leaves two of each script in flight.
func (d *drill) rotateCarts() {
	for _, c := range d.carts.soon {
		d.advance(c, 0)
	}
	d.carts.soon = nil
	for script := range cartScripts {
		soon, late := d.newCart(script), d.newCart(script)
		d.advance(soon, 1)
		d.advance(late, 1)
		d.carts.soon = append(d.carts.soon, soon)
		d.carts.late = append(d.carts.late, late)
	}
}

// settleCarts finishes all carts in flight, and waits until the balances match. The load must have stopped.
func (d *drill) settleCarts() {
	d.Helper()
	for _, c := range append(d.carts.late, d.carts.soon...) {
		d.advance(c, 0)
	}
	for _, budget := range []string{"C", "D", "W"} {
		want := d.carts.spent[budget]
		until(d.T, fmt.Sprintf("budget %s to have %d spent and none reserved", budget, want), func() bool {
			b, err := d.nodes[0].client.Load().GetBudget(d.Context(), budget)
			m := b.GetBudget().GetBalances()
			return err == nil && m.GetReservedMinor() == 0 && m.GetAvailableMinor() == m.GetFundedMinor()-want
		})
	}
	d.Logf("%d carts were in flight across the raise; all carts spent %v", len(d.carts.late)-cartScripts, d.carts.spent)
}
