// Package fact turns events that other systems report about an order or a charge into ledger commands. It is pure, and imports
// ledger, ledger/casefile, ledger/money, ledger/queue, ledger/internal/account and ledger/internal/revision.
//
// A fact is identified by (tenant, source, event ID). Facts arrive at least once, possibly late and in any order.
// Each is stored before it is processed and is never dropped:
//
//	           the effect is in the ledger
//	PENDING ─────────────────────────────────▶ APPLIED
//	   │ deadline passed, or permanent failure       ▲
//	   ▼                                             │ became applicable
//	EXCEPTION ───────────────────────────────────────┘
//	   │ Resolve(reason): an operator settled it elsewhere
//	   ▼
//	RESOLVED
//
// [Plan] examines all facts of an order, with its history and its benefits. For each open fact it returns a command to send,
// or reports that the fact is applied, is waiting, or can never apply. Plan relies only on that state, not on a record of sent
// commands. After a crash or a lost response, or when two planners run concurrently, Plan therefore produces the same
// command. The ledger replays the command's first result, and the next plan marks the fact as applied.
//
// refusals.go classifies rejections as transient or permanent. An order's facts are planned by the rank of their kind and then
// by arrival, so a payment precedes its refund and a refund precedes its cancellation.
//
// # Orders
//
// A fact concerns a whole order, and never sends a command on one of its benefits:
//
//	payment succeeded, failed or declined  a message to the order's history, which does the work (bound.go)
//	refund succeeded, payment reversed     RefundOrder (payment_amount.go)
//	refund cancelled                       the undo of that refund, once it has arrived (order_refund.go)
//	order cancelled                        ReleaseOrder; a paid order waits for its refund (ending.go)
//	order completed                        ReleaseOrder of an unpaid edit; an unpaid order waits for its payment (ending.go)
//
// Neither release runs while a registered payment may still need the holds. A payment that buys a cancelled order waits for
// its refund.
//
// A fact about an ID that has nothing yet waits for its revision. A fact about reservations moves nothing, and opens a case.
// So does a stored fact that lists benefits; a new one is refused (manual.go).
//
// The ledger has facts of its own. Some pass on the results of registered payments (package payment), or wait
// for the other parts of a split payment (part.go). The others only open and close the cases of an order:
// [OfPaidCommit], [OfOrderRefund], [OfGap], [OfDebt] and [OfCollection].
//
// # Charges
//
// Facts about a charge come from callers, and from finished queue tasks ([OfWork]). Facts about orders do not affect charges.
// A success sends RECLAIM_CHARGE. A failure sends REFUND, or RELEASE for a hold. The ledger itself rejects refunds of
// delivered work, so a failure that follows a success is applied without moving money: the planner finds the delivery in the
// receipts, either immediately or after a JOB_DELIVERED rejection. A success that exceeds the wallet's debt cap (DEBT_CAP)
// waits until the wallet is funded.
package fact
