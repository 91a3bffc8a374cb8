// Package coupon defines coupon codes: their canonical form, terms, patterns, claims and batches. It has no clock or
// I/O, and takes random bytes from its caller. It is not public API.
//
//	import, issue ─▶ PENDING ─┬▶ IN_STOCK ── claim ────────────▶ ACTIVE ◀─ create
//	                 generate ┘      │                             │
//	                                 └────▶ EXPIRED or REVOKED ◀───┘
//
// The stock of a budget is its codes in state IN_STOCK: those of a batch that have no holder. A reserve never writes
// a code's row, so a code that its bearer has used stays in that state until a claim reaches it and skips it. A code
// that is uploaded with a holder goes from PENDING to ACTIVE.
//
// # Design decisions
//
//   - A code's ID is a keyed hash of its canonical form. The row is found from the text without an index, every
//     spelling has the same ID, and the ID can appear in receipts and events without revealing the code.
//   - An uploaded code is stored at once as PENDING, which reserves its text. A batch whose upload is complete therefore
//     cannot fail on a duplicate, and an upload that is cancelled leaves nothing.
//   - Other codes are never deleted, so an old code cannot be created again.
//   - A pattern may be filled to half, so that drawing a free code takes at most two tries on average.
package coupon
