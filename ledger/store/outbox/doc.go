// Package outbox reads events in commit order and tracks each sink's delivery progress. It imports ledger,
// ledger/event, ledger/kv, ledger/store/db and ledger/store/schema.
//
// The outbox is a partitioned log of pointers to ledger blocks, and each entry of a block is one event. Every sink
// has a cursor per partition. Pointers are trimmed once all sinks have passed them.
//
// Relays own partitions through leases. Every transaction that moves a cursor checks the lease, so a relay that has
// lost it cannot write. When a sink rejects an event, that event and later ones with the same key are parked in
// order, and the cursor moves on.
package outbox
