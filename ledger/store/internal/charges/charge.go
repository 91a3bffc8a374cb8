package charges

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// IsCost reports whether an entry of a charge or order may spend or refund. A charge or a settlement counts even if it is free.
// A free one that is late counts only if it states its usage, which [NetCost] finds out.
func IsCost(en *ledger.Entry) bool {
	isLate := en.Type == ledger.EntryReclaim && en.Benefit == ledger.ChargeBenefit
	return en.Order != "" && (isLate || countsByItself(en))
}

func countsByItself(en *ledger.Entry) bool {
	return en.Delta.Committed != 0 || en.Delta.Reversed != 0 || en.Type == ledger.EntrySettle || en.Type == ledger.EntryCharge
}

// NetCost returns what an entry's attempt has spent, less refunds, in the entries first through last. A charge counts at
// its earliest entry among them, so counts is false for the others. The attempt is nil if it is archived.
func NetCost(en *ledger.Entry, a *ledger.Attempt, first, last uint64) (cost int64, counts bool) {
	l, counts := lineOf(en, a.Costs(), first, last)
	return l.Spent, counts && !l.IsEmpty()
}

// Line is what the charges with one value of an attribute have spent in a range of entries.
type Line struct {
	Value        string
	Count, Spent int64
	Tokens       ledger.Tokens
	// Earlier is set if the line is about a single charge that has entries before the range. It lists those, ascending.
	Earlier []uint64
	// Recount is then what the line adds to the count of a range that has all of the charge: -1 if it cancels the charge, and
	// 1 if it revives it.
	Recount int64
}

// IsEmpty reports whether the line adds nothing to a sum.
func (l Line) IsEmpty() bool { return l.Count == 0 && l.Spent == 0 && l.Tokens == ledger.Tokens{} }

// countAfter returns how often a charge counts if c is its last cost.
func countAfter(c ledger.Cost) int64 {
	if c.Cancels {
		return 0
	}
	return 1
}

// lineOf is like [NetCost] for some costs of the attempt, and returns a line without a value.
func lineOf(en *ledger.Entry, costs []ledger.Cost, first, last uint64) (l Line, counts bool) {
	l.Count = 1

	var earliest uint64
	var countBefore int64
	for _, c := range costs {
		switch {
		case c.Seq < first:
			l.Earlier = append(l.Earlier, c.Seq)
			countBefore = countAfter(c)
		case c.Seq <= last:
			l.Count = countAfter(c)
			earliest = cmp.Or(earliest, c.Seq)
			l.Spent, l.Tokens = l.Spent+c.Spent, l.Tokens.Plus(c.Tokens)
		}
	}
	l.Earlier = slices.Compact(l.Earlier)

	if earliest == 0 { // there are no receipts, so the entry stands alone
		l.Spent = en.Delta.Committed - en.Delta.Reversed
		return l, countsByItself(en)
	}

	// A range that has only the refund of a cancelled charge counts that refund, like any other.
	if len(l.Earlier) > 0 {
		l.Count, l.Recount = 1, l.Count-countBefore
	}
	return l, earliest == en.Seq
}

// Grouping says how totals are divided.
type Grouping struct {
	// By is the name of the attribute whose values have a total each.
	By string
	// Where, if it has a name, leaves out whatever has another value of that attribute.
	Where ledger.Attribute
}

// LinesAt returns the lines that count at an entry, among the entries first through last. By model, each of a charge's
// models counts like a charge of its own. The attempt is nil if it is archived.
func (g Grouping) LinesAt(en *ledger.Entry, a *ledger.Attempt, first, last uint64) (lines []Line) {
	var attributes []ledger.Attribute
	if a != nil {
		attributes = a.Attributes
	}

	for _, part := range g.partsAt(en.Seq, a.Costs(), ledger.AttributeValue(attributes, ledger.ModelAttribute)) {
		isLeftOut := g.Where.Name != "" && part.valueOf(g.Where.Name, attributes) != g.Where.Value
		if l, counts := lineOf(en, part.costs, first, last); counts && !isLeftOut {
			l.Value = part.valueOf(g.By, attributes)
			lines = append(lines, l)
		}
	}
	return lines
}

// chargePart is the costs of a charge that count together.
type chargePart struct {
	model string
	costs []ledger.Cost
}

func (p chargePart) valueOf(name string, attributes []ledger.Attribute) string {
	if name == ledger.ModelAttribute {
		return p.model
	}
	return ledger.AttributeValue(attributes, name)
}

// partsAt returns the parts of a charge to which the entry seq belongs. defaultModel is for the costs that name none.
func (g Grouping) partsAt(seq uint64, costs []ledger.Cost, defaultModel string) (parts []chargePart) {
	modelOf := func(c ledger.Cost) string { return cmp.Or(c.Model, defaultModel) }

	dividesByModel := g.By == ledger.ModelAttribute || g.Where.Name == ledger.ModelAttribute
	for _, c := range costs {
		model := modelOf(c)
		isListed := slices.ContainsFunc(parts, func(p chargePart) bool { return p.model == model })
		if !dividesByModel || c.Seq != seq || isListed {
			continue
		}

		ofOtherModel := func(other ledger.Cost) bool { return modelOf(other) != model }
		parts = append(parts, chargePart{model, slices.DeleteFunc(slices.Clone(costs), ofOtherModel)})
	}

	if parts == nil {
		return []chargePart{{defaultModel, costs}}
	}
	return parts
}

// Since returns the line as part of a longer range, which begins at the entry first. If that range counts the charge at
// an earlier entry, countedAt is that entry, and the line only corrects what counts there.
func (l Line) Since(first uint64) (_ Line, countedAt uint64) {
	outside, _ := slices.BinarySearch(l.Earlier, first)
	if outside == len(l.Earlier) {
		return l, 0
	}

	countedAt = l.Earlier[outside]
	l.Count, l.Earlier = 0, l.Earlier[:outside]
	if outside == 0 {
		l.Count = l.Recount
	}
	return l, countedAt
}
