// Package difference reconciles an order with other records of it. It is pure, and imports ledger, ledger/casefile,
// ledger/fact, ledger/money, ledger/payment, ledger/internal/account and ledger/internal/revision.
//
// An order's verdict already compares its total with its benefits and payments. [Of] finds what that equation cannot show:
//
//	the other record says                              case                 file
//	a statement has a payment that no commit reported  PAID_NOT_COMMITTED   account.go
//	the statements lack a committed payment            NOT_IN_STATEMENT     account.go
//	an order file has another state or other amounts   several              account_file.go
//	a committed payment has failed                     COMMITTED_NOT_PAID   failed.go
//	two equal benefits are one                         HELD_TWICE           twice.go
//	a reservation has money under the order's ID       FOREIGN_RESERVATION  foreign.go
//
// [Order.Repair] proposes the call on the whole order that was missed. Package account lists the rules and their scripts.
//
// An archived order has lost its history, and an unknown order never had one. archived.go compares what is left of them.
// An ID of reservations is not compared at all; see [Order.IsReservations].
//
// A missing record is not a discrepancy: an order without registered payments may have been paid elsewhere. No conclusion
// is drawn from a payment or refund that is still in flight.
//
// An order in progress is often briefly inconsistent. Callers should therefore open a case only after the order has
// been idle for a while ([Order.Changed]).
package difference
