package revision

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Revision is an accepted state of the whole order.
type Revision struct {
	Number uint64
	End    End
	// Lines is sorted by benefit. It includes the paid benefits that the request omitted.
	Lines []Line
	// Price is nil if the revision states no total.
	Price *account.Price

	// The remaining fields require store format 7.

	// Basket is nil if the revision has no priced lines.
	Basket *Basket
	// Expires is when the offer of an edit ends, even if it holds nothing. It is zero for the revisions of an unpaid order.
	Expires time.Time
}

// End is the reason why a revision holds nothing any more.
type End uint8

// Ends of revisions. Their numbers are stored.
const (
	Live     End = iota
	Unpaid       // its payment failed; it can still be bought
	Released     // the order was released; only a reported success can still buy it
	Void         // an earlier revision was paid instead
)

// Line is one benefit of a revision.
type Line struct {
	Benefit string
	// Attempt is the attempt that held the line, which gives its budget and code.
	Attempt uint32
	// Amount is what the benefit is to have committed in the end. Refunded is the part of it that had been refunded when
	// the revision was made.
	Amount, Refunded int64
	// Quote takes effect when the line is spent. It may be nil.
	Quote *ledger.Quote
	// Gross is set if Quote includes the refunded lines. Otherwise it omits what Refunded counts. It requires store
	// format 5.
	Gross bool
	State LineState

	// The remaining fields require store format 6.

	// Returned lists the order lines that Refunded counts, until the line is spent.
	Returned []ledger.QuoteLine
	// Before lists the order lines that the benefit had paid for when this revision was bought. Units that had come back
	// by then are included, at the price of the others.
	Before []ledger.QuoteLine
}

// LineState says whether a line was bought.
type LineState uint8

// States of lines. Their numbers are stored.
const (
	Open  LineState = iota
	Spent           // bought and committed
	Owed            // bought, but not all of it could be committed
)

// Line returns the line of a benefit, or nil. r may be nil.
func (r *Revision) Line(benefit string) *Line {
	if r == nil {
		return nil
	}
	if i := slices.IndexFunc(r.Lines, func(l Line) bool { return l.Benefit == benefit }); i >= 0 {
		return &r.Lines[i]
	}
	return nil
}

// open reports whether r has anything that nobody has bought yet. r may be nil.
func (r *Revision) open(benefits Benefits) bool {
	return r != nil && slices.ContainsFunc(r.Lines, func(l Line) bool {
		_, due := benefits.Lacks(&l)
		return l.State == Open && (due || l.Quote != nil)
	})
}

// owes reports whether part of r was bought and is still not spent.
func (r *Revision) owes(benefits Benefits) bool {
	return slices.ContainsFunc(r.Lines, func(l Line) bool {
		_, due := benefits.Lacks(&l)
		return l.State == Owed && due
	})
}

// held reports whether all that r has yet to spend is held.
func (r *Revision) held(benefits Benefits) bool {
	return !slices.ContainsFunc(r.Lines, func(l Line) bool { return !benefits.Covers(&l) })
}

// includes reports whether r has at least the total of the earlier revision, and what that has yet to spend.
func (r *Revision) includes(earlier *Revision, benefits Benefits) bool {
	if r.hasLines() != earlier.hasLines() {
		return false
	}

	if r.priced() && earlier.priced() {
		if r.Price.Gross() < earlier.Price.Gross() || r.Price.Currency != earlier.Price.Currency {
			return false
		}
	}

	for i := range earlier.Lines {
		old := &earlier.Lines[i]
		if old.State != Open || benefits.refundedInFull(old) {
			continue
		}
		l := r.Line(old.Benefit)
		if l == nil || l.Amount < old.Amount || !benefits.sameSource(l, old) {
			return false
		}
	}
	return true
}

// StillRefunded returns how much of Refunded is not undone, given the line's attempt. An undo adds to an unpaid edit.
func (l *Line) StillRefunded(a *ledger.Attempt) int64 {
	if l.State != Open || a == nil {
		return l.Refunded
	}
	return min(l.Refunded, a.Leg.Reversed)
}

func (r *Revision) dropOpenLines() {
	r.Lines = slices.DeleteFunc(r.Lines, func(l Line) bool { return l.State == Open })
}

func (r *Revision) sortLines() {
	slices.SortFunc(r.Lines, func(x, y Line) int { return cmp.Compare(x.Benefit, y.Benefit) })
}

// Stale returns the rejection for a revision that is not the order's current one.
func Stale(number uint64, limit, message string) *ledger.Rejection {
	return &ledger.Rejection{Code: ledger.StaleRevision, Field: "revision", Value: fmt.Sprint(number), Limit: limit, Message: message}
}
