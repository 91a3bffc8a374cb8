// Package storage opens the store named on the command line: an embedded store in a directory, a PostgreSQL database,
// or a FoundationDB cluster.
//
//	"fdb:FILE?prefix=NAME" ─ Parse ─▶ Location ─┬ Open ───────▶ kv.Store     for a node
//	                                            └ OpenLedger ─▶ store.Store  for offline commands
//
// Location.Explain adds a machine-readable code and a suggested fix to store errors. This is the only non-test
// package that links the storage engines.
package storage
