package fact

import "github.com/coffer-ledger/coffer/ledger"

// Passing is the former name of [Transient].
//
// Deprecated: Use Transient.
func Passing(c ledger.Code) bool { return Transient(c) }

// FoundDone is the former name of [Row.AlreadyApplied].
//
// Deprecated: Use AlreadyApplied.
func (r *Row) FoundDone(e *Effect) bool { return r.AlreadyApplied(e) }
