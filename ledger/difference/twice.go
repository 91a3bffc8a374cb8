package difference

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// heldTwice returns a case for each benefit that repeats another under a second key. The equation cannot show that, because
// the duplicate lowers what is due. Nor do the same budget and amount prove it, since an order may have two equal vouchers.
func (w *whole) heldTwice() (cases []casefile.Case) {
	var stakes []stake
	for _, res := range w.benefits {
		if s := heldAndSpent(res); s.amount > 0 {
			stakes = append(stakes, s)
		}
	}

	// Of two equal benefits, the original has spent more, or else is older.
	slices.SortStableFunc(stakes, func(x, y stake) int {
		return cmp.Or(cmp.Compare(revision.NetSpent(y.attempt), revision.NetSpent(x.attempt)), x.attempt.Created.Compare(y.attempt.Created))
	})

	var excess int64
	if total, isTotal := w.File.benefitTotal(); isTotal {
		excess = w.sumDiscounts(stakes) - total
	}

	for i, s := range stakes {
		for j, other := range stakes {
			reason := w.whyDuplicate(s, other, j < i, excess)
			if reason == "" {
				continue
			}

			const format = "the order has %s in addition to %s, and %s; edit the order, or refund that benefit (coffer order refund --benefit)"
			cases = append(cases, w.caseOf(casefile.HeldTwice, s, fmt.Sprintf(format, describeStakes([]stake{s}), quote(other.key.Benefit), reason)))
			excess -= s.amount
			break
		}
	}
	return cases
}

// whyDuplicate returns the evidence that s repeats other, or "". excess is what the order's discounts have beyond the total
// of its order file.
func (w *whole) whyDuplicate(s, other stake, otherIsOriginal bool, excess int64) string {
	a, b := &s.attempt.Leg, &other.attempt.Leg
	if a.Bucket.Budget != b.Bucket.Budget || a.Amount != b.Amount || w.File.names(s.key.Benefit) {
		return ""
	}

	switch {
	case w.File.names(other.key.Benefit):
		return "the order file names only the latter"
	case !otherIsOriginal:
		return ""
	case ledger.SameQuote(s.attempt, other.attempt):
		return "both have the same quote"
	case w.isDiscount(s) && s.amount <= excess:
		return "the order file's discounts have room for only one"
	default:
		return ""
	}
}
