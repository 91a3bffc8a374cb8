package model

import (
	"math/bits"
	"slices"
)

// worths holds what a benefit pays for each of the order's lines, whose price is 1 unless an edit raises it.
type worths [3]int8

// of returns the worth of the line with the given bit.
func (w *worths) of(line uint8) *int8 { return &w[bits.TrailingZeros8(line)] }

// priceLines divides the benefits of the new revision n over the order's lines.
func (s *State) priceLines(n, previous int8) {
	r := &s.revisions[n]
	var covered uint8 // by the benefits that share a total

	for k := range r.wants {
		want, b, worth := &r.wants[k], &s.benefits[k], &r.worths[k]
		if want.Lines == 0 {
			s.scaleLines(n, previous, k)
			continue
		}

		for range want.Amount {
			free := want.Lines &^ covered
			line := free & -free
			*worth.of(line)++
			covered |= line
		}
		if !want.UpTo {
			covered = 0
		}

		if want.Amount == 0 || want.Lines == b.lines && *worth == b.worths && b.sinceQuote == 0 {
			want.Lines, *worth = 0, worths{}
		}
	}
}

// scaleLines handles a benefit without a quote. If one line is left, that line is worth the whole new amount. The model
// follows no other scaling.
func (s *State) scaleLines(n, previous int8, k int) {
	r, b := &s.revisions[n], &s.benefits[k]
	if s.due(n, k) == 0 {
		return
	}

	old := &s.revisions[previous]
	pending := (old.standing == open || old.standing == failed) && old.wants[k].Source == b.source
	if pending && (old.wants[k].Lines != 0 || old.inherits&(1<<k) != 0) {
		r.inherits |= 1 << k
	}

	// A benefit keeps its quote even if a shared total has left it nothing.
	quotes := func(r revision) bool {
		return r.wants[k].Lines != 0 || r.standing != rejected && r.cart.Items[k].Lines != 0
	}
	quotedBefore := slices.ContainsFunc(s.revisions[:n], quotes)
	awaitsQuote := slices.ContainsFunc(s.revisions[s.paid+1:n], func(r revision) bool { return r.wants[k].Lines != 0 })

	switch {
	case bits.OnesCount8(b.lines) == 1 && s.refunded[k] > 0 && !awaitsQuote:
		r.wants[k].Lines = b.lines
		*r.worths[k].of(b.lines) = r.wants[k].Amount
	case quotedBefore:
		s.blurred = true
	}
}

// takeLine takes a refunded line out of benefit k and out of its unpaid edits.
func (s *State) takeLine(k int, line uint8) {
	b := &s.benefits[k]
	for n := s.paid + 1; n <= s.Last; n++ {
		if r := &s.revisions[n]; r.wants[k].Lines != 0 {
			s.blurred = s.blurred || r.payable() && *r.worths[k].of(line) != *b.worths.of(line)
			r.wants[k].Lines &^= line
			*r.worths[k].of(line) = 0
		}
	}

	b.lines &^= line
	*b.worths.of(line) = 0
	s.returnedLines |= line
}

// restoreLine is the inverse of takeLine, also for the edits that were held since.
func (s *State) restoreLine(k int, line uint8, worth int8) {
	restore := func(lines *uint8, w *worths) {
		s.blurred = s.blurred || *lines&line != 0 // the model has no second unit of a line
		*lines |= line
		*w.of(line) += worth
	}

	restore(&s.benefits[k].lines, &s.benefits[k].worths)
	for n := s.paid + 1; n <= s.Last; n++ {
		if r := &s.revisions[n]; r.wants[k].Lines != 0 {
			restore(&r.wants[k].Lines, &r.worths[k])
		}
	}
}

// reversesLastEdit reports whether r is the order's first refund, and takes back exactly what its last edit has added
// to benefit k.
func (s *State) reversesLastEdit(r orderRefund, k int) bool {
	edit := &s.revisions[s.paid]
	isFirst := s.NextRefund() == 0 && s.refunded[k] == 0
	ofEdit := r.extent == Reversal && !r.spare && s.payments[r.payment].revision == s.paid && s.Current == s.paid
	return isFirst && ofEdit && r.shares[k] == edit.cost[k] && edit.earlier[k] != worths{}
}

// revertLines gives benefit k the lines that it had before the last edit.
func (s *State) revertLines(k int) {
	b := &s.benefits[k]
	b.lines, b.worths, b.sinceQuote = 0, s.revisions[s.paid].earlier[k], 0
	for i, worth := range b.worths {
		if worth > 0 {
			b.lines |= 1 << i
		}
	}
}

// exchanged reports whether the unpaid edit has taken a line out of its quote, so that it cannot be refunded too.
func (s *State) exchanged(line uint8) bool {
	r := &s.revisions[s.Current]
	for k, want := range r.wants {
		if r.standing == open && s.benefits[k].lines&line != 0 && want.Lines != 0 && want.Lines&line == 0 {
			return true
		}
	}
	return false
}

// mayQuote reports whether the cart brings no quote for a benefit that may have been refunded without one, or
// whose paid quote is unknown.
func (s *State) mayQuote(c Cart) bool {
	for k, item := range c.Items {
		if b := s.benefits[k]; item.Lines != 0 && (b.unquotable || s.blurred && b.spent > 0) {
			return false
		}
	}
	return true
}
