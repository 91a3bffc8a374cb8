// Package scan implements the background scanners that find due work in the store. Scanners change balances only by
// sending commands to the executor. The leader runs them (node/election) with a context fenced by its term, so writes
// from an earlier term fail with FENCED. The package imports ledger, ledger/store, ledger/queue and shard.
//
//	Expiry     due index rows ──▶ EXPIRE per reservation, BREAKAGE per wallet ──▶ drop the settled rows
//	Work       expired leases ──▶ requeue or dead-letter
//	           pending facts ──▶ settle
//	           finished tasks ──▶ delete
//	Rebalance  budgets ──▶ MOVE (shard.PlanRebalance) or RESHARD (shard.Adapting)
//	Spending   budgets ──▶ spend rate metrics, THRESHOLD
//	Integrity  incremental and full replay ──▶ on a mismatch: log, metric, case, FREEZE
//	Archive    old entries ──▶ file ──▶ CHECKPOINT ──▶ delete blocks and settled orders (ledger/store/archiver)
//	Reconcile  changed orders ──▶ compare with payments and facts ──▶ cases
//
// Lists, Integrity, Reconcile and Archive grow with traffic. Every node of a cluster runs them, on the partitions that the leader
// has assigned to it (node/internal/assign, db.WithPartitions). A node's partitions share their transactions. If one
// of those fails, each partition continues alone, so that damage stops only its own (db.Together).
//
// Concurrent scanners waste work but are safe. The expiry index is only a hint: EXPIRE is rejected if the reservation
// has since been committed, released or extended. Task and fact rows are reread in the transaction that changes them.
// A stale rebalancing plan is rejected, and plans made from the same state share idempotency keys.
//
// Scanners whose work can wait use batch priority, which a saturated cluster serves last: the full replay, Archive,
// and Reconcile and Lists, except on FoundationDB, which would starve those two for as long as a peak lasts.
// The other scanners keep the default priority, because they matter most at peak load. Expiry,
// Work and payments return held funds; Rebalance, Shares and transfers move funds to where orders need them; Spending
// warns before a budget is exhausted; and the incremental replay bounds how long a corrupt budget keeps selling.
// Heartbeats and lease renewals, which are not scanners, also use the default priority, since delaying them would cause
// a failover.
//
// A distant store makes every transaction slow, so a pass overlaps those of its slots, lanes, owners, partitions and
// budgets (db.Overlap). Two scanners visit their budgets in turn: Archive, which writes one file at a time, and Shares,
// whose budgets may share a limit. A scanner stalls only if it finishes neither an item nor a pass.
//
// By default, Reconcile works off a backlog as fast as it can, which delays calls. reconcile.rate avoids that, but leaves all
// of that work to the leader. TestReconcileBesideTraffic measures the delay.
//
// If a pass times out or its transaction is too large, the scanner halves its batch size (db.BatchSize). The size grows
// back once passes succeed again.
//
// # Integrity
//
// The integrity scanner replays new entries every integrity.interval, and whole ledgers daily. It finds a difference in
// new entries within one interval, or two while load is rising. It then replays that bucket from its first stored entry
// and freezes the budget. A wallet is checked once the order index has seen its new entries, so damage to an idle
// wallet is found by the daily replay. Idle cost grows with archived and shared budgets.
//
// # Size of archive files
//
// Old entries wait until they fill a file of about 100,000 entries, or for a day. With a retention under 16 days, they wait
// for a sixteenth of the retention. This wait never triggers the archive's alert. No file is written until
// archive.min_entries entries are waiting.
//
// Most of what stays in the store is the key of each benefit or charge, and the pointers to its archive file.
package scan
