// Package coupon defines coupon codes: their canonical form, terms, patterns, claims and batches. It has no clock or
// I/O, and takes random bytes from its caller.
//
//	import, issue ─▶ PENDING ─┬▶ IN_STOCK ── claim ────────────▶ ACTIVE ◀─ create
//	                 generate ┘      │                             │
//	                                 └────▶ EXPIRED or REVOKED ◀───┘
//
// A budget's stock consists of its codes in state IN_STOCK, which are batch codes without a holder. Redeeming a code
// does not write the code's row. A redeemed code therefore stays IN_STOCK until a later claim finds that it has been
// used and skips it. A code that is uploaded with a holder goes from PENDING to ACTIVE. A [Record] from another
// system starts in the state that it has there.
//
// # Design decisions
//
//   - A code's ID is a keyed hash of its canonical form. The row is found from the text without an index, every
//     spelling has the same ID, and the ID can appear in receipts and events without revealing the code.
//   - An uploaded code is stored at once as PENDING, which reserves its text. A batch whose upload is complete therefore
//     cannot fail on a duplicate, and an upload that is cancelled leaves nothing.
//   - Only PENDING codes are ever deleted, so old orders always find theirs. A shared code that reuses a text gets a
//     numbered ID and thus new counters, and the first code with that text points to it.
//   - Pausing a batch rewrites its codes in the background, so that a redemption need not read the batch.
//   - At most half of a pattern's codes may be used, so a free code is found in two tries on average.
package coupon
