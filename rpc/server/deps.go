package server

import (
	"context"
	"errors"
	"time"

	"connectrpc.com/connect/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"
	"go.opentelemetry.io/otel/trace"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/calls"
	"github.com/coffer-ledger/coffer/ledger/store/coupons"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/privacy"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/views"
	"github.com/coffer-ledger/coffer/rpc/server/access"
)

// Executor runs commands. shard.Executor implements it, and so does each wrapper in the chain that leads there. Errors
// are *ledger.Rejection. Implementations must be safe for concurrent use.
type Executor interface {
	// DoAll runs commands, waits until each is applied or rejected, and returns one reply per command, in order. It
	// must not retain cs.
	DoAll(ctx context.Context, cs []ledger.Command) []ledger.Reply
}

// Reader serves reads. *audit.Auditor implements it. An error is either a *ledger.Rejection or an internal error. API
// callers never see the cause of an internal error. Implementations must be safe for concurrent use.
type Reader interface {
	// Now returns the store's current time.
	Now() time.Time

	Budget(ctx context.Context, id ledger.BudgetID) (*views.Budget, error)
	Budgets(ctx context.Context, tenant string, p db.Page) (views []views.Budget, next string, err error)
	// Changes lists the changes to a budget's definition or state, newest first.
	Changes(ctx context.Context, id ledger.BudgetID, p db.Page) (changes []ledger.Change, next string, err error)

	Reservation(ctx context.Context, key ledger.OrderKey) (*ledger.Reservation, error)
	// Allocations returns the amounts paid and refunded per funder for each attempt of a benefit that has a quote.
	Allocations(ctx context.Context, key ledger.OrderKey) ([]views.Allocation, error)

	Wallet(ctx context.Context, id ledger.BudgetID) (*views.Budget, error)
	Wallets(ctx context.Context, tenant string, p db.Page) (views []views.Budget, next string, err error)
	Statement(ctx context.Context, id ledger.BudgetID, from, cutoff time.Time, p db.Page) (v *views.Statement, next string, err error)
	// Charge returns the reservation of a wallet charge.
	Charge(ctx context.Context, tenant, job string) (*ledger.Reservation, error)

	Entries(ctx context.Context, id ledger.BudgetID, bucket *uint16, p db.Page) (entries []views.Entry, next string, err error)
	// Replay sums a budget's entries up to the cutoff and compares the sums with the stored balances.
	Replay(ctx context.Context, id ledger.BudgetID, cutoff time.Time) (*audit.Replay, error)
	VerifyChain(ctx context.Context, id ledger.BudgetID) (*audit.Replay, error)
	// Spending returns a budget and its total balances at each of the given times.
	Spending(ctx context.Context, id ledger.BudgetID, at []time.Time) (*ledger.Budget, []ledger.Balances, error)

	// Explain returns the timeline of one benefit of an order, or of the whole order if benefit is empty.
	Explain(ctx context.Context, tenant, order, benefit string) (*views.Explanation, error)
}

// Maintainer checks and repairs the whole store. *audit.Auditor implements it. Progress callbacks run on the calling
// goroutine.
type Maintainer interface {
	Audit(ctx context.Context, progress func(phase string, done uint64)) (*audit.Report, error)
	RebuildExpiry(ctx context.Context, progress func(scanned, written uint64)) error
	// Evidence passes a bucket's stored ledger rows to a callback, starting at entry seq.
	Evidence(ctx context.Context, id ledger.BucketID, seq uint64, visit func(rows []kv.KeyValue) error) error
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

// Deps holds a Server's dependencies. Executor, Reader, Lists, Previewer, Maintainer and Status are required.
type Deps struct {
	// Executor runs the commands of API calls, after the server's own wrappers.
	Executor Executor
	// Reader, Lists and Previewer serve the calls that change nothing.
	Reader    Reader
	Lists     Lists
	Previewer Previewer

	// Campaigns and wallets

	// Limits serves LimitService. Nil disables the service.
	Limits Limits
	// Coupons and CodeChecker serve CouponService. Nil Coupons disables the service. HoldCart also uses CodeChecker.
	Coupons     *coupons.Store
	CodeChecker CodeChecker
	// RefusedCheck, if set, records a refused check of a code for support staff. It must not block.
	RefusedCheck func(store.CodeQuery, *ledger.Rejection)
	// RefusedInCart, if set, records a code or another benefit that HoldCart was refused, given as a reserve. It must not block.
	// If it is nil, RefusedCheck gets those refusals.
	RefusedInCart func(*ledger.Command, *ledger.Rejection)
	// Imports serves ImportService and the calls on gift cards. Nil disables them.
	Imports *store.Store
	// Loads provides bucket loads for GetBuckets. It may be nil.
	Loads Loads
	// Distance returns the round trip to the store without load. If it is nil, the store counts as near.
	Distance func() time.Duration
	// MaybeSkipBenefit, if set, applies a budget's policy for outages to a Reserve that the server refuses in an overload.
	// See shard.Executor.MaybeSkipBenefit.
	MaybeSkipBenefit func(*ledger.Command, *ledger.Reply)

	// Tasks, facts, payments and sagas

	// Queue serves QueueService; Facts and FactLists serve FactService. Nil disables the service.
	Queue     Queue
	Facts     Facts
	FactLists FactLists
	// Payments and PaymentStore serve PaymentService. Nil disables the service.
	Payments     Payments
	PaymentStore PaymentStore
	// Sagas and SagaLists serve SagaService.
	Sagas     Sagas
	SagaLists SagaLists

	// Events

	// Events and EventSignals serve EventService; Sinks and SinkDrivers serve SinkService.
	Events       Events
	EventSignals EventSignals
	Sinks        Sinks
	SinkDrivers  SinkDrivers
	// EventAttributes adds order attributes for streams that ask for them; see outbox.Outbox.AddAttributes. It may be nil.
	EventAttributes func(context.Context, []*event.Event) error

	// Finance and support

	// Cases serves CaseService. Nil disables the service.
	Cases Cases
	// Orders serves LedgerService.Reconcile and CaseService.RestoreEvents. With Cases, it also checks repairs.
	Orders Orders
	// Approvals serves ApprovalService.
	Approvals Approvals
	// Reports serves ReportService and, if Tokens is set, records administrative calls. Nil disables both.
	Reports *reports.Reports
	// Privacy serves CustomerService, together with Coupons. Nil disables the service.
	Privacy *privacy.Store
	// Refusals serves ListRefusals. If it is nil, the lists are empty.
	Refusals *calls.Calls
	// FlushCalls, if set, writes the node's buffered records of an order's duplicate and rejected commands.
	// ExplainOrder calls it first.
	FlushCalls func(ctx context.Context, tenant, order string)

	// Regions

	// Regions serves the multi-region calls of BudgetService and OperatorService.
	Regions Regions
	// Hear fetches another region's share of a budget immediately, without waiting for the next poll.
	Hear func(ctx context.Context, id ledger.BudgetID, region string) error
	// Sharing pushes changes to other regions. If nil, responses contain no region confirmations.
	Sharing Sharing
	// Locator tells misdirected calls their region, and serves Locate. It may be nil.
	Locator Locator

	// Restored stores

	// RequireLive, if set, makes new spending wait while the store is in standby. It returns the rejection for that.
	RequireLive func(context.Context) error
	// RecordsResent, if set, reports whether the store's format can record that a call was resent.
	RecordsResent func(context.Context) (bool, error)

	// Access control

	// Tokens enables authentication and authorization. If nil, anyone may call for any tenant.
	Tokens Tokens
	// Keys stores API keys and serves KeyService; see Server.Run. Provider verifies logins and JWTs. Either may be nil.
	Keys     *db.DB
	Provider access.Provider
	// Sessions stores login sessions. If Tokens is set, Server.Login and Server.Person require it.
	Sessions Sessions
	// Called, if not nil, is a hook that runs after each call's token is checked. Its argument valid reports whether
	// the token was valid. It is not used unless Tokens is set.
	Called func(ctx context.Context, valid bool)

	// The node and its cluster

	// Status serves GetStatus.
	Status func(ctx context.Context) Status
	// Ready serves health checks. If nil, the server is always ready.
	Ready func() bool
	// Leaving is closed when the node starts draining, which ends long-lived streams.
	Leaving <-chan struct{}
	// Maintainer serves the audit, the rebuilding of the expiry index and the evidence of cases.
	Maintainer Maintainer
	// Archive serves PlanArchive. It is nil if archiving is off.
	Archive Archive
	// Snapshot serves TakeSnapshot. It is nil if the store has its own backup tools.
	Snapshot Snapshot
	// Cluster serves GetCluster, DrainNode and GoLive. It is nil for a standalone node.
	Cluster Cluster
	// Peers, if not nil, enables forwarded commands from other nodes. Forwarded commands carry no token, so Peers.Allow
	// is required if Tokens is set.
	Peers *Peers

	// Observation and testing

	// Tracer, if not nil, creates a span for each call. It should use a parent-based sampler, because the server keeps
	// unauthorized calls from being sampled by clearing the sampling flag of their parent span.
	Tracer trace.Tracer
	// Registerer registers the metrics. It may be nil.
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

	require("executor", d.Executor != nil)
	require("reader", d.Reader != nil)
	require("lists", d.Lists != nil)
	require("previewer", d.Previewer != nil)
	require("maintainer", d.Maintainer != nil)
	require("status", d.Status != nil)

	// A caller without a token could otherwise pose as a node, and forward any command.
	anyoneMayForward := d.Peers != nil && d.Peers.Allow == nil
	if d.Tokens != nil && anyoneMayForward {
		errs = append(errs, errors.New("tokens are set, but there is no way to authenticate other nodes"))
	}
	return errors.Join(errs...)
}

// hasPayments reports whether the server tracks payments.
func (d *Deps) hasPayments() bool { return d.Payments != nil && d.PaymentStore != nil }

// optional returns dep as T, an interface with methods that a dependency need not have, or nil if dep lacks them. Only
// constructors call it. A released interface cannot gain a method, so each later method is optional.
func optional[T any](dep any) T {
	extended, _ := dep.(T)
	return extended
}
