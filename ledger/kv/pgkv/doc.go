// Package pgkv implements [kv.Store] on PostgreSQL 14 or later.
//
// A transaction reads from a REPEATABLE READ snapshot, which holds one connection. Reads are sent when the caller first
// waits, all in one round trip. Writes are buffered, and the commit is one call of a procedure in routines.sql. It locks
// the row with the store's version, compares the read conflicts with a log of recent writes, and applies the writes.
// Commits therefore run one at a time: more nodes add availability, not write capacity.
//
// The procedure commits by itself, so the lock is never held while the server waits for a client that may be cut off.
// Statements are unnamed and settings are local to a transaction, so a pooler in transaction mode works.
//
// # Replication
//
// PostgreSQL commits locally, and then waits for its synchronous standby. A timeout, a cancel request, a terminated
// backend or a crash recovery ends that wait and makes the commit visible, although a failover would lose it. Only a
// commit that returns without a warning proves that it is replicated, and with it all earlier ones. So:
//
//   - A commit with that warning has an unknown outcome.
//   - A transaction that writes needs nothing more: its commit vouches for what it read.
//   - Every read also asks the log whether its keys have changed since the last version that the process knows to be
//     replicated. If so, and the transaction ends without a write, it waits for an empty commit.
//
// A caller must therefore not reveal what it read before Commit or [kv.ConfirmReads] has succeeded, nor cache it beyond
// its [Store.Era].
//
// # Restores
//
// A failover or a restore can lose acknowledged commits, and what remains is a consistent ledger. So every transaction
// sends the highest durable version that its process has seen. If the database lacks it, or its server has restarted
// or changed, the transaction waits until a process has adopted the database. That moves the version far ahead, so that
// none is used twice, and records the gap. The database counts as restored if:
//
//   - a process has seen a version beyond the latest, or within a gap; or
//   - its timeline or identity has changed, unless it had a synchronous standby or an announced switchover, and a
//     process that used it before the change finds nothing missing.
//
// No other transaction then runs until Options.OnRestore has succeeded. A loss goes unnoticed only if no running
// process has seen a lost version, and either the disk was rolled back or the promoted standby was not the synchronous
// one, or the server hides its timeline. A database into which a dump is still being loaded is not adopted.
//
// # Switchovers
//
// Running processes cannot vouch for an asynchronous standby: another one may have started, committed and died within
// the commits that the standby lacks. So [Store.AnnounceSwitchover] records a deadline, before which the old primary
// commits nothing more. A standby that has this record before the deadline has every commit. The record cannot be
// withdrawn, because the standby could miss the withdrawal.
//
// # Operation
//
// While attempts to connect fail, a node slows them to one or two a second. While PgBouncer is paused, calls time out
// and can be retried. A connection that has timed out counts toward the node's limit until PgBouncer closes it. If the
// pause lasts, the node replaces one such connection every 30 seconds, in case the old connections lead to a dead
// server.
//
// Deleted rows stay during any transaction in the same database, a transaction that has written in another database, or
// a transaction on a standby with hot_standby_feedback.
//
// Nodes may keep running during pg_restore --clean. Calls fail or time out until the rows and primary keys are in
// place, and store check reports RESTORING. Start no node until the restore has finished. Restart the nodes after
// restoring a dump that has no ledger. Stop them before you empty the tables with DELETE: they notice dropped and
// truncated tables, but may commit into emptied ones.
package pgkv
