// Package limits stores limit definitions and reports their usage. It imports ledger, ledger/approval, ledger/kv,
// ledger/region, and the approvals, db and schema packages of ledger/store.
//
// Package store updates usage as part of each command. Commands read the definition in their own transaction, so a
// change applies immediately on all nodes. A limit cannot be deleted while a budget or wallet lists it.
package limits
