// Package archiver moves entries and orders that are older than their budget's retention period from the store to
// archive files. It imports ledger, ledger/archive, ledger/casefile, ledger/difference, ledger/event, ledger/fact,
// ledger/kv, ledger/saga, ledger/queue and ledger/store/audit, db, jobs, lists, outbox, schema and views.
//
//	Plan ──▶ Start ──▶ PLANNED ──▶ Write ──▶ WRITTEN ──▶ CHECKPOINT ──▶ Cut ──▶ CUT ──▶ Clear ──▶ DONE
//
// Write creates the file, and a CHECKPOINT entry records the file in the budget's ledger. Cut then deletes the
// archived blocks from the store, and Clear deletes the archived orders in small transactions. A node works on one
// file at a time and records the current step in the file's row. Every step is idempotent, so any node can resume:
// Write reuses an existing file, and the CHECKPOINT has a fixed key. A file that fails is set aside (parked) and
// retried in every pass, while other budgets proceed.
//
// # Wallets
//
// The wallets of one tenant and retention share files, and a queue by age finds those that are due.
// A shared file takes the same steps. Its plan stores only the cutoff: Write chooses and verifies the wallets, and the
// later steps read them from the file. One wallet gets the CHECKPOINT, since an entry in each would be as large as what
// leaves. A wallet that is large, or needs another cutoff, is planned like a campaign.
//
// # Several nodes
//
// Each node archives the budgets of its partitions (db.WithPartitions), and a shared file records from
// which partitions it takes wallets. Such a file is parked from the start. The row that parks it is also a lock: no other
// file can take the same budget, even after the partitions have moved. The node that has the budget with the file's
// CHECKPOINT finishes the file.
//
// # Eligibility
//
//   - Blocks are archived by age, with one cutoff for all buckets of a budget. All blocks of a transaction share one
//     timestamp, so a cutoff cannot split a move. If a clock stepped back, the cutoff is moved earlier until, in every
//     bucket, the blocks to archive all precede the blocks to keep.
//   - An order is archived with its last entry unless it has a pending hold, case, payment, saga, fact or task. Such
//     orders are recorded in [schema.Keys.LateOrders] and rechecked with each file. A rejected order has no entries;
//     Sweep finds it and adds it to the next file of the budget that rejected it. Orders with entries in two budgets,
//     and orders cancelled before any reserve, are never archived.
//   - A paid order that has spent no benefit stays whole, with the reservations that its cart has dropped. If it spends one
//     later, its benefits are archived, and its row and history stay. An unpaid cart that never had a benefit has nothing to
//     archive, and DeleteCarts deletes it.
//   - Facts from other systems are archived with the order's last benefit. Payments stay so that a reused payment ID
//     is recognized. Receipts of budget commands stay because they hold the budget's history.
//   - Unverified blocks are never archived, nor are blocks whose events a sink, a relay, the order index or the
//     reconciler has yet to read.
//
// An archived order leaves a stub that holds the file number (20 bytes on disk, measured with ten million orders with
// short IDs). Commands find the stub in their usual read and are rejected with GONE. The transaction that replaces an
// order's row first compares it with the file, and skips an order that has changed.
//
// # Verification after archiving
//
// [schema.Begin] is the starting point of a bucket's ledger in the store: the hash, time and balances after the last
// archived entry, and the amounts that archived orders committed and reversed. Replay, verification and audit start
// there. A running audit pauses deletion. Two audit checks need every order and are skipped once any is archived:
// limit usage and the remaining balance of each wallet grant.
//
// # Sizes and pace
//
// The scanner lets a file fill for up to a day. A budget's plan says exactly when it is full, while the scanner estimates that
// for a shared file from the previous one.
//
// A shared file is in TENANT/wallets/, and takes about 130,000 entries. Its wallets reach archive.min_entries together,
// and each node needs only its share of that minimum. A wallet is visited at most once an hour, or 16 times within a
// shorter retention. A wallet gets files of its own if one visit finds 1,000 old entries or a parked event. A node runs
// at most four of the archive's transactions at a time, or one on the embedded engine. A file is written only if its
// predecessor is readable, so an unmounted directory or a lost file stops archiving.
//
// Redemptions that wait for approval stay in the store. So do the account of a paid order with a total, and a key for
// each of its payments.
//
// # Orders without a benefit
//
// A paid order without a benefit keeps its dropped reservations out of the archive, because a stub does not say whether its
// benefit was spent.
//
// # Repeats of archived calls
//
// The archive has no record of a call that moved only money, such as a payout or a partial dispute. A repeat of such a call
// therefore opens a case, which a person resolves without a change if the books already have that refund.
package archiver
