// Package demo implements "coffer demo". Three nodes that share one store serve the traffic of a promotion while one
// is paused and one is killed, and the results are verified.
//
//	plan ─▶ scenarios ─▶ client ─▶ lossyTransport ─▶ balancer ─▶ 3 nodes ─▶ one store
//	          └─▶ tally of expected results ─▶ report ◀─ balances, entries and audit
//
// A scenario is one possible life cycle of an order. Scenarios assert only API guarantees and ledger contents,
// because which caller sees the original response depends on which responses were lost.
package demo
