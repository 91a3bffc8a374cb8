package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/coffer-ledger/coffer/bench/internal/cpucap"
	"github.com/coffer-ledger/coffer/bench/internal/selfsigned"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/shard"
)

// Reply is the result of one command.
type Reply struct {
	// Code is empty when the command was accepted.
	Code ledger.Code
	// Replayed reports that the command was a duplicate.
	Replayed bool
	Bucket   uint16
	// Amount is the amount moved, in minor units.
	Amount int64
	// Requested and Available are set for INSUFFICIENT_BUDGET, in minor units.
	Requested, Available int64
	// Err is the error, if any.
	Err error

	// short is set if a paid commit did not spend its whole revision, as when its holds had expired.
	short bool
	// retryAfter is the pause that a refusal asks for. Only the target http reports it.
	retryAfter time.Duration
}

func (r Reply) err() error {
	if r.Err != nil {
		return r.Err
	}
	return errors.New(string(r.Code))
}

// retryable reports whether the command should be retried.
func (r Reply) retryable() bool {
	return r.Code != "" && r.Code.Retryable()
}

// Target is a system under test. All methods are safe for concurrent use.
type Target interface {
	// Make creates and funds a budget.
	Make(ctx context.Context, b budgetSpec) error
	// Do sends commands in one call and returns one reply per command, in order.
	Do(ctx context.Context, cmds []ledger.Command) []Reply
	// Balances returns a budget's balances.
	Balances(ctx context.Context, id ledger.BudgetID) (ledger.Balances, error)
	// Counters returns the counters accumulated since the target was opened.
	Counters(ctx context.Context) (Counters, error)
	// Audit checks all stored data.
	Audit(ctx context.Context, progress func(phase string, done uint64)) (*Audit, error)
	// Engine describes the storage engine and its durability.
	Engine() string
	// Close stops the target and releases its resources.
	Close() error
}

// resetter is a target that starts each round empty. It is audited before each reset.
type resetter interface {
	reset(ctx context.Context) error
}

// Audit is the result of auditing a store.
type Audit struct {
	OK bool `json:"ok"`
	// None is set if the target has no ledger to audit.
	None         bool     `json:"none,omitempty"`
	Entries      uint64   `json:"entries"`
	Reservations uint64   `json:"reservations"`
	Problems     []string `json:"problems,omitempty"`
	// Seconds is how long the audit took.
	Seconds float64 `json:"seconds"`
}

// Deps supplies storage engines and nodes, whose packages this package must not import.
type Deps struct {
	// Shared is the name of an external engine that may hold other data too, such as "FoundationDB". It is empty for
	// the embedded engine. If it is set, OpenEngine ignores dir, and a run removes its data on a best-effort basis.
	Shared string
	// Cluster, if not nil, controls the external engine. Only the benchmark may use that engine, because opening a
	// target deletes all data in it.
	Cluster Cluster
	// Store returns the --store argument for a node started from Config.Binary. An embedded store is placed in dir.
	Store func(dir string) string
	// Executable is the coffer binary that serves the target "http", Config.Nodes and Config.RealClient, unless
	// Config.Binary is set. If both are empty, the target "http" uses StartNode.
	Executable string
	// OpenEngine opens the storage engine in dir.
	OpenEngine func(ctx context.Context, dir string) (kv.Store, error)
	// ReadEngine is like OpenEngine, but read-only, so that dir may be a snapshot.
	ReadEngine func(ctx context.Context, dir string) (kv.Store, error)
	// StartNode runs a node on a free loopback port with its store in dir,
	// and returns its base URL and a function that drains the node. It must apply Config.Reconcile and Config.Webhook.
	StartNode func(ctx context.Context, dir string) (url string, stop func() error, err error)
	// ServeAPI serves h on a free loopback port with a node's HTTP settings, and returns the base URL and a function
	// that shuts the server down.
	ServeAPI func(ctx context.Context, h http.Handler) (url string, stop func() error, err error)
	// Expire runs the expiry scanner until ctx ends.
	Expire func(ctx context.Context, st *store.Store, exec *shard.Executor) error
	// Token returns the token for the target server, or "" for none. It may be nil.
	Token func() (string, error)
	// TLS configures connections to the target server. If nil, Go's defaults apply.
	TLS *tls.Config
	// Version is the version of this build.
	Version string
	// Progress, if not nil, receives progress updates.
	Progress func(Progress)
	// Note, if not nil, receives a line for each interval of a run, step of a ramp and round of a long comparison.
	Note func(line string)

	// caps has a control group for each node. Open sets it if Config.Cores asks for it.
	caps *cpucap.Groups
	// cert is the nodes' certificate. Open sets it and removeCert if Config.RealClient asks for TLS.
	cert       *selfsigned.Certificate
	removeCert func() error
}

// release removes what Open has added. The nodes must have exited.
func (d Deps) release() error {
	err := d.caps.Close()
	if d.cert != nil {
		err = errors.Join(err, d.removeCert())
	}
	return err
}

// Progress is a progress update.
type Progress struct {
	// What is the current phase, such as "create budgets", "preload", "warm up", "run" or "audit".
	What string
	// Done is the amount of work completed. Of is the total amount, or 0 if unknown.
	Done, Of uint64
	// Commands is the number of commands completed so far in this round.
	Commands uint64
}

// engineName describes the engine and its durability.
func (d Deps) engineName() string {
	if d.Shared != "" {
		return d.Shared
	}
	return "embedded (Pebble), fsync of every commit"
}

func (d Deps) progress(p Progress) {
	if d.Progress != nil {
		d.Progress(p)
	}
}

func (d Deps) note(line string) {
	if d.Note != nil {
		d.Note(line)
	}
}

var openers = []struct {
	name, help string
	open       func(context.Context, Config, Deps) (Target, error)
}{
	{"node", "a node in this process, over loopback", openNode},
	{"http", "coffer serve in its own process, with one plain HTTP/1.1 and JSON request per command", openHTTP},
	{"server", "a running server (--server)", openServer},
	{"executor", "the executor in this process, without RPC", openExecutor},
	{"raw", "the engine with the ledger's block layout and no ledger logic: an upper bound", openRaw},
	{"rmw", "the engine alone, reading and writing one hot key per call", openRmw},
	{"noop", "a node's server with an executor that does nothing", openNoop},
	{"tigerbeetle", "TigerBeetle with one transfer per command, through its own client (run in the source directory, with tigerbeetle on PATH)", openTigerbeetle},
	{"postgres", "PostgreSQL with one function call per command (--pg-dsn, or a private server)", openPostgres},
	{"redis", "a private Redis server with one Lua script call per reserve, synced before each response", openRedis},
}

// Targets returns the names of all targets.
func Targets() []string {
	var names []string
	for _, o := range openers {
		names = append(names, o.name)
	}
	return names
}

// TargetHelp returns a target's description.
func TargetHelp(name string) string {
	for _, o := range openers {
		if o.name == name {
			return o.help
		}
	}
	return ""
}

func openTarget(ctx context.Context, cfg Config, deps Deps) (Target, error) {
	for _, o := range openers {
		if o.name == cfg.Target {
			t, err := o.open(ctx, cfg, deps)
			if err != nil {
				return nil, fmt.Errorf("target %s: %w", cfg.Target, err)
			}
			return t, nil
		}
	}
	return nil, fmt.Errorf("target %q is unknown", cfg.Target)
}

// makeBudget creates and funds a budget by passing each command to the given function.
func makeBudget(b budgetSpec, do func(ledger.Command) error) error {
	create := ledger.Command{Op: ledger.OpCreate, Budget: b.id, Currency: currency, Buckets: b.buckets, Policy: b.policy}
	if b.wallet {
		create.Kind = ledger.KindWallet
	}
	for _, l := range b.limits {
		create.Limits = append(create.Limits, l.Name)
	}
	if err := do(create); err != nil {
		return fmt.Errorf("create budget %s: %w", b.id, err)
	}
	if err := do(ledger.Command{Op: ledger.OpFund, Budget: b.id, Amount: b.funded, Currency: currency, ID: "fund " + b.id.Key}); err != nil {
		return fmt.Errorf("fund budget %s: %w", b.id, err)
	}
	return nil
}

// replyOf converts a ledger.Reply to a Reply.
func replyOf(r *ledger.Reply) Reply {
	if r.Err == nil {
		o := &r.Result.Outcome
		short := r.Result.Order != nil && r.Result.Order.Note != ""
		return Reply{Replayed: r.Result.Replayed, Bucket: o.Bucket.Index, Amount: o.Amount, short: short}
	}
	out := Reply{Code: ledger.Internal, Err: r.Err}
	var rej *ledger.Rejection
	if errors.As(r.Err, &rej) {
		out.Code, out.Requested, out.Available, out.Replayed = rej.Code, rej.Requested, rej.Available, rej.Replayed
	}
	return out
}

// auditOf converts the store's audit report.
func auditOf(r *audit.Report, took time.Duration) *Audit {
	a := &Audit{OK: r.OK(), Entries: r.Entries, Reservations: r.Reservations, Seconds: took.Seconds()}
	for _, c := range r.Checks {
		if c.Problems > 0 {
			a.Problems = append(a.Problems, formatProblem(c.Name, c.Problems, c.Examples))
		}
	}
	return a
}

func formatProblem(name string, n uint64, examples []string) string {
	s := fmt.Sprintf("%s: %d problems", name, n)
	if len(examples) > 0 {
		s += ", such as: " + examples[0]
	}
	return s
}
