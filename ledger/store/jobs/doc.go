// Package jobs combines the stores of scheduled work, which share the due index: ledger/store/queues, facts, payments
// and sagas. It also finds the queues and tenants that have due work, and queues notes for budgets' ledgers.
package jobs
