package server

import (
	"context"
	"errors"
	"iter"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/rpc/server/access"
	"github.com/coffer-ledger/coffer/rpc/server/auth"
	"github.com/coffer-ledger/coffer/shard"
)

// Executor runs commands. shard.Executor implements it, and so does each wrapper in the chain that leads there. Errors
// are *ledger.Rejection. Implementations must be safe for concurrent use.
type Executor interface {
	// DoAll runs commands, waits until each is applied or rejected, and returns one reply per command, in order. It
	// must not retain cs.
	DoAll(ctx context.Context, cs []ledger.Command) []ledger.Reply
}

// Shard is the end of the chain of executors. *shard.Executor implements it. Implementations must be safe for concurrent
// use.
type Shard interface {
	// Loads reports this node's load on each bucket of a budget, by bucket index.
	Loads(id ledger.BudgetID) map[uint16]shard.BucketLoad
	// MaybeSkipBenefit applies a budget's policy for outages to a Reserve that the server refuses in an overload.
	MaybeSkipBenefit(c *ledger.Command, reply *ledger.Reply)
}

// CallLog buffers the records of duplicate and rejected calls, which support staff read. *record.Record implements it.
// Implementations must be safe for concurrent use.
type CallLog interface {
	// RefusedCheck records a refused check of a code. It must not block.
	RefusedCheck(q store.CodeQuery, r *ledger.Rejection)
	// RefusedInCart records a code or another benefit that a cart was refused, given as a reserve. It must not block.
	RefusedInCart(reserve *ledger.Command, r *ledger.Rejection)
	// MissedInCart records the automatic campaigns that a held cart has missed, each with its reason. It must not block, and
	// so must run missed later.
	MissedInCart(order ledger.OrderKey, missed iter.Seq2[string, string])
	// FlushOrder writes the buffered records of an order to the store.
	FlushOrder(ctx context.Context, tenant, order string)
}

// Node is the process that runs a Server, as its operators see it. Implementations must be safe for concurrent use.
type Node interface {
	Cluster
	Maintainer

	// Status serves GetStatus.
	Status(ctx context.Context) Status
	// Ready serves health checks.
	Ready() bool
}

// Maintainer checks and repairs the whole store. A node wraps *audit.Auditor, so that a drain cancels this work. Progress
// callbacks run on the calling goroutine.
type Maintainer interface {
	Audit(ctx context.Context, progress func(phase string, done uint64)) (*audit.Report, error)
	RebuildExpiry(ctx context.Context, progress func(scanned, written uint64)) error
}

// Status is a node's status.
type Status struct {
	Version, NodeID string
	// Store is the engine: "embedded" or "fdb".
	Store          string
	Draining       bool
	QueuedCommands uint64
	// OldestOverdue is how long the oldest overdue reservation has been waiting to expire. LastExpiryPass is the time
	// since the expiry scanner's last pass.
	OldestOverdue, LastExpiryPass time.Duration
}

// Deps holds a Server's dependencies. Each is required unless its comment says what nil means. Package bare has those
// of a server without a node.
type Deps struct {
	// Store serves all reads, and the changes that are not ledger commands.
	Store *store.Store
	// Executor runs the commands of API calls, after the server's own wrappers.
	Executor Executor
	Shard    Shard
	CallLog  CallLog
	// WaitsForLive makes new spending wait while a restored store is in standby.
	WaitsForLive bool

	// Background work and events

	Facts        Facts
	Payments     Payments
	Sagas        Sagas
	EventSignals EventSignals
	SinkDrivers  SinkDrivers

	// Other regions

	Sharing Sharing
	Locator Locator

	// Access control

	// Tokens enables authentication and authorization. If nil, anyone may call for any tenant.
	Tokens auth.Tokens
	// Provider verifies logins and JWTs. It is nil without an identity provider.
	Provider access.Provider
	// Called, if not nil, is a hook that runs after each call's token is checked. Its argument valid reports whether
	// the token was valid. It is not used unless Tokens is set.
	Called func(ctx context.Context, valid bool)

	// The node and its cluster

	Node Node
	// Leaving is closed when the node starts draining, which ends long-lived streams. If nil, the node never drains.
	Leaving <-chan struct{}
	Archive Archive
	// Snapshot serves TakeSnapshot. It is nil if the store has its own backup tools.
	Snapshot Snapshot
	// OldCopies, if not nil, describes the copies of the store that upgrades and restores have left behind.
	OldCopies func() []string
	// Peers, if not nil, enables forwarded commands from other nodes. Forwarded commands carry no token, so Peers.Allow
	// is required if Tokens is set.
	Peers *Peers

	// Observation and testing

	// Tracer, if not nil, creates a span for each call. It should use a parent-based sampler, because the server keeps
	// unauthorized calls from being sampled by clearing the sampling flag of their parent span.
	Tracer trace.Tracer
	// Registerer, if not nil, registers the metrics.
	Registerer prometheus.Registerer
	// Log receives a debug line per call, an error for each internal failure and, if Tokens is set, a line for each
	// operator-only call.
	Log zerolog.Logger
	// Outermost, if not nil, wraps every external API call, including the other interceptors. If it panics with
	// http.ErrAbortHandler, the caller gets no response.
	Outermost connect.ServerInterceptor
	// TestClock serves AdvanceClock. It is nil in production.
	TestClock TestClock
}

// validate reports every required dependency that is missing.
func (d *Deps) validate() error {
	var errs []error
	require := func(name string, isSet bool) {
		if !isSet {
			errs = append(errs, errors.New("no "+name))
		}
	}

	require("store", d.Store != nil)
	require("executor", d.Executor != nil)
	require("shard", d.Shard != nil)
	require("call log", d.CallLog != nil)
	require("facts", d.Facts != nil)
	require("payments", d.Payments != nil)
	require("sagas", d.Sagas != nil)
	require("event signals", d.EventSignals != nil)
	require("sink drivers", d.SinkDrivers != nil)
	require("sharing", d.Sharing != nil)
	require("locator", d.Locator != nil)
	require("node", d.Node != nil)
	require("archive", d.Archive != nil)

	// A caller without a token could otherwise pose as a node, and forward any command.
	anyoneMayForward := d.Peers != nil && d.Peers.Allow == nil
	if d.Tokens != nil && anyoneMayForward {
		errs = append(errs, errors.New("tokens are set, but there is no way to authenticate other nodes"))
	}
	return errors.Join(errs...)
}
