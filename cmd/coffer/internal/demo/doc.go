// Package demo implements "coffer demo". Three nodes that share one store serve the traffic of a promotion. During the
// run, the demo pauses one node and kills one. At the end, it verifies the results.
//
//	plan ─▶ scenarios ─▶ client ─▶ lossyTransport ─▶ balancer ─▶ 3 nodes ─▶ one store
//	          └─▶ tally of expected results ─▶ report ◀─ balances, entries and audit
//
// A scenario is one possible life cycle of an order. Scenarios assert only API guarantees and ledger contents.
// They do not assert which caller gets the original response and which a replay, because any response may be lost.
package demo
