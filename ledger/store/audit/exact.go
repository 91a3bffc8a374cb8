package audit

import (
	"context"
)

// compare is the last audit phase. If a matcher's sides differ, it rereads the data in exact passes and reports the
// unmatched rows.
func (a *audit) compare(ctx context.Context) error {
	a.count(a.rep.Entries, checkMoves)
	a.rep.Events = a.rep.Entries
	matchers := []struct {
		matcher    *matcher
		check      checkID
		unexamined []int // the differing shards that no exact pass has examined yet
	}{
		{matcher: &a.transitions, check: checkTransition},
		{matcher: &a.events, check: checkEventSeq},
		{matcher: &a.moves, check: checkMoves},
		{matcher: &a.pointers, check: checkOutbox},
	}
	remaining := false
	for i := range matchers {
		matchers[i].unexamined = matchers[i].matcher.differing()
		remaining = remaining || len(matchers[i].unexamined) > 0
	}
	for pass := 0; remaining && pass < maxExactPasses; pass++ {
		remaining = false
		for i := range matchers {
			m := &matchers[i]
			m.unexamined = m.matcher.pick(m.unexamined)
			remaining = remaining || len(m.unexamined) > 0
		}
		if err := a.exactPass(ctx); err != nil {
			return err
		}
		for i := range matchers {
			a.reportUnmatched(matchers[i].matcher, matchers[i].check)
		}
	}
	for i := range matchers {
		for range matchers[i].unexamined {
			a.problem(matchers[i].check, "there are more unmatched rows than one audit can list")
		}
	}
	return nil
}

// exactPass rereads the snapshot's data so that the matchers can collect the rows of the shards that differ.
func (a *audit) exactPass(ctx context.Context) error {
	a.exact = true
	defer func() { a.exact = false }()
	for _, phase := range []func(context.Context) error{a.readLedger, a.readReservations, a.readOutbox, a.resolveMoves, a.resolveTrimmed} {
		if err := phase(ctx); err != nil {
			return err
		}
	}
	return nil
}

// reportUnmatched reports the rows that an exact pass found on only one side.
func (a *audit) reportUnmatched(m *matcher, c checkID) {
	for _, it := range m.unmatched() {
		if k := a.buckets[it.peer]; c == checkMoves && k != nil && len(k.damaged) > 0 {
			continue // the other end may be a damaged entry
		}
		for range max(it.n, -it.n) {
			a.problem(c, it.text)
		}
		if it.n > 0 {
			a.rep.Events -= min(it.weight, a.rep.Events)
		}
	}
}
