// Package storecmd implements the commands that verify and repair stored data: audit, ledger, archive, expiry and store.
package storecmd
