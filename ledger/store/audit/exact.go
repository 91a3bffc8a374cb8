package audit

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// comparison is a matcher with the check that its unmatched rows fail.
type comparison struct {
	*matcher
	check      checkID
	unexamined []int // the differing shards that no exact pass has examined yet
}

// compareRound reports the entries, receipts, blocks and pointers of the round that have no counterpart.
func (a *audit) compareRound(ctx context.Context) error {
	comparisons := []*comparison{
		{matcher: &a.transitions, check: checkTransition},
		{matcher: &a.events, check: checkEventSeq},
		{matcher: &a.pointers, check: checkOutbox},
	}
	return a.compare(ctx, comparisons, a.readBudgets, a.readReservations, a.readOutbox, a.resolveTrimmed)
}

// compareMoves reports the moves that have only one end. It follows the last round, since a move can join any budgets.
func (a *audit) compareMoves(ctx context.Context) error {
	a.span = a.s.keys.Table(schema.TableBudget).All()
	return a.compare(ctx, []*comparison{{matcher: &a.moves, check: checkMoves}}, a.readBudgets, a.resolveMoves)
}

// compare repeats the phases in exact passes while the sides of a matcher differ, and reports the unmatched rows.
func (a *audit) compare(ctx context.Context, comparisons []*comparison, phases ...func(context.Context) error) error {
	a.exact = true
	defer func() { a.exact = false }()

	for _, c := range comparisons {
		c.unexamined = c.differing()
	}
	differs := func(c *comparison) bool { return len(c.unexamined) > 0 }

	for pass := 0; pass < maxExactPasses && slices.ContainsFunc(comparisons, differs); pass++ {
		for _, c := range comparisons {
			c.unexamined = c.pick(c.unexamined)
		}
		if err := runPhases(ctx, phases...); err != nil {
			return err
		}
		for _, c := range comparisons {
			a.reportUnmatched(c.matcher, c.check)
		}
	}

	for _, c := range comparisons {
		for range c.unexamined {
			a.problem(c.check, "there are more unmatched rows than one audit can list")
		}
	}
	return nil
}

// reportUnmatched reports the rows that an exact pass found on only one side.
func (a *audit) reportUnmatched(m *matcher, c checkID) {
	for _, it := range m.unmatched() {
		if c == checkMoves && len(a.damaged[it.peer]) > 0 {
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
