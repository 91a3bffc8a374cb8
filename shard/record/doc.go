// Package record logs duplicate and rejected commands and stores them for order histories (see ledger/store/calls).
// It imports ledger, ledger/store, ledger/store/calls, ledger/store/schema and shard/admission.
//
//	DoAll ──▶ next executor ──▶ replies ──▶ caller
//	                               │
//	                               └─ replayed or rejected? ──▶ buffer ──▶ every second: store, log
//
// A successful command costs only one comparison. The package records only information that the order's history would
// otherwise lack. It skips the first rejection of a reserve, because that rejection has a receipt. It also skips
// Resolve commands, and errors that are unrelated to the order, such as overload and authorization errors.
//
// A rejected order writes no entries, so it is not in the order index. With KeepRefusals, a second buffer lists
// rejected orders by customer and counts them by budget.
//
// A HoldCart succeeds without the benefits that it is refused, and may send several holds. So it reports each refusal itself,
// to [Record.RefusedInCart]. A third buffer turns those into one row for each order, benefit and reason. A fourth
// has the carts of [Record.MissedInCart].
//
// Each buffer is bounded and shared fairly among tenants. Overflow is dropped.
package record
