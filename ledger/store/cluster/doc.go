// Package cluster stores the state shared by all nodes of a store: leadership, membership, drain requests, login
// sessions, and the store's format and incarnation. It imports ledger, ledger/kv, ledger/store/db and
// ledger/store/schema.
//
// Liveness does not depend on synchronized clocks: a node is alive as long as its heartbeat keeps changing, as timed
// by the observer.
//
// A heartbeat also checks that the database has not gone back in time; see [Witness].
package cluster
