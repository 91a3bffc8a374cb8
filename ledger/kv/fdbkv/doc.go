// Package fdbkv implements ledger/kv on FoundationDB, using Apple's Go binding at API version 730. It requires the
// build tag fdb and libfdb_c 7.3 or later with its headers. Without the tag, [Open] returns [ErrNotBuilt].
//
// Each attempt of kv.Transact is one FoundationDB transaction, and at most Options.MaxInFlight are open at a time.
// The binding's retry loop is not used.
//
// The adapter follows these rules, based on FoundationDB's documentation:
//
//   - After commit_unknown_result (1021), the transaction may have committed.
//     After transaction_timed_out (1031) or a cancellation during commit, it
//     may still commit later. All are reported as an unknown outcome.
//   - FoundationDB defaults to no timeout, so a transaction gets one unless its context ends sooner.
//   - Each call into the client library wakes its network thread. So an ordinary transaction sets no option, has no
//     commit unless it writes, and is not canceled after its commit.
//   - Arguments are validated before they reach the client library. Commit
//     reports errors with the same codes as other engines.
//   - FoundationDB throttles by delaying read versions. A transaction with
//     kv.PriorityBatch that is held back fails early with CodeThrottled.
//   - A timeout error states whether the cluster was responding to other requests at the time.
//   - Watches can be lost, so each is backed by polling.
//   - Only finalizers free the binding's futures, so the adapter limits the number of open transactions, resets
//     a transaction that has failed or holds much data, and collects garbage after many.
//
// The adapter deliberately does not use automatic idempotency (which is experimental and does not cover 1031),
// tenants, tag throttling or the read version cache.
//
// # Under overload
//
// The audit, the archive, reconciliation, the order index and the daily replay run at batch priority, which a saturated
// cluster serves last. Such a transaction waits for up to a minute and then fails with throttled (1051); scanners retry
// later. Work that returns or moves funds, checks new entries, delivers events or keeps a lease has normal priority.
//
// A timeout (1031) says whether FoundationDB was responding. If it was not, the cluster is down, recovering or
// unreachable; otherwise it is slow.
package fdbkv
