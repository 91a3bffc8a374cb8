package purchase

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// Reversal is money that has gone back to the payer. It is negative for a dispute that was won, or a refund that has failed.
type Reversal struct {
	ID     string
	Amount int64
	// Refund is false for a dispute.
	Refund bool
	// UndoDue is set from when a negative reversal has lowered its sum until the credits have returned.
	UndoDue bool
}

// Add adds the reported reversals that the payment lacks. byClient has an element for each: the receipt of the command that a
// client of release 0.10.0 has sent for it, or nil.
func (p *Purchase) Add(reported []Reversal, byClient []*ledger.BudgetReceipt) *ledger.Rejection {
	var fresh []Reversal
	known := p.Reversals

	for i, r := range reported {
		isKnown, conflict := r.isAmong(known, reported[:i])
		switch {
		case conflict != nil:
			return conflict
		case isKnown || r.Amount == 0:
		case byClient[i] != nil:
			p.Reversals = append(p.Reversals, r)
			p.count(byClient[i])
		default:
			fresh = append(fresh, r)
		}
	}

	// A refund of 5.00 and a dispute of 3.00 arrive together. The refund voids first, whichever is listed first. A client,
	// however, has followed the order of the list, and has sent nothing for a reversal that changed nothing in that order.
	if cmp.Or(byClient...) == nil {
		slices.SortStableFunc(fresh, func(a, b Reversal) int { return cmp.Compare(a.rank(), b.rank()) })
	}

	before := p.Reversals
	p.Reversals = slices.Concat(before, fresh)
	for i := len(before); i < len(p.Reversals); i++ {
		// A dispute that arrives together with its win has voided nothing, so the win returns nothing.
		r := &p.Reversals[i]
		r.UndoDue = r.Amount < 0 && sumOf(p.Reversals, r.Refund) < sumOf(before, r.Refund)
	}

	if len(p.Reversals) > MaxReversals {
		return ledger.Invalid("reversals", fmt.Sprint(len(p.Reversals)), fmt.Sprintf("up to %d", MaxReversals), "are too many, with those of earlier calls")
	}
	return nil
}

// isAmong reports whether a reversal is known. Its identity is its ID, its sign, and how often the report has listed both
// before it.
func (r Reversal) isAmong(known, listedBefore []Reversal) (bool, *ledger.Rejection) {
	isOther := func(other Reversal) bool {
		return other.ID != r.ID || cmp.Compare(other.Amount, 0) != cmp.Compare(r.Amount, 0)
	}
	repeats := len(slices.DeleteFunc(slices.Clone(listedBefore), isOther))
	namesakes := slices.DeleteFunc(slices.Clone(known), isOther)

	switch {
	case repeats >= len(namesakes):
		return false, nil
	case namesakes[repeats].Amount == r.Amount:
		return true, nil
	}
	return true, &ledger.Rejection{
		Code: ledger.IdempotencyConflict, Field: "reversals.id", Value: ledger.Excerpt(r.ID), Fields: []string{"amount_minor"},
		Message: fmt.Sprintf("was first reported with amount_minor %d", namesakes[repeats].Amount),
		Instead: "keep that reversal, and report the difference as another",
	}
}

// rank orders the reversals of one report: money that has returned to the seller, refunds, and disputes.
func (r Reversal) rank() int {
	switch {
	case r.Amount < 0:
		return 0
	case r.Refund:
		return 1
	}
	return 2
}

// sumOf returns the money of the refunds, or that of the disputes. A win that comes before its dispute counts for nothing yet.
func sumOf(reversals []Reversal, refunds bool) (sum int64) {
	for _, r := range reversals {
		if r.Refund == refunds {
			sum += r.Amount
		}
	}
	return max(0, sum)
}

// Reversed returns the credits that are no longer paid for.
func (p *Purchase) Reversed() int64 {
	return p.reversedWithout(len(p.Reversals), nil)
}

// reversedWithout is like Reversed, but leaves out some of the reversals from an index on. It rounds up: 0.01 of 20.00 is 1 of
// 1,000 credits.
func (p *Purchase) reversedWithout(from int, leftOut func(Reversal) bool) int64 {
	counted := slices.Concat(p.Reversals[:from], slices.DeleteFunc(slices.Clone(p.Reversals[from:]), leftOut))

	money := sumOf(counted, true) + sumOf(counted, false)
	if money == 0 {
		return 0
	}
	return lots.Prorate(p.Credits, money, p.Price)
}

// Record notes that the command with the [Purchase.CorrectionKey] has run.
func (p *Purchase) Record(correction *ledger.BudgetReceipt) {
	p.count(correction)
	p.Corrections++
}

func (p *Purchase) count(correction *ledger.BudgetReceipt) {
	grant, change := correction.Correction()

	for month := range p.Taken {
		if p.GrantKey(month) == grant {
			p.Taken[month] = max(0, p.Taken[month]+change)
		}
	}
}

// NextCorrection returns the next void or undo, without its wallet, or nil if none is due. gone holds what each grant has lost
// so far, also to voids by hand.
//
// Credits return before others are voided. A dispute of 10.00 is won, and 10.00 are then refunded. If both arrive together,
// the spent credits end up forgiven, and not owed.
func (p *Purchase) NextCorrection(gone []int64) *ledger.Command {
	for i := range p.Reversals {
		if undo := p.undoFor(i, gone); undo != nil {
			return undo
		}
	}

	for i := range p.Reversals {
		if void := p.voidFor(i, gone); void != nil {
			return void
		}
	}
	return nil
}

// voidFor returns a void for the reversal i, unless its share is gone. Support has voided 200 credits by hand, and refunds
// their price. The refund takes nothing more.
func (p *Purchase) voidFor(i int, gone []int64) *ledger.Command {
	r := p.Reversals[i]
	isPositive := func(later Reversal) bool { return later.Amount > 0 }
	if !isPositive(r) {
		return nil
	}

	// What the payment has taken counts even if support has given it back by hand.
	missing := p.reversedWithout(i+1, isPositive) - max(sum(gone), sum(p.Taken))

	for month := p.Months - 1; month >= 0 && missing > 0; month-- {
		if left := p.creditsOf(month) - gone[month]; left > 0 {
			void := p.correction(ledger.OpVoidGrant, month, r)
			void.Terms.Size, void.Terms.Total = ledger.InTotal, gone[month]+min(missing, left)
			return void
		}
	}
	return nil
}

// undoFor returns an undo for the reversal i, or notes that none is due any more.
//
// Support has voided 100 of 1,000 credits, and a dispute has taken the other 900. Its win returns only those 900.
func (p *Purchase) undoFor(i int, gone []int64) *ledger.Command {
	r := &p.Reversals[i]
	if !r.UndoDue {
		return nil
	}

	hasOwnStep := func(later Reversal) bool { return later.UndoDue || later.Amount > 0 && later.Refund != r.Refund }
	excess := sum(gone) - p.reversedWithout(i+1, hasOwnStep)

	for month, taken := range p.Taken {
		if amount := min(excess, taken); amount > 0 {
			undo := p.correction(ledger.OpUndoVoid, month, *r)
			undo.Terms.Size, undo.Amount = ledger.UpTo, amount
			return undo
		}
		p.Taken[month] = min(taken, gone[month]) // support may have undone the void already
	}

	r.UndoDue = false
	return nil
}

// correction begins a command for a reversal. The customer has chosen a dispute, and so owes what is spent. The seller has
// chosen a refund, and so forgives it.
func (p *Purchase) correction(op ledger.Op, month int, r Reversal) *ledger.Command {
	terms := &ledger.Terms{Name: p.GrantKey(month), Spent: ledger.OweSpent}
	if r.Refund {
		terms.Spent = ledger.ForgiveSpent
	}
	return &ledger.Command{Op: op, ID: p.CorrectionKey(), Terms: terms, Correlation: ledger.Truncate(r.ID, ledger.MaxIDBytes)}
}

func sum(amounts []int64) (total int64) {
	for _, amount := range amounts {
		total += amount
	}
	return total
}
