// Package store runs ledger commands on a [kv.Store]. It imports ledger, ledger/kv and the subpackages listed below.
//
// Apply runs a batch of commands in one transaction:
//
//	load     read the budget, the buckets and one row per command, concurrently
//	decide   call the pure function ledger.Decide for each command in turn
//	overlay  apply each decision in memory, where the next command sees it
//	flush    write rows, buckets, blocks, outbox pointers, expiry rows and the signal
//
// Apply is the only way to change a balance. ApplyShared is Apply for unrelated budgets, and may leave commands out. Preview
// takes the same steps but aborts instead of flushing.
//
// # The path of a command
//
// Package shard calls [Store.Apply] or [Store.ApplyShared]. Each attempt of the transaction (transaction.attempt in
// apply.go) has a new batch, and takes these steps:
//
//  1. batch.loadWorkload reads the rows of all commands together (batch_plan.go).
//  2. batch.run takes each command in turn, and batch.dispatch tells their kinds apart (batch.go).
//  3. A command on a whole order, such as HoldOrder or CommitOrder, goes to batch.runWholeOrder (batch_order.go). Package
//     ledger/order turns it into steps on single benefits, and passes those in the batch's buckets to orderTransaction.Run
//     (batch_steps.go). If steps in other buckets remain, the result says so, and package shard/orders continues.
//  4. A step, like a caller's command on one benefit, goes to batch.decide (batch_benefit.go). That calls [ledger.Decide],
//     and batch.write applies the decision to the overlay. A command on a budget goes to batch.runBudget and
//     [ledger.DecideBudget] instead (batch_budget.go).
//  5. batch.flush writes the overlay to the transaction (batch.go).
//  6. [kv.Transact], which Store.transact (distance.go) reaches through package db, commits. After a conflict it starts
//     another attempt. After a commit whose outcome is unknown, that attempt first looks for the earlier one's writes
//     (apply_committed.go).
//
// # Subpackages
//
// A batch coordinates the parts under internal:
//
//	cell    one cached row, and the upgrade of a snapshot read to a conflict
//	books   budgets, buckets, blocks, outbox pointers and expiry rows
//	rows    reservations, receipts and the rows of whole orders
//	usage   limit definitions, counters and shares
//	redeem  coupon codes and failed guesses
//	review  approvals and cases
//
// The other subpackages are, from the bottom up:
//
//	schema      keys and codecs; the only package that knows the stored bytes
//	db          fenced transactions, paging, scans and the clock
//	cluster     leadership, membership and the incarnation
//	due         queues, facts, payments and sagas
//	outbox      events, sinks and their cursors
//	calls       duplicate and rejected commands
//	views       read models for operators and services
//	limits      limit definitions and usage
//	approvals   approval policies, requests and decisions
//	regions     other regions, their parts of shared budgets, and transfers
//	lists       order indexes by budget, state, age and external ID
//	reconciler  comparison of orders with external records, and the resulting cases
//	migrate     the steps that bring the rows of older releases up to date
//	audit       verification of stored data and rebuilding of derived data
//
// # Round trips
//
// On a remote engine, a batch takes two round trips: one round of reads and the commit.
//
//   - A batch reads at the version of the process's last commit. Its commit validates every read, even if the batch
//     only answers duplicates or rejects commands, so results are strictly serializable (see kv.Options.Recent). After
//     a conflict, the budget's batches use fresh versions for one second.
//   - A batch of carts that seem unchanged takes a fresh version instead, and has no commit unless one has changed.
//   - Limit counters are read in the first round trip, under keys computed from the cached limit definitions. The
//     current definitions are read at the same time, and decisions use only those.
//   - A batch takes more if it is the budget's first with limits, or if its bucket must draw more of a global limit.
//   - A batch that repeatedly conflicts with another node's batches forces that node to retry once, by committing a
//     write conflict range without data, on every third attempt.
//   - The version of the last commit is used for at most two seconds.
//   - FoundationDB throttles clients by delaying read versions, so a batch still requests one and waits for it after
//     the commit, unless one was granted in the last quarter of a second.
//   - A coupon code's row, counters and failed guesses are read in the first round. A unique code without a budget
//     takes one more, to route it; shared codes' budgets are cached.
//   - A commit or release takes one more to find the order's buckets, which travel with a forwarded command. The node
//     that ran the hold remembers them (open_carts.go).
//   - While a tenant has a crowd (crowd.go), its views read at the last commit's version if that is at most 100 ms old.
//   - With an engine that is under 2 ms away, the search for a customer's wallet issues no read that it may not need. A
//     customer without a wallet, or with one from before format 11, then takes one more round trip.
//   - A check or preview takes a fresh version, since a hot bucket would fail an old one's validation, and looks up its
//     codes meanwhile. Its commit only records the guess. With a distant store, the next group of checks begins after a
//     quarter of a round trip.
//
// Batches are not pipelined: a batch does not start from the values of a predecessor that is still committing.
// FoundationDB can give the same version to several commits, so those values could miss another node's write with the
// same version.
//
// # Costs
//
//   - Limits cost one row read and one row written per counter, and one index row per attribute. A customer's counters
//     do not share a row: a release could no longer return usage with an atomic add, and would take another round trip.
//   - A cart reads the range of the order's reservations, which the Bloom filters of the embedded engine's tables
//     cannot rule out.
//   - A wallet in a cart costs two reads and two writes a command: its definition, its balances and a block. Its
//     definition is not cached, because a statement makes its cutoff final by writing only that row.
//   - A bundle of pointers is read by each follower on every node, at about 40 bytes a pointer, and all bundles are
//     written to the end of one key range. Only a wide batch bundles its pointers, because those reads cost more than
//     the one or two writes that a narrow batch would save.
//   - The order index has a row for each benefit in each list. Sharing the rows of attributes would save a fifteenth of a
//     checkout's writes, but benefits are indexed and archived apart, and an erasure must find each of them.
//   - A unique code is read twice, to route the command and in its transaction; the embedded engine answers the second
//     read from a small cache. The code also costs a counter and a read of the customer's failed guesses, all at random
//     keys, so its rate drops most while the engine compacts.
//   - Rows keep their receipts instead of pointing into the block. A pointer would be cheaper to write, but every
//     commit and duplicate would then need a second, dependent read.
//   - Code batches slow down beside commands. Their random keys cause compactions, which occupy a processor and the
//     disk.
//   - Each bucket writes its own block, balances, outbox pointer and expiry row. That lets buckets commit on
//     different nodes, but makes extra buckets a cost on one node.
//
// # Events
//
// Ledger blocks double as the outbox: entries contain all event data, and pointers list the blocks in commit order.
// An event therefore exists if and only if its transition committed. Readers find new events at the outbox's heads. The
// signal only makes them look sooner, so a busy process seldom writes it ([db.DB.Signal]).
//
// # Expiry
//
// The reservation row is authoritative and the expiry index is only a hint. The index can be dropped and rebuilt at
// any time. Index rows for committed, released or extended reservations have no effect.
//
// # Fencing
//
// Commands with a term, and transactions whose context has one (db.WithTerm), read the leader row and are rejected
// unless the term is current. Terms only increase.
//
// # Time
//
// All timestamps come from [db.Clock], the executing node's wall clock checked against its monotonic clock and against
// the other nodes' clocks. Due times are compared with it directly.
// Timestamps within a bucket normally never decrease, even if the previous entry came
// from a node whose clock is ahead by up to db.MaxClockLead. A timestamp that is further ahead is treated as wrong:
// the next entry gets the correct time, and a rewind marker ([schema.TableRewind]) records the backward step.
//
// A cutoff is a time at which balances are read. It selects all entries up to the last one whose time is not after the
// cutoff. To make the result final, a reader first stores the cutoff in the budget row (Budget.Final), and all later
// entries get a later time. Every batch reads that row anyway, so this adds no cost. Batches in flight conflict with
// the write and retry. A node honors a stored cutoff that is up to a day ahead of its own clock. Work on many budgets
// stores one cutoff for their tenant instead, which each batch reads in its first round.
//
// Stored cutoffs are rounded up to whole seconds, so they cause at most one conflict per second, and a cutoff is
// rejected until its second has passed. If a clock was hours ahead during a move between buckets, a cutoff within
// those hours may include only one side of the move.
//
// Multiple processes may share a store, because every transaction's reads are validated at commit.
//
// # Design decisions
//
//   - The parts of a batch import cell but not each other, except that redeem counts with usage. A write must call Cell.Pin
//     before it relies on a value.
//   - An outbox pointer carries the attributes of its block's new attempts. The order index then need not read their
//     reservations, and personal data stays out of the permanent blocks.
//   - Concurrent checks of codes share a transaction, so that they read their campaign once. It commits even if all codes
//     are right, because a right guess must be ordered against wrong ones on other nodes.
//   - A view of a cart commits nothing, so it counts no guess. It answers for a shared code only if the shopper is not locked
//     out, which one read of the tenant's locks tells all views of a second. Any other code is checked first.
//   - One key leads from a committed payment to its order, under its channel until a statement has listed it. A checkout
//     takes one more write, and closing a statement reads only the payments that are still awaited.
//   - An order's history of up to 4 KiB lives in the order's row, which every change writes anyway.
//   - A cart's holds share one expiry row. The scanner reads each reservation anyway, which names the bucket, and a
//     settled hold costs only that read.
//   - A row records whether its index entries are spread, so raising the format migrates nothing.
//   - An import runs ordinary commands in one batch, so that approvals apply. It records past usage in its own table, from
//     which the audit can recount the counters.
//   - An import names the fields that it does not state, and each balance records its last terms, because a balance that
//     has ended has no grant to keep them.
//   - A changed opening balance is one FUND that voids its predecessor, so the old balance stays until the new one is
//     approved.
//   - A gift card's end is its grants' expiry, so checks and reports cannot disagree.
//   - A hot budget has no single bottleneck: the client, the server, decisions and the engine each take a similar share of
//     CPU time. Much more speed would take both a custom protocol and dropping the order index. A custom codec would save
//     less than a tenth.
//   - A bulk load spends most of its time deciding, and on two keys per command: the reservation and its index row. On the
//     embedded engine, a lane decides a batch of 8 or more commands while the previous one is applied and synced, which
//     raises its throughput by a quarter. Searching the tables for absent keys costs too little to justify a filter over
//     the whole store.
//   - Tail latency comes mostly from garbage collection and write-buffer flushes. Reducing it would take a path that barely
//     allocates.
//   - The audit spends most of its time decoding and retracing reservations.
package store
