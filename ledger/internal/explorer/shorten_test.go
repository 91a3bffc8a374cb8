package explorer

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/explorer/model"
)

// maxShortening is the number of replayed events after which a path counts as short enough.
const maxShortening = 50_000

// recorded is an event of a failed walk, with the numbers of days, lots and charges before it.
type recorded struct {
	model.Event
	today, lots, charges int
}

// shorten leaves events out of a path for as long as it still ends in a difference, which it returns too.
func (w *walk) shorten(path events) (events, error) {
	var kept []recorded
	s := w.origin
	for i, e := range path {
		next, accepted := s.Apply(e)
		if accepted || next != s || i == len(path)-1 {
			kept = append(kept, recorded{e, s.Today, len(s.Lots), len(s.Charges)})
		}
		s = next
	}

	path, difference := w.replay(kept)
	replayed := 0
	for size := len(kept) / 2; size > 0 && difference != nil && replayed < maxShortening; {
		before := len(kept)
		for i := len(kept) - size; i >= 0; i -= size {
			trial := slices.Concat(kept[:i], kept[i+size:])
			replayed += len(trial)
			if shorter, err := w.replay(trial); err != nil {
				kept, path, difference = trial, shorter, err
			}
		}
		if size > 1 || len(kept) == before {
			size /= 2
		}
	}
	return path, difference
}

// replay sends those of the events that still apply, with new numbers, up to the first difference.
func (w *walk) replay(all []recorded) (_ events, err error) {
	x := newSearch(w.t, w.origin)
	x.usesBoth = true

	at, lots, charges := x.origin, map[int]int{}, map[int]int{}
	for _, r := range all {
		s, e := at.state, r.Event
		e.Lot, e.Charge = lots[e.Lot], charges[e.Charge]
		if e.Ends != model.Never {
			e.Ends += s.Today - r.today
		}
		if !slices.Contains(s.Targets(e), e) {
			continue
		}

		if at, err = x.try(at, e); err != nil {
			return at.path, err
		}

		for i := range len(at.state.Lots) - len(s.Lots) {
			lots[r.lots+i+1] = len(s.Lots) + i + 1
		}
		if len(at.state.Charges) > len(s.Charges) {
			charges[r.charges] = len(s.Charges)
		}
	}

	x.restore(at)
	return at.path, cmp.Or(x.compareJournal(at.state), x.audit(), x.compareReports(at.state))
}
