package difference

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// looksDuplicate reports whether a and b are different benefits with the same amount and budget, and a is held or
// spent. That alone does not prove a duplicate, since an order may have several equal vouchers.
func looksDuplicate(a, b *benefit) bool {
	alike := a.Leg.Bucket.Budget == b.Leg.Bucket.Budget && a.Leg.Amount == b.Leg.Amount
	return a.key != b.key && alike && a.heldAndSpent() > 0
}

// isOriginal reports whether a, rather than b, is the original of two duplicates. The original is the one with the
// higher spent amount or, if those are equal, the older one.
func isOriginal(a, b *benefit) bool {
	return cmp.Or(cmp.Compare(b.spent(), a.spent()), a.Created.Compare(b.Created), cmp.Compare(a.key, b.key)) < 0
}

// duplicateReason returns a message that names the benefit of which b is a duplicate, or "" if b is not a duplicate.
func (f *finder) duplicateReason(b *benefit) string {
	if f.listing(b) != nil {
		return ""
	}

	// Equal quotes are weaker evidence than a list of the benefits, so they count only without one.
	hasList := slices.ContainsFunc(f.claims, func(s claim) bool { return s.listsBenefits() })

	for _, o := range f.benefits {
		if !looksDuplicate(o, b) {
			continue
		}

		if s := f.listing(o); s != nil {
			return fmt.Sprintf("%s, in addition to %s, and %s names only the latter", b.describe(), quote(o.key), s.source)
		}
		if !hasList && isOriginal(o, b) && ledger.SameQuote(o.Attempt, b.Attempt) {
			return fmt.Sprintf("%s, in addition to %s, and both have the same quote", b.describe(), quote(o.key))
		}
	}
	return ""
}

// listing returns the first claim that lists b as paid for, or nil.
func (f *finder) listing(b *benefit) *claim {
	for i := range f.claims {
		if s := &f.claims[i]; s.listsBenefits() && s.concerns(b) {
			return s
		}
	}
	return nil
}

func (s *claim) listsBenefits() bool { return s.Kind == fact.PaymentSucceeded && len(s.Lines) > 0 }
