package schema

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// walletState writes a wallet's plans, its grant amendments, and the largest debt and overdraft that it was ever
// allowed.
func (e *enc) walletState(w *ledger.WalletState) {
	e.plans(w.Plans)
	e.uvarint(uint64(len(w.Amendments)))
	for _, a := range w.Amendments {
		e.uvarint(a.Seq)
		e.time(a.At)
		e.time(a.Expires)
		e.flag(a.Voided)
		e.flag(a.Collected)
	}
	e.svarint(w.MaxDebt)
	e.svarint(w.MaxOverdraft)
}

func (d *dec) walletState() *ledger.WalletState {
	w := &ledger.WalletState{Plans: d.plans()}
	for n := d.bounded(ledger.MaxAmendments); n > 0 && d.err == nil; n-- {
		w.Amendments = append(w.Amendments, ledger.Amendment{Seq: d.uvarint(), At: d.time(), Expires: d.time(), Voided: d.flag(), Collected: d.flag()})
	}
	w.MaxDebt, w.MaxOverdraft = d.svarint(), d.svarint()
	return w
}

func (e *enc) plans(plans []ledger.Plan) {
	e.uvarint(uint64(len(plans)))
	for i := range plans {
		p := &plans[i]
		e.str(p.Name)
		e.str(p.Key)
		e.uvarint(uint64(p.Cycle.Per))
		e.time(p.Cycle.Anchor)
		e.str(p.Cycle.Zone)
		e.svarint(p.Amount)
		e.svarint(p.Rollover)
		e.priority(p.Priority, p.Free)
		e.strs(p.Kinds)
		e.time(p.Ends)
		e.time(p.Next)
		e.uvarint(p.Current.Seq)
		e.str(p.Current.Key)
		e.svarint(p.Current.Amount)
	}
}

func (d *dec) plans() (plans []ledger.Plan) {
	for n := d.bounded(ledger.MaxPlans); n > 0 && d.err == nil; n-- {
		p := ledger.Plan{
			Name: d.str(), Key: d.str(), Cycle: ledger.Cycle{Per: ledger.Period(d.bounded(uint64(ledger.PerYear))), Anchor: d.time(), Zone: d.str()},
			Amount: d.svarint(), Rollover: d.svarint(),
		}
		p.Priority, p.Free = d.priority()
		p.Kinds, p.Ends, p.Next = d.strs(ledger.MaxKinds), d.time(), d.time()
		p.Current = ledger.Grant{Seq: d.uvarint(), Key: d.str(), Amount: d.svarint()}
		plans = append(plans, p)
	}
	return plans
}

// notices writes the notices of a wallet's scheduled grants (format 5).
func (e *enc) notices(plans []ledger.Plan) {
	present := slices.ContainsFunc(plans, func(p ledger.Plan) bool { return p.Notice != 0 })
	e.tagged(bucketNotices, present, func() {
		for i := range plans {
			e.duration(plans[i].Notice)
		}
	})
}

func (d *dec) notices(plans []ledger.Plan) {
	d.tagged(bucketNotices, func() {
		for i := range plans {
			plans[i].Notice = d.duration()
		}
	})
}

// nextEnds writes the ends that changes of the time zone have set for the next periods of plans (format 6).
func (e *enc) nextEnds(t tag, plans []ledger.Plan) {
	present := slices.ContainsFunc(plans, func(p ledger.Plan) bool { return !p.NextEnd.IsZero() })
	e.tagged(t, present, func() {
		for i := range plans {
			e.time(plans[i].NextEnd)
		}
	})
}

func (d *dec) nextEnds(t tag, plans []ledger.Plan) {
	d.tagged(t, func() {
		for i := range plans {
			plans[i].NextEnd = d.time()
		}
	})
}

// alerted writes the alerts that a wallet has given since its last grant (format 6).
func (e *enc) alerted(a ledger.Alerted) {
	e.tagged(bucketAlerted, a.Holds || a.Spending, func() {
		e.flag(a.Holds)
		e.flag(a.Spending)
	})
}

func (d *dec) alerted() (a ledger.Alerted) {
	d.tagged(bucketAlerted, func() { a = ledger.Alerted{Holds: d.flag(), Spending: d.flag()} })
	return a
}

// voids writes what a receipt records of voids (format 6).
func (e *enc) voids(r *ledger.BudgetReceipt) {
	e.tagged(receiptVoids, r.Expired != 0 || r.Voids != ledger.GrantVoids{}, func() {
		e.svarint(r.Expired)
		e.svarint(r.Voids.Reduced)
		e.svarint(r.Voids.Pooled)
		e.svarint(r.Voids.Whole)

		var scheduled []ledger.Plan
		if p := r.Voids.Scheduled; p != nil {
			scheduled = append(scheduled, *p)
		}
		e.plans(scheduled)
		for i := range scheduled {
			e.duration(scheduled[i].Notice)
		}
	})
}

func (d *dec) voids(r *ledger.BudgetReceipt) {
	d.tagged(receiptVoids, func() {
		r.Expired, r.Voids.Reduced, r.Voids.Pooled, r.Voids.Whole = d.svarint(), d.svarint(), d.svarint(), d.svarint()
		if scheduled := d.plans(); len(scheduled) > 0 {
			r.Voids.Scheduled = &scheduled[0]
			r.Voids.Scheduled.Notice = d.duration()
		}
	})
}

func (e *enc) planPeriods(periods []ledger.PlanPeriod) {
	e.uvarint(uint64(len(periods)))
	for i := range periods {
		p := &periods[i]
		e.uvarint(p.Seq)
		e.str(p.Key)
		e.time(p.Ends)
		e.svarint(p.Granted)
		e.uvarint(p.Next)
		e.svarint(p.Room)
		e.time(p.Voided)
		e.svarint(p.Spent)
		e.flag(p.Collected)
	}
}

func (d *dec) planPeriods() (periods []ledger.PlanPeriod) {
	for n := d.bounded(ledger.MaxPlanPeriods); n > 0 && d.err == nil; n-- {
		periods = append(periods, ledger.PlanPeriod{
			Seq: d.uvarint(), Key: d.str(), Ends: d.time(), Granted: d.svarint(), Next: d.uvarint(), Room: d.svarint(),
			Voided: d.time(), Spent: d.svarint(), Collected: d.flag(),
		})
	}
	return periods
}

// hasWalletFields reports whether a command has fields that walletFields writes.
func hasWalletFields(c *ledger.Command) bool {
	return c.Terms != nil || c.Policy.Overdraft != 0 || c.Policy.DebtCap != 0 || c.Policy.RefundGrace != 0
}

// walletFields writes the terms and the wallet policy of a command in an approval request.
func (e *enc) walletFields(c *ledger.Command) {
	e.svarint(c.Policy.Overdraft)
	e.svarint(c.Policy.DebtCap)
	e.duration(c.Policy.RefundGrace)
	e.flag(c.Terms != nil)
	if t := c.Terms; t != nil {
		e.str(t.Name)
		e.time(t.Starts)
		e.time(t.Ends)
		e.uvarint(uint64(t.Per))
		e.str(t.Zone)
		e.svarint(t.Rollover)
		e.flag(t.Immediate)
		e.flag(t.Spent&ledger.KeepSpent != 0)
	}
}

func (d *dec) walletFields(c *ledger.Command) {
	c.Policy.Overdraft, c.Policy.DebtCap, c.Policy.RefundGrace = d.svarint(), d.svarint(), d.duration()
	if d.flag() {
		c.Terms = &ledger.Terms{
			Name: d.str(), Starts: d.time(), Ends: d.time(), Per: ledger.Period(d.bounded(uint64(ledger.PerYear))), Zone: d.str(),
			Rollover: d.svarint(), Immediate: d.flag(), Spent: bitIf(d.flag(), ledger.KeepSpent),
		}
	}
}

// held writes a wallet's held credits (format 5).
func (e *enc) held(t tag, h ledger.HeldCredits) {
	e.tagged(t, h != ledger.HeldCredits{}, func() {
		e.svarint(h.Free)
		e.svarint(h.Overdraft)
	})
}

func (d *dec) held(t tag) (h ledger.HeldCredits) {
	d.tagged(t, func() { h = ledger.HeldCredits{Free: d.svarint(), Overdraft: d.svarint()} })
	return h
}
