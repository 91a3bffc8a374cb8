// Package facts stores facts (events reported by other systems) and turns them into ledger commands. It imports
// ledger, ledger/fact, ledger/store and shard/admission. Its commands go through the executor like any others.
//
//	Submit ──▶ store the facts ──▶ settle the order ──▶ return the current rows
//
// Settling an order repeats these steps until no commands remain, then updates the state of its facts:
//
//	read facts and reservations ──▶ fact.Plan ──▶ commands ──▶ Executor
//
// An order is settled when one of its facts arrives, when this node accepts a command for it while it has pending
// facts ([Intake.Wrap]), on operator request, and by a periodic scan of the facts that are due. The scan alone would
// eventually settle every order; the other triggers only reduce latency. Orders triggered by commands are settled
// round-robin by tenant.
//
// All state between steps is in the store, so the next pass recovers from a crash at any point, and concurrent passes
// send the same commands with the same idempotency keys. If a command's outcome is unknown, its fact stays pending,
// and the next pass finds the receipt or retries the command.
package facts
