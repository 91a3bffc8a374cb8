// Package shard routes commands to buckets and commits them in batches, in order for each bucket. It imports
// ledger, ledger/store and shard/admission.
//
//	Do ──▶ admit ──▶ route ──▶ bucket queue ──▶ batch ──▶ store.Apply ──▶ replies
//	         │         │       (bounded)
//	         │         └─ bucket unknown: read the reservation row first
//	         └─ one admission slot per command, or OVERLOADED
//
// Commands from clients, the expiry scanner and operators all take this path. To follow a command, read call.go,
// chain.go, queue.go and batch.go, in that order.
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
// A batch contains the commands that arrived while the previous batch was committing. A single caller is served
// immediately, and concurrent callers share a commit.
//
// On the embedded engine, a batch may begin as soon as the bucket's previous batch has passed its conflict check
// (see kv.WithOverlap). It reads that batch's writes, and is decided while they are applied and synced.
//
// If store latency is high and a budget's callers send their next command as soon as they have a reply, a batch waits
// up to one round trip for them (see gather.go). Without this delay, their commands would just miss the batch and would
// have to wait for two commits instead of one. If commands arrive independently of replies, batches are not delayed.
//
// Each bucket has a queue, and a budget's batcher takes queues until the batch is large enough. Under light load, the
// buckets share one transaction. Under heavy load or after a slow commit, several batches with disjoint buckets
// commit concurrently.
//
// A budget-level command or a move between buckets excludes all other batches of that budget (see lockBudget).
// Without exclusive access, its transaction would conflict with some busy bucket on every attempt.
//
// A route is only a hint, and the store validates it. The store returns a misrouted command, and its chain moves to
// the correct queue. If two nodes serve the same bucket, they are slow but still correct, because the transaction
// detects conflicts. After a reshard, commands routed with the old epoch are rerouted in the same way, and a
// duplicate command goes to the bucket that has its reservation.
//
// A command on a whole order goes to the bucket of its first benefit that is not in a wallet (see carts.go). That batch
// also writes the order's wallets, without passing through their queues.
//
// # Limits
//
// A node limits its pending commands, and each tenant's share leaves room for other tenants (see package admission).
// A command acquires its slot on the node that the client calls, before it is queued or forwarded. Forwarded commands
// and leader commands count against no tenant and are admitted even if no slot is free. Leader commands are those that
// the cluster's leader issues for background work, such as expiring holds. They also bypass queue limits.
//
// Queuing is fair as well. Each budget has its own queues, and each tenant has a few queues for orders that have no
// bucket yet. Forwarded commands are sent round-robin by tenant. The number of concurrent batches is bounded, and
// waiting batches also run round-robin by tenant (see batchLimiter).
//
// Calls that only commit, release or refund pass the others in a long queue (see priority.go).
//
// # Multiple nodes
//
// Each bucket has a preferred node (see Prefer). A command whose bucket prefers a peer is queued for that peer. One
// request per peer is in flight, and one more for urgent calls. Commands that arrive meanwhile are sent in the next
// request. If the peer does not respond in time, the commands run locally. This is safe because a command that already
// took effect finds its receipt. Commands that a peer of another version does not understand also run locally, so a
// cluster can mix two versions. A forwarded command is never forwarded again (see Local). The choice of a preferred node
// affects only performance, never correctness.
//
// # The path of a reserve
//
// rpc/reservation.go and rpc/execute.go submit the command. In this package, executor.go admits it, router.go picks
// its bucket, chain.go and forward.go pick the queue, queue.go forms the batch and batch.go runs it. It continues in
// ledger/store with apply.go, batch_plan.go (load), batch_benefit.go (which calls ledger.Decide) and batch.go, and in
// the embedded engine with commit.go and pipeline.go.
//
// A command crosses goroutines five times between request and response:
//
//	handler ──▶ batch ──▶ engine: check, apply ──▶ engine: sync ──▶ batch ──▶ handler
//
// A batch has its own goroutine because callers may cancel during a commit. The engine has two goroutines, so that it
// can apply one group of transactions while the previous group is being synced. The command is never copied; batches
// and the store hold pointers to it.
//
// Batching happens at three levels: the client combines commands into one HTTP request, the executor combines them into
// one transaction and one block of entries, and the engine combines the transactions of all buckets into one log sync.
package shard
