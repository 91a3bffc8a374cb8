package fact

import (
	"fmt"
	"math"

	"github.com/coffer-ledger/coffer/ledger"
)

var invalid, excerpt = ledger.Invalid, ledger.Excerpt

// Validate checks each part of the ID.
func (id ID) Validate() *ledger.Rejection {
	if r := ledger.CheckID("tenant", id.Tenant); r != nil {
		return r
	}
	if r := ledger.CheckID("source", id.Source); r != nil {
		return r
	}

	const maxSource = ledger.MaxIDBytes - len(commandPrefix)
	if len(id.Source) > maxSource {
		return invalid("source", fmt.Sprintf("%d bytes", len(id.Source)), fmt.Sprintf("%d bytes", maxSource), "is too long")
	}
	return ledger.CheckID("event_id", id.Event)
}

// Validate checks the fields of a normalized fact.
func (f *Fact) Validate() *ledger.Rejection {
	if r := f.ID.Validate(); r != nil {
		return r
	}
	if r := f.checkSource(); r != nil {
		return r
	}
	if !f.Kind.Valid() {
		return invalid("kind", fmt.Sprint(uint8(f.Kind)), "a known kind", "is unknown")
	}
	if f.Kind == OrderUnbalanced || f.Kind.AwaitsDate() {
		return invalid("kind", f.Kind.String(), "another kind", "is reserved for the server")
	}

	if r := ledger.CheckID("order_id", f.Order); r != nil {
		return r
	}
	if r := ledger.CheckOptionalID("correlation_id", f.Correlation); r != nil {
		return r
	}
	if f.Attempt > ledger.MaxAttempts {
		return attemptOutOfRange("attempt", f.Attempt)
	}
	if f.Currency != "" {
		if r := ledger.CheckUnit("currency", f.Currency); r != nil {
			return r
		}
	}

	rule := rules[f.Kind]
	checkRef := ledger.CheckOptionalID
	if rule.ref {
		checkRef = ledger.CheckID
	}
	if r := checkRef("reference_id", f.Ref); r != nil {
		return r
	}

	if r := f.validateRevision(); r != nil {
		return r
	}
	if r := f.validateLines(&rule); r != nil {
		return r
	}
	return f.validatePayment()
}

// validateRevision checks the revision that a fact names.
func (f *Fact) validateRevision() *ledger.Rejection {
	_, aboutPayment := paymentOutcomes[f.Kind]
	value := fmt.Sprint(f.Revision)
	switch {
	case f.Kind == PaymentDeclined && len(f.Lines) > 0:
		return invalid("lines", fmt.Sprint(len(f.Lines)), "none", "is not valid for "+f.Kind.String())
	case f.Revision == 0:
		return nil
	case f.Revision > math.MaxInt64:
		return invalid("revision", value, "0 to 9223372036854775807", "is out of range")
	case !aboutPayment:
		return invalid("revision", value, "0", "is not valid for "+f.Kind.String())
	case len(f.Lines) > 0:
		return invalid("revision", value, "either a revision or lines", "cannot be combined with lines")
	}
	return nil
}

func (f *Fact) validateLines(rule *rule) *ledger.Rejection {
	switch n := len(f.Lines); {
	case n > MaxLines:
		return invalid("lines", fmt.Sprint(n), fmt.Sprintf("0 to %d", MaxLines), "exceeds the maximum count")
	case n > 0 && f.Kind.isCharge():
		return invalid("lines", fmt.Sprint(n), "none for a job", "is not valid for "+f.Kind.String())
	case n == 0 && rule.amount == amountRequired && f.Amount == nil:
		return invalid("lines", "0", "the benefits that the refund is for, each with its amount", "is below the minimum count")
	}

	seen := map[Line]bool{}
	for i, l := range f.Lines {
		prefix := fmt.Sprintf("lines[%d].", i)
		if r := f.validateLine(prefix, l, rule); r != nil {
			return r
		}

		if seen[l.key()] {
			return invalid(prefix+"benefit_key", fmt.Sprintf("%.40q", l.Benefit), "one line for each benefit and attempt", "is repeated")
		}
		seen[l.key()] = true
	}
	return nil
}

// validateLine checks one line. prefix starts the names of its fields.
func (f *Fact) validateLine(prefix string, l Line, rule *rule) *ledger.Rejection {
	if r := ledger.CheckID(prefix+"benefit_key", l.Benefit); r != nil {
		return r
	}

	switch {
	case l.Benefit == ledger.ChargeBenefit:
		message := "is reserved for jobs, which " + f.Kind.String() + " does not apply to"
		return invalid(prefix+"benefit_key", excerpt(l.Benefit), "another key", message)
	case l.Attempt > ledger.MaxAttempts:
		return attemptOutOfRange(prefix+"attempt", l.Attempt)
	case l.Amount < 0, l.Amount == 0 && rule.amount == amountRequired:
		return invalid(prefix+"amount_minor", fmt.Sprint(l.Amount), "1 to 9223372036854775807 minor units", "must be positive")
	case l.Amount != 0 && rule.amount == amountNone:
		return invalid(prefix+"amount_minor", fmt.Sprint(l.Amount), "0", "is not valid for "+f.Kind.String())
	}
	return nil
}

func attemptOutOfRange(field string, v uint32) *ledger.Rejection {
	return invalid(field, fmt.Sprint(v), fmt.Sprintf("1 to %d", ledger.MaxAttempts), "is out of range")
}
