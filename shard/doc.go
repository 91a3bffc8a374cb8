// Package shard routes commands to buckets and commits them in batches, in order for each bucket. It imports
// ledger, ledger/store and shard/admission.
//
//	DoAll ──▶ admit ──▶ route ──▶ bucket queue ──▶ batch ──▶ ledger/store ──▶ replies
//	            │         │       (bounded)
//	            │         └─ bucket unknown: read the reservation row first
//	            └─ one admission slot per command, or OVERLOADED
//
// Commands from clients, the expiry scanner and operators all take this path.
//
// # The path of a command
//
// A handler in package rpc/server converts its request to a command: HoldCart prices its cart and sends a HoldOrder, and CommitOrder
// sends a CommitOrder. The command passes the wrappers of rpc and of shard/executors, and arrives at [Executor.DoAll]. On the
// caller's goroutine:
//
//  1. Executor.admit takes a slot for each command (executor.go).
//  2. call.run validates the commands, gives each a ticket, and groups the tickets into chains (call.go).
//  3. router.route picks each ticket's bucket (router.go). A HoldOrder goes to the bucket of its first campaign, if it has
//     one. A CommitOrder names no budget, so the router first looks up where its order holds (carts.go).
//  4. chain.advance queues each chain (chain.go): for its bucket (queue.go), or for another node (forward.go), where it starts
//     again at [Local.DoAll]. The caller then waits for its replies.
//
// On the goroutine of a lane, or of a budget's own batch (scheduler.runBatch in lanes.go):
//
//  5. scheduler.form takes chains from the queues, and claims their buckets for a batch (form.go).
//  6. batch.commit runs the batch (batch.go), with [store.Store.ApplyShared] in a lane and [store.Store.Apply] otherwise. The
//     store decides and commits; its package comment continues the path.
//  7. Executor.deliver replies to each command. One that the store has rerouted or left out returns to step 4.
//
// A command on a whole order is done after one pass if its batch has all of the order's buckets. Otherwise the reply says
// what is pending, and the wrapper shard/orders sends the steps and the command along this path again.
//
// With the embedded engine, a command crosses goroutines five times between request and response:
//
//	handler ──▶ batch ──▶ engine: check, apply ──▶ engine: sync ──▶ batch ──▶ handler
//
// A batch has its own goroutine because callers may cancel during a commit. The engine has two goroutines, so that it
// can apply one group of transactions while the previous group is being synced. The command is copied once, into its ticket;
// batches and the store hold pointers to it.
//
// Batching happens at three levels: the client combines commands into one HTTP request, the executor combines them into
// one transaction and one block of entries, and the engine combines the transactions of all buckets into one log sync.
//
// # Ordering
//
// A call's commands for one benefit take effect in call order, across batches, queues and nodes. They form a chain,
// and queues hold chains: a command is queued either together with its predecessor or after the predecessor has been
// decided. If a command fails with a retryable error (the store or a peer is unavailable, or a queue is full), the
// rest of its chain is rejected too and the caller retries them all. Without this rule, a release could overtake the
// commit that precedes it.
//
// # Batches
//
// Each bucket has a queue, and only one batch at a time decides on a bucket. Each tenant has a scheduler, which starts its
// lanes: goroutines that run one batch after another. Five rules form the batches:
//
//  1. A tenant's lane takes whatever waits, for any bucket or wallet, up to a bound in commands and bytes. A lone
//     caller is served at once, and batches grow with the load. A cart brings along its wallets, and its campaigns on
//     this node (see carts.go).
//  2. A further lane opens if a full batch is waiting, if the store is distant, or if the embedded engine is only
//     syncing the previous batch (see scheduler.enoughForLane).
//  3. What would cost the others runs apart, in a batch of its own budget: commands on the budget itself, unrouted
//     orders, and budgets that the store finds contended or scarce. Lanes pass that budget by, and never wait for it.
//  4. At a distance, a lane waits up to one round trip for callers that send again as soon as they have a reply. They
//     would otherwise just miss it (see gather.go).
//  5. With a remote store that is near, the batches of a large crowd of shoppers begin at least 20 ms apart, so that their
//     commands share transactions (see spacing.go).
//
// A route is only a hint. The store returns a misrouted command, as after a reshard, and its chain moves to the correct
// queue. If two nodes serve the same bucket, they are slow but still correct, because the transaction detects conflicts.
//
// # Limits
//
// A node limits its pending commands, and each tenant's share leaves room for other tenants (see package admission).
// A command acquires its slot on the node that the client calls, before it is queued or forwarded. Forwarded commands
// and leader commands count against no tenant and are admitted even if no slot is free. Leader commands are those that
// the cluster's leader issues for background work, such as expiring holds. They also bypass queue limits.
//
// Queuing is fair as well. Each tenant has its own lanes, which serve its queues in turn.
// Forwarded commands are sent round-robin by tenant. The number of concurrent batches is bounded, and
// waiting batches also run round-robin by tenant (see batchLimiter).
//
// Calls that only commit, release or refund pass the others if more waits than fits into a batch (see priority.go).
//
// # Multiple nodes
//
// Each bucket has a preferred node (see Prefer and Peers), for which other nodes queue its commands. One
// request per peer is in flight, one more for urgent calls, and one for contended wallets. Commands that arrive
// meanwhile are sent in the next request. A campaign that is running out of funds has one node for all of its buckets
// (see scarce.go).
//
// If the peer does not respond in time, the commands run locally. This is safe because a command that already
// took effect finds its receipt. Commands that a peer of another version does not understand also run locally, so a
// cluster can mix two versions. A forwarded command is never forwarded again (see Local). The choice of a preferred node
// affects only performance, never correctness.
//
// # Contention between nodes
//
// When a campaign's buckets are about to run out, one node serves all of them, because buckets on different nodes would
// conflict as they take each other's funds. They spread again 5 seconds after an order last drew on a nearly empty
// bucket. Meanwhile, a cart that also uses another campaign may change in steps.
//
// A top-up or cart that races a metered call on the same wallet through another node causes a conflict. If that happens
// constantly, it slows the calls on other wallets too.
package shard
