package schema

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// beforeLots writes what pays for each attempt of r that the migration has counted (format 10).
func (e *enc) beforeLots(r *ledger.Reservation) {
	isCounted := func(a ledger.Attempt) bool { return len(a.BeforeLots) > 0 }
	e.tagged(reservationBeforeLots, slices.ContainsFunc(r.Attempts, isCounted), func() {
		for i := range r.Attempts {
			portions := r.Attempts[i].BeforeLots
			e.uvarint(uint64(len(portions)))
			for _, p := range portions {
				e.uvarint(uint64(p.Origin))
				e.svarint(p.Amount)
			}
		}
	})
}

func (d *dec) beforeLots(r *ledger.Reservation) {
	d.tagged(reservationBeforeLots, func() {
		for i := range r.Attempts {
			a := &r.Attempts[i]
			for n := d.uvarint(); n > 0 && d.err == nil; n-- {
				origin := lots.Origin(d.bounded(uint64(lots.OrderDebt)))
				a.BeforeLots = append(a.BeforeLots, lots.Portion{Origin: origin, Amount: d.svarint()})
			}
		}
	})
}
