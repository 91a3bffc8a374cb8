package difference

import (
	"cmp"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// looksDuplicate reports whether a and b are different benefits with the same amount and budget, and a is held or
// spent. That alone does not prove a duplicate, since an order may have several equal vouchers.
func looksDuplicate(a, b *benefit) bool {
	return a.key != b.key && a.Leg.Bucket.Budget == b.Leg.Bucket.Budget && a.Leg.Amount == b.Leg.Amount && a.heldAndSpent() > 0
}

// isOriginal reports whether a, rather than b, is the original of two duplicates. The original is the one with the
// higher spent amount or, if those are equal, the older one.
func isOriginal(a, b *benefit) bool {
	return cmp.Or(cmp.Compare(b.spent(), a.spent()), a.Created.Compare(b.Created), cmp.Compare(a.key, b.key)) < 0
}

// duplicateReason returns a message that names the benefit of which b is a duplicate, or "" if b is not a duplicate.
func (f *finder) duplicateReason(b *benefit) string {
	listed := false // whether any claim lists the order's benefits
	for i := range f.claims {
		s := &f.claims[i]
		if s.Kind != fact.PaymentSucceeded || len(s.Lines) == 0 {
			continue
		}
		listed = true
		if _, applies := s.appliesTo(b); applies {
			return ""
		}
	}
	for _, o := range f.benefits {
		if !looksDuplicate(o, b) {
			continue
		}
		for i := range f.claims {
			s := &f.claims[i]
			if _, applies := s.appliesTo(o); applies && s.Kind == fact.PaymentSucceeded && len(s.Lines) > 0 {
				return fmt.Sprintf("%s, in addition to %s, and %s names only the latter", b.describe(), quote(o.key), s.source)
			}
		}
		if !listed && isOriginal(o, b) && ledger.SameQuote(o.Attempt, b.Attempt) {
			return fmt.Sprintf("%s, in addition to %s, and both have the same quote", b.describe(), quote(o.key))
		}
	}
	return ""
}

// checkTotal compares the benefits with an order file that gives only their total.
func (f *finder) checkTotal() {
	fileTotal, ok := f.File.benefitTotal()
	if !ok || f.File.State != Paid {
		return
	}
	committed, heldAndCommitted := int64(0), int64(0)
	for _, b := range f.benefits {
		if b.duplicate == "" {
			committed, heldAndCommitted = committed+b.Leg.Committed, heldAndCommitted+b.Leg.Committed+b.Leg.Held
		}
	}
	for _, b := range f.benefits { // attribute any excess to duplicates
		for _, o := range f.benefits {
			if b.duplicate == "" && o.duplicate == "" && looksDuplicate(o, b) && isOriginal(o, b) && b.heldAndSpent() <= heldAndCommitted-fileTotal {
				b.duplicate = fmt.Sprintf("%s, in addition to %s, and the order file's benefits total %s", b.describe(), quote(o.key), money.Text(fileTotal, b.Leg.Currency))
				committed, heldAndCommitted = committed-b.Leg.Committed, heldAndCommitted-b.Leg.Committed-b.Leg.Held
			}
		}
	}
	for _, b := range f.benefits { // attribute any shortfall to held or expired benefits
		if at, released := b.holdEnded(); b.duplicate == "" && !b.replaced && committed < fileTotal {
			b.missing = b.Leg.Held
			if !at.IsZero() && !released {
				b.missing += b.Returned()
			}
			b.missing = min(b.missing, fileTotal-committed)
			committed += b.missing
		}
	}
	wholeOrder := &benefit{Attempt: &ledger.Attempt{Number: 1, Leg: ledger.Leg{Currency: f.File.Currency}}}
	switch {
	case committed > fileTotal:
		f.add(casefile.CommittedNotPaid, wholeOrder, committed-fileTotal, "%s is spent, and the order file has benefits of %s", money.Text(committed, f.File.Currency), money.Text(fileTotal, f.File.Currency))
	case committed < fileTotal:
		f.add(casefile.PaidNotCommitted, wholeOrder, fileTotal-committed, "the order file has benefits of %s, of which the ledger has %s", money.Text(fileTotal, f.File.Currency), money.Text(committed, f.File.Currency))
	}
}
