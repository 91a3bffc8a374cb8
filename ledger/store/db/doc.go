// Package db wraps a kv.Store with fencing, multi-transaction scans, paging and a clock. It imports ledger, ledger/kv
// and ledger/store/schema.
//
// Engine errors are returned as a *ledger.Rejection whose code distinguishes a transaction that did not commit from
// one with an unknown outcome.
package db
