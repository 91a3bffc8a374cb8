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

// statedUsages returns the usages that [enc.usages] writes, in its order.
func statedUsages(r *ledger.Reservation) (all []*ledger.ModelUsage) {
	for i := range r.Attempts {
		a := &r.Attempts[i]
		for j := range a.Receipts {
			if u := a.Receipts[j].Usage; u != nil {
				all = append(all, u)
			}
		}
		for _, s := range a.RejectedSettlements() {
			if s.Usage != nil {
				all = append(all, s.Usage)
			}
		}
	}
	return all
}

// usageCosts writes the provider's cost of each usage (format 10).
func (e *enc) usageCosts(r *ledger.Reservation) {
	usages := statedUsages(r)
	hasCost := func(u *ledger.ModelUsage) bool { return u.CostMicros != 0 }

	e.tagged(reservationUsageCosts, slices.ContainsFunc(usages, hasCost), func() {
		for _, u := range usages {
			e.svarint(u.CostMicros)
		}
	})
}

func (d *dec) usageCosts(r *ledger.Reservation) {
	d.tagged(reservationUsageCosts, func() {
		for _, u := range statedUsages(r) {
			u.CostMicros = d.svarint()
		}
	})
}

// totals writes the running total of each attempt, and the total of each receipt (format 11).
func (e *enc) totals(r *ledger.Reservation) {
	hasTotal := func(a ledger.Attempt) bool { return a.Running != nil || a.StandingTotal() != nil }

	e.tagged(reservationTotals, slices.ContainsFunc(r.Attempts, hasTotal), func() {
		for i := range r.Attempts {
			a := &r.Attempts[i]
			e.flag(a.Running != nil)
			if a.Running != nil {
				e.total(a.Running.Stage, a.Running.Amount, &a.Running.Usage)
			}

			for j := range a.Receipts {
				rc := &a.Receipts[j]
				e.uvarint(uint64(rc.Stage))
				if rc.Stage != 0 {
					e.svarint(rc.Total)
					e.svarint(rc.Outcome.Unpaid)
				}
			}
		}
	})
}

func (d *dec) totals(r *ledger.Reservation) {
	d.tagged(reservationTotals, func() {
		for i := range r.Attempts {
			a := &r.Attempts[i]
			if d.flag() {
				stage, amount, usage := d.total()
				a.Running = &ledger.ChargeTotal{Stage: stage, Amount: amount}
				if usage != nil {
					a.Running.Usage = *usage
				}
			}

			for j := range a.Receipts {
				rc := &a.Receipts[j]
				rc.Stage = d.stage()
				if rc.Stage != 0 {
					rc.Total, rc.Outcome.Unpaid = d.svarint(), d.svarint()
				}
			}
		}
	})
}

func (e *enc) total(stage ledger.Stage, amount int64, u *ledger.ModelUsage) {
	e.uvarint(uint64(stage))
	e.svarint(amount)
	e.usage(u)
	if u != nil {
		e.svarint(u.CostMicros)
	}
}

func (d *dec) total() (stage ledger.Stage, amount int64, u *ledger.ModelUsage) {
	stage, amount, u = d.stage(), d.svarint(), d.usage()
	if u != nil {
		u.CostMicros = d.svarint()
	}
	return stage, amount, u
}

func (d *dec) stage() ledger.Stage { return ledger.Stage(d.bounded(uint64(ledger.StageFinal))) }
