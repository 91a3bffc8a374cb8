// Package queues stores tasks (called jobs in the API) with their leases and dead letters. The rules live in
// ledger/work. It is not public API.
//
// All task writes go through Store.put, which also updates the indexes, counters and wake-up signal.
//
// The transaction that ends a task paid for by a wallet also writes a fact (notify.go). Package shard/intake applies
// that fact to the wallet within a second, exactly once even across crashes. Writing the wallet entry in the same
// transaction would make workers contend with the wallet's batches, and a refund blocked by a settlement or the debt
// cap would keep the task from ending.
package queues
