// Package difference reconciles an order's reservations with other records of the order. It is pure, and imports
// ledger, ledger/casefile, ledger/fact, ledger/money and ledger/payment.
//
// An order with a total is compared as a whole: the files named account hold its account against an order file and the
// rows of statements, and propose the call that was missed. Package account lists their rules. The other files compare
// single benefits, as follows. They also check what facts and registered payments say about the benefits of any order.
//
// The other records are the order's payments, its facts (except resolved ones) and, optionally, its line in an order
// file. [Of] compares them with the reservations:
//
//	the benefit is          and                                          case
//	held or ended unspent   the order was paid                           PAID_NOT_COMMITTED
//	spent                   all attempted payments failed                COMMITTED_NOT_PAID
//	held                    the order is cancelled, completed or unpaid  ORPHAN_HOLD
//	spent                   the customer was refunded for it             REFUND_NOT_REVERSED
//	reversed                the customer was not refunded                REVERSED_NOT_REFUNDED
//	identical to another    the records name only the other benefit,     HELD_TWICE
//	                        or both have the same quote
//
// [fact.View.Select] determines the attempts that a payment or fact applies to. If an order was fully refunded, its
// uncommitted benefits are not reported as PAID_NOT_COMMITTED. If the tenant registers its payments, the amounts in an
// order file must match them (PAYMENT_DIFFERS).
//
// A payment that is bound to a revision reports what it could not spend through its own fact, and an unpaid revision is
// nobody's debt. A wallet is a means of payment: it is not expected to follow another payment's failure or refund.
//
// A missing record is not a discrepancy: an order without payments may have been paid elsewhere. Nor are two vouchers
// with the same amount. No conclusion is drawn from a payment or refund that is still in flight.
//
// An order in progress is often briefly inconsistent. Callers should therefore open a case only after the order has
// been idle for a while ([Order.Changed]), and compare a consistent snapshot ([Order.At]).
package difference
