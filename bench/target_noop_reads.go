package bench

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/lists"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Changes implements server.Reader.
func (noop) Changes(context.Context, ledger.BudgetID, db.Page) ([]ledger.Change, string, error) {
	return nil, "", errNoReads
}

// Allocations implements server.Reader.
func (noop) Allocations(context.Context, ledger.OrderKey) ([]views.Allocation, error) {
	return nil, errNoReads
}

// Wallet implements server.Reader.
func (noop) Wallet(context.Context, ledger.BudgetID) (*views.Budget, error) {
	return nil, errNoReads
}

// Wallets implements server.Reader.
func (noop) Wallets(context.Context, string, db.Page) ([]views.Budget, string, error) {
	return nil, "", errNoReads
}

// Statement implements server.Reader.
func (noop) Statement(context.Context, ledger.BudgetID, time.Time, time.Time, db.Page) (*views.Statement, string, error) {
	return nil, "", errNoReads
}

// Charge implements server.Reader.
func (noop) Charge(context.Context, string, string) (*ledger.Reservation, error) {
	return nil, errNoReads
}

// Spending implements server.Reader.
func (noop) Spending(context.Context, ledger.BudgetID, []time.Time) (*ledger.Budget, []ledger.Balances, error) {
	return nil, nil, errNoReads
}

// List implements server.Lists.
func (noop) List(context.Context, lists.Query, db.Page) (lists.Page, error) {
	return lists.Page{}, errNoReads
}

// Find implements server.Lists.
func (noop) Find(context.Context, string, string, db.Page) (lists.Finding, error) {
	return lists.Finding{}, errNoReads
}
