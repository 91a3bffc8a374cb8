// Package audit verifies a store's data and rebuilds derived data. It reads through ledger/store/views and lower
// layers. The command path imports it only to expose the [Auditor].
//
//   - [Auditor.Audit] checks every invariant across all tenants.
//   - [Auditor.Replay] sums a budget's entries, now or at a cutoff.
//   - [Auditor.VerifyNext] verifies one bucket incrementally, under traffic.
//   - [Auditor.RebuildExpiry] rebuilds the expiry index from the reservations.
//   - [Auditor.Recount] recomputes counters from their rows.
//
// # How an audit works
//
// An audit reads the whole store without locks while commands continue. Its results are exact because of the order in
// which it reads:
//
//  1. Budgets and bucket rows, a few budgets per transaction. Each bucket row defines the bucket's cut, the point up to
//     which it is audited: its balances, last sequence number and last block hash.
//  2. The blocks up to each cut, which are immutable.
//  3. Reservations. Receipts are append-only, so a row has the receipt of every entry up to the cut.
//     Newer receipts are recognized by their sequence numbers.
//  4. Budget receipts, the outbox, cases, allocations and the expiry index, in the same way.
//  5. Tasks, facts and payments, each in one transaction with its related rows.
//  6. Buckets that are referenced above their cuts, a second time.
//
// Entries and receipts, blocks and pointers, and the two ends of each move are compared as sets, using sharded sums
// of 128-bit fingerprints, so memory use is constant. If a shard's sums differ, an exact pass rereads the same cut
// and identifies the rows. See matcher.
//
// Some mismatches can be caused by races: a move between budgets that were read in different transactions, a budget
// command during the audit, or a hold settled between two reads. Before it reports such a mismatch, the audit rereads
// the rows involved in an order that excludes the race.
package audit
