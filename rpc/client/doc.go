// Package client is the Go client for Coffer. It is public API, intended for applications. [Client] calls all of
// Coffer's services, [Orders] has the calls of a checkout, [Meter] bills calls to wallets, and [Worker] processes the
// tasks of a queue. [Pages] iterates over the pages of a list or a statement.
//
// # Retries
//
// A command that gets no response is retried with the same key and takes effect at most once. If the client gives up
// without a response, the error matches [ErrOutcomeUnknown]; the client never reports such a command as failed. Send
// the command again or call [Client.Resolve].
//
// A retry returns the order as it is now, which can differ from the first response. The key of [Client.HoldOrder] is
// its revision.
//
// A retry after a timeout uses a new connection, so that a load balancer can choose another node.
//
// # Overload
//
// Once the server keeps refusing new work, the client sends only a tenth more of it than the server accepts. It refuses
// the rest itself, with the same OVERLOADED error. New work is HoldCart, HoldOrder, Reserve, Hold and Charge. PriceCart
// and CheckCode have a throttle of their own, so that their refusals never keep a hold back.
// Commits, settlements, refunds, releases, Execute and resent calls are always sent. Share one Client among your callers,
// so that they share what it has learned.
//
// # Batching
//
// Concurrent carts, commands and checks of codes are combined into batches. Each caller keeps its own deadline and
// result. See [WithoutBatching]. For bulk loads, use [Client.ExecuteBulk].
//
// # Dependencies
//
// The package does not import the server. From this module it imports only the generated messages, ledger (rejection
// codes), ledger/queue (queue limits), rpc/bulk and a few small utility packages. Constants shared with the server, such
// as [TenantHeader] and [MaxBatch], are therefore defined here and imported by the server.
package client
