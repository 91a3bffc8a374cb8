package account

// A shop may ship first, and collect the money by a date. The equation then becomes:
//
//	total + owed = benefits spent + payments that stand - store credit + to collect
//
// An order of 100 has a coupon of 10, and a courier is to collect the rest:
//
//	                            total  benefits  payments  to collect  verdict
//	it is placed                  100        10         0          90  ship
//	50 are collected              100        10        50          40  ship
//	and charged back              100        10         0          40  underpaid by 50
//	or goods of 40 come back       60         6        50           4  ship

// Collection holds the figures of a revision that has a date. It is zero for any other.
type Collection struct {
	Dated bool
	// BoughtOnCredit is set if the commit with the date has bought the revision.
	BoughtOnCredit bool
	// Awaited is what the customer has yet to hand over. A payment lowers it for good, so a chargeback cannot hide in it.
	Awaited int64
}

// Shortfall returns what the customer has not given of the total.
func (a Account) Shortfall() int64 { return max(0, -a.surplus()) }

// toCollect returns the part of the shortfall that is merely not collected yet.
func (a Account) toCollect() int64 { return min(a.Collection.Awaited, a.Shortfall()) }

// MayHaveShippedUnpaid reports whether the customer may have the goods although no payment stands. A reversal then takes
// back only money: the coupon of a parcel that the courier has delivered stays spent.
func (a Account) MayHaveShippedUnpaid() bool { return a.Collection.BoughtOnCredit || a.ToCollect > 0 }

// HandedOver adds up the selected payments, including what has gone back of them. An authorization of 90 counts as 54 while the
// statements have only a capture of 54.
func (m Money) HandedOver(currency string, selected func(Payment) bool) (sum int64) {
	for _, p := range m {
		if !selected(p) || !p.Known || !p.isIn(currency) {
			continue
		}

		sum += p.Amount
		if len(p.Rows) > 0 {
			sum -= p.Match().Uncaptured
		}
	}
	return sum
}

// WriteOff returns the concessions once a person has given up what is to collect.
func (a Account) WriteOff() Concessions { return a.Returns.waive(a.ToCollect) }

// WrittenOff returns what a person has given up of an order with a date.
func (a Account) WrittenOff() int64 {
	if !a.Collection.Dated {
		return 0
	}
	return max(0, a.Returns.Waived)
}

// unneededWaiver returns how much of an accepted shortfall the order no longer lacks.
func (a Account) unneededWaiver() int64 {
	// A shortfall of 30 was accepted after a return. If 10 arrive, 20 stay waived, and the 10 are not owed for that return.
	// A chargeback of 50 was accepted while 40 are to collect. If the shop wins, all 50 count again, and the 40 stay to collect.
	return max(0, a.surplus()+a.Collection.Awaited)
}
