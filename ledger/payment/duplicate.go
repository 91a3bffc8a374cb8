package payment

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/casefile"
)

// earlierDuplicate returns an earlier payment that p duplicates, or nil. Two payments are duplicates if they pay the
// same part of the order, or if they disagree on the number of parts. Fully refunded payments are ignored.
func earlierDuplicate(all []Payment, p *Payment) *Payment {
	if p.Unrefunded() == 0 {
		return nil
	}

	for i := range all {
		o := &all[i]
		if o.ID == p.ID || o.Round != p.Round {
			continue
		}

		overlaps := o.Part == p.Part || o.Parts != p.Parts
		earlier := cmp.Or(o.Settled.Compare(p.Settled), cmp.Compare(o.ID, p.ID)) < 0
		if overlaps && earlier && o.Unrefunded() > 0 {
			return o
		}
	}
	return nil
}

// SettleDuplicates returns the payments whose PART_PAID_TWICE case has lost its cause, each with that case accepted. The
// cause is lost when the order alone is told that one of the two payments has gone back. If that is undone, the order
// reports the duplicate itself.
func (v *View) SettleDuplicates() (settled []Payment) {
	funding := v.History.Funding()
	standing := slices.DeleteFunc(slices.Clone(v.All), func(p Payment) bool { return funding.IsGivenBackByCall(p.ID) })
	if len(standing) == len(v.All) {
		return nil
	}

	for i := range v.All {
		p := &v.All[i]
		duplicate := Accepted{casefile.PartPaidTwice, p.Unrefunded()}
		hasCase := earlierDuplicate(v.All, p) != nil && !slices.Contains(p.Accepted, duplicate)
		hasCause := !funding.IsGivenBackByCall(p.ID) && earlierDuplicate(standing, p) != nil
		if !hasCase || hasCause {
			continue
		}

		// An earlier acceptance was for another amount.
		others := slices.DeleteFunc(slices.Clone(p.Accepted), func(a Accepted) bool { return a.Kind == duplicate.Kind })

		next := p.clone()
		next.Accepted = append(others, duplicate)
		next.Version++
		settled = append(settled, next)
	}
	return settled
}
