// Package server implements Coffer's Connect services and their interceptors. It is internal to the server and not
// public API; applications use package rpc/client.
//
// Package rpc/server/convert maps messages to and from the domain, and rpc/server/codec decodes requests. Header names and wire
// limits come from rpc/client.
//
//	HTTP ──▶ mux ──▶ observe ──▶ edge ──▶ access ──▶ limits ─▶ validate ──▶ service ──▶ wrappers ──▶ Executor (changes)
//	          │      metrics,    panics,  token,     slots     schema         │
//	          │      log         errors   tenant               rules          └────────────────────▶ Store    (reads)
//	          └────▶ health, reflection
//
// One mux serves Connect (binary and JSON), gRPC and gRPC-Web. The figure has the main interceptors, and newInterceptors
// lists them all. The services translate, and package ledger decides whether a command is valid. The exception is
// HoldCart, whose discounts and taxes are computed here, by rpc/server/internal/pricing.
//
// # Executors
//
// Up to five wrappers stand between a service and [Deps.Executor]. newExecutorChain (executors.go) stacks them, and its
// result shows which service enters where. From the outside in:
//
//	locatingExecutor     names the right region in the reply to a misdirected command     locate.go
//	gatedExecutor        makes new work wait during an overload, or refuses it            admission_gates.go
//	attributingExecutor  names the caller in each command                                 tenant.go
//	repairGuard          stops the repair of a case if the order no longer needs it       repair.go
//	standbyExecutor      marks new spending, which a restored store refuses until live    resent.go
//
// standbyExecutor is present only with the setting restore.wait. On a node, Deps.Executor has the four further wrappers
// of package shard/executors. Behind those, package shard batches the commands, and ledger/store decides and commits each
// batch in one transaction.
//
// # A checkout
//
//   - HoldCart (cart.go) enters its tenant's gate, checks the cart's codes in a transaction that concurrent checks share
//     (ledger/store/check_queue.go), reads its wallet, and has package pricing turn the cart into a HoldOrder. That command
//     skips gatedExecutor, because the call is already inside the gate. If the order rejects a benefit, the handler prices
//     and holds the cart again without it. A shared code whose terms the node remembers needs no check (cart_terms.go).
//   - PriceCart (cart_price.go) takes the same steps, but enters the gate as a check, and only tries each hold.
//     It seldom reads the order, so it can price an order that is already paid, which HoldCart always rejects.
//   - CommitOrder (order.go) converts its request to one command, which passes all wrappers and never waits at the gate.
//     A client that combines calls sends the same command through Execute (execute.go).
//   - Such a client also sends concurrent carts in an Execute. Each becomes a call of PriceCart or HoldCart again, which
//     passes all interceptors (execute_carts.go).
//   - A cart whose campaigns are on different nodes changes in steps. For those milliseconds, a read can show its old and
//     new benefits together.
//
// # Dependencies
//
// Every service is always registered, and calls the parts of [Deps.Store] directly. An interface in [Deps] stands for
// something that a node supplies or wraps, such as its executor, its cluster or its connections to other regions. To use
// another method, add it to the interface. An error of a dependency is a *ledger.Rejection or an internal error.
//
// Tests use a real store from package storetest, and make a read fail or wait by wrapping its engine. Package bare stands
// in for the rest of a node.
//
// # Errors
//
//   - Every rejection carries an ErrorDetail with reason, field, value and limit, whether it comes from the schema,
//     the domain or the store.
//   - OUTCOME_UNKNOWN maps to DEADLINE_EXCEEDED, the only standard code that says the operation may have completed.
//     Generic clients neither mistake it for a failure nor retry it.
//   - OVERLOADED, like every temporary error with no effect, maps to UNAVAILABLE, which generic clients retry.
//     retry_after_ms gives the delay.
//   - Insufficient funds, like every error that lasts until the state changes, maps to FAILED_PRECONDITION (HTTP 400),
//     because proxies would pointlessly retry a 429. RESOURCE_EXHAUSTED (429) is only for limits that clear with time:
//     a full queue and a worker's leases.
//   - Commands in a batch are validated individually. Only an undecodable message, such as one with invalid UTF-8,
//     fails the whole call, and then no command runs.
//   - Unknown JSON fields are rejected. A misspelled "partial" would otherwise turn a partial commit into a full one.
//   - Other errors reach the caller as INTERNAL without their message. The outermost interceptor logs the cause once.
//
// # Access control
//
//   - The tenant is a header, never a field, so no message can name another tenant's data. A single-tenant token
//     determines the tenant; the header, if present, must name the same tenant.
//   - Package procedures has one row for each procedure, and one without a row is denied. Node-to-node calls are
//     authenticated by certificate; the forwarding node has checked the token. Health checks need no token,
//     reflection accepts any valid token, and metrics require a token for all tenants.
//   - Callers are authenticated before the payload is read. An access error therefore does not show whether an
//     earlier attempt of the same command took effect.
//   - A credential is a token of the file, an API key or a JWT (package auth). Checking it reads nothing.
//   - What depends on a request's content is checked once, by requestGuard, and not in the services. A new call is
//     denied to restricted keys unless its row has AnyKey.
//   - Streams are reauthorized before each message, and every second.
//   - The web console calls in process through the same interceptors (inprocess.go).
//
// # Admission
//
//   - A tenant has separate slots for each kind of call (see admission.go). A call takes one, or is rejected before
//     its message is read. Commands also take executor slots, one per command.
//   - A message counts against its tenant's share of memory at its worst-case size before it is read, decompressed or
//     decoded, and at its actual size afterwards. The request body's reader accounts for the worst case, and the
//     codec for the actual size. Calls over the limit are rejected, because a queued call would cost the node more
//     than a retry does.
//
// # Streams
//
//   - A worker's stream only delivers tasks, and the worker reports each result in a separate call. The stream
//     therefore works over HTTP/1.1, and a result can be reported after the stream has broken. The server counts a
//     worker's leases in the store, so the count also reflects results that were reported to other nodes.
//   - An event stream buffers only the page that it is sending, and the subscriber stores the cursor. A tenant's
//     streams share one outbox reader (event_feed.go), a page cache and a CPU limit, so they cannot slow down other
//     tenants. The server closes a stream whose subscriber stops reading.
//
// # Tracing
//
// With a tracer, each call gets a span under the caller's W3C Trace Context. A rejection does not mark the span as
// failed, and the span omits its underlying cause. The caller's sampling flag is honored only for authorized calls, so
// that unauthenticated callers cannot flood the collector. Trace IDs are logged either way.
//
// # Design decisions
//
//   - Unary calls are bound by transport and encoding, so the Go and TypeScript clients combine concurrent calls. The Go
//     client sends the next batch early enough for it and the server to work at the same time.
//   - Plain HTTP and JSON has two fast paths, each tested against the standard code, which handles whatever it declines.
//     Package fastjson resolves a message's fields once instead of on each call. Package node/internal/keepalive takes an
//     authenticated HTTP/1.1 connection from net/http during a run of small commands, and compares repeated headers instead
//     of parsing them. Each adds a fifth to a quarter, and every call still passes all interceptors.
//   - An API key remembers its former holders. Its name follows the holder for approvals, and generated codes depend on
//     that name.
package server
