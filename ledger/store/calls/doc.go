// Package calls logs duplicate and rejected commands per order: when, how often, why, and with which correlation IDs.
// Such commands leave no ledger entry, but support staff need them when a customer reports a double charge. It
// imports ledger, ledger/kv, ledger/store/db and schema.
//
// Package shard/record calls Add about once a second, with one row per command and response. Package views builds
// order timelines with Of, and package lists searches by ID with Orders.
//
// The benefits that a HoldCart was refused have such rows too; see [CartRefusal].
//
// AddRefusals also records rejected orders by customer, and counts them by budget and reason. The counts are stored
// outside the ring buffer and never expire.
//
// The log is written asynchronously, so a duplicate command's own transaction stays read-only. A node that crashes
// loses its unwritten records, and an unknown commit result may count some calls twice.
//
// The rows form a ring of fixed-size generations. When one is full, the oldest is cleared and reused, so the log's
// size is bounded and its retention depends on traffic. The log is best effort: unreadable rows are skipped.
package calls
