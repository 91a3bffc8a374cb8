package revision

import "github.com/coffer-ledger/coffer/ledger"

// CheckStated rejects the success m of a payment for an order with a total, if m is new and leaves something out.
// omitted is a result of [ledger.OmittedOfPayment].
//
// A cart of 100 has a coupon of 10, and another tab changes it to 1,000 while the customer pays 90:
//
//   - Without the revision, the payment would buy the cart of 1,000.
//   - Without the amount, it would count as whatever is due, and so the goods would ship for 90.
//   - Without its ID, a second payment of 90 would count as a repeat, and nobody would refund it.
func (h *History) CheckStated(m Message, omitted ledger.OmissionKind) *ledger.Rejection {
	if omitted == ledger.OmitsNothing || !h.hasTotalFor(m.Revision) || h.isRepeatedBy(m) {
		return nil
	}
	return requiredWithTotal(omitted)
}

// CheckNamed rejects a payment that is about to be made for an order with a total, if it names no revision.
func (h *History) CheckNamed(named uint64) *ledger.Rejection {
	if named != 0 || !h.hasTotalFor(named) {
		return nil
	}
	return requiredWithTotal(ledger.OmitsRevision)
}

// countUnstatedAsZero is called before the order gets its first revision, which has a total. A success that came earlier
// could not be refused for lack of an amount. It would count as whatever is due, so it counts as 0 until a repeat states more.
func (ps Payments) countUnstatedAsZero() {
	for p := range each(ps) {
		if !p.Bound && p.Outcome == Succeeded && !p.IsRegistered() {
			p.Amount.Stated = true
		}
	}
}

// hasTotalFor reports whether the current revision has a total, or the named one has.
func (h *History) hasTotalFor(named uint64) bool {
	return h.Current().hasTotal() || h.Revisions.Find(named).hasTotal()
}

// isRepeatedBy reports whether the order knows the success m, so that m buys nothing more and brings no more money.
func (h *History) isRepeatedBy(m Message) bool {
	p := h.Payment(m.ID)
	if p == nil || p.Outcome != Succeeded {
		return false
	}

	buysEdit := m.Revision > p.Revision && !h.IsBought(m.Revision)
	bringsMore := m.Amount.Minor > p.Amount.Minor
	return !buysEdit && !bringsMore
}

var allowedWithTotal = map[ledger.OmissionKind]string{
	ledger.OmitsRevision:  "the revision that the customer pays for",
	ledger.OmitsAmount:    "the amount that was charged, or 0",
	ledger.OmitsPaymentID: "your provider's ID for the payment",
}

func requiredWithTotal(omitted ledger.OmissionKind) *ledger.Rejection {
	field := ledger.Omission{Kind: omitted}.Field()
	return ledger.Required(field, allowedWithTotal[omitted], "send the call again with the revision, the amount and the ID of the payment")
}
