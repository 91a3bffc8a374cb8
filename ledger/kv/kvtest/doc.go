// Package kvtest is the conformance suite for package kv. It defines the semantics that every engine must provide.
//
// An engine's test calls [Run], which opens a [Harness] for each case. A case uses only keys under the harness's
// prefix and clears them afterwards.
//
// The core cases need only a Store, so they can run on a shared cluster. Cases that reopen the store, advance its
// clock, inject faults or simulate power loss are skipped if the harness lacks the capability. No case sleeps:
// transactions age through Harness.Advance, and all other waits are signaled.
//
// [Counting] wraps a store to measure the cost of transactions.
//
// The package may import only package kv and test libraries. Only tests import it.
package kvtest
