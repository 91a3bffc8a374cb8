package revision

import "slices"

// Whole reports whether r is a refund of the whole order, with its money, that is in effect.
func (r *Refund) Whole() bool {
	coversOrder := r.Request.Everything && !r.Spare && (r.Scope == WholeOrder || r.Scope == LastPayment)
	return coversOrder && r.inEffect() && r.Return == nil
}

// ofEverything reports whether r takes back both the goods and the money.
func (r *Refund) ofEverything() bool {
	onlyOneSide := r.Reversal != nil || r.Return != nil
	return r.Priced && r.Request.Everything && !onlyOneSide
}

// ofGoods reports whether goods come back with r, so that the total falls.
func (r *Refund) ofGoods() bool { return r.Reversal == nil && !r.Request.KeepWallets && !r.Spare }

// givesBack reports whether r, unless it is undone, gives back all of p. For reversals, see isReversed.
func (r *Refund) givesBack(p *Payment) bool {
	named := r.Request.Payment == p.ID || r.repaid(p.ID) != nil
	return r.ofEverything() && named || r.takesBackPurchase(p) && !r.OnlyRepaid
}

// takesBackPurchase reports whether r, unless it is undone, refunds the whole order with the revision that p has bought.
func (r *Refund) takesBackPurchase(p *Payment) bool {
	ofWholeOrder := r.ofEverything() && !r.Spare && r.Scope == WholeOrder
	boughtEarlier := p.Bought && p.Revision <= r.Revision
	return ofWholeOrder && boughtEarlier
}

// reversesNow reports whether r is a reversal that counts against its payment.
func (r *Refund) reversesNow() bool { return r.Reversal != nil && r.Priced && !r.Reversal.Cancelled }

// ends reports whether r, which may be nil, is a reversal that has ended the given revision.
func (r *Refund) ends(number uint64) bool {
	return r != nil && r.Reversal != nil && slices.Contains(r.Reversal.Ends, number)
}
