// Package node runs one Coffer process: configuration, wiring, lifecycle, health checks and metrics. The caller
// supplies the storage engine as a factory, so this package links no engine.
//
//	New(cfg, deps)   validates the configuration, starts nothing
//	Run(ctx)         ┌ open the store ─▶ executor ─▶ rpc server ─▶ listen and serve
//	                 ├ fact intake, event relay
//	                 ├ heartbeats and membership
//	                 ├ election ─▶ on the leader: the scanners (node/scan)
//	ctx canceled ─▶  ├ fail /readyz ─▶ wait shutdown.delay, hand buckets to other nodes
//	                 ├ stop the scanners and the relay, end streams, reject new commands, stop accepting
//	                 ├ finish every accepted command
//	                 └ close the store, return
//
// Run waits for every goroutine it starts. Requests still in flight after shutdown.timeout get no response, and their
// callers retry or resolve the key. The store never depends on a clean shutdown.
//
// One address serves the RPC services (Connect, gRPC, gRPC-Web), /metrics, /healthz (liveness) and /readyz
// (readiness). If the tokens setting is set, all but the last two require a token. The file is reloaded when it
// changes; an invalid file is ignored. Peers present a certificate instead of a token, since the forwarding node has
// already authenticated the caller.
//
// The operator_listen setting adds a second address with the same endpoints and a separate connection limit. It stays
// open until the drain ends. See limitListener for how connections are evicted, and connection.throttle for how
// unauthenticated clients are slowed down.
package node
