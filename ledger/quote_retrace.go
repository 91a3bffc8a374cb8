package ledger

import (
	"errors"
	"fmt"
	"slices"
)

// Retrace recomputes the allocation and splits of a quoted attempt from a's quote and the receipts, for auditing. The
// stored splits, keyed by refund ID, supply the lines and quantities of each refund. Retrace returns an error if the
// stored splits or the quote do not match the receipts. If legacyGrowth is set, commits that follow a refund are
// allocated as in older releases.
//
// If the quote has replaced another after a refund, the earlier refunds are taken as given, and so is the quote, which
// then differs from the requested one.
func (a *Allocation) Retrace(attempt *Attempt, stored map[string]*Split, legacyGrowth bool) (*Allocation, map[string]*Split, error) {
	q, rc := &a.Quote, attempt.QuotedBy()
	if rc == nil || a.Earlier == nil && !rc.hasAddedValues(q.canonical()...) {
		return nil, nil, errors.New("it was reserved or committed with another quote")
	}
	if a.Earlier != nil {
		rc = attempt.mergedBy(q, rc)
	}
	total, quotedAt := rc.Outcome.Amount, rc.Outcome.Seq
	switch rc.Op {
	case OpCommit:
		total = rc.Outcome.Committed
	case OpAdjust:
		total = q.total()
	}
	requoted, splits := a.Earlier != nil, map[string]*Split{}
	a = allocateAfter(q, a.Earlier)
	a.resize(total)
	a.legacyGrowth = legacyGrowth
	for i := range attempt.Receipts {
		rc := &attempt.Receipts[i]
		switch {
		case rc.Void || rc.Rejection != "":
		case requoted && rc.Outcome.Seq < quotedAt:
			if rc.Op == OpReverse {
				splits[rc.ID] = stored[rc.ID]
			}
		case rc.Op == OpReverse:
			c := Command{Op: OpReverse, ID: rc.ID, Amount: rc.Outcome.Amount}
			if rc.ByLines() {
				if c.Amount, c.Lines = 0, stored[rc.ID].units(q); !rc.hasAddedValues(canonicalLines(c.Lines)) {
					return nil, nil, fmt.Errorf("refund %s was for different lines", rc.ID)
				}
			}
			if c.Amount > rc.Outcome.Committed-a.Reversed() {
				return nil, nil, fmt.Errorf("refund %s exceeds the refundable amount", rc.ID)
			}
			leg := Leg{Committed: rc.Outcome.Committed}
			after, split, r := a.split(&c, &leg, originalShare)
			if r == nil && !split.Equal(stored[rc.ID]) {
				if legacyAfter, legacySplit, _ := a.split(&c, &leg, legacyShare); legacySplit.Equal(stored[rc.ID]) {
					after, split = legacyAfter, legacySplit
				}
			}
			if r != nil {
				return nil, nil, fmt.Errorf("refund %s: %w", rc.ID, r)
			}
			a, splits[rc.ID] = after, split
		case rc.Op == OpReinstate && splits[rc.ID] != nil:
			a.applySplit(splits[rc.ID], -1)
		}
	}
	return a, splits, nil
}

// hasAddedValues reports whether the request's version 2 fields start with the given values.
func (r *Receipt) hasAddedValues(values ...string) bool {
	fields, ok := decodeFields(r.Op, r.Request)
	start := len(canonicalFields[r.Op])
	return ok && len(fields) >= start+len(values) && slices.Equal(fields[start:start+len(values)], values)
}

// Check returns an error if the cells do not add up to Total, or if more money or units were refunded than paid for.
func (a *Allocation) Check() error {
	funders := max(1, len(a.Quote.Funders))
	if len(a.Lines) != len(a.Quote.Lines) {
		return fmt.Errorf("%d lines for a quote of %d", len(a.Lines), len(a.Quote.Lines))
	}
	total := int64(0)
	for i := range a.Lines {
		l := &a.Lines[i]
		id := a.Quote.Lines[i].ID
		if len(l.Cells) != funders {
			return fmt.Errorf("line %s has %d shares for %d funders", id, len(l.Cells), funders)
		}
		if l.Returned < 0 || l.Returned > a.Quote.Lines[i].Quantity {
			return fmt.Errorf("line %s has %d of %d units refunded", id, l.Returned, a.Quote.Lines[i].Quantity)
		}
		for f, c := range l.Cells {
			if c.Paid < 0 || c.Reversed < 0 || c.Reversed > c.Paid {
				return fmt.Errorf("line %s, funder %d has %d of %d refunded", id, f, c.Reversed, c.Paid)
			}
			total += c.Paid
		}
	}
	if total != a.Total {
		return fmt.Errorf("the lines add up to %d, not %d", total, a.Total)
	}
	return nil
}
