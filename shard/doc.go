// Package shard names the bucket of each command and commits commands in
// groups, one batch at a time for each bucket. It imports ledger, ledger/store and shard/admission.
//
//	Do ──▶ admit ──▶ route ──▶ queue of its bucket ──▶ batch ──▶ store.Apply ──▶ answers
//	        │         │          (bounded, in order)    what queued while the
//	        │         │                                 last batch committed
//	        │         └─ unknown bucket: read the reservation's row first
//	        └─ a slot for each command (admission), none: OVERLOADED
//
// It is the only path for changes: what clients send, what the expiry scanner
// sends and what operators send all queue here. To follow one command, read call.go,
// chain.go, queue.go and batch.go, in this order.
//
// # Order
//
// Commands of one call on one benefit take effect in the order of the call, whichever
// batches, queues and nodes they go to. They are a chain, and queues hold chains: a
// command gets into a queue when the one before it has been judged, or together with it.
// Where a command was not judged, since the store or another node did not take it or there
// was no room, the rest of its chain is refused as well: the caller sends all of them
// again, and a release, say, must not come before the commit that it followed.
//
// # Batches
//
// A batch takes what came while the last one committed, so a lone caller is
// served at once and many callers share one commit. It never waits for a timer.
//
// Each bucket has a queue, and a budget's batcher takes queue after queue until a batch has
// enough commands. So under light load the buckets share one transaction, and under heavy
// load, or after a slow commit, a few batches commit side by side, each with buckets of its own.
//
// A command on the budget as a whole, or a move between two buckets, commits
// while no other batch of that budget does (lockBudget): it would conflict with
// one or another of many busy buckets at every attempt.
//
// A route is a guess that the store checks: a batch that holds a command of
// another bucket hands the command back, and its chain moves to that bucket's queue. Two
// nodes that both serve a bucket are slow, never wrong: the transaction decides. When a
// budget is resharded, commands that were routed by the old epoch are handed back in this
// way, too, and a command that is repeated goes to where its reservation is.
//
// # Limits
//
// The number of commands that a node has accepted and not answered is limited, and each
// tenant gets a part that leaves room for the next one (package admission). A command
// takes its slot at the node that the client calls, before it is queued or forwarded.
// Forwarded commands and those of the leader take no slot of their tenant and are
// admitted even if none is free; no full queue refuses the leader's commands, either.
// Waiting is fair as well: each budget has its own queues, the orders of a tenant that
// have no bucket yet have a few of their own, and commands for another node leave in
// turns of their tenants. So do batches, of which a bounded number is at the store at
// once (turns).
//
// # Several nodes
//
// With several nodes each bucket has a preferred one (Prefer). A command for a
// bucket that prefers another node waits in a queue for that node instead: one
// call in flight to each node, and what queues meanwhile goes with the next.
// What the other node does not answer in time, since it died perhaps, runs here,
// whatever became of it there: a command that took effect finds its receipt. So does
// what a node of another version does not understand, which lets nodes of two versions
// work side by side. A forwarded command is never forwarded again (Here). So preference
// decides who is fast, and nothing else.
//
// # The way of a reserve
//
// From the call to the disk, file by file: rpc/reservation.go and rpc/execute.go hand the
// command over; here executor.go lets it in, router.go names its bucket, chain.go and
// forward.go find the queue, queue.go makes the batch and batch.go runs it; ledger/store has
// apply.go, batch.go (load), batch_run.go (which asks ledger.Decide) and batch_flush.go; the
// engine of one machine has commit.go and pipeline.go.
//
// A command changes goroutine five times on its way to the disk and back:
//
//	handler ──▶ batch ──▶ engine: check, apply ──▶ engine: sync ──▶ batch ──▶ handler
//
// The batch has a goroutine of its own since callers may leave while their command
// commits; the engine has two, so that it applies one group while the last is synced.
// The command itself stays in its task: batches and the store point to it.
//
// Clients, the executor and the engine each form batches, of different things: the client
// shares one HTTP request, the executor one transaction and one block of entries, the
// engine one sync of its log among the transactions of all buckets.
package shard
