// Package jobs combines the stores of scheduled work, which share the due index: ledger/store/queues, facts, payments
// and sagas. It finds the owners of due work, and queues notes for ledgers.
package jobs
