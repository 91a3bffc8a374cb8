// Package node runs one Coffer process: configuration, wiring, lifecycle, health checks and metrics. The caller
// supplies the storage engine as a factory, so this package links no engine.
//
// [New] validates the configuration and starts nothing. [Node.Run] opens the store, builds the executor and the RPC
// server, and starts serving. It also runs fact intake, the event relay, heartbeats and the leader election. The
// leader runs the scanners (node/scan).
//
// To follow a node's life, read run in node.go, node_assemble.go and node_serve.go. http_api.go connects the API.
//
// When its context is canceled, Run drains the node:
//
//  1. It stops the scanners and the relay, fails /readyz, waits for shutdown.delay and hands its buckets to other nodes.
//  2. It ends streams, and stops accepting commands and connections.
//  3. It finishes every accepted command.
//  4. It closes the store and returns.
//
// Run waits for every goroutine it starts. Requests still in flight after shutdown.timeout get no response, so their
// callers must retry them or look up the outcome by idempotency key. The store never depends on a clean shutdown.
//
// One address serves the RPC services (Connect, gRPC, gRPC-Web), /metrics, /healthz (liveness) and /readyz
// (readiness). If a tokens file is configured, every endpoint except /healthz and /readyz requires a token. The file is
// reloaded when it changes; an invalid file is ignored. Peers present a certificate instead of a token, since the
// forwarding node has already authenticated the caller.
//
// The operator_listen setting adds a second address with the same endpoints and a separate connection limit. It stays
// open until the drain ends. See limitListener for how connections are evicted, and connection.throttle for how
// unauthenticated clients are slowed down.
//
// # Readiness
//
// /readyz and gRPC health fail while a node shuts down or has withdrawn from the store, and while PostgreSQL's standby
// blocks commits. They fail when an embedded store does not answer a read within two seconds, or another store has
// answered nothing for a heartbeat plus three seconds. On the leader, they also fail when the expiry, work, payment or
// transfer scanner has stalled, or another scanner has failed for scanners.fail_after. A missing leader, a store that
// is slow for all nodes, a throttled scanner, or an unreachable channel, region or archive does not affect readiness.
//
// A node that is not ready asks callers to reconnect, each after a random delay of up to a second. If its store keeps
// it unready for 3 seconds, it closes all connections once, which also frees stuck calls and streams. A node that is
// not ready still answers, and leaves the connections of operator_listen alone. A single node on the embedded store
// sends nobody away. A client's stream to a silent node fails after about 10 seconds without an answer to its TCP
// probes or HTTP/2 pings.
//
// A node whose shutdown takes too long logs "shutdown timed out" and exits with code 1. The log entry names the parts
// that still run in waiting_for, and has their stacks in goroutines.
//
// # Followers
//
// The followers of one partition run on different nodes, because one hot budget puts half of all entries into one partition.
package node
