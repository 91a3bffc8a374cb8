// Package order runs HoldOrder, CommitOrder and ReleaseOrder as steps on single benefits. It is pure and imports only
// ledger. It is not public API.
//
// An order's benefits are in different busy buckets, often on different nodes, and one transaction over all of them
// would keep conflicting. A command therefore records its change in the order's [Row] and proceeds in phases:
//
//	HoldOrder     Raise ──▶ Swap ──▶ Lower ──▶ accepted
//	                └─────────┴────▶ Undo ───▶ rejected
//	CommitOrder   CommitLate ──▶ Commit
//	ReleaseOrder  Release
//
// The steps of a phase are independent and run in parallel. They are derived from the row and the reservations alone
// and are idempotent, so any node can complete a pending change at any time. [Order.Run] runs the steps itself if its
// transaction owns their buckets, and otherwise returns them to its caller.
//
// # Fencing
//
// Each phase has a new fencing token, its fence. The transaction that starts the phase writes the fence to the order's
// reservations, and a step takes effect only if it carries the same fence. Other commands have no fence and wait until
// the change completes, so nothing is spent and no hold expires during a change.
//
// # Netting
//
// Increases run first, because a decrease cannot be rolled back once another order has taken the money. Two rules
// ensure that this order does not reject a revision that swaps one benefit for another:
//
//   - An increase may exceed a limit by the amount that the revision's decreases will free. The counter is then above its
//     maximum until the Lower phase, which only makes other orders wait.
//   - A balance cannot go below zero, so an increase that needs the money of a decrease in the same budget runs with
//     that decrease in one transaction, the Swap phase. A change of a hold's budget or attributes also runs in that
//     phase, because a benefit has one hold at a time.
//
// # Retries
//
// A receipt cannot tell that a benefit was added after a CommitOrder, so the row lists the completed commits. A commit
// that is rejected halfway is not listed, and the same payment can finish it.
package order
