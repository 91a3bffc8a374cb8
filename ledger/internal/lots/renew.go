package lots

import "slices"

// Replace is rule 16: it ends some lots of a wallet now, for a renewal. Up to limit of their unspent credits stay, those
// that would be spent last, and the rest expire. It returns the lots that stay, for [Tx.Carry], and how much has expired.
//
// What stays moves to child lots. Otherwise the credits that are held or spent would return with the renewal's terms.
func (t *Tx) Replace(wallet string, replaced []*Lot, limit int64) (staying []*Lot, expired int64) {
	w := t.owner(wallet)
	slices.SortFunc(replaced, inSpendingOrder)

	excess := -limit
	for _, l := range replaced {
		excess += l.Unspent
	}

	for _, l := range replaced {
		expiring := max(0, min(l.Unspent, excess-expired))
		t.writeOff(l, expiring)
		expired += expiring

		if l.Unspent > 0 {
			staying = append(staying, t.splitOff(w, l))
		}

		l.Expires = t.now
		t.end(w, l)
	}
	return staying, expired
}

// splitOff moves a lot's unspent credits to a child of the same age, which is so spent before any later grant.
func (t *Tx) splitOff(w *account, l *Lot) *Lot {
	child := t.addChild(w, l, l.Unspent)
	child.Carried, child.Created = true, l.Created
	child.Unspent, l.Unspent = l.Unspent, 0
	return child
}

// sharesEnd reports whether two lots end together, as parts of one listed grant.
func (l *Lot) sharesEnd(other *Lot) bool {
	return l.Listing.Entry != 0 && l.Listing == other.Listing && l.Expires.Equal(other.Expires)
}
