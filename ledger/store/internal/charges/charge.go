package charges

import (
	"iter"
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

// costs iterates over the entries of an attempt that count, with what each has spent. The attempt may be nil.
func costs(a *ledger.Attempt) iter.Seq2[uint64, int64] {
	return func(yield func(seq uint64, spent int64) bool) {
		if a == nil {
			return
		}

		spentSoFar := int64(0)
		for i := range a.Receipts {
			rc := &a.Receipts[i]
			o := &rc.Outcome
			if o.Seq == 0 {
				continue
			}

			change := o.Committed - o.Reversed - spentSoFar
			spentSoFar += change

			counts := change != 0 || rc.Op == ledger.OpSettle && !o.Late || rc.Op == ledger.OpCharge || rc.Usage != nil
			if counts && !yield(o.Seq, change) {
				return
			}
		}
	}
}

// NetCost returns what an entry's attempt has spent, less refunds, in the entries first through last. A charge counts at
// its earliest entry among them, so counts is false for the others. The attempt is nil if it is archived.
func NetCost(en *ledger.Entry, a *ledger.Attempt, first, last uint64) (cost int64, counts bool) {
	var earliest uint64
	for seq, spent := range costs(a) {
		if seq < first || seq > last {
			continue
		}
		if earliest == 0 {
			earliest = seq
		}
		cost += spent
	}

	if earliest == 0 { // there are no receipts, so the entry stands alone
		return en.Delta.Committed - en.Delta.Reversed, countsByItself(en)
	}
	return cost, earliest == en.Seq
}

// Line is what the charges with one value of an attribute have spent in a range of entries.
type Line struct {
	Value        string
	Count, Spent int64
	Tokens       ledger.Tokens
	// Earlier is set if the line is about a single charge that has entries before the range. It lists those, ascending.
	Earlier []uint64
}

// LineOf is like [NetCost], but returns a line without a value.
func LineOf(en *ledger.Entry, a *ledger.Attempt, first, last uint64) (l Line, counts bool) {
	l.Count, l.Tokens = 1, a.UsageIn(first, last).Tokens
	l.Spent, counts = NetCost(en, a, first, last)
	for seq := range costs(a) {
		if seq < first {
			l.Earlier = append(l.Earlier, seq)
		}
	}
	return l, counts
}

// ValueOf returns the value by which an attempt counts in the totals of an attribute.
func ValueOf(a *ledger.Attempt, attribute string) string {
	if model := a.Model(); attribute == ledger.ModelAttribute && model != "" {
		return model
	}
	return ledger.AttributeValue(a.Attributes, attribute)
}

// Since returns the line as part of a longer range, which begins at the entry first. If that range counts the charge at
// an earlier entry, countedAt is that entry, and the line only corrects the amount.
func (l Line) Since(first uint64) (_ Line, countedAt uint64) {
	outside, _ := slices.BinarySearch(l.Earlier, first)
	if outside == len(l.Earlier) {
		return l, 0
	}
	return Line{Value: l.Value, Spent: l.Spent, Tokens: l.Tokens, Earlier: l.Earlier[:outside]}, l.Earlier[outside]
}
