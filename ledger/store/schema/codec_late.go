package schema

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

func (e *enc) rejectedCommits(r *ledger.Reservation) {
	present := slices.ContainsFunc(r.Attempts, func(a ledger.Attempt) bool { return len(a.RejectedCommits) > 0 })

	e.tagged(reservationRejectedCommits, present, func() {
		for i := range r.Attempts {
			commits := r.Attempts[i].RejectedCommits
			e.uvarint(uint64(len(commits)))
			for _, c := range commits {
				e.str(c.ID)
				e.svarint(c.Amount)
				e.svarint(c.Reclaimed)
				e.flag(c.Final)
			}
		}
	})
}

func (d *dec) rejectedCommits(r *ledger.Reservation) {
	d.tagged(reservationRejectedCommits, func() {
		for i := range r.Attempts {
			a := &r.Attempts[i]
			for range d.bounded(ledger.MaxRepeats) {
				c := ledger.RejectedCommit{ID: d.str(), Amount: d.svarint(), Reclaimed: d.svarint(), Final: d.flag()}
				a.RejectedCommits = append(a.RejectedCommits, c)
			}
		}
	})
}
