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

// surplus returns the holds that exceed what the current revision and the pinned ones need.
func (h *History) surplus(benefits Benefits) (lower []Target) {
	current := h.Current()
	counts := func(r *Revision) bool { return r == current && r.End == Live || h.pinned(r) }

	for _, res := range benefits {
		t, held := h.needed(res, benefits, counts)
		if held && (!t.Keep || t.Amount < Total(Active(res))) {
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
		l := r.Line(t.Benefit)
		wantsHold := l != nil && l.State == Open && benefits.Attempt(l) == a
		if !wantsHold || !selected(r) {
			continue
		}

		// A revision keeps what is held, and takes nothing.
		if _, due := benefits.Lacks(l); due {
			t.Amount, t.Keep = max(t.Amount, min(l.Amount, Total(a))), true
		}
	}
	return t, true
}
