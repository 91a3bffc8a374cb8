// Package election elects the leader, which is the node that runs the scanners. It imports ledger and ledger/store.
//
//	Elector.Run: elected ──▶ claim the term in the store ──▶ lead(ctx with the term) ──▶ deposed or FENCED ──▶ stand by
//
// Leadership only avoids duplicate work. Safety comes from the fence, because a paused node may still believe that it
// leads. Every scanner transaction reads the leader's row and commits only if the row has the scanner's term. Once a
// new leader has claimed its term, no write from an older one can commit.
//
// A node claims a term for one of three reasons. Each claim is above the stored term, also on the same node.
//
//   - Raft has elected it among the configured peers. Raft replicates nothing else; all cluster state is in the store.
//   - The leader's heartbeat in the store has stood still for 15 seconds while the store worked. Any node may then take
//     over, with or without a vote, in a transaction that checks the heartbeat again. It leads until Raft's next
//     election: the leader that it replaced does not take the lead back.
//   - It has no peers ([Alone]) and has just started. If that happens by mistake on a cluster's store, Raft's leader
//     takes the lead back, and the process stands by.
//
// A leader that reaches the store leads until another node has claimed a term, whatever Raft says meanwhile. Raft knows
// nothing of the store, so it may elect a node that cannot claim, or nobody.
//
// Takeovers put the stored term ahead of Raft's.
//
// The leader writes its heartbeat every 3 seconds. It hands over at once when it shuts down, and after 10 seconds if
// its writes to the store fail. Each node measures the silence itself, so clocks need not agree. It counts from its own
// start, and starts over whenever the store fails, so a failover of the store adds to the delay.
package election
