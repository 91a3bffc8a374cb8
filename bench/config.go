package bench

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/bench/internal/cpucap"
	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/internal/paste"
)

// Arrivals is the arrival process of the load.
type Arrivals string

// Arrival processes.
const (
	Poisson  Arrivals = "poisson"  // exponential gaps, as with independent customers
	Constant Arrivals = "constant" // equal gaps
)

// Config configures one run. The unit of load is a task: the calls that one arrival makes, such as a reserve and its
// commit. A caller is a goroutine that runs one task at a time.
type Config struct {
	Workload string `json:"workload"`
	Target   string `json:"target"`
	// Rate is in tasks per second. Zero means "max": each caller sends again as soon as it has a response.
	Rate float64 `json:"rate_per_second"`
	// PeakShare, if not 0, sets the rate to a multiple of the peak throughput. A first round at "max" measures the
	// peak, and a second round runs at the resulting rate with at least PeakCallers callers.
	PeakShare float64  `json:"peak_share,omitempty"`
	Arrivals  Arrivals `json:"arrivals"`
	// Callers is the maximum number of concurrent tasks. At the rate "max", all callers are always busy. Otherwise, an
	// arrival that finds no free caller starts late, and the wait counts as latency. After five seconds it is dropped.
	Callers int `json:"callers"`
	// Pause, if not 0, is the time between the calls of a task. It requires a Rate, and does not count as latency. The
	// run adds the pauses of one task to the Warmup, and the tasks that arrive in that time to the Callers.
	Pause time.Duration `json:"pause_ns,omitempty"`
	// Warmup is the unmeasured time before the measured Duration.
	Warmup   time.Duration `json:"warmup_ns"`
	Duration time.Duration `json:"duration_ns"`
	Seed     uint64        `json:"seed"`
	// Tasks, if not 0, ends the load after that many tasks, all of which are measured.
	Tasks int `json:"tasks,omitempty"`
	// Interval, if not 0, is the time between samples of the latency, the backlogs and the nodes' memory.
	Interval time.Duration `json:"interval_ns,omitempty"`
	// Ramp, if not 0, makes Run search for the highest rate at which the p99 stays within it and no backlog grows. The
	// search starts at the given rate, if any, and requires an Interval.
	Ramp time.Duration `json:"ramp_p99_ns,omitempty"`
	// Reconcile, if not 0, is the grace and the interval of the nodes' reconciler. The default grace outlasts most runs.
	Reconcile time.Duration `json:"reconcile_ns,omitempty"`
	// Webhook makes the nodes deliver every event to a receiver in this process.
	Webhook bool `json:"webhook,omitempty"`
	// Archive, if set, makes Run follow the tasks until they are archived, "during" the load or "after" it. It requires
	// an Interval.
	Archive string `json:"archive,omitempty"`

	// Batch is the number of commands per call for the batch workload and the raw target.
	Batch int `json:"batch"`
	// Buckets is the number of buckets per budget, or 0 for the workload's default.
	Buckets int `json:"buckets"`
	// Budgets and Exponent configure the zipf workload: P(k) ∝ 1/(1+k)^Exponent. Exponent must exceed 1. Budgets is
	// also the number of wallets in the workloads that have them. In "storefront", it is the number of customers, one for
	// each cart. That workload ends after that many at the rate "max", and ignores Budgets with a Rate or Tasks.
	Budgets  int     `json:"budgets"`
	Exponent float64 `json:"exponent"`
	// Preload is the number of items stored before the load: reservations for the workload "grown", coupon codes for
	// "claims" and "unique-codes", and expiring holds for "expiry-storm".
	Preload int `json:"preload"`
	// Orders is the number of orders in the exhaust workload, and the number that a flash sale can pay for.
	Orders int `json:"orders"`
	// Duplicates is the fraction of the lifecycle workload's calls that are sent twice concurrently. Lost is the
	// fraction that are retried as if their response had been lost.
	Duplicates float64 `json:"duplicates"`
	Lost       float64 `json:"lost"`
	// Apart sends a reserve and its commit as two calls instead of one.
	Apart bool `json:"apart"`
	// Customers gives each reserve a customer attribute with a new value, in the workloads "hot", "shared-code" and
	// "unique-codes".
	Customers bool `json:"customers,omitempty"`
	// File is the CSV file for the "file" workload.
	File string `json:"file,omitempty"`

	// URL is the base URL of the target server.
	URL string `json:"url,omitempty"`
	// Protocol is the RPC protocol: connect, grpc or grpcweb.
	Protocol string `json:"protocol"`
	// Unary disables client-side batching.
	Unary bool `json:"unary,omitempty"`
	// RealClient makes the shoppers of the target "node" call as a shop does. The nodes are separate processes with TLS,
	// and the Go client retries and throttles with its defaults. At a fixed rate, each call ends after five seconds.
	RealClient bool `json:"real_client,omitempty"`
	// Distance is the simulated network latency added to each round trip to FoundationDB during the load. It requires
	// Deps.Cluster.
	Distance time.Duration `json:"distance_ns,omitempty"`
	// Nodes, if not 0, runs the target "node" or "http" as that many processes. It requires Deps.Cluster.
	Nodes int `json:"nodes,omitempty"`
	// Cores, if not 0, caps the CPU time of each node during the load. It requires Nodes or RealClient, and Linux
	// control groups.
	Cores float64 `json:"cores,omitempty"`
	// Binary, if set, is a coffer binary that runs the target "node" or "http" in a separate process.
	Binary string `json:"binary,omitempty"`
	// Dir is the directory for the target's store, or empty for a temporary one.
	Dir string `json:"-"`
	// DSN names a PostgreSQL server on which the user may create a schema. If empty, a private server is started.
	DSN string `json:"-"`
	// Pipeline runs a call's commands in one PostgreSQL transaction. That takes one fsync per call, but one rejection
	// rolls back all of them.
	Pipeline bool `json:"pipeline,omitempty"`
	// RunID makes the run's names unique. If empty, it is random.
	RunID string `json:"run_id"`

	archiveFiles string // the directory of the nodes' archive, or empty for none
}

// Limits for a Config.
const (
	maxCallers   = 1 << 16
	maxRate      = 10_000_000
	maxPeakShare = 10
	maxNodes     = 15 // the most that can vote
	maxCores     = 1024
	maxBatch     = 1000
	maxPreload   = 100_000_000
	maxOrders    = 10_000_000
	minInterval  = 100 * time.Millisecond
	maxSamples   = 10_000
	maxDuration  = 24 * time.Hour
	maxDistance  = 500 * time.Millisecond // leaves time for several round trips within a transaction's 4 s limit
)

// DefaultConfig returns a short run of the hot workload at the rate "max".
func DefaultConfig() Config {
	return Config{
		Workload: "hot", Target: "node", Arrivals: Poisson, Callers: 64, Warmup: 2 * time.Second, Duration: 10 * time.Second,
		Seed: 1, Batch: 100, Budgets: 1000, Exponent: 1.1, Preload: 100_000, Orders: 5000,
		Duplicates: 0.05, Lost: 0.02, Protocol: "connect",
	}
}

// Validate returns an error that lists every invalid field.
func (c Config) Validate() error {
	oneOf := func(field, v string, names []string) error {
		return bounds.Must(slices.Contains(names, v), field, strconv.Quote(v), strings.Join(names, ", "))
	}
	return errors.Join(append([]error{
		oneOf("workload", c.Workload, Workloads()),
		oneOf("target", c.Target, Targets()),
		oneOf("arrivals", string(c.Arrivals), []string{string(Poisson), string(Constant)}),
		oneOf("protocol", c.Protocol, []string{"connect", "grpc", "grpcweb"}),
		bounds.Must(c.Rate >= 0 && c.Rate <= maxRate, "rate", c.Rate, fmt.Sprintf("max, or up to %d a second", maxRate)),
		bounds.Check("callers", c.Callers, 1, maxCallers),
		bounds.Check("nodes", c.Nodes, 0, maxNodes),
		bounds.Must(c.Cores == 0 || c.Cores >= cpucap.MinCores && c.Cores <= maxCores, "cores", c.Cores, fmt.Sprintf("%g to %d, or 0 for no cap", cpucap.MinCores, maxCores)),
		bounds.Check("batch", c.Batch, 1, maxBatch),
		bounds.Check("buckets", c.Buckets, 0, 256),
		bounds.Check("budgets", c.Budgets, 1, 100_000),
		bounds.Check("preload", c.Preload, 0, maxPreload),
		bounds.Check("orders", c.Orders, 100, maxOrders),
		bounds.Check("tasks", c.Tasks, 0, math.MaxInt),
		bounds.Check("peak share of rate", c.PeakShare, 0, maxPeakShare),
		bounds.Check("duplicates", c.Duplicates, 0, 1),
		bounds.Check("lost", c.Lost, 0, 1),
		bounds.Must(c.Exponent > 1 && c.Exponent <= 10, "exponent", c.Exponent, "above 1, up to 10"),
		bounds.Check("distance", c.Distance, 0, maxDistance),
		bounds.Check("warmup", c.Warmup, 0, maxDuration),
		bounds.Must(c.Duration > 0 && c.Duration <= maxDuration, "duration", c.Duration, "more than 0, up to "+maxDuration.String()),
		bounds.Must((c.Workload == "file") == (c.File != ""), "file", strconv.Quote(c.File), "a CSV file for the file workload, and empty for other workloads"),
		bounds.Must(c.Target != "server" || c.URL != "", "url", `""`, "the server's base URL"),
	}, slices.Concat(c.combinationErrors(), c.monitorErrors(), c.archiveErrors(), c.pauseErrors(), c.realClientErrors())...)...)
}

// storeTargets lists the targets that use the storage engine supplied by Deps.
var storeTargets = []string{"node", "http", "executor", "raw", "rmw"}

// targetWorkloads maps a target to the only workloads that it supports. Unlisted targets are not restricted here.
var targetWorkloads = map[string][]string{
	"noop":        {"hot", "spread", "batch", "zipf"},
	"tigerbeetle": {"hot", "spread", "batch", "zipf", "meter"},
	"http":        {"hot", "spread", "zipf", "storefront", "checkout", "stacked", "hold-cart", "meter", "shopping", "member", "flash-sale"},
	"redis":       {"hot", "zipf"},
	"rmw":         {"hot", "zipf"},
}

// combinationErrors returns an error for each invalid combination of settings.
func (c Config) combinationErrors() (errs []error) {
	if c.Distance > 0 && !slices.Contains(storeTargets, c.Target) {
		errs = append(errs, fmt.Errorf("target %s does not support --distance (allowed: %s)", c.Target, strings.Join(storeTargets, ", ")))
	}
	if c.Binary != "" && c.Target != "node" && c.Target != "http" {
		errs = append(errs, fmt.Errorf("target %s cannot run in another binary (allowed: node, http)", c.Target))
	}
	if c.Nodes > 0 && !c.startsNodes() {
		errs = append(errs, fmt.Errorf("target %s does not support --nodes (allowed: node, http)", c.Target))
	}
	if c.Cores > 0 && c.Nodes == 0 && !c.RealClient {
		errs = append(errs, errors.New("--cores requires --nodes or --real-client, whose processes it caps"))
	}
	if c.Target == "raw" {
		if !slices.Contains([]string{"hot", "spread", "batch", "zipf"}, c.Workload) {
			errs = append(errs, fmt.Errorf("workload %s does not run on the raw engine (allowed: hot, spread, batch, zipf): it has no ledger logic", c.Workload))
		}
		if c.Rate != 0 || c.PeakShare != 0 || c.Ramp != 0 {
			errs = append(errs, errors.New("the raw engine runs at --rate max only, because it measures peak throughput"))
		}
	}
	if allowed := targetWorkloads[c.Target]; allowed != nil && !slices.Contains(allowed, c.Workload) {
		errs = append(errs, fmt.Errorf("workload %s does not run on the target %s (allowed: %s)", c.Workload, c.Target, strings.Join(allowed, ", ")))
	}
	if c.Target == "postgres" && (c.Workload == "expiry-storm" || c.Workload == "flash-sale" || c.Workload == "shopping") {
		errs = append(errs, fmt.Errorf("workload %s does not run on postgres: its schema has no scanner", c.Workload))
	}
	if strings.HasPrefix(c.Workload, "cart") && (c.Target == "postgres" || c.Target == "raw") {
		errs = append(errs, fmt.Errorf("workload %s does not run on the target %s: it has no orders", c.Workload, c.Target))
	}
	if c.Workload == "stacked" && c.Target == "postgres" {
		errs = append(errs, errors.New("workload stacked does not run on postgres: its carts have one campaign"))
	}
	if c.Workload == "hold-cart" && c.Target == "postgres" {
		errs = append(errs, errors.New("workload hold-cart does not run on postgres: its codes are once per customer"))
	}
	if c.Workload == "limits" && c.Target == "postgres" {
		errs = append(errs, errors.New("workload limits does not run on postgres: its schema has no limits"))
	}
	if c.Customers && !slices.Contains([]string{"node", "server", "executor"}, c.Target) {
		errs = append(errs, fmt.Errorf("target %s does not support --customers (allowed: node, server, executor)", c.Target))
	}
	if c.PeakShare > 0 && (c.Workload == "exhaust" || c.Workload == "expiry-storm") {
		errs = append(errs, fmt.Errorf("workload %s does not support a percentage as its rate (allowed: max, or a number)", c.Workload))
	}
	return errs
}

// monitorErrors validates the settings of samples and ramps. Some of the errors may be nil.
func (c Config) monitorErrors() []error {
	errs := []error{bounds.Check("ramp", c.Ramp, 0, time.Minute), bounds.Check("reconcile", c.Reconcile, 0, time.Hour)}
	if c.Interval != 0 || c.Ramp > 0 {
		errs = append(errs, bounds.Check("interval", c.Interval, max(minInterval, c.Duration/maxSamples), maxDuration))
	}
	if c.Ramp <= 0 {
		return errs
	}

	endsEarly := c.Tasks > 0 || slices.Contains([]string{"exhaust", "expiry-storm", "flash-sale", "claims", "unique-codes", "file"}, c.Workload)
	if endsEarly {
		errs = append(errs, errors.New("a ramp requires a load that lasts for --duration (allowed: no --tasks, and a workload such as checkout or hot)"))
	}

	return append(errs, bounds.Must(c.Duration >= minSamples*c.Interval, "duration", c.Duration, "three intervals or more in a ramp"))
}

// archiveErrors validates the settings of a whole life. Some of the errors may be nil.
func (c Config) archiveErrors() []error {
	if c.Archive == "" {
		return nil
	}

	return []error{
		bounds.Must(c.Archive == archiveDuring || c.Archive == archiveAfter, "archive", strconv.Quote(c.Archive), "during, after"),
		bounds.Must(c.Workload == "shopping" || c.Workload == "member", "workload", c.Workload, "shopping or member with --archive"),
		bounds.Must(c.Target == "http", "target", c.Target, "http with --archive"),
		bounds.Must(c.Interval > 0, "interval", c.Interval, "more than 0 with --archive"),
		bounds.Must(c.Tasks == 0, "tasks", c.Tasks, "0 with --archive"),
		bounds.Must(c.Ramp == 0, "ramp", c.Ramp, "0 with --archive"),
	}
}

// startsNodes reports whether the target consists of nodes that the run configures.
func (c Config) startsNodes() bool { return c.Target == "node" || c.Target == "http" }

// hasShoppers reports whether each task is a customer's checkout or metered call.
func (c Config) hasShoppers() bool {
	return slices.Contains([]string{"storefront", "checkout", "stacked", "hold-cart", "meter", "shopping", "member", "flash-sale"}, c.Workload)
}

// rateName formats the rate for display.
func (c Config) rateName() string {
	if c.PeakShare > 0 && c.Rate > 0 {
		return fmt.Sprintf("%.0f (%.0f %% of the peak)", c.Rate, 100*c.PeakShare)
	}
	if c.Rate == 0 {
		return "max"
	}
	return strconv.FormatFloat(c.Rate, 'g', -1, 64)
}

// clientName describes how commands reach the target.
func (c Config) clientName() string {
	switch c.Target {
	case "node", "server", "noop":
		name := c.Protocol
		if c.RealClient {
			name += " over TLS, with retries and throttle"
		}

		if c.Unary {
			return name + ", one call per command"
		}
		return name + ", concurrent commands are batched"
	case "http":
		return "HTTP/1.1 and JSON, one request per command"
	case "redis":
		return "redigo, one script call per command"
	case "postgres":
		return "pgx, prepared"
	case "tigerbeetle":
		return "tigerbeetle-go, one shared client that batches transfers"
	}
	return "in process"
}

// PeakCallers is the default concurrency limit at a fixed rate, high enough that arrivals do not wait for callers.
const PeakCallers = 4096

// ParseRate sets the rate from s: "max", a number, or a percentage of the peak such as "50%".
func (c *Config) ParseRate(s string) error {
	c.Rate, c.PeakShare = 0, 0
	if s == "max" || s == "" {
		return nil
	}
	text, isShare := strings.CutSuffix(s, "%")
	v, err := strconv.ParseFloat(text, 64)
	switch {
	case paste.Grouped(s):
		return fmt.Errorf("rate is %s (allowed: %s)", s, paste.Ungrouped)
	case err == nil && isShare && v > 0 && v <= 100*maxPeakShare:
		c.PeakShare = v / 100
	case err == nil && !isShare && v > 0 && v <= maxRate:
		c.Rate = v
	default:
		return fmt.Errorf("rate is %.40q (allowed: max, more than 0 up to %d a second, or a share of the peak such as 50%%, up to %d%%)", s, maxRate, 100*maxPeakShare)
	}
	return nil
}

// With returns a copy of c with a side's target and settings applied, such as
// "executor,workload=grown,preload=1000000".
func (c Config) With(side string) (Config, error) {
	parts := strings.Split(side, ",")
	if parts[0] != "" && !strings.Contains(parts[0], "=") {
		c.Target = parts[0]
		parts = parts[1:]
	}
	for _, p := range parts {
		name, v, ok := strings.Cut(p, "=")
		if !ok {
			return c, fmt.Errorf("side %.80q: %.40q is not a setting (allowed: target,name=value,…)", side, p)
		}
		if err := c.set(name, v); err != nil {
			return c, fmt.Errorf("side %.80q: %w", side, err)
		}
	}
	return c, nil
}

func (c *Config) set(name, v string) (err error) {
	intFields := map[string]*int{
		"callers": &c.Callers, "batch": &c.Batch, "buckets": &c.Buckets, "budgets": &c.Budgets, "preload": &c.Preload, "orders": &c.Orders,
		"nodes": &c.Nodes,
	}
	boolFields := map[string]*bool{"apart": &c.Apart, "customers": &c.Customers, "pipeline": &c.Pipeline, "unary": &c.Unary}
	stringFields := map[string]*string{"workload": &c.Workload, "target": &c.Target, "url": &c.URL, "protocol": &c.Protocol, "file": &c.File}
	switch {
	case intFields[name] != nil:
		*intFields[name], err = strconv.Atoi(v)
	case boolFields[name] != nil:
		*boolFields[name], err = strconv.ParseBool(v)
	case stringFields[name] != nil:
		*stringFields[name] = v
	case name == "rate":
		err = c.ParseRate(v)
	case name == "distance":
		c.Distance, err = time.ParseDuration(v)
	case name == "cores":
		c.Cores, err = strconv.ParseFloat(v, 64)
	case name == "exponent":
		c.Exponent, err = strconv.ParseFloat(v, 64)
	default:
		return fmt.Errorf("setting %.40q is unknown (allowed: apart, batch, buckets, budgets, callers, cores, customers, distance, exponent, file, nodes, orders, pipeline, preload, protocol, rate, target, unary, url, workload)", name)
	}
	if err != nil {
		return fmt.Errorf("setting %s is %.40q: %w", name, v, err)
	}
	return nil
}
