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
// An audit reads the whole store without locks while commands continue. It takes the budgets in rounds, each a key
// range of up to cutsPerRound buckets. Its results are exact because of the order in which a round reads:
//
//  1. A page of budgets with their bucket rows, in one transaction. Each row defines its bucket's cut, the point up to
//     which it is audited. The page's blocks, which are immutable, and its lots follow in key order. Only a small
//     record of each bucket outlives the page; see cut.
//  2. Reservations. Receipts are append-only, so a row has the receipt of every entry up to the cut.
//     Newer receipts are recognized by their sequence numbers.
//  3. Budget receipts and the outbox, in the same way.
//  4. Buckets that are referenced above their cuts, a second time.
//  5. Buckets whose sums have not cancelled out, a second time and in detail; see findSuspects.
//
// Sums alone cannot replace the cuts: only its bucket's cut tells whether a receipt counts, and only the bucket's
// previous pointer whether the outbox is in order. Sorting those rows by bucket would need disk space, which the nodes
// of a cluster do not have.
//
// After the rounds, tasks, facts, payments and the like are read in one transaction with their related rows.
//
// Entries and receipts, blocks and pointers, and the two ends of each move are compared as sets, using sharded sums
// of 128-bit fingerprints, so memory use is constant. If a shard's sums differ, an exact pass rereads the same cut
// and identifies the rows. See matcher.
//
// Some mismatches can be caused by races: a move between budgets that were read in different transactions, a budget
// command during the audit, or a hold settled between two reads. Before it reports such a mismatch, the audit rereads
// the rows involved in an order that excludes the race.
//
// "coffer audit" rereads reservations, receipts and the outbox for every 1,048,576 wallets, and reads the outbox rows
// that wallets share once for each partition. Its memory grows with the grants of the largest wallet, and with the
// damage that it finds.
//
// The audit recomputes the sums of reports, but not the usage totals. It leaves the spans of time that change while it
// runs to the next audit, and checks archived periods only against their own parts. It also compares the revenue that those
// sums defer for each wallet with the wallet's books, unless the wallet has archived blocks or awaits the migration.
package audit
