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
// cluster state is in the store. Both kinds of leader write heartbeats to the store, so a process mistakenly started
// without peers takes the lead once and then stands by.
//
// Before joining elections, a Raft node raises its term to the store's, as if it had learned it from a message.
// Otherwise a cluster with fresh Raft data, or one that inherits a single node's store, would elect leaders whose
// terms the fence rejects.
package election
