package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
)

// This file says what becomes of priced lines when a payment goes back, or comes back.

// lacking returns how much of a reversal's shares the remaining lines and fees need, in the currency of the total.
func (l Lines) lacking(shares []Share) (sum int64) {
	for _, s := range shares {
		if s.Currency == l.revision.Price.Currency {
			sum += min(s.Amount, max(0, l.neededOf(s.Benefit)-l.spentOnLines(s.Benefit)))
		}
	}
	return sum
}

// refundWithheldShares has one return give a benefit the share that it could not get at the time. The shop has won the dispute, and
// the coupon has spent its 10 again. It now gets its 4 for b, which would otherwise be owed to the customer.
func (l Lines) refundWithheldShares() {
	for _, r := range filter(l.standing.history.Refunds, (*Refund).isReturnInEffect) {
		l.standing.Benefits.eachSpent(func(benefit string, a *ledger.Attempt) {
			share := r.Return.refundTo(benefit)
			if withheld := share > 0 && r.Share(benefit) == nil; !withheld {
				return
			}

			if amount := min(share, l.spentBeyondShare(benefit, l.Table())); amount > 0 {
				r.Shares = append(r.Shares, ShareOf(l.standing.Benefits.Get(benefit), a, amount))
				r.Advance(Retry)
			}
		})
		if r.Ready() {
			return
		}
	}
}

// hasLaterReturns reports whether units have come back of a line that an edit has added to this revision. The revision
// cannot apply again then, because its total would fall by goods that it never had.
func (l Lines) hasLaterReturns() bool {
	returned, _ := l.changes()
	own := l.listed()

	return slices.ContainsFunc(returned, func(goods *Return) bool {
		edit := l.standing.history.Revisions.Find(goods.Revision)
		if edit == nil || edit.Number <= l.revision.Number {
			return false
		}

		edited := Lines{l.standing, edit}.listed()
		return slices.ContainsFunc(goods.Lines, func(line basket.Line) bool {
			return edit.Basket.Units(line.ID) > l.revision.Basket.Units(line.ID) || edited.Units(line.ID) > own.Units(line.ID)
		})
	})
}

// neededOf returns what a benefit is to pay for the remaining lines and the fees.
func (l Lines) neededOf(benefit string) int64 { return l.shareOf(benefit) + l.FeesOf(benefit) }

// ownPart leaves out of an earlier revision's return the lines that this one lacks. An edit swaps laces of 20 for boots of
// 100, its payment is reversed, and the laces come back. If the edit is paid again, the boots still cost 100.
func (l Lines) ownPart(goods *Return, restored []*Return) *Return {
	if goods.Revision >= l.revision.Number {
		return goods
	}

	lacks := func(line basket.Line) bool {
		restores := func(undone *Return) bool { return undone.Line(line.ID) != nil }
		return l.revision.Basket.Line(line.ID) == nil && !slices.ContainsFunc(restored, restores)
	}

	own := *goods
	own.Table = goods.Clone()
	own.Lines = slices.DeleteFunc(own.Lines, lacks)
	return &own
}

// foreignPrice returns the price of the lines that ownPart leaves out, which do not lower this revision's total.
func (l Lines) foreignPrice() (sum int64) {
	returned, restored := l.allChanges()
	for _, goods := range returned {
		sum += goods.Price() - l.ownPart(goods, restored).Price()
	}
	return sum
}
