package difference

import (
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// Kinds lists the kinds of cases that [Of] can return.
var Kinds = []casefile.Kind{
	casefile.PaidNotCommitted, casefile.CommittedNotPaid, casefile.HeldTwice, casefile.OrphanHold, casefile.RefundNotReversed, casefile.ReversedNotRefunded,
	casefile.PaymentDiffers,
}

// Of returns a case for each discrepancy in the order.
func Of(o *Order) []casefile.Case {
	f := finder{Order: o, view: o.view()}
	f.claims = f.collectClaims()
	if len(f.claims) == 0 && len(o.Payments) == 0 && o.File == nil && len(o.Reservations) < 2 {
		return nil // nothing to compare with
	}
	f.collectBenefits()
	for _, b := range f.benefits {
		b.duplicate = f.duplicateReason(b)
	}
	f.checkTotal()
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
	out      []casefile.Case
}

// benefit is one attempt of a benefit, or a placeholder for a benefit that only external records mention.
type benefit struct {
	key string
	*ledger.Attempt
	// current is set for the attempt that holds money or, if no attempt does, for the last attempt. replaced is set if
	// another attempt of the benefit holds money.
	current, replaced bool
	// archived is set if the benefit is in the archive, where no command can repair it.
	archived bool
	// duplicate explains why the benefit is a duplicate, or is empty.
	duplicate string
	// missing is this benefit's share of the amount by which the order file's total exceeds the ledger's.
	missing int64
}

// spent returns the committed amount less refunds.
func (b *benefit) spent() int64        { return b.Leg.Committed - b.Leg.Reversed }
func (b *benefit) heldAndSpent() int64 { return b.Leg.Held + b.spent() }

// holdEnded returns when the hold was released or expired, or the zero time if neither happened. The result released
// distinguishes a release from an expiry.
func (b *benefit) holdEnded() (at time.Time, released bool) {
	for i := range b.Receipts {
		if r := &b.Receipts[i]; tookEffect(r) && (r.Op == ledger.OpExpire || r.Op == ledger.OpRelease) {
			at, released = r.Outcome.At, r.Op == ledger.OpRelease
		}
	}
	return at, released
}

// collectBenefits fills f.benefits with the benefits in the ledger and those that only external records mention.
func (f *finder) collectBenefits() {
	known := map[string]bool{}
	for i := range f.Reservations {
		res := &f.Reservations[i]
		known[res.Key.Benefit] = true
		if res.Key.IsJob() {
			continue
		}
		holder := slices.IndexFunc(res.Attempts, func(a ledger.Attempt) bool { return a.State.HoldsMoney() })
		for j := range res.Attempts {
			b := &benefit{key: res.Key.Benefit, Attempt: &res.Attempts[j], current: j == holder || holder < 0 && j == len(res.Attempts)-1}
			b.replaced, b.archived = holder >= 0 && !b.current, res.Archive != 0
			f.benefits = append(f.benefits, b)
		}
	}
	for i := range f.claims {
		for _, l := range f.claims[i].Lines {
			if !known[l.Benefit] && l.Amount > 0 {
				known[l.Benefit] = true
				unknown := &ledger.Attempt{Number: max(1, l.Attempt), Leg: ledger.Leg{Currency: f.claims[i].Currency}}
				f.benefits = append(f.benefits, &benefit{key: l.Benefit, Attempt: unknown, current: true})
			}
		}
	}
}

// add adds a case about a benefit.
func (f *finder) add(kind casefile.Kind, b *benefit, amount int64, format string, args ...any) {
	evidence := fmt.Sprintf(format, args...)
	if b.archived {
		if reported := f.reportedByFacts(kind, b, amount); reported > 0 {
			if amount -= reported; amount == 0 {
				return
			}
			evidence += fmt.Sprintf("; the amount excludes %s reported in FACT_EXCEPTION cases", money.Text(reported, b.Leg.Currency))
		}
		evidence += "; the order is archived, so correct the budget manually (coffer budget fund) and close this case"
	}
	subject := f.ID
	if b.key != "" {
		subject = casefile.SubjectOf(ledger.OrderKey{Order: f.ID, Benefit: b.key}, b.Number)
	}
	f.out = append(f.out, casefile.Case{
		Tenant: f.Tenant, Kind: kind, Subject: subject, Order: f.ID, Budget: b.Leg.Bucket.Budget, Amount: amount, Currency: b.Leg.Currency,
		Evidence: evidence,
	})
}

// describe describes the benefit's state in the ledger.
func (b *benefit) describe() string {
	currency := b.Leg.Currency
	switch at, _ := b.holdEnded(); {
	case b.Leg.Bucket.Budget.IsZero():
		return "the ledger has no record of it"
	case b.Leg.Held > 0:
		return fmt.Sprintf("%s of budget %s is held since %s", money.Text(b.Leg.Held, currency), b.Leg.Bucket.Budget, formatTime(b.Created))
	case b.spent() > 0:
		return fmt.Sprintf("%s of budget %s is spent", money.Text(b.spent(), currency), b.Leg.Bucket.Budget)
	case b.Leg.Reversed > 0:
		return fmt.Sprintf("%s was returned to budget %s", money.Text(b.Leg.Reversed, currency), b.Leg.Bucket.Budget)
	case !at.IsZero():
		return fmt.Sprintf("its hold on budget %s ended unspent on %s", b.Leg.Bucket.Budget, formatTime(at))
	}
	return "it is " + b.State.String()
}

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 UTC") }
