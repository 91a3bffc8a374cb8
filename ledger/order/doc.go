// Package order runs the commands on a whole order as steps on single benefits. It is pure.
// Package revision decides what a payment buys and what the order must hold; this package moves the money.
//
// An order's benefits are in different buckets, often on different nodes. If several of those are busy, one transaction
// over all of them would keep conflicting. A command therefore records its change in the order's [Row] and proceeds in
// phases, which all fit in one transaction if the order has only wallets beside one bucket:
//
//	HoldOrder     Raise ──▶ Swap ──▶ Lower ──▶ accepted
//	                └─────────┴────▶ Undo ───▶ rejected
//	CommitOrder   Retake ──▶ Spend
//	                └──────▶ Untake ──▶ rejected
//	ReleaseOrder  Release
//	RefundOrder   Refund
//
// Before and after each command, the order does the work that payments have left: Trim returns the holds that nothing
// needs, and Retake and Spend carry out a reported success, which is never rolled back.
//
// The steps of a phase are independent and run in parallel. They are derived from the row and the reservations alone
// and are idempotent, so any node can complete a pending change at any time. [Order.Run] runs the steps whose buckets
// its transaction owns. If one other remains, it has the command sent there; if more do, it returns them to its caller.
//
// Start reading at call.run, which every command passes, and at the table phases, which has each phase's steps and
// transitions. call.place decides in which transaction the steps run.
//
// An ID without priced lines is no order, but has reservations. reservations.go keeps the two apart, and
// commit_reservations.go commits all reservations of an ID.
//
// # Rules
//
// Each rule has its examples in testdata, in the script of its name. Those about payments are listed in package revision.
//
//   - one-order: An order has lines, changes only as a whole, and takes over no reservation. (CheckSingle, checkReserved)
//   - reservations: Commands on a whole ID act on each reservation, and compare no payment. (beginCommitOfReservations)
//   - retry: A revision's number is used once, and its retry gets the same answer. (checkRetry, useUp)
//   - omitted-fields: A hold needs its revision, the types of its codes and its lines. (beginHold)
//   - amounts: Amounts exclude refunds, and cannot fall below what was paid. (amount, checkAmount, isAmbiguous)
//   - paid-benefit: A paid benefit keeps its budget and code, and stays if it is omitted. (checkSameSource, cost)
//   - shared-total: Up-to benefits share a total in the order given. (shareOfTotal)
//   - total: A total caps the up-to benefits, and cannot fall below the others and the payments. (findRoom)
//   - cart-prices: HoldCart applies discounts, coupons, tax, and then gift cards. (package pricing, leaveMinimumCharge)
//   - cart-refusals: HoldCart leaves out what is refused, but fails on what will pass. (package pricing)
//   - cart-imports: HoldCart prices the coupons that an import has translated. (package importer)
//   - cart-revisions: An unchanged cart keeps its revision, which is safe to pay. (keepsRevision, checkUnpaid, checkCartCommit)
//   - cart-reloads: An unchanged cart writes nothing, unless it renews its holds. (isReload, RenewedEnd)
//   - cart-terms: A change of a code applies at once, although nodes remember its terms. The store sees to that.
//   - promotion-terms: A code without a payload gives its campaign's discount, for the goods that tags select. (package pricing)
//   - promotion-payloads: A payload amends its campaign's discount, under the same approvals. (package discount)
//   - promotion-unannounced: A cart names no sale that is frozen or not funded. (package pricing)
//   - claimed-coupons: A claimed coupon is usable, and shows its true end. (package coupon)
//   - paid-event: The event of a payment has the order's verdict. (addVerdict)
//   - promotion-choice: All discounts that combine apply, and one other. (package pricing)
//   - promotion-automatic: A sale applies unless the cart declines it. One that cannot pay is refused, unless the order holds it.
//   - promotion-upgrade: The code of a launch from before store format 9 keeps its payload.
//   - order-customer: An order without a benefit keeps its attributes in its row. (keepAttributes, CurrentAttributes)
//   - order-history: Each refund and undo keeps its time, actor and reason. (attribute, attributeUndo)
//   - paid-orders: A paid order is listed under its first payment. (Stamp)
//   - abandoned-carts: An unchanged cart without a benefit or money is deleted. (Stamp, package archiver)
//   - campaign-sales: A campaign counts an order's total once. (saleToRecord)
//   - card-named-like-customer: A cart does not take a gift card for store credit. Package views sees to that.
//   - code-type: A code of the wrong type is unknown. The store sees to that before the order runs.
//   - attributes: Only an attribute that a limit or a code reads moves a hold. (findMoved)
//   - revoked-card: A revoked gift card spends nothing more, and its holds end. Package ledger and the store see to that.
//   - stopped-card: Without a valid code, a gift card pays by no route until it is replaced. Package ledger and the store see to that.
//   - reserve-code-type: A reserve of one benefit also says what its code must be. Package ledger and the store see to that.
//   - code-once: An order has a coupon code once; a gift card may pay several benefits. (codeConflict, exceptGiftCards)
//   - pinned-holds: What a payment pins stays held, and can block a revision. (remaining, replacesPinned, blamePins)
//   - rejected-revision: A rejected revision leaves the order as it was. (undoSteps)
//   - commit: A commit is all or nothing, unless the customer has paid. (endRetake)
//   - release: A release ends what is unpaid, and is rejected if all is paid. (beginRelease)
//   - check-code: CheckCode answers as the next revision would. (Trial)
//   - refund: A refund fits as a whole. A provider's report waits until it does. (divide, recordRefund)
//   - repair-late-commit: The repair of a late commit takes what the rejected commits asked for, once. (package ledger)
//   - undo-beside-edit: An undo adds its amount and its lines to an unpaid edit. (revision.Cost.StillRefunded)
//   - lost-value: Value that nobody can use or collect gets a note. (benefitNotes, commitNote)
//   - zero-cost: A zero-cost use returns with the whole order. (addFree)
//   - overfull: An overfull order only finishes what it has begun. (leaveOutExcess)
//   - duplicates: Of concurrent duplicates, one response is the first. (complete)
//
// # Fencing
//
// A cart whose budgets are on several nodes changes in steps, because one transaction over their hot buckets would starve.
//
// Each phase has a new fencing token, called its fence. The transaction that starts the phase writes the fence to the
// order's reservations, and a step takes effect only if it carries the same fence. Commands that are not steps carry no
// fence and must wait until the change completes, so nothing is spent and no hold expires during a change.
//
// # Netting
//
// A revision's increases run before its decreases, because a decrease cannot be rolled back once another order has
// taken the money. A revision that swaps one benefit for another might then be rejected merely because the old benefit
// is still held. Two rules prevent that:
//
//   - An increase may exceed a limit by the amount that the revision's decreases will free. The limit's counter then
//     stays above its maximum until the Lower phase. The only consequence is that other orders cannot use the limit in
//     the meantime.
//   - A balance cannot go below zero. If an increase needs the money that a decrease frees in the same budget, both
//     therefore run in one transaction, the Swap phase. A change of a hold's budget or attributes also runs in that
//     phase, because a benefit has only one hold at a time.
//
// # Refunds
//
// A refund is priced, checked and approved as a whole in the transaction that records its shares and fences the order,
// so its steps cannot be rejected and need no rollback. An undo can be, because the money may be spent again by then.
// Like a reported success, it takes what it can and leaves a case for the rest. A ReversePayment runs as a refund.
package order
