package schema

import "github.com/coffer-ledger/coffer/ledger"

// grants writes the grants of a wallet or receipt.
func (e *enc) grants(grants []ledger.Grant) {
	e.uvarint(uint64(len(grants)))
	for i := range grants {
		e.grant(&grants[i])
	}
}

func (e *enc) grant(g *ledger.Grant) {
	e.uvarint(g.Seq)
	e.str(g.Key)
	e.priority(g.Priority, g.Free)
	e.time(g.Expires)
	e.strs(g.Kinds)
	e.svarint(g.Amount)
}

// grants reverses enc.grants. The result is never nil.
func (d *dec) grants() []ledger.Grant {
	// A receipt may list both expired and current grants, and the plan periods that its credits passed through.
	n := d.bounded(2*ledger.MaxGrants + ledger.MaxPlans + ledger.MaxPlanPeriods + 2*ledger.MaxRepayments)
	grants := make([]ledger.Grant, 0, n)
	for range n {
		g := d.grant()
		if d.err != nil {
			break
		}
		grants = append(grants, g)
	}
	return grants
}

func (d *dec) grant() ledger.Grant {
	g := ledger.Grant{Seq: d.uvarint(), Key: d.internedStr()}
	g.Priority, g.Free = d.priority()
	g.Expires, g.Kinds, g.Amount = d.time(), d.strs(ledger.MaxKinds), d.svarint()
	return g
}

func (e *enc) repayments(list []ledger.Repayment) {
	e.uvarint(uint64(len(list)))
	for i := range list {
		e.grant(&list[i].Credits)
		e.uvarint(list[i].Entry)
	}
}

func (d *dec) repayments() (list []ledger.Repayment) {
	for range d.bounded(2 * ledger.MaxRepayments) {
		list = append(list, ledger.Repayment{Credits: d.grant(), Entry: d.uvarint()})
	}
	return list
}

// Tags of a reservation. All but reservationOrder have a value for every attempt.
const (
	reservationOverdrawn tag = iota + 1
	reservationCharges
	reservationOrder
	reservationUnpaid
	reservationVoided
	reservationUnpaidParts
	reservationGrant
	reservationRejectedCommits
	reservationSales
	reservationUsage
	reservationSharedSales
	reservationBeforeLots
	reservationUsageCosts
	reservationTotals
)

func (e *enc) overdrawn(r *ledger.Reservation) {
	present := false
	for i := range r.Attempts {
		present = present || r.Attempts[i].Overdrawn != 0
	}
	e.tagged(reservationOverdrawn, present, func() {
		for i := range r.Attempts {
			e.svarint(r.Attempts[i].Overdrawn)
		}
	})
}

func (d *dec) overdrawn(r *ledger.Reservation) {
	d.tagged(reservationOverdrawn, func() {
		for i := range r.Attempts {
			r.Attempts[i].Overdrawn = d.svarint()
		}
	})
}

func (e *enc) unpaid(r *ledger.Reservation) {
	present := false
	for i := range r.Attempts {
		present = present || r.Attempts[i].Unpaid != nil
	}

	e.tagged(reservationUnpaid, present, func() {
		for i := range r.Attempts {
			s := r.Attempts[i].Unpaid
			e.flag(s != nil)
			if s != nil {
				e.str(s.ID)
				e.svarint(s.Amount)
				e.flag(s.Partial)
			}
		}
	})
}

func (d *dec) unpaid(r *ledger.Reservation) {
	d.tagged(reservationUnpaid, func() {
		for i := range r.Attempts {
			if d.flag() {
				r.Attempts[i].Unpaid = &ledger.UnpaidSettlement{ID: d.str(), Amount: d.svarint(), Partial: d.flag()}
			}
		}
	})
}

func (e *enc) unpaidParts(r *ledger.Reservation) {
	present := false
	for i := range r.Attempts {
		present = present || len(r.Attempts[i].UnpaidParts) > 0
	}

	e.tagged(reservationUnpaidParts, present, func() {
		for i := range r.Attempts {
			parts := r.Attempts[i].UnpaidParts
			e.uvarint(uint64(len(parts)))
			for _, s := range parts {
				e.str(s.ID)
				e.svarint(s.Amount)
			}
		}
	})
}

func (d *dec) unpaidParts(r *ledger.Reservation) {
	d.tagged(reservationUnpaidParts, func() {
		for i := range r.Attempts {
			a := &r.Attempts[i]
			for range d.bounded(ledger.MaxRepeats) {
				a.UnpaidParts = append(a.UnpaidParts, ledger.UnpaidSettlement{ID: d.str(), Amount: d.svarint(), Partial: true})
			}
		}
	})
}

// freeBit marks free credits in a spare bit of their priority (format 4), since the elements of a list take no tags.
const freeBit = 1 << 10

func (e *enc) priority(priority uint16, free bool) {
	if free {
		priority |= freeBit
	}
	e.uvarint(uint64(priority))
}

func (d *dec) priority() (priority uint16, free bool) {
	packed := uint16(d.bounded(freeBit | ledger.MaxPriority))
	if packed&^freeBit > ledger.MaxPriority {
		d.fail(ErrValue)
	}
	return packed &^ freeBit, packed&freeBit != 0
}

// paidByGrants reports whether any receipt of r lists grants.
func paidByGrants(r *ledger.Reservation) bool {
	for i := range r.Attempts {
		for j := range r.Attempts[i].Receipts {
			if r.Attempts[i].Receipts[j].Grants != nil {
				return true
			}
		}
	}
	return false
}

// receiptGrants writes the grants of each receipt of r.
func (e *enc) receiptGrants(r *ledger.Reservation) {
	for i := range r.Attempts {
		for j := range r.Attempts[i].Receipts {
			e.grants(r.Attempts[i].Receipts[j].Grants)
		}
	}
}

// receiptGrants reverses enc.receiptGrants.
func (d *dec) receiptGrants(r *ledger.Reservation) {
	for i := range r.Attempts {
		for j := range r.Attempts[i].Receipts {
			if grants := d.grants(); len(grants) > 0 {
				r.Attempts[i].Receipts[j].Grants = grants
			}
		}
	}
}
