// Package members tracks the nodes that share a store and forwards commands to the node preferred for their bucket.
// It imports ledger, ledger/store and shard.
//
// In every interval, a node writes its own heartbeat and reads all others. A node is live if its heartbeat changed
// recently on the observer's clock; clocks are never compared across machines. shard.Prefer maps each bucket to a
// live node.
//
// Nodes may briefly disagree about which nodes are live. That can cause conflicts or one needless hop, but never a
// second hop or a wrong result, because the transaction decides. If the preferred node does not respond in time, the
// forwarding node runs the commands itself; package shard explains why that is safe.
//
// A draining node announces this in its heartbeat, and the others stop preferring it. Each heartbeat lists the nodes
// that its sender forwards to, and the draining node waits, up to a deadline, until none lists it.
//
// Only one process can hold a node ID. Each process has a random run number in its heartbeat, and transactionally
// overwrites only a heartbeat of the same run:
//
//	at startup: no heartbeat                            ──▶ take the ID
//	            another run's, unchanged for DeadAfter  ──▶ replace exactly that heartbeat
//	            another run's, still changing           ──▶ refuse to start
//	later:      another run's                           ──▶ the ID was taken over; exit
//
// A restart after a crash therefore waits for DeadAfter, while a clean shutdown deletes the heartbeat and causes no
// wait. The incumbent keeps the ID because two supervised processes would otherwise take it from each other forever.
package members
