// Package views implements the store's read queries: budgets, orders, entries, statements and the human-readable
// timeline of an order.
//
// Mutable rows that must agree, such as a budget and its buckets, are read in one transaction. Immutable data, such as
// blocks, may be read in several. The package's only write is to record a cutoff in a budget's row, so that no new
// entry can get a time at or before the cutoff (see cutoff.go).
package views
