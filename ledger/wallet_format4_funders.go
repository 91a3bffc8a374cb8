package ledger

import "slices"

// keepFundersInFormat4 is keepFunders for store format 4, which records only a change of the funders themselves.
func keepFundersInFormat4(v *View, d *Decision) {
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
