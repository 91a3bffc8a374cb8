package revision

// The parts of a split payment share one binding, which is spent when all have succeeded.

// sharesPrice reports whether two payments are different parts of a split payment.
func (p *Payment) sharesPrice(other *Payment) bool {
	return p.Parts > 1 && other.Parts > 1 && p.Part != other.Part
}

// isOpenPart reports whether p is a part of a split payment that may yet buy its revision.
func (ps Payments) isOpenPart(p *Payment) bool {
	return p.Parts > 1 && p.undecided() && ps.Unpaid(p.Revision)
}

// moveParts raises the binding of the open parts.
func (ps Payments) moveParts(number uint64) {
	for p := range each(ps) {
		if ps.isOpenPart(p) {
			p.Revision, p.Bound = max(p.Revision, number), true
		}
	}
}

// partsPaid reports whether p is the last part of its price to succeed. A payment that is not split always is.
func (ps Payments) partsPaid(p *Payment) bool {
	parts := map[string]bool{p.Part: true}
	for i := 0; &ps[i] != p; i++ {
		other := &ps[i]
		waits := other.Outcome == Succeeded && other.undecided()
		if waits && other.Revision == p.Revision && p.sharesPrice(other) {
			parts[other.Part] = true
		}
	}
	return len(parts) >= int(p.Parts)
}

// otherPartBought reports whether another part of p's price has bought the revision.
func (ps Payments) otherPartBought(p *Payment) bool {
	return ps.has(p.Revision, func(other *Payment) bool { return other.Bought && p.sharesPrice(other) })
}

// otherPartStands reports whether the customer is still charged for another part of p's price. Only the last part's success
// reports a problem, so its case must stay for the other 50 when its own 50 have gone back.
func (ps Payments) otherPartStands(p *Payment) bool {
	return ps.has(p.Revision, func(other *Payment) bool {
		return other.Outcome == Succeeded && !other.Refunded && p.sharesPrice(other)
	})
}
