// Package revision decides what a payment buys, and what a refund or a reversal takes back. It is pure, and moves no money:
// package order does that. The arithmetic is in the packages account and basket.
//
// # Parts
//
// The lists are what an order stores, in its [History]: [Revisions], [Payments] and [Refunds]. Each list answers the
// questions that need no other list. A revision has a [Cost] for each benefit, a total and priced lines.
//
// The standing is what the lists amount to. [Funding] needs only the history: it says what each payment is worth, and which
// revision is paid. [Standing] adds the benefits, and has the account and the verdict. [Problems] and [Lines] build on
// it. A standing is never stored, and is computed again after each change. Packages other than order read it, and
// only look things up in the lists.
//
// The changes are in the files named change, except for returns (lines_return.go) and accepted differences
// (problems_case.go). A message is recorded and bound in the transaction that accepts it, by whichever route it comes, and
// moves nothing yet. The other changes take the standing, and say what must move.
//
// Only an order has a verdict. reservations.go tells it from reservations, whose stored history may lack lines or a total.
// Such a history is read for its figures, and decides nothing.
//
// # One order
//
// A cart has the lines a for 60 and b for 40, a coupon of 10 and a gift card of 50:
//
//	                total  coupon  gift card  payments  owed  verdict
//	the hold          100    held       held         0     0  unpaid, with 40 due
//	the payment       100      10         50        40     0  ship
//	the return of b    60       6         30        40    16  ship
//	the chargeback     60       0         30         0     0  underpaid by 30
//
// The hold. Package order holds both benefits, and divides them over the lines. [Accept] adds revision 1 to the revisions,
// with two open costs, and records that 40 are due.
//
// The payment. [History.Record] adds the success to the payments, bound to revision 1. [Settlement.Next] decides that it
// buys that revision, package order commits the holds, and [Settlement.RecordSpent] marks the costs as spent. If the
// coupon's hold had expired, and its campaign rejected late commits, the gift card would be spent all the same. The
// coupon's cost would then be short, and the order underpaid by 10.
//
// The return. [Lines.PlanReturn] takes b out of the paid lines, which gives the coupon a share of 4 and the gift card one
// of 20. [Lines.RecordReturn] puts that into a [Refund], package order moves the shares, and [Progress] sees them moved. No
// payment has changed, so the next standing owes the other 16 until a payout is reported.
//
// The chargeback. The bank takes back all 40, which includes the 16, and the shop keeps the gift card spent.
// [PlanReversal] computes the standing without the payment, finds that nothing else pays for revision 1, and gives the
// coupon its last 6. If the shop wins the dispute, the payment counts again. [Settlement.Next] then has the 6 spent again,
// and the order owes 16 as before.
//
// # Where a rule belongs
//
//   - account: How amounts add up, or how a statement's row matches a call. For example, a payout first reduces an excess.
//   - basket: Who pays for which line. For example, a discount pays for shipping last.
//   - revision: What a payment buys, what a refund takes back, or what the verdict is. For example, a second payment for a
//     cart spends nothing.
//   - order: Whether a call is valid, which steps move its money, or what its response says. For example, a rejected
//     revision restores the earlier holds.
//   - fact: Which message or call a fact becomes, or how long it waits before its case opens. For example, an order that
//     owes money gets a case after seven days.
//   - payment: Which state a registered payment is in. For example, a decline after a success changes nothing.
//   - difference: Which case and repair follow if an outside record disagrees with the order. For example, an order that
//     its file calls cancelled is offered a reversal.
//
// # Rules
//
// Each rule has a script of its name in testdata, with its examples. Package basket lists those of returns and exchanges.
//
//   - final-cost: A revision states the final cost, so spending it twice spends nothing (Benefits.Lacks).
//   - bound-payment: A payment is bound to the revision that it names, or the current one (Resolve, bind).
//   - moved-payment: Until it succeeds, a message that names a higher revision moves it (isChangedBy, move).
//   - claimed-commit: A success claims a commit that named no payment (claim).
//   - split-payment: A split payment buys when all its parts have succeeded (partsPaid). A part that waits gets a case.
//   - pinned-revision: A payment in flight pins its revision; one that waits does not (pins, pinned).
//   - largest-need: The order holds the most that its current or a pinned revision needs (unneeded).
//   - final-failure: A final failure ends its revision, unless another payment may buy it (fail).
//   - reported-success: A success is never rejected. What it cannot spend is a problem (succeed, faultOf, Problems).
//   - void-revision: A purchase voids each later revision that lowers or removes anything (voidLesser).
//   - later-carts: It also releases the later revisions of HoldCart (releaseLaterCarts).
//   - plain-commit: A plain commit needs the current revision, or one that it pins (DecideCommit, keptByOwnPin).
//   - unpaid-revision: An unpaid revision obliges nobody (Release).
//   - same-payment-edit: Only a plain commit that names an edit lets a payment buy it too (buyEdit).
//   - one-purchase: One cart is bought once, under however many revisions (samePurchase, isOneTooMany).
//   - reversed-payment: The reversal of one of several payments returns what that payment bought (PlanReversal).
//   - spare-payment: The refund of a payment that the order does not need returns only what it alone bought (isSpare).
//   - waiting-refund: A refund waits for its payment (Awaits).
//   - any-order: Refunds and undos have the same outcome in any order, so an undo is final for its ID (IsCovered, Uncover).
//   - later-attempt: An undo adds to a benefit that was spent again since its refund (Heir).
//   - stand-in: If another budget or code has taken that benefit's key, the undo uses a key of its own (StandIn).
//
// A revision may state its total, and a payment its amount. The rules above still decide what
// is spent. The equation of package account then decides whether that is enough:
//
//   - due: What is due is the total, less the payments that stand, and the benefits that are spent or open (due).
//   - stated-payment: A new payment states its revision, its amount and its ID (CheckStated, CheckNamed).
//   - unstated-payment: No other route pays what is due without an amount (countUnstatedAsZero).
//   - free-commit: A payment above 0 is never bound to a revision by claiming its commit of 0 (mayClaim).
//   - verdict: Payments add up, and the order ships when they leave no difference but what it owes (compare, CheckAmount).
//   - accepted-difference: A difference has one case, in which a person can accept it (OpenGap, AcceptGap).
//   - blocked-reversal: A person can count a reversal whose benefits may not return (KeepBenefits).
//   - refunded-goods: A refund of goods lowers both sides (sumBenefits).
//   - registered-refund: Money goes back once, whether the order or its payment is told (RegisteredRefund.item, statesMoney).
//   - refunded-first: A payment buys even if its money is back already (BuysAlthoughRefunded).
//   - reversal: A payment that goes back takes its purchase along, unless the others cover it (PlanReversal).
//   - late-payout: A partial reversal is planned again when a payout takes the rest of its payment (ReopenReversal).
//   - paid-again: Those benefits are spent again if the paid revision lacks them (needsShares).
//   - cancellation: A fact that cancels or completes an order releases what is unpaid, and refunds nothing (package fact).
//   - whole-orders: Facts and registered payments list no benefits, and move no reservations (IsReservations).
//
// A refund has one of five states; refund_state.go has their table.
package revision
