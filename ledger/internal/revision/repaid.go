package revision

import "slices"

// A refund of everything states no amounts, so it records which payments it has given back.

// Repaid is one of those payments. It requires store format 6.
type Repaid struct {
	ID string
	// Reversed is the part that had gone back already. The shop owes it again if that reversal or payout is undone.
	Reversed int64
}

// RecordRepaid records what r, which refunds the whole order, gives back. A duplicate needs a refund of its own.
func (h *History) RecordRepaid(r *Refund, benefits Benefits) {
	allNeeded := h.HasTotal() && h.compare(benefits).Excess() == 0
	r.OnlyRepaid = h.hasOneCase()

	for _, p := range h.Successes() {
		needed := p.Bought || allNeeded && p.Settled
		if needed && h.MoneyOf(p).HasFunds() || p.ID == r.Request.Payment {
			b := h.MoneyOf(p).Balance()
			r.Repaid = append(r.Repaid, Repaid{ID: p.ID, Reversed: b.Reversed + b.PaidOut})
		}
	}
}

// repaid returns the record of a payment, or nil.
func (r *Refund) repaid(payment string) *Repaid {
	if i := slices.IndexFunc(r.Repaid, func(p Repaid) bool { return p.ID == payment }); i >= 0 {
		return &r.Repaid[i]
	}
	return nil
}

// OtherPayments returns the payments that r has given back besides the one that it names.
func (h *History) OtherPayments(r *Refund) (ids []string) {
	if r.Request.Payment == "" || r.Undone {
		return nil
	}

	for _, repaid := range r.Repaid {
		if p := h.Payment(repaid.ID); p != nil && !p.Anonymous && p.ID != r.Request.Payment {
			ids = append(ids, p.ID)
		}
	}
	return ids
}
