// Package reconciler compares the stored records of orders and maintains a case for each difference. Four methods of
// Reconciler (Entries, Changed, Open and All) list the orders to compare, and the method named Orders compares them:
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
// An ID of reservations is skipped. Its cases from before format 11 stay open until a person closes them, and so do those of
// a kind that package difference no longer finds.
//
// The reconciler reads ledger entries through their events, so it notices a missing event as a gap in a bucket's
// sequence numbers. A gap appears only once a later event arrives; until then, only the audit can detect the loss.
package reconciler
