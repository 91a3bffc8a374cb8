package store

import (
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
)

// addCurrency sets the budget's currency on a rejection that contains amounts. Either argument may be nil.
func addCurrency(r *ledger.Rejection, b *ledger.Budget) {
	if r != nil && b != nil && (r.Requested != 0 || r.Spent != nil || strings.HasSuffix(r.Field, "_minor")) {
		r.Currency = b.Currency
	}
}
