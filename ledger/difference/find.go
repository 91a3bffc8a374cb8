package difference

import (
	"fmt"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// Kinds lists the kinds of cases that [Of] can return.
var Kinds = []casefile.Kind{
	casefile.PaidNotCommitted, casefile.CommittedNotPaid, casefile.HeldTwice, casefile.OrphanHold,
	casefile.RefundNotReversed, casefile.ReversedNotRefunded, casefile.PaymentDiffers, casefile.NotInStatement,
	casefile.PaidWhileHeld,
}

// Of returns a case for each discrepancy in the order.
func Of(o *Order) []casefile.Case {
	if o.HasAccount() {
		return ofAccount(o)
	}
	return ofBenefits(o)
}

// ofBenefits compares each benefit by itself.
func ofBenefits(o *Order) []casefile.Case {
	f := finder{Order: o, view: o.view()}
	f.claims = f.collectClaims()

	hasOtherRecords := len(f.claims) > 0 || len(o.Payments) > 0 || o.File != nil
	mayHaveDuplicates := len(o.Reservations) > 1
	if !hasOtherRecords && !mayHaveDuplicates {
		return nil
	}

	f.failedRefunds = f.collectFailedRefunds()
	f.collectBenefits()
	for _, b := range f.benefits {
		b.duplicate = f.duplicateReason(b)
		b.extent = f.refundExtent(b)
		b.excess = f.excessOf(b)
	}

	f.checkTotal() // first, because it marks further benefits as duplicate or missing
	f.checkPayments()

	for _, b := range f.benefits {
		switch {
		case b.duplicate == "":
			f.checkSpending(b)
			f.checkRefunds(b)
		case b.heldAndSpent() > 0: // the duplicate still ties up money of its budget
			f.add(casefile.HeldTwice, b, b.heldAndSpent(), "%s", b.duplicate)
		}
	}
	return f.out
}

// finder collects the discrepancies of one order.
type finder struct {
	*Order
	view     *fact.View
	claims   []claim
	benefits []*benefit
	// failedRefunds is the result of collectFailedRefunds.
	failedRefunds []string
	out           []casefile.Case
}

// add adds a case about a benefit, and returns it. It returns nil if other cases report the whole amount.
func (f *finder) add(kind casefile.Kind, b *benefit, amount int64, format string, args ...any) *casefile.Case {
	evidence := fmt.Sprintf(format, args...)

	if b.archived {
		if reported := f.reportedByFacts(kind, b, amount); reported > 0 {
			if reported == amount {
				return nil
			}
			amount -= reported
			evidence += fmt.Sprintf("; the amount excludes %s reported in FACT_EXCEPTION cases", b.money(reported))
		}
		evidence += "; the order is archived, so correct the budget manually (coffer campaign fund) and close this case"
	}

	f.out = append(f.out, casefile.Case{
		Tenant: f.Tenant, Kind: kind, Subject: f.subject(b), Order: f.ID, Budget: b.Leg.Bucket.Budget,
		Amount: amount, Currency: b.Leg.Currency, Evidence: evidence,
	})
	return &f.out[len(f.out)-1]
}

// subject returns the subject of the cases about b.
func (f *finder) subject(b *benefit) string {
	if b.key == "" {
		return f.ID
	}
	return casefile.SubjectOf(ledger.OrderKey{Order: f.ID, Benefit: b.key}, b.Number)
}
