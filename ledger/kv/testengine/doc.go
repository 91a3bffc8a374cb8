// Package testengine opens the storage engine for tests. The default is the embedded engine, in memory. With the
// build tag fdb and COFFER_TEST_FDB_CLUSTER set to a cluster file, it uses FoundationDB under a unique prefix that is
// cleared afterwards. All tests above ledger/kv use this package, so the same suites run on both engines.
//
// Only tests may import it.
package testengine
