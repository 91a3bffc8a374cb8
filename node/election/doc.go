// Package election elects the leader, which is the node that runs the scanners. It imports ledger and ledger/store.
//
//	Elector.Run: elected ──▶ claim the term in the store ──▶ lead(ctx with the term) ──▶ deposed or FENCED ──▶ stand by
//
// Leadership only avoids duplicate work. Safety comes from the fence, because a paused node may still believe that it
// leads. Every scanner transaction reads the leader's row and commits only if the row has the scanner's term. Once a
// new leader has claimed its term, no write from an older one can commit.
//
// There are two electors. Alone is for a node without peers and claims the store's next term at startup. Raft holds
// elections among the configured peers and uses the Raft term as the fencing term. Raft replicates nothing else; all
// cluster state is in the store. Both kinds of leader write heartbeats to the store, and an Alone elector stands by
// while it sees them. A process that is mistakenly started without peers therefore takes the lead only once, at
// startup, and stands by after the cluster has taken the lead back.
//
// Before joining elections, a Raft node raises its Raft term to the term in the store, just as it would on receiving a
// message with that term. Otherwise a cluster with fresh Raft data, or one that inherits a single node's store, would
// elect leaders whose terms the fence rejects.
package election
