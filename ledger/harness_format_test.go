package ledger_test

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Package schema imports this one, so the harness cannot take its default from there.
func TestHarnessDecidesInTheNewestFormat(t *testing.T) {
	for harness, format := range ledger.DefaultFormats(t) {
		if format != schema.MaxFormat {
			t.Errorf("%s decides in format %d, want %d", harness, format, schema.MaxFormat)
		}
	}
}
