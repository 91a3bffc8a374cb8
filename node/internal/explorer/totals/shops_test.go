//go:build long

package totals

// shop is a scenario whose histories have true files.
type shop struct {
	scenario
	// repairs lists the commands that some loss must be repaired with.
	repairs []string
}

var shops = []shop{
	{
		scenario{
			name: "one cart", depth: 2,
			start: []event{hold(10, 2, 3)},
			alphabet: []event{
				pay(p1, 1, 5), release, expire, cancel(p1, 0), chargeback(p1, 0), refund(p1, 2, 1, 1), refundAll, undo(1),
			},
		},
		[]string{"commit_order", "release_order", "reverse_payment", "refund_order"},
	},
	{
		scenario{
			name: "no benefits", depth: 2,
			start:    []event{hold(10, 0, 0)},
			alphabet: []event{pay(p1, 1, 10), release, cancel(p1, 0), chargeback(p1, 0), refund(p1, 4, 0, 0), refundAll, undo(1)},
		},
		[]string{"commit_order", "reverse_payment", "refund_order"},
	},
	{
		scenario{
			name: "changed cart", depth: 2,
			start:    []event{hold(10, 2, 3), hold(9, 2, 0)},
			alphabet: []event{pay(p1, 1, 5), pay(p1, 2, 7), release, chargeback(p1, 0), refundAll},
		},
		[]string{"commit_order", "release_order"},
	},
	{
		scenario{
			name: "no late commits", depth: 2, world: world{strict: true},
			start:    []event{hold(10, 2, 3)},
			alphabet: []event{pay(p1, 1, 5), expire, release, refundAll},
		},
		[]string{"commit_order"},
	},
	{
		scenario{
			name: "returns and disputes", depth: 2,
			start: []event{hold(12, 3, 3), pay(p1, 1, 6)},
			alphabet: []event{
				refund(p1, 2, 2, 0), refund(p1, 2, 0, 0), refundAll, chargeback(p1, 0), chargeback(p1, 2), undo(1), undo(2),
			},
		},
		[]string{"commit_order", "refund_order"},
	},
	{
		scenario{
			name: "exchange", depth: 2,
			start:    []event{hold(10, 2, 3), pay(p1, 1, 5), refund(p1, 2, 1, 1), hold(10, 2, 3)},
			alphabet: []event{pay(p2, 2, 2), release, expire, cancel(p2, 0), chargeback(p2, 0), refund(p2, 1, 1, 0), refundAll},
		},
		[]string{"commit_order", "refund_order"},
	},
}

// canHappen reports whether an event can follow at a shop that charges what is due, and whose provider moves only
// money that is there. The other searches also send messages that no true file could account for.
func canHappen(at *position, e event) bool {
	b := &at.books
	p, standing := b.payments[e.payment], b.standing(e.payment)
	if filesOf(at).state == fileCancelled {
		return e.kind == expires && at.last.kind != expires
	}

	switch e.kind {
	case pays:
		return !p.succeeded && !at.seen.holdsEnded
	case reverses:
		if e.isVoid() {
			return p.succeeded && standing == p.amount && !b.everGaveBack(e.payment)
		}
		return standing >= max(1, e.amount) && b.reversed(e.payment) == 0
	case refundsAll:
		return at.seen.verdict == ship
	case undoes:
		r := b.refunds[e.refund]
		return r.kind != 0 && !r.undone && !r.isVoid() && e.refund == b.nextRefund()-1
	case releases:
		return !b.payments[p1].succeeded || at.seen.held.sum() > 0
	default:
		return e.kind != expires || at.last.kind != expires
	}
}

// everGaveBack reports whether a payment has had a refund or dispute, which proves that it was captured.
func (b *books) everGaveBack(payment int) bool {
	for _, r := range b.refunds {
		if r.payment == payment {
			return true
		}
	}
	return false
}
