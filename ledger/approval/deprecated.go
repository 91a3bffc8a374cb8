package approval

import "github.com/coffer-ledger/coffer/ledger"

// Deprecated: Use ActSubmitted.
const Asked = ActSubmitted

// Deprecated: Use ActChanged.
const Changed = ActChanged

// Deprecated: Use ActApproved.
const Agreed = ActApproved

// Deprecated: Use ActRejected.
const Refused = ActRejected

// Deprecated: Use ActExecuted.
const Performed = ActExecuted

// Beside is the former name of [NewAdministrative].
//
// Deprecated: Use NewAdministrative.
func Beside(op ledger.Op, tenant string, order string, id string, by ledger.Caller, subject uint64, change []byte) *Request {
	return NewAdministrative(op, tenant, order, id, by, subject, change)
}

// Unknown is the former name of [AnonymousCaller].
//
// Deprecated: Use AnonymousCaller.
func Unknown() *ledger.Rejection { return AnonymousCaller() }
