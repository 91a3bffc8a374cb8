package revision

import "github.com/coffer-ledger/coffer/ledger"

// Target is the amount, held and committed, that an attempt is to keep. If Keep is false, its hold is to end.
type Target struct {
	Benefit string
	Attempt uint32
	Amount  int64
	Keep    bool
}

// Pins returns the holds that payments keep, whatever a later revision says.
func (st Settlement) Pins() (pins []Target) {
	for _, res := range st.benefits {
		if t, held := st.needed(res, st.Payments.pinned); held && t.Keep {
			pins = append(pins, t)
		}
	}
	return pins
}

// unneeded returns the holds that exceed what the current revision and the pinned ones need.
func (st Settlement) unneeded() (lower []Target) {
	current := st.Current()
	counts := func(r *Revision) bool { return r == current && r.End == Live || st.Payments.pinned(r) }

	for _, res := range st.benefits {
		t, held := st.needed(res, counts)
		if held && (!t.Keep || t.Amount < Taken(Active(res))) {
			lower = append(lower, t)
		}
	}
	return lower
}

// needed returns how much of a benefit's hold the selected revisions need. held is false if it holds nothing.
func (st Settlement) needed(res *ledger.Reservation, selected func(*Revision) bool) (t Target, held bool) {
	a := Active(res)
	if a == nil || a.State != ledger.StateReserved {
		return t, false
	}

	t = Target{Benefit: res.Key.Benefit, Attempt: a.Number}
	for r := range each(st.Revisions) {
		cost := r.Cost(t.Benefit)
		wantsHold := cost != nil && cost.State == Open && st.benefits.Attempt(cost) == a
		if !wantsHold || !selected(r) {
			continue
		}

		// A revision keeps what is held, and takes nothing.
		if _, unspent := st.benefits.Lacks(cost); unspent {
			t.Amount, t.Keep = max(t.Amount, min(cost.Amount, Taken(a))), true
		}
	}
	return t, true
}
