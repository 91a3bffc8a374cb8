package ledger

import "slices"

// MaxFormerFunders is how many elements of the largest size [Allocation.Former] holds. It holds more of smaller ones.
const MaxFormerFunders = 16

// FormerFunders are funders that a later quote has replaced. They keep the reports of past periods from changing.
type FormerFunders struct {
	// Until is the Seq of the entry that replaced them.
	Until uint64
	// Paid has what each had paid by then as its weight. It is empty if the budget was the only payer.
	Paid []Funder
}

// FundersAt returns the funders after the entry seq. The weight of each is what it had paid of the amount that was
// committed then, before refunds. The result is empty if the budget was the only payer, as it is if a is nil.
func (a *Allocation) FundersAt(seq uint64, committed int64) []Funder {
	if a == nil {
		return nil
	}
	if i := slices.IndexFunc(a.Former, func(f FormerFunders) bool { return seq < f.Until }); i >= 0 {
		a = allocate(&Quote{Funders: a.Former[i].Paid, Lines: []QuoteLine{{Amount: committed}}}, committed)
	}
	funders, totals := slices.Clone(a.Quote.Funders), a.funderTotals(committed)
	for f := range funders {
		funders[f].Weight = totals[f]
	}
	return funders
}

// funderTotals returns what each funder has paid, before refunds, once the given amount is committed.
func (a *Allocation) funderTotals(committed int64) []int64 {
	at := a.clone()
	if committed < a.Total {
		at = allocate(&a.Quote, a.Quote.total())
	}
	if at.Total == 0 { // an amount on top of a free quote has no cells to grow
		at = allocate(&Quote{Funders: a.Quote.Funders, Lines: []QuoteLine{{Amount: committed}}}, committed)
	}
	at.resize(committed)
	totals := make([]int64, max(1, len(a.Quote.Funders)))
	for _, l := range at.Lines {
		for f, c := range l.Cells {
			totals[f] += c.Paid
		}
	}
	return totals
}

// keepFunders adds the former funders to the allocation of an accepted decision, or asks for the stored allocation. A new
// allocation can round earlier payments differently even with the same funders, so it records what each of them was.
func keepFunders(v *View, d *Decision) {
	a := v.Row.Attempt(d.Attempt.Number)
	if a == nil || a.Leg.Committed == 0 {
		return
	}
	if onlyTheBudgetPays := !a.NamesFunders() && len(d.Allocation.Quote.Funders) == 0; onlyTheBudgetPays {
		return
	}
	if a.Quoted() && v.Allocation == nil {
		*d = Decision{Need: NeedAllocation}
		return
	}

	var stored *Allocation
	var former []FormerFunders
	if a.Quoted() {
		stored, former = v.Allocation, slices.Clip(v.Allocation.Former)
	}
	d.Allocation.Former = former

	changed := false
	for _, p := range a.paidAmounts(d.Entry.Seq) {
		if recorded := len(former) > 0 && p.until <= former[len(former)-1].Until; recorded {
			continue
		}
		paid := stored.FundersAt(p.until-1, p.committed)
		changed = changed || !slices.Equal(paid, d.Allocation.FundersAt(p.until-1, p.committed))
		former = append(former, FormerFunders{Until: p.until, Paid: paid})
	}
	if changed {
		d.Allocation.Former = latestFunders(former)
	}
}

// latestFunders drops the oldest elements that would take more room than MaxFormerFunders of the largest size.
func latestFunders(former []FormerFunders) []FormerFunders {
	const weightBytes = 10
	room := MaxFormerFunders * MaxFunders * (MaxIDBytes + weightBytes)
	for i := range slices.Backward(former) {
		for _, f := range former[i].Paid {
			room -= len(f.ID) + weightBytes
		}
		if room < 0 || len(former)-i > MaxRowReceipts {
			return former[i+1:]
		}
	}
	return former
}

// paidAmount is what an attempt had committed up to, but not including, the entry until.
type paidAmount struct {
	committed int64
	until     uint64
}

// paidAmounts returns each amount that the attempt has had committed before the entry next.
func (a *Attempt) paidAmounts(next uint64) (amounts []paidAmount) {
	var committed int64
	for i := range a.Receipts {
		o := &a.Receipts[i].Outcome
		if o.Seq == 0 || o.Committed == committed {
			continue
		}
		if committed > 0 {
			amounts = append(amounts, paidAmount{committed, o.Seq})
		}
		committed = o.Committed
	}
	return append(amounts, paidAmount{committed, next})
}

// paidByOthers reports whether the attempt has had a payment with other funders than those of q.
func (a *Attempt) paidByOthers(q *Quote) bool {
	const fundersField = 2
	funders, next := (&Quote{}).canonical()[fundersField], q.canonical()[fundersField]
	for i := range a.Receipts {
		if rc := (&Attempt{Receipts: a.Receipts[i : i+1]}).QuotedBy(); rc != nil {
			funders = requestField(rc.Op, rc.Request, "quote.funders")
		}
		if a.Receipts[i].Outcome.Committed > 0 && funders != next {
			return true
		}
	}
	return false
}

// NamesFunders reports whether the attempt has had a payment whose quote names funders. Otherwise its budget has paid all.
func (a *Attempt) NamesFunders() bool { return a.Quoted() && a.paidByOthers(&Quote{}) }
