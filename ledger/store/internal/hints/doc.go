// Package hints completes the order index, so that an export or an erasure can trust it to miss nothing.
//
// The index proper lists attempts that have a ledger entry, once its follower has read that entry. A hint files any
// other row under a [schema.Term]:
//
//	row                                      written by
//	attempt without an entry, such as a      its command
//	rejection, or with new attributes
//	attempt by folded values, and by day     the follower; see FileByDay
//	archived order, by file and slot         the archive scanner, after each file
//	counter that no order leads to           the import, sweep or erasure that causes it
//	row with free text, and order with       schema.Table
//	attributes of its own
//	any of them from before the index        the follower's backfill
//
// A lookup adds what is not indexed yet: the entries behind the follower, and the latest files. It may return too much,
// so callers check each row. It fails with [ErrUnusable] if it cannot be complete, and callers then scan the table.
//
// The follower also removes attributes from the outbox pointers that it has read. Nothing else
// needs them there, and an erasure could find them only by a scan.
package hints
