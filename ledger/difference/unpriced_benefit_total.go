package difference

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/casefile"
)

// checkTotal compares the benefits with an order file that gives only their total. It attributes a difference to single
// benefits as far as it can, and reports the rest for the whole order.
func (f *finder) checkTotal() {
	stated, ok := f.File.benefitTotal()
	if !ok || f.File.State != Paid {
		return
	}

	// A means of payment is no discount, so a file need not count it.
	counted := slices.DeleteFunc(slices.Clone(f.benefits), f.isWallet)
	if held, committed := totals(counted); held+committed != stated {
		counted = f.benefits
	}

	attributeExcess(counted, stated)

	_, committed := totals(counted)
	committed += attributeShortfall(counted, stated-committed)

	order := wholeOrder(f.File.Currency)
	switch {
	case committed > stated:
		const format = "%s is spent, and the order file has benefits of %s"
		f.add(casefile.CommittedNotPaid, order, committed-stated, format, order.money(committed), order.money(stated))
	case committed < stated:
		const format = "the order file has benefits of %s, of which the ledger has %s"
		f.add(casefile.PaidNotCommitted, order, stated-committed, format, order.money(stated), order.money(committed))
	}
}

// totals adds up the benefits that are no duplicates, without what repairs have returned as unpaid.
func totals(benefits []*benefit) (held, committed int64) {
	for _, b := range benefits {
		if b.duplicate == "" {
			held += b.Leg.Held
			committed += b.Leg.Committed - b.returnedAsUnpaid(time.Time{})
		}
	}
	return held, committed
}

// attributeExcess marks each benefit that looks like a duplicate as one, if the others still reach the stated total.
func attributeExcess(benefits []*benefit, stated int64) {
	held, committed := totals(benefits)
	excess := held + committed - stated

	for _, b := range benefits {
		if b.duplicate != "" || b.heldAndSpent() > excess {
			continue
		}

		original := func(o *benefit) bool { return o.duplicate == "" && looksDuplicate(o, b) && isOriginal(o, b) }
		i := slices.IndexFunc(benefits, original)
		if i < 0 {
			continue
		}

		const format = "%s, in addition to %s, and the order file's benefits total %s"
		b.duplicate = fmt.Sprintf(format, b.describe(), quote(benefits[i].key), b.money(stated))
		excess -= b.Leg.Held + b.Leg.Committed
	}
}

// attributeShortfall divides a shortfall over the held and expired benefits, and returns how much of it they explain.
func attributeShortfall(benefits []*benefit, shortfall int64) (explained int64) {
	for _, b := range benefits {
		if explained >= shortfall {
			break
		}
		if b.duplicate != "" || b.replaced {
			continue
		}

		ended, released := b.holdEnded()
		expired := !ended.IsZero() && !released

		unspent := b.Leg.Held
		if expired {
			unspent += b.Returned()
		}

		b.missing = min(unspent, shortfall-explained)
		explained += b.missing
	}
	return explained
}
