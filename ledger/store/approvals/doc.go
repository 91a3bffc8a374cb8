// Package approvals stores approval policies, requests and votes. It imports ledger, ledger/approval, ledger/kv,
// ledger/store/cases, db and schema, and ledger/queue.
//
// Package store checks for approval, and writes the request, in the transaction that would apply a command. Other
// changes, such as limit updates, use [Approvals.Change]. Each request is recorded as a note in its budget's ledger,
// and has an open case for as long as the request can be approved.
package approvals
