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
		return invalid("attempt", fmt.Sprint(f.Attempt), fmt.Sprintf("1 to %d", ledger.MaxAttempts), "is out of range")
	}
	if f.Currency != "" {
		if r := ledger.CheckUnit("currency", f.Currency); r != nil {
			return r
		}
	}

	checkRef := ledger.CheckOptionalID
	if f.Kind.needsReference() {
		checkRef = ledger.CheckID
	}
	if r := checkRef("reference_id", f.Ref); r != nil {
		return r
	}

	// Such a fact is either the duplicate of a stored one, or fails CheckNew.
	if len(f.Lines) > 0 {
		return nil
	}

	if r := f.validateRevision(); r != nil {
		return r
	}
	return f.validatePayment()
}

// validateRevision checks the revision that a fact names.
func (f *Fact) validateRevision() *ledger.Rejection {
	_, aboutPayment := paymentOutcomes[f.Kind]
	value := fmt.Sprint(f.Revision)
	switch {
	case f.Revision == 0:
		return nil
	case f.Revision > math.MaxInt64:
		return invalid("revision", value, "0 to 9223372036854775807", "is out of range")
	case !aboutPayment:
		return invalid("revision", value, "0", "is not valid for "+f.Kind.String())
	}
	return nil
}
