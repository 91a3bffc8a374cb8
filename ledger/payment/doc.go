// Package payment tracks the state of payments and refunds, including those with an unknown outcome. It is pure, and
// imports ledger, ledger/casefile, ledger/fact and ledger/money.
//
// Coffer does not charge cards. A merchant registers each payment that it sends to a channel and reports the
// response. Further reports come from status queries, statements and operators. The order's history
// learns each result, and commits or releases the revision. A settled payment also produces a fact, which opens a case if the
// order cannot follow, or if the ID has only reservations. A timeout makes a payment UNKNOWN, never FAILED.
//
// The tables show the effect of a report on a payment and on a refund. Each row is a current state and each column a
// reported result. A cell holds the new state, or one of these:
//
//	=     the report agrees with the current state
//	-     the report is inconclusive
//	late  the report is recorded but not applied
//	case  like late, but the report also opens a case
//
// The first table is for payments, and the second for refunds:
//
//	payment     accepted    succeeded  failed  unknown  not_found  nothing  closed
//	CREATED     PROCESSING  SUCCEEDED  FAILED  UNKNOWN  -          -        CLOSED
//	PROCESSING  =           SUCCEEDED  FAILED  UNKNOWN  FAILED     -        late
//	UNKNOWN     =           SUCCEEDED  FAILED  =        FAILED     -        CLOSED
//	SUCCEEDED   late        =          case    late     late       -        late
//	FAILED      late        case       =       late     =          -        =
//	CLOSED      late        case       =       late     =          -        =
//
//	refund      accepted    succeeded  failed  unknown  not_found  nothing  closed
//	PROCESSING  =           SUCCEEDED  FAILED  UNKNOWN  FAILED     -        late
//	UNKNOWN     =           SUCCEEDED  FAILED  =        FAILED     -        CLOSED
//	SUCCEEDED   late        =          FAILED  late     late       -        late
//	FAILED      late        SUCCEEDED  =       late     =          -        =
//	CLOSED      late        SUCCEEDED  =       late     =          -        =
//
// The result declined applies only to a payment. It returns one that is PROCESSING or UNKNOWN to CREATED, where it waits for
// the customer's next try, and is late once the payment has settled.
//
// Two results are subject to further conditions:
//
//	not_found   is inconclusive until the channel's not-found window has passed
//	succeeded   opens a case if the amount differs; after a failure it is applied only if the
//	            channel's late_success setting or an operator accepts it
//
// If a refund fails after it had succeeded, the order undoes its refund of the same ID, and the money can be
// refunded under a new ID. The status of a succeeded payment reflects its refunds: REFUNDING, REFUND_UNKNOWN, REFUNDED,
// or REVOKED after a chargeback.
//
// A payment's statement bookings are stored as a list of credits and debits, so the result does not depend on their
// order ([View.Booking]). A debit counts as a refund unless it reverses an extra credit.
//
// While a payment or refund is in flight or unknown, the channel is queried on a schedule ([Channel.Ladder]). If no
// report has arrived by the first query, the outcome becomes unknown. After the last query a case is opened, and
// queries continue daily.
//
// Facts and cases are derived from state by [Payment.Facts] and [Cases], so no code path can forget one. Code that
// writes a payment calls both functions before and after the change, and stores the differences.
package payment
