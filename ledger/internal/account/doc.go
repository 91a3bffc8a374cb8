// Package account computes whether an order is paid. It is pure, and imports ledger.
//
// One equation decides:
//
//	total of the revision = benefits spent + payments that stand
//
// Package revision lists an order's [Money] and adds up its benefits, and [Of] turns them into an [Account]. The verdict,
// what is due, the order's case and the reconciler all read that value.
//
// The examples in this package use an order of 100, paid by a coupon of 10, a gift card of 50 and a bank card of 40:
//
//	                                          total  benefits  payments  verdict
//	it is paid                                  100        60        40  ship
//	goods of 40 come back, 16 of it in money     60        36        24  ship
//	or 16 are disputed                          100        60        24  underpaid by 16
//	or all 40 are, and the coupon returns       100        50         0  underpaid by 50
//	or the gift card returns as well            100         0         0  unpaid
//
// A refund thus lowers both sides of the equation, and a reversal lowers only the right side. With priced lines, an order
// can also owe money, or have money to collect; returns.go and collection.go have those equations.
//
// # Rules
//
// Each rule has a script of its name in testdata. Those of the equation itself are listed in package revision.
//
//   - equation: It also holds for a total of 0, for unknown amounts, and if more goes back than was paid (Of).
//   - payment-amounts: A payment counts with the highest amount that its messages state (package revision).
//   - refund-amounts: Only money without goods pays back an overpayment (package order).
//   - unstated-amounts: A return without an amount leaves its money owed, so what an edit has due is known (package revision).
//   - edits: The account bounds an edit's total, and shows what an undo or a late commit leaves open (package order).
//   - collection: A commit may name a date, until which the rest is to collect, and is no shortfall (toCollect).
//   - collection-files: An order file may list what is to collect as paid. Its "cancelled" is then a return of everything.
//   - collection-records: An order that awaits money is exported with it, and stays out of the archive.
//   - collection-reversals: A chargeback or a missing benefit never hides in what is to collect (Collection.Awaited).
//   - collection-undo: A collection that was never received is to collect again (package revision).
//   - closed-month: A change of a paid order counts in the month in which it happens (package order).
//   - statement: A row finds its payment through the order, changes the verdict, and moves no benefit (Payment.Balance).
//   - rows: Each booking counts once, and a credit takes back the debit that it belongs to (Rows.Add).
//   - shifted-dates: It also counts once if two statements date it differently (Rows.Bookings).
//   - captures: Captures first add up to the payment's amount, and more is a double charge (Rows.Captures).
//   - processing-debit: A payment that only a statement has is a warning while its order's holds stand (package difference).
//   - same-money: A row and a call about the same money count once, in either order (Payment.Match).
//   - matching: A row belongs to a call by its ID, and then by its amount (Payment.Match).
//   - missing-payment: A payment that names its channel must be in that channel's statements (package difference).
//   - order-file: An order file is compared with the account, and never recorded (Account.Explains, package difference).
//   - file-reversals: It may know of any reversal, but must have every refund (Account.Explains).
//   - file-amounts: It agrees in each way that a shop may count (package difference).
//   - file-gift-cards: It may include gift cards without saying so, unless it counts both ways (package reconciler).
//   - file-payments: A missed commit is proposed only if the file fits an unpaid revision (package difference).
//   - file-endings: A refunded or cancelled order gets a case only for what has not gone back (package difference).
//   - file-lost-return: If a refunded order is paid out in part, goods that are not back get a case (package difference).
//   - row-repairs: A statement's case has a repair only if the rows say which call was missed (package difference).
//   - benefit-cases: What one benefit lacks shows in a verdict, a fact or a case, and is repaired for the whole order.
//   - held-twice: Equal benefits with one quote, or of which the order file has one, get a case (package difference).
//   - failed-payment: So does a committed payment that has failed (package difference).
//   - foreign-reservation: So does a reservation with money under an order's ID (package difference).
//   - reservations: Reconciliation skips an ID of reservations, and reports an order that it does not know at all.
//   - upgrade-review: A stored order without lines gets a case if it needed a person, and had none (package migrate).
//   - repair: A repair is the call that was missed, and is refused once the order has changed (package order).
//   - claimed-repair: The real message claims its repair, so nothing moves twice (package revision).
//   - withdrawn-repair: A repair that has mistaken a refund for a reversal gives way to it (package revision).
//
// # Design decisions
//
//   - An order stores a statement's rows, and its account matches them with its calls on each read. The result then does
//     not depend on which came first, and a wrong match by amount corrects itself.
package account
