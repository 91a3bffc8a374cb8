// Package embedded is the single-machine kv engine. It adds optimistic concurrency control to Pebble, with the
// semantics, limits and error codes of package kv, and passes the kvtest suite.
//
// Transactions read a shared snapshot of the latest published version and buffer their writes. Commits pass through a
// pipeline of two goroutines:
//
//	Commit ──▶ queue ──▶ committer ──▶ (up to 4 groups) ──▶ sync loop ──▶ reply
//
// The committer takes the queued transactions as a group, assigns the group a version and checks each transaction's
// reads against recent writes. It applies the transactions that pass (the winners) to the write-ahead log (WAL) and
// memtable in one batch, without waiting for the sync, and takes a snapshot. The sync loop waits for the sync,
// publishes the snapshot, fires watches and replies.
//
// # Pipelining
//
// A group becomes visible to transactions only when it is published, after its sync. Meanwhile, the committer may
// check and apply later groups. This is correct for four reasons:
//
//   - No ordinary transaction reads an unsynced write. Snapshots are taken between
//     groups, and each is published only after its group's sync.
//   - The conflict check sees unsynced groups, because their writes enter
//     the conflict history as soon as they are applied.
//   - A group may depend on unsynced data (the base of an Add), but that data
//     precedes it in the WAL, and a crash can only truncate the WAL. If the
//     later group survives, so does the earlier.
//   - Groups are acknowledged in order, and no group is acknowledged after a failed sync.
//
// A transaction that fails the conflict check also gets its reply only when its group is published. If it were told
// sooner, its retry would conflict with the same unpublished write again.
//
// # Overlapping transactions
//
// A transaction that begins with [kv.WithOverlap] reads at the version of the last group that passed its conflict
// check, even if that group is still being applied or synced (see overlap.go). The next batch of a bucket can thus be
// decided on one processor while the previous batch is applied on another.
//
//   - While a group is being applied, a key that it sets is read from its write sets, and a key that it does not touch
//     is read from the live database. Any other read waits for the group's snapshot.
//   - The conflict check is unchanged, because the transaction has an ordinary read version.
//   - The transaction's commit passes through the pipeline even if it wrote nothing. It is therefore acknowledged only
//     after everything that it read is synced.
//
// # Bypassing the memtable
//
// Most reads are for absent keys, because every reservation is looked up before it is created. Searching a memtable of
// several hundred thousand rows mostly misses the CPU cache and costs more than the rest of a command. Let S be a
// version up to which all data has been flushed to Pebble's on-disk tables. The committer keeps a Bloom filter of the
// keys written after S. If a key is not in the filter, a transaction at version V ≥ S skips the memtable and reads the
// key from the tables. This is correct for four reasons:
//
//   - A key that is not in the filter was last written at or before S, so the
//     tables have its state at V.
//   - The filter covers all writes up to V. The committer adds keys before their
//     version can be acquired, and a transaction acquires V before it loads the filter.
//   - No write after V is read, because S is no later than V.
//   - A new filter is started before each flush and replaces the old filter only after the flush. During the flush,
//     both filters are checked.
//
// After a false positive, for a key in a cleared range, or if V is older than S, the transaction simply reads its
// snapshot as usual.
//
// A command on a whole order starts by reading the range of the order's keys, and for a new order that range is empty.
// To skip the memtable for such reads too, a second Bloom filter holds key prefixes: for each written key, every prefix
// that ends in a zero byte. A range is known to be empty if the common prefix of its keys is not in this filter and the
// tables have no row in the range.
//
// # The row cache
//
// A command that names no budget reads one row twice: to find its bucket, and again in its transaction. A search of the
// memtable or the tables costs about as much as deciding the command, so point reads keep small rows in a cache,
// each with the version R at which it was read. A transaction at version V may use a cached row if no version above
// the lower of R and V has written the key. The committer records a group's writes before its version can be acquired,
// so every write up to R and V is on record by then. Writes are recorded by hash, and a cleared range counts for all
// keys; both only cause extra misses. A cached read adds a read conflict like any other. Work with
// kv.PriorityBatch, such as an audit, reads each row once and adds none to the cache.
//
// # Versions
//
// Each group has one version, and a transaction's stamp consists of that version and the transaction's position in the
// group. Versions are reserved on disk in blocks: when a block is used up, the next group's batch also records a new
// reservation. A reopened store starts above the last reservation, so stamps keep increasing across crashes.
//
// # Copies
//
// A restored backup does not know what the original store did after the backup. Three mechanisms handle this
// automatically:
//
//   - Open starts the versions at the current Unix time in microseconds, or higher. Each group takes longer than a
//     microsecond, so versions never overtake the clock. A copy therefore continues above all stamps of the original,
//     unless the copy's clock is behind. FoundationDB's versionepoch setting has the same effect.
//   - [Store.Settle] notifies the ledger that the store is a copy. It detects file-level copies on Linux, and restored
//     snapshots ([Store.Snapshot]) on all platforms.
//   - [Store.Lacks] tells whether the store has a commit that a witness, such as its backup, has seen.
//
// # Disk failures
//
// After a failed write or sync, the state of the disk is unknown. The store reports an unknown outcome for all
// commits in flight, rejects further commits ([ErrFailed], [Store.Failed]) and keeps serving reads of published
// versions. It never retries a sync. Restart the process to recover.
//
// A failure to write a table stops the store in the same way, even if the WAL still has room, because Pebble would
// retry the write in a tight loop. If Open cannot flush the replayed WAL, it returns an error and loses nothing.
//
// Some faults would make Pebble panic, so the store blocks the affected goroutine forever instead. Pebble then holds
// its lock until the process exits, and Open fails with [folder.ErrLocked] until then.
//
// An I/O error in a transaction's read fails only that read, because the error may be transient and other files are
// unaffected. Such errors are counted and reported through [Store.ReadFaults]. If a compaction or a commit cannot read
// a file, however, the whole store fails.
//
// # Damaged files
//
// A checksum mismatch or a truncated file also fails the store. The read or Open that detects it returns
// [kv.ErrDamaged]; reads of other files continue. Open also rejects a store with missing files or without a WAL file.
// Pebble itself can still be closed, unless a commit is waiting for a compaction.
//
// Each WAL record notes how much of the file had been synced when the record was written. A bad record is therefore
// reported as damage if a record in a later 32 KiB block shows that it had been synced. A bad record in the last used
// block is treated as a torn write and ends the WAL. Preallocated zeros may follow that block (see log.go).
//
// # Lost WAL files
//
// Pebble treats a truncated WAL as a torn write and does not notice a missing WAL file. The store therefore records
// its last synced version in a separate file. In addition, each group writes a row from which Open can tell whether the
// previous group is missing. Open checks the file and the rows before writing anything, and returns [ErrLost] if
// acknowledged commits are gone. See synced.go for the exact guarantees.
//
// The package imports kv, folder and Pebble. Only binaries and tests import it.
package embedded
