// Package kv defines Coffer's storage interface: an ordered, transactional key-value store with strict
// serializability, modeled on FoundationDB's transaction API. It does not depend on the ledger's domain packages.
//
// An engine implements [Store]. Higher layers use it through [Transact] and [Read], so all engines share one retry
// loop and the same three commit outcomes:
//
//	committed      the writes are durable and visible
//	not committed  nothing was written; it is safe to retry
//	unknown        the writes may have been applied, or may be applied later
//
// Package kvtest contains the conformance suite. Every engine guarantees the following:
//
//   - A transaction reads a consistent snapshot at its read version,
//     overlaid with its own writes.
//   - Commit succeeds only if no transaction that committed after the read
//     version wrote to the read conflict ranges. Plain reads add read
//     conflicts; snapshot reads do not. Writes never conflict with writes.
//   - Stamps (see [Stamp]) increase in commit order, even across restarts.
//   - A transaction is limited to five seconds ([MaxTxAge]) and ten megabytes
//     ([MaxTxBytes]). Keys and values also have size limits.
package kv
