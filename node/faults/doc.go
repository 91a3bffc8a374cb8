// Package faults injects faults into a node so that client developers can test their retry logic (coffer dev --faults
// SEED).
//
// [Faults.Intercept] drops, rejects or delays calls. It also breaks Subscribe streams and duplicates their events.
// [Faults.Sinks] duplicates deliveries to sinks. Faults are logged, listed at GET /faults and summarized on exit.
//
// A request's fault depends only on the seed, the request's content and how often it has been received, not on call
// order, protocol or batching. A client that repeats a run gets the same faults.
//
// Fault injection is wired through node.Deps only. No configuration file, environment variable or flag of a
// production node can enable it.
//
// The package imports ledger, the sinks of node/relay, rpc/client, rpc/server/convert and the generated API code.
package faults
