// Package examples shows checkout workflows for Temporal and DBOS that use Coffer and a payment provider. It is a
// separate module so that Coffer does not depend on either engine.
//
// [Discount] holds the ledger operations, which DBOS uses directly as steps. [Activities] wraps them as Temporal
// activities. docs/integrate.md explains the rules that they follow.
package examples
