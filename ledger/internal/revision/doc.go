// Package revision decides what a payment buys. It is pure, and imports ledger, ledger/money and package account.
//
// An order's [History] holds its recent revisions, and binds each payment to exactly one of them. Every route by which
// Coffer hears of a payment (a registration, a report, a fact or a CommitOrder) only records a [Message], in the
// transaction that accepts it. Money moves later, when package order asks [History.Next] for the work that the messages
// have left:
//
//	Message ──▶ Hear ──▶ binding ──▶ Next ──▶ lower the holds that nothing needs
//	                                     └──▶ spend a revision ──▶ Spent
//
// # Rules
//
// Each rule has a script of its name in testdata, with its examples.
//
//   - final-cost: A revision states the final cost, so spending it twice spends nothing (Benefits.Lacks).
//   - bound-payment: A payment is bound to the revision that it names, or the current one (Resolve, bind).
//   - moved-payment: Until it succeeds, a message that names a higher revision moves it (heeds, move).
//   - claimed-commit: A success claims a commit that named no payment (claim).
//   - split-payment: A split payment buys when all its parts have succeeded (partsPaid).
//   - pinned-revision: A payment in flight pins its revision; one that waits does not (pins, pinned).
//   - largest-need: The order holds the most that its current or a pinned revision needs (surplus).
//   - final-failure: A final failure ends its revision, unless another payment may buy it (fail).
//   - reported-success: A success is never rejected. What it cannot spend is a problem (succeed, faultOf, Problem).
//   - manual-reclaim: A reclaim of what a purchase could not spend is no further payment (reclaimsOwed).
//   - void-revision: A purchase voids each later revision that lowers or removes anything (voidLesser).
//   - plain-commit: A plain commit needs the current revision, or one that it pins (Commit, keptByOwnPin).
//   - unpaid-revision: An unpaid revision is nobody's debt (Release, Unspent).
//   - same-payment-edit: Only a plain commit that names an edit lets a payment buy it too (buyEdit).
//   - one-purchase: One cart is bought once, under however many revisions (samePurchase, isOneTooMany).
//   - reversed-payment: Reversing a payment returns what that payment bought (ScopeOf, BoughtBy, Unreturned).
//   - spare-payment: The refund of a payment that the order does not need returns nothing (IsSpare).
//   - waiting-refund: A refund waits for its payment (Awaits).
//   - any-order: Refunds and undos have the same outcome in any order (Cover, Uncover).
//   - later-attempt: An undo adds to a benefit that was spent again since its refund (Heir).
//   - stand-in: If another budget or code has taken that benefit's key, the undo uses a key of its own (StandIn).
//
// From store format 6 on, a revision may state its total, and a payment its amount. The rules above still decide what
// is spent. The equation of package account then decides whether that is enough:
//
//   - due: What is due is the total, less the benefits and the payments that stand (due).
//   - verdict: Payments add up, and the order ships when exactly its total is given (compare, CheckAmount).
//   - accepted-difference: A difference has one case, in which a person can accept it (OpenGap, AcceptGap).
//   - blocked-reversal: A person can count a reversal whose benefits may not return (KeepBenefits).
//   - refunded-goods: A refund of goods lowers both sides (sumBenefits).
//   - registered-refund: Money goes back once, whether the order or its payment is told (Return.item, statesMoney).
//   - refunded-first: From format 7, a payment buys even if its money is back already (BuysAlthoughRefunded).
//   - reversal: A payment that goes back takes its purchase along, unless the others cover it (PlanReversal).
//   - paid-again: Those benefits are spent again if the paid revision lacks them (needsShares).
//
// A refund has one of five states; refund_state.go has their table.
//
// Commands on single benefits do not read the history, which keeps them fast. They mark their reservation instead, and
// [History.Amend] folds them into the current revision before anything else happens to the order.
package revision
