package importer

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// maxGroups is the number of values up to which a column divides the rows into groups. More would match by chance.
	maxGroups = 16
	// maxGroupColumns and maxGroupBytes bound the cells that are kept in memory.
	maxGroupColumns = 64
	maxGroupBytes   = 256
)

// rowGroups sums the usual rows as a summary above or below them might: all, those still owed, or those of one shop or state.
type rowGroups struct {
	all, owed tallies
	// byCell has the tallies of each value in each column. A column with too many values is nil.
	byCell []map[string]tallies
	// above and below hold the labels before the first usual row and after the last.
	above, below []*candidate
}

func (g *rowGroups) add(r *row, c *candidate, own tally) {
	if r.opt.Kind != Wallets || !r.shapes.hasLabels() {
		return
	}

	// A customer's name is a phrase too, but their row is as complete as the others.
	maySummarize := c.isClearLabel() && (c.isCode || c.sparse)

	switch {
	case !c.standsOut():
		g.addUsual(r, c.currency, own)
	case !maySummarize, len(g.above)+len(g.below) == maxProblems:
	case g.all == nil:
		g.above = append(g.above, c)
	default:
		g.below = append(g.below, c)
	}
}

func (g *rowGroups) addUsual(r *row, currency string, own tally) {
	if g.all == nil {
		g.all, g.owed = tallies{}, tallies{}
		for range min(len(r.in.Cells), maxGroupColumns) {
			g.byCell = append(g.byCell, map[string]tallies{})
		}
	}

	g.below = nil
	g.all.add(currency, own, 1)
	if r.isOwed() {
		g.owed.add(currency, own, 1)
	}

	for i, groups := range g.byCell {
		cell := r.in.Cells[i]
		if groups == nil || i == r.fields["balance"] || len(cell) > maxGroupBytes {
			continue
		}

		if groups[cell] == nil {
			groups[strings.Clone(cell)] = tallies{}
		}
		groups[cell].add(currency, own, 1)

		if len(groups) > maxGroups {
			g.byCell[i] = nil
		}
	}
}

// isOwed reports whether a row's balance can be spent, now or after a pause.
func (r *row) isOwed() bool {
	state, end := r.state(), r.time("ends", dayEnd)
	hasEnded := end != nil && end.AsTime().Before(time.Now())
	return !hasEnded && (isRedeemable(state) || state == paused)
}

// match reports whether a row's amount is the number of the usual rows, or the sum of a group of several.
func (g *rowGroups) match(c *candidate, currency string) bool {
	rows := g.all[""].rows
	majorUnit := int64(math.Pow10(ledger.Digits(currency)))
	if rows > 1 && c.amount == rows*majorUnit {
		return true
	}

	groups := []tallies{g.all, g.owed}
	for _, column := range g.byCell {
		groups = slices.AppendSeq(groups, maps.Values(column))
	}
	return slices.ContainsFunc(groups, func(group tallies) bool { return group.match(c) > 1 })
}
