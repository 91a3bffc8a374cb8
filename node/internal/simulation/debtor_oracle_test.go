package simulation

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// price returns what the goods that the customer has kept cost, and the campaign's part of that.
func (d *debtor) price() (total, discount int64) {
	for _, p := range d.goods {
		total, discount = total+p.price, discount+p.discount
	}
	return total, discount
}

// surplus returns what the customer has given beyond the total.
func (d *debtor) surplus() int64 {
	total, given := d.price()
	for _, c := range d.collections {
		if c.dispute == "" {
			given += c.amount
		}
	}
	return given - total
}

func (d *debtor) toCollect() int64 { return max(0, d.awaited) }

// owed is all of a surplus, because a debtor never pays more than is to collect.
func (d *debtor) owed() int64 { return max(0, d.surplus()) }

// figures is what an order says of its money, by itself and in the lists.
type figures struct {
	total, spent, toCollect, owed, underpaid int64
	listedToCollect, listedOwed              int64
	verdict                                  cofferv1.OrderVerdict
	// date is in Unix seconds, or 0.
	date int64
}

// wanted follows from total + owed = benefits spent + payments that stand + to collect. Only a chargeback breaks that.
func (d *debtor) wanted() figures {
	f := figures{toCollect: d.toCollect(), owed: d.owed(), verdict: verdictShip}
	f.total, f.spent = d.price()
	f.listedToCollect, f.listedOwed = f.toCollect, f.owed
	f.underpaid = f.owed - d.surplus() - f.toCollect

	switch {
	case f.underpaid > 0:
		f.verdict = verdictUnderpaid
	case len(d.goods) == 0:
		f.verdict = cofferv1.OrderVerdict_ORDER_VERDICT_REFUNDED
	}

	if f.toCollect > 0 {
		f.date = d.date.Unix()
	}
	return f
}

// told waits until no message awaits its turn or an approval.
func (d *debtor) told() figures {
	var o *cofferv1.Order
	d.until("the order to reflect every message", func() bool {
		res := read(d.agent, (*api).GetOrder, &cofferv1.GetOrderRequest{OrderId: d.id})
		o = res.GetOrder()

		waits := slices.ContainsFunc(res.GetRefunds(), func(r *cofferv1.OrderRefund) bool {
			return r.GetState() == cofferv1.OrderRefundState_ORDER_REFUND_STATE_WAITING
		})
		return !waits && o.GetVerdict() != verdictReview
	})

	b := d.balances(d.campaign)
	return figures{
		total: o.GetTotalMinor(), spent: b.GetCommittedMinor() - b.GetReversedMinor(), verdict: o.GetVerdict(),
		toCollect: o.GetToCollectMinor(), owed: o.GetOwedMinor(), underpaid: o.GetDifferenceMinor(), date: o.GetCollectByTime().GetSeconds(),
		listedToCollect: d.operator.ordersToCollect()[d.id], listedOwed: d.listedDebt(),
	}
}

// check compares the order, its lists and its cases with the shop's books.
func (d *debtor) check() {
	want := d.wanted()
	if got := d.told(); got != want {
		d.abort("the order has %+v, want %+v", got, want)
	}

	d.until("the case of what is overdue", func() bool {
		mustBeOpen := want.toCollect > 0 && d.now().After(d.date)

		open := map[string]int64{}
		for _, c := range d.ownCases() {
			open[c.GetKind()] += c.GetAmountMinor()
		}

		cases := map[string]int64{"UNDERPAID": want.underpaid}
		isOpen := open["COLLECTION_OVERDUE"] > 0
		if isOpen && !d.now().Before(d.date) {
			d.counts["overdue collections"]++
			cases["COLLECTION_OVERDUE"] = want.toCollect
		}

		if len(differing(open, cases)) > 0 {
			d.abort("the open cases are %v, want %v; the date is in %s", open, cases, d.date.Sub(d.now()))
		}
		return isOpen || !mustBeOpen
	})
}

// closedPeriod is the export of a debtor's sales up to a cutoff.
type closedPeriod struct {
	cutoff time.Time
	sales  []record
}

// closePeriod exports the sales so far. It waits before and after the cutoff, since the nodes' clocks differ.
func (d *debtor) closePeriod() closedPeriod {
	d.sleep(2 * time.Second)
	cutoff := d.now().Truncate(time.Second)
	d.sleep(2 * time.Second)

	return closedPeriod{cutoff, d.sales("", cutoff)}
}

func (d *debtor) sales(from string, cutoff time.Time) []record {
	scope := &cofferv1.ReportScope{Budget: d.campaign, PeriodStart: from, PeriodEnd: cutoff.Format(time.RFC3339)}
	return read(d.operator, exportRecords, &cofferv1.ExportRequest{Dataset: cofferv1.ExportDataset_EXPORT_DATASET_SALES, Scope: scope})
}

// checkWriteOff requires that a write-off has left a closed period as it was, and counts in the next.
func (d *debtor) checkWriteOff(closed closedPeriod, amount int64) {
	d.until("the write-off", func() bool { return d.told().toCollect == 0 })
	next := d.closePeriod().cutoff

	if got := d.sales("", closed.cutoff); !slices.EqualFunc(got, closed.sales, maps.Equal) {
		d.abort("the sales of a closed period are %v, and were %v", got, closed.sales)
	}

	later := d.sales(closed.cutoff.Add(time.Millisecond).Format(time.RFC3339Nano), next)
	if len(later) != 1 || later[0].amount("total") != -amount {
		d.abort("the sales of the next period are %v, want one row with the total %d", later, -amount)
	}
}

func (a *agent) ordersToCollect() map[string]int64 {
	listed := map[string]int64{}
	for _, o := range read(a, (*api).ListOrdersToCollect, &cofferv1.ListOrdersToCollectRequest{}).GetOrders() {
		listed[o.GetOrderId()] += o.GetToCollectMinor()
	}
	return listed
}

// checkOrdersToCollect requires that the list has the orders with something to collect, and no others.
func (a *agent) checkOrdersToCollect(all []*debtor) {
	want := map[string]int64{}
	for _, d := range all {
		if d.toCollect() > 0 {
			want[d.id] = d.toCollect()
		}
	}

	if got := a.ordersToCollect(); !maps.Equal(got, want) {
		a.fail("debtor-0", "the orders to collect are %v, want %v", got, want)
	}
}

// The seed decides how much of each order the backup has. Holds end and near dates pass during the outage.
func TestSimulationOfResentCollections(t *testing.T) {
	first, last := seeds(t)
	for seed := first; seed <= last; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			long.Test(t)
			withBackup(t, seed, keepEvents, resendCollections)
		})
	}
}

func resendCollections(a *agent) {
	maps.Copy(a.features, map[string]bool{"lost answers": true, "duplicates": true})
	a.faulty.Store(true)

	var all []*debtor
	var backedUp []int
	for i := range 2 * debtors {
		customer := *a
		customer.topic, customer.role = fmt.Sprint("debtor-", i), roleShop

		d := newDebtor(newSolo(&customer))
		d.play(i)
		all, backedUp = append(all, d), append(backedUp, len(d.calls))
	}

	backup := a.endBackup()
	for _, d := range all {
		d.play(4)
	}

	a.sleep(10 * time.Second) // the last duplicates arrive
	a.faulty.Store(false)
	a.loseStore(backup, longOutage)

	a.faulty.Store(true)
	for i, d := range all {
		d.resend(roleOperator, d.calls[a.rng.IntN(backedUp[i]+1):]...)
	}
	a.goLive()
	a.quiesce(2 * reconcileGrace)

	for _, d := range all {
		d.check()
		d.play(2)
		d.finish()
	}

	a.faulty.Store(false)
	a.checkOrdersToCollect(all)
	a.judge()
	a.inspect()
}
