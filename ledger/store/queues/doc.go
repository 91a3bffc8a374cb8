// Package queues stores tasks (called jobs in the API) with their leases and dead letters. The rules live in
// ledger/queue.
//
// All task writes go through Store.put, which also updates the indexes, counters and wake-up signal.
//
// The transaction that ends a task paid for by a wallet also writes a fact (notify.go). Package shard/facts applies
// that fact to the wallet within a second, exactly once even across crashes. The wallet is updated separately for two
// reasons: workers do not contend with the wallet's batches, and a task can end even while its refund is blocked by a
// settlement or by the debt cap.
package queues
