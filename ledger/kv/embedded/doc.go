// Package embedded is the single-machine kv engine. It adds optimistic concurrency control to Pebble, with the
// semantics, limits and error codes of package kv, and passes the kvtest suite.
//
// Transactions read a shared snapshot of the latest published version and buffer their writes. Commits pass through a
// pipeline of two goroutines:
//
//	Commit ──▶ queue ──▶ committer ──▶ (up to 4 groups) ──▶ sync loop ──▶ reply
//
// The committer takes the queued transactions as a group, assigns it a version and checks each transaction's reads
// against recent writes. It applies the winners to the write-ahead log (WAL) and memtable in one batch, without
// waiting for the sync, and takes a snapshot. The sync loop waits for the sync, publishes the snapshot, fires watches
// and replies.
//
// # Pipelining
//
// A group becomes visible to transactions only when it is published, after its sync. Meanwhile, the committer may
// check and apply later groups. This is correct for four reasons:
//
//   - No transaction reads an unsynced write. Snapshots are taken between
//     groups, and each is published only after its group's sync.
//   - The conflict check sees unsynced groups, because their writes enter
//     the conflict history as soon as they are applied.
//   - A group may depend on unsynced data (the base of an Add), but that data
//     precedes it in the WAL, and a crash can only truncate the WAL. If the
//     later group survives, so does the earlier.
//   - Groups are acknowledged in order, and none is after a failed sync.
//
// A rejected transaction also waits for its group. An immediate retry would only conflict with the same unpublished
// write.
//
// # Bypassing the memtable
//
// Most reads are for absent keys, because every reservation is looked up before it is created. Searching a memtable
// of several hundred thousand rows mostly misses the CPU cache and costs more than the rest of a command. The
// committer therefore keeps a Bloom filter of the keys written after a version S, up to which all data is in tables.
// A transaction at version V ≥ S reads only the tables for keys that are not in the filter. This is correct for
// four reasons:
//
//   - A key that is not in the filter was last written at or before S, so the
//     tables have its state at V.
//   - The filter covers all writes up to V. The committer adds keys before their
//     version is published, and a transaction acquires V before it loads the filter.
//   - No unsynced data is read, because S was published no later than V.
//   - A new filter starts before each flush and replaces the old one only
//     after the flush. During the flush, both are checked.
//
// A false positive, a cleared range or a V older than S only costs a normal snapshot read.
//
// The first command on a whole order reads an empty range instead of an absent key. A second Bloom filter therefore
// has the prefixes of the written keys that end in a zero byte. If it lacks the prefix that all keys of a range share,
// and the tables have no row in the range, the range is empty.
//
// # Versions
//
// Each group has one version, and a stamp is that version plus the position in the group. Versions are reserved on
// disk in blocks, by the first batch that needs one. A reopened store starts above the last reservation, so stamps
// keep increasing across crashes.
//
// # Copies
//
// A restored backup does not know what the original store did after the backup. Two mechanisms handle this
// automatically:
//
//   - On Open, versions start at no less than the Unix time in microseconds,
//     and each group takes longer than a microsecond. A copy therefore
//     continues above all stamps of the original, unless its clock is behind.
//     FoundationDB's versionepoch setting has the same effect.
//   - [Store.Settle] notifies the ledger that the store is a copy. It detects
//     file-level copies on Linux, and restored snapshots ([Store.Snapshot])
//     on all platforms.
//
// # Disk failures
//
// After a failed write or sync, the state of the disk is unknown. The store reports an unknown outcome for all
// commits in flight, rejects further commits ([ErrFailed], [Store.Failed]) and keeps serving reads of published
// versions. It never retries a sync. Restart the process to recover.
//
// A failure to write a table has the same effect, even if the WAL still has room, because Pebble would retry in a
// tight loop. If Open cannot flush the replayed WAL, it returns an error and loses nothing.
//
// Some faults would make Pebble panic, so the store blocks the affected goroutine forever instead. Pebble then holds
// its lock until the process exits, and Open fails with [ErrLocked] until then.
//
// A read error fails only that read, because it may be transient and other files are unaffected. It is counted and
// reported through [Store.ReadFaults]. A read error during a compaction or commit fails the store.
//
// # Damaged files
//
// A checksum mismatch or a truncated file also fails the store. The read or Open that detects it returns
// [ErrCorrupt]; reads of other files continue. Open also rejects a store with missing files or without a WAL file.
// Pebble itself can still be closed, unless a commit is waiting for a compaction.
//
// WAL records note how much of the file was already synced, so a bad record followed by synced records in a later 32
// KiB block is reported as damage. In the last block with records, a bad record is treated as a torn write and ends
// the WAL. Zeros may follow that block (see log.go).
//
// # Lost WAL files
//
// Pebble treats a truncated WAL as a torn write and does not notice a missing WAL file. The store therefore records
// its last synced version in a separate file, and each group writes a row that reveals whether its predecessor is
// missing. Open checks both before writing anything and returns [ErrLost] if acknowledged commits are gone. See
// synced.go for the exact guarantees.
//
// The package imports kv, folder and Pebble. Only binaries and tests import it.
package embedded
