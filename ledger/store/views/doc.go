// Package views implements the store's read queries: budgets, orders, entries, statements and the human-readable
// timeline of an order. It imports ledger, ledger/kv, ledger/casefile, ledger/payment, ledger/saga,
// ledger/store/calls, cases, db, jobs and schema.
//
// Each read uses one transaction and so sees a consistent snapshot. The only write is for a cutoff, which is first
// recorded in the budget's row so that no later entry gets an earlier time (see cutoff.go).
package views
