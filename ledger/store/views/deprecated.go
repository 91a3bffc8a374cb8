package views

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// TellArchived is the former name of [ExplainArchived].
//
// Deprecated: Use ExplainArchived.
func TellArchived(ex *Explanation, number uint64, o *archive.Order) error {
	return ExplainArchived(ex, number, o)
}

// Found is the former name of [Views.OrderWithArchive].
//
// Deprecated: Use OrderWithArchive.
func (s *Views) Found(ctx context.Context, tenant string, order string) ([]ledger.Reservation, error) {
	return s.OrderWithArchive(ctx, tenant, order)
}

// ChangedBy is the former name of [Views.ChangeReceipts].
//
// Deprecated: Use ChangeReceipts.
func (s *Views) ChangedBy(r kv.Reader, tenant string, key string, limit int) ([]Changed, error) {
	return s.ChangeReceipts(r, tenant, key, limit)
}

// BudgetIn is the former name of [AwaitBudget].
//
// Deprecated: Use AwaitBudget.
func BudgetIn(budgetRow kv.Value, id ledger.BudgetID) (*ledger.Budget, error) {
	return AwaitBudget(budgetRow, id)
}

// Until is the former name of [FormatExpiry].
//
// Deprecated: Use FormatExpiry.
func Until(o *ledger.Outcome) string { return FormatExpiry(o) }

// WithID is the former name of [IDSuffix].
//
// Deprecated: Use IDSuffix.
func WithID(rc *ledger.Receipt) string { return IDSuffix(rc) }
