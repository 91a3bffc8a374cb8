package ledger

import "slices"

// MaxFormerFunders is the maximum length of [Allocation.Former].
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

// keepFunders adds the former funders to the allocation of an accepted decision, or asks for the stored allocation.
func keepFunders(v *View, d *Decision) {
	a := v.Row.Attempt(d.Attempt.Number)
	if a == nil || a.Leg.Committed == 0 || !a.paidByOthers(&d.Allocation.Quote) {
		return
	}
	if a.Quoted() && v.Allocation == nil {
		*d = Decision{Need: NeedAllocation}
		return
	}
	var former []FormerFunders
	var funders []Funder
	if a.Quoted() {
		former, funders = slices.Clip(v.Allocation.Former), v.Allocation.Quote.Funders
	}
	if seq := d.Entry.Seq; !slices.Equal(funders, d.Allocation.Quote.Funders) {
		former = append(former, FormerFunders{Until: seq, Paid: v.Allocation.FundersAt(seq, a.Leg.Committed)})
	}
	d.Allocation.Former = former[max(0, len(former)-MaxFormerFunders):]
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
