package order

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// Only a refund from before store format 11 can have skipped a benefit.
func TestStoredRefundNamesTheBenefitThatItSkipped(t *testing.T) {
	r := &revision.Refund{Unquoted: []string{"card"}}
	expect(t, "the notes", benefitNotes(r), []string{`benefit "card" has no quote, so it has returned nothing for these lines`})

	r.Undone = true
	expect(t, "the number of notes after the undo", len(benefitNotes(r)), 0)
}
