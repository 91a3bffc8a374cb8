// Package examples shows checkout workflows for Temporal and DBOS that use Coffer and a payment provider. It is a
// separate module so that Coffer does not depend on either engine.
//
// [Discount] holds the ledger operations, which DBOS uses directly as steps. [Activities] wraps them as Temporal
// activities. Both follow three rules:
//
//   - Derive keys from the order ID, never from the run ID or retry count.
//   - Before you hold, register a compensation that releases the order and refunds whatever is spent.
//   - Make the hold outlast the workflow.
package examples
