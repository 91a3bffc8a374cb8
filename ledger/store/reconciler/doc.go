// Package reconciler compares the stored records of orders and maintains a case for each difference. It imports
// ledger, ledger/casefile, ledger/difference, ledger/event, ledger/fact, ledger/kv, ledger/payment and
// ledger/store/cases, db, outbox and schema.
//
//	ledger blocks ────▶ Entries ─┐
//	payments, facts ──▶ Changed ─┤
//	open cases ───────▶ Open ────┼──▶ Orders ──▶ difference.Of ──▶ open or close cases
//	manual run ───────▶ All ─────┘
//
// All rows of an order are read in one transaction, so concurrent writes cannot look like differences. An order is
// compared once it has been unchanged for a grace period, and repeatedly while it has a case. Progress is saved after
// the comparison, so a crash may repeat orders but never skips one.
//
// Entries are consumed through their events, so a missing event shows up as a gap in the bucket's sequence numbers.
// Only the audit can detect a missing last event of an idle bucket.
package reconciler
