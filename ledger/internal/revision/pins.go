package revision

import "github.com/coffer-ledger/coffer/ledger"

// Target is the amount, held and committed, that an attempt is to keep. If Keep is false, its hold is to end.
type Target struct {
	Benefit string
	Attempt uint32
	Amount  int64
	Keep    bool
}

// pins reports whether the payment keeps the holds of its revision. A success does until it is spent, which for the
// part of a split payment is when all parts have succeeded.
func (p *Payment) pins() bool { return p.undecided() && p.Outcome != Waiting }

// pinned reports whether a payment keeps the holds of r.
func (h *History) pinned(r *Revision) bool {
	if r.End == Released || r.End == Void {
		return false
	}
	paid, _ := h.Paid()
	return r.Number >= paid && h.hasPayment(r.Number, (*Payment).pins)
}

// Pins returns the holds that payments keep, whatever a later revision says.
func (h *History) Pins(benefits Benefits) (pins []Target) {
	for _, res := range benefits {
		if t, held := h.needed(res, benefits, h.pinned); held && t.Keep {
			pins = append(pins, t)
		}
	}
	return pins
}

// unneeded returns the holds that exceed what the current revision and the pinned ones need.
func (h *History) unneeded(benefits Benefits) (lower []Target) {
	current := h.Current()
	counts := func(r *Revision) bool { return r == current && r.End == Live || h.pinned(r) }

	for _, res := range benefits {
		t, held := h.needed(res, benefits, counts)
		if held && (!t.Keep || t.Amount < Taken(Active(res))) {
			lower = append(lower, t)
		}
	}
	return lower
}

// needed returns how much of a benefit's hold the selected revisions need. held is false if it holds nothing.
func (h *History) needed(res *ledger.Reservation, benefits Benefits, selected func(*Revision) bool) (t Target, held bool) {
	a := Active(res)
	if a == nil || a.State != ledger.StateReserved {
		return t, false
	}

	t = Target{Benefit: res.Key.Benefit, Attempt: a.Number}
	for i := range h.Revisions {
		r := &h.Revisions[i]
		cost := r.Cost(t.Benefit)
		wantsHold := cost != nil && cost.State == Open && benefits.Attempt(cost) == a
		if !wantsHold || !selected(r) {
			continue
		}

		// A revision keeps what is held, and takes nothing.
		if _, unspent := benefits.Lacks(cost); unspent {
			t.Amount, t.Keep = max(t.Amount, min(cost.Amount, Taken(a))), true
		}
	}
	return t, true
}
