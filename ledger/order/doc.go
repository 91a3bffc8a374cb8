// Package order runs HoldOrder, CommitOrder and ReleaseOrder as steps on single benefits. It is pure and imports only
// ledger. It is not public API.
//
// The benefits of an order lie in different hot buckets, often on different nodes, and a transaction over all of them
// would starve. A command therefore records its change in the order's [Row] and proceeds in phases:
//
//	HoldOrder     Raise ──▶ Swap ──▶ Lower ──▶ accepted
//	                └─────────┴────▶ Undo ───▶ rejected
//	CommitOrder   CommitLate ──▶ Commit
//	ReleaseOrder  Release
//
// The steps of a phase are independent and run in parallel. They follow from the row and the reservations alone, and
// running one twice changes nothing, so any node can complete a pending change at any time. [Order.Run] runs the
// steps itself if its transaction has their buckets, and otherwise returns them to its caller.
//
// # Fencing
//
// Each phase has a new number, its fence, which the transaction that starts the phase writes to the reservations of
// the order. A step takes effect only if it carries the reservation's fence. Commands outside the change have no
// fence and wait until it completes. Nothing is spent, and no hold expires, in the middle of a change.
//
// # Netting
//
// Increases come first, because a decrease cannot be taken back once another order has the money. Two rules keep that
// from rejecting a swap:
//
//   - An increase may exceed a limit by the amount that the revision's decreases will free. The counter is then above its
//     maximum until the Lower phase, which only makes other orders wait.
//   - A balance cannot go below zero, so an increase that needs the money of a decrease in the same budget runs with
//     that decrease in one transaction, the Swap phase. A change of a hold's budget or attributes also runs in that
//     phase, because a benefit has one hold at a time.
package order
