// Package lots records which of a wallet's credits pay for which charge. It is pure, and knows nothing of commands,
// entries or store formats.
//
// A [Lot] is one arrival of credits. An [Allocation] says how much of a lot pays for a [Charge]. A [Debt] stands in for
// the lots that a charge lacks, and collects the allocations that repay it. So every unit of a charge leads either to a
// lot or to an open debt, and a refund only has to follow it there.
//
// # The rules
//
// The examples of each rule are in the script of its name, in testdata.
//
//  1. spend: [Tx.Spend] takes eligible lots in spending order. The rest is a debt.
//  2. repay: Credits that become available repay debts, the oldest first (repay).
//  3. return: [Tx.Return] cancels the charge's debt, and then returns its allocations, the last one first.
//  4. late-return: What returns to an ended lot expires, unless it rolls over or gets a grace period (giveBack).
//  5. take-back: [Tx.TakeBack] takes back what one return gave, expired or not.
//  6. void: [Tx.Void] takes back a lot, and [Tx.VoidPart] some of it. What those credits have paid becomes a debt.
//  7. origin: Credits keep their origin through [Tx.Carry], a grace period, [Tx.Transfer] and [Tx.Merge].
//  8. extend: [Tx.Extend] changes the lot, spent or not.
//  9. undo-void: [Tx.UndoVoid] and [Tx.UndoPart] give back what voids took, and the credits that repaid their debt.
//  10. revenue: A lot's price follows its credits ([Tx.Sell], book). What is unspent or held is deferred revenue.
//  11. redeemed: Credits that pay for an order are no revenue, also if they repay its debt ([Tx.Reclassify]).
//  12. sold-ahead: A priced grant that starts later is sold when it is recorded ([Tx.SellAhead]).
//  13. ended: Breakage is booked when it is written off, together with the time at which its credits ended (lapse).
//  14. forfeit: [Tx.Defund] takes the price of credits back, or books it as breakage.
//  15. forgive: After [Tx.Forgive], a lot without a price pays for what a void takes of spent and held credits.
//  16. renew: [Tx.Replace] ends a grant for its renewal. The credits that carry over keep their price and their root.
//
// Whether a command may run, and how much debt it may cause, is for the caller to decide.
//
// # Design decisions
//
//   - The units of a lot are interchangeable, so a lot counts them and does not know its charges. The charges of a
//     voided lot therefore share one debt, and a void rewrites none of them.
//   - A rollover keeps its lots and changes their terms. Child lots would multiply with every period.
//   - A lot belongs to the wallet that created it, or to that wallet's successor, so a merge rewrites no spent lot.
//   - A [Wallet] holds the lots that are spent next and the latest debts, so a typical wallet is one row. The rest is in
//     [Rows]. A [Tx] that lacks a row carries on with an empty one, to find all that it lacks in one pass, and its
//     caller runs it again once they are read.
package lots
