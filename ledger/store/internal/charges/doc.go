// Package charges keeps a large wallet's totals by attribute, so that usage by member or model is read without visiting
// each charge. Totals are derived, and cost a command nothing.
//
//	the index follower ──▶ Follow, Backfill ──▶ queue ──▶ Work ──▶ a row for each span ──▶ Reader
//
// # Spans
//
// A span is a fixed range of a wallet's entries. A leaf has [LeafEntries] entries, and 16 spans form one of the next
// level. A wallet that has not filled a leaf has no rows. Since spans follow entries and not time, a charge takes the same
// space at any rate, and the clock does not matter.
//
// Any row may be missing, and the reader then takes the shorter spans, or the entries. A row exists only together with
// those of its shorter spans. One transaction totals a leaf from the ledger, so a repeat writes the same row.
//
// # Refunds
//
// Later entries never change a span. If a charge of 30 is entry 7 and its refund of 10 is entry 900, the first leaf counts
// one charge of 30. The second leaf has a [Line] of -10 that names entry 7. A period with both entries counts one charge
// of 20, and a period that begins between them counts one of -10, as the statement does.
//
// A charge's total may lower its tokens too, and a total of 0 takes the charge out of the count of any period
// that has all of its entries.
//
// In the column of the attribute "model", each model of a charge counts like a charge of its own; see
// [ledger.Attempt.Costs].
//
// # What is not totalled
//
//   - A leaf in which an order spends or is refunded, because a revision can replace the attributes of a paid order.
//   - Pairs of attributes, so a statement with a filter reads every charge.
//   - An attribute whose values are nearly all different, or do not fit in the row.
//
// # Archived leaves
//
// Finding a leaf's charges takes a scan of their file, which must not hold up the index. So [Work] moves an archived leaf to
// a second queue, and the archive scanner calls [TotalArchived], which totals many leaves with one scan.
//
// # Erasures
//
// Only an erasure or a sweep changes the attributes of a charge. Both call [Forget], which deletes the spans that have
// the charge and queues their leaves again.
//
// # Size
//
// The totals stay in the store when the charges are archived. They take a few bytes for each charge in a team of 20,
// and more if the attributes have many or long values. A statement ignores totals whose checksum is wrong.
package charges
