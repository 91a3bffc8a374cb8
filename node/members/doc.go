// Package members tracks the nodes that share a store and forwards commands to the node preferred for their bucket.
// It imports ledger, ledger/store, node/internal/health and shard.
//
// In every interval, a node writes its own heartbeat and reads all others. A node is live if its heartbeat changed
// recently on the observer's monotonic clock. Prefer and PreferIndex map each bucket to a live node.
//
// Nodes may briefly disagree about which nodes are live. That can cause transaction conflicts or needless forwarding.
// However, a command is never forwarded twice, and its result is correct on any node, because it runs in a store
// transaction. If the preferred node does not respond in time, the forwarding node runs the commands itself; package
// shard explains why that is safe.
//
// A draining node announces this in its heartbeat, and the others stop preferring it. Each heartbeat lists the nodes
// that its sender forwards to, and the draining node waits, up to a deadline, until no heartbeat lists it. A node that
// has withdrawn (see package health) announces the same.
//
// Only one process can hold a node ID. Each process has a random run number in its heartbeat, and transactionally
// overwrites only a heartbeat of the same run:
//
//	when        stored heartbeat                           action
//	at startup  none                                       take the ID
//	at startup  from another run, unchanged for DeadAfter  replace exactly that heartbeat
//	at startup  from another run, still changing           refuse to start
//	later       from another run                           exit, because the ID was taken over
//
// A restart after a crash therefore waits for DeadAfter, while a clean shutdown deletes the heartbeat and causes no
// wait. A new process never takes the ID from a live one. If it did, two processes that are restarted automatically
// would take the ID from each other forever.
//
// A slow store delays everybody's heartbeats. So a node adds twice the duration of its own heartbeat to
// cluster.dead_after, up to three times that setting in all, before it treats a peer as dead.
//
// # Clocks
//
// Each heartbeat carries its machine's time, and the ledger time on every node is the median of these clocks (db.Clock).
// Whatever stamps an entry, computes an end or finds one overdue reads that time, so no scanner has a rule of its own.
//
//	a peer's heartbeat                       its clock
//	is seen to change                        counts
//	is seen for the first time               counts only if it agrees, because the heartbeat may be a dead node's
//	has stopped, or was deleted              counts for ten more minutes, or until another node joins
//	cannot be read, as in an outage          still counts
//
// A node that starts serves at once if most stored heartbeats agree with its clock. Otherwise it first watches them change,
// for up to DeadAfter. A node that is outvoted knows the time only from heartbeats, so it may lag by up to one interval.
//
// A node that was known to be fast when it stopped starts with the cluster's time as it knew it then. That counts like the
// clock of a silent peer: for ten minutes, or until another heartbeat is seen to change.
//
// The comparison cannot help a node that has always been alone, or against a majority of wrong clocks. Of two clocks the earlier counts,
// even if it is the wrong one. Its correction then moves the ledger time forward, as it would on a single node.
package members
