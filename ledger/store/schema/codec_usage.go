package schema

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// usages writes what a job's receipts and unpaid settlements say about its work (format 9).
func (e *enc) usages(r *ledger.Reservation) {
	e.tagged(reservationUsage, slices.ContainsFunc(r.Attempts, statesUsage), func() {
		for i := range r.Attempts {
			a := &r.Attempts[i]
			for j := range a.Receipts {
				e.flag(a.Receipts[j].Delivered)
				e.usage(a.Receipts[j].Usage)
			}
			for _, s := range a.RejectedSettlements() {
				e.usage(s.Usage)
			}
		}
	})
}

func statesUsage(a ledger.Attempt) bool {
	for i := range a.Receipts {
		if rc := &a.Receipts[i]; rc.Delivered || rc.Usage != nil {
			return true
		}
	}
	return slices.ContainsFunc(a.RejectedSettlements(), func(s ledger.UnpaidSettlement) bool { return s.Usage != nil })
}

func (d *dec) usages(r *ledger.Reservation) {
	d.tagged(reservationUsage, func() {
		for i := range r.Attempts {
			a := &r.Attempts[i]
			for j := range a.Receipts {
				a.Receipts[j].Delivered = d.flag()
				a.Receipts[j].Usage = d.usage()
			}

			if a.Unpaid == nil {
				continue
			}
			for j := range a.UnpaidParts {
				a.UnpaidParts[j].Usage = d.usage()
			}
			a.Unpaid.Usage = d.usage()
		}
	})
}

func (e *enc) usage(u *ledger.ModelUsage) {
	e.flag(u != nil)
	if u == nil {
		return
	}

	e.str(u.Model)
	for _, count := range [...]int64{u.Input, u.Output, u.CacheRead, u.CacheWrite} {
		e.svarint(count)
	}
}

func (d *dec) usage() *ledger.ModelUsage {
	if !d.flag() {
		return nil
	}

	u := &ledger.ModelUsage{Model: d.internedStr()}
	for _, count := range [...]*int64{&u.Input, &u.Output, &u.CacheRead, &u.CacheWrite} {
		*count = d.svarint()
	}
	return u
}
