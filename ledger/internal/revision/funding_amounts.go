package revision

import "github.com/coffer-ledger/coffer/ledger"

// loweredBy returns by how much the refunds of a benefit's attempt lower the revision r. It leaves out the returns of priced
// lines, which count with their whole price.
//
// Revision 1 has a coupon of 10, and an edit with a payment of its own has raised that to 12. A refund of 1 that names this
// payment comes out of the edit's 2. If the payment is reversed, revision 1 applies again with all its 10.
func (f Funding) loweredBy(r *Revision, benefit string, a *ledger.Attempt) int64 {
	var refunded, ofEdits int64
	for _, rc := range a.StandingRefunds() {
		if !f.lowersTotal(rc.ID) {
			continue
		}

		refunded += rc.Outcome.Amount
		if f.namesEditOf(r, rc.ID) {
			ofEdits += rc.Outcome.Amount
		}
	}

	addedByEdits := a.Leg.Committed
	if cost := r.Cost(benefit); cost != nil && cost.Attempt == a.Number {
		addedByEdits = max(0, a.Leg.Committed-cost.Amount)
	}
	return refunded - min(ofEdits, addedByEdits)
}

// namesEditOf reports whether a refund names a payment that has bought a later revision than r.
func (f Funding) namesEditOf(r *Revision, refund string) bool {
	named := f.history.Refunds.paymentOf(refund)
	if named == "" {
		return false
	}

	p := f.history.Payment(named)
	return p != nil && p.Bought && p.Revision > r.Number
}
