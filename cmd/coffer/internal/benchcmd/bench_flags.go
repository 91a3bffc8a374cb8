package benchcmd

import (
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
)

// conditionalFlags lists the flags that apply only to certain targets or workloads.
var conditionalFlags = []struct {
	flag  string
	where string                       // tells the user when the flag applies
	used  func(cfg *bench.Config) bool // reports whether the flag applies to cfg
}{
	{"server", "with the target server", onTarget("server")},
	{"ca", "with the target server", onTarget("server")},
	{"pg-dsn", "with the target postgres", onTarget("postgres")},
	{"pg-callers", "with the target postgres", onTarget("postgres")},
	{"scanners", "with the targets node, http", onTarget("node", "http")},
	{"webhook", "with the targets node, http", onTarget("node", "http")},
	{"pipeline", "with the target postgres", onTarget("postgres")},
	{"store", "with the targets node, http, executor, raw, rmw", onTarget("node", "http", "executor", "raw", "rmw")},
	{"protocol", "with the targets node, server, noop", onTarget("node", "server", "noop")},
	{"unary", "with the targets node, server, noop", onTarget("node", "server", "noop")},
	{"batch", "with the workload batch, or the target raw", func(cfg *bench.Config) bool { return cfg.Workload == "batch" || cfg.Target == "raw" }},
	{"budgets", "with the workloads zipf, storefront, checkout, stacked, hold-cart, meter, shopping, member, flash-sale", onWorkload("zipf", "storefront", "checkout", "stacked", "hold-cart", "meter", "shopping", "member", "flash-sale")},
	{"budgets", "with a workload other than storefront, or without --tasks and a --rate per second", countsWallets},
	{"buckets", "with a workload other than meter, whose wallets have one bucket", func(cfg *bench.Config) bool { return cfg.Workload != "meter" }},
	{"buckets", "with a workload other than member, whose wallets have one bucket", func(cfg *bench.Config) bool { return cfg.Workload != "member" }},
	{"exponent", "with the workload zipf", onWorkload("zipf")},
	{"preload", "with the workloads grown, claims, unique-codes, expiry-storm", onWorkload("grown", "claims", "unique-codes", "expiry-storm")},
	{"orders", "with the workloads exhaust, flash-sale", onWorkload("exhaust", "flash-sale")},
	{"warmup", whenTimed, isTimed},
	{"duration", whenTimed, isTimed},
	{"duplicates", "with the workload lifecycle", onWorkload("lifecycle")},
	{"lost", "with the workload lifecycle", onWorkload("lifecycle")},
	{"apart", "with the workloads spread, grown, file", onWorkload("spread", "grown", "file")},
	{"customers", "with the workloads hot, shared-code, unique-codes", onWorkload("hot", "shared-code", "unique-codes")},
	{"arrivals", "with a --rate other than max", func(cfg *bench.Config) bool { return cfg.Rate > 0 || cfg.PeakShare > 0 }},
}

const whenTimed = "with a percentage as --rate, or a workload other than flash-sale, which runs until it is sold out"

// isTimed reports whether a round of the run lasts for a given time.
func isTimed(cfg *bench.Config) bool { return cfg.Workload != "flash-sale" || cfg.PeakShare > 0 }

// countsWallets reports whether --budgets may set the number of wallets. The workload storefront has a customer for each
// cart if it knows their number.
func countsWallets(cfg *bench.Config) bool {
	return cfg.Workload != "storefront" || cfg.Rate == 0 && cfg.Tasks == 0
}

func onTarget(names ...string) func(*bench.Config) bool {
	return func(cfg *bench.Config) bool { return slices.Contains(names, cfg.Target) }
}

func onWorkload(names ...string) func(*bench.Config) bool {
	return func(cfg *bench.Config) bool { return slices.Contains(names, cfg.Workload) }
}

// checkUnused returns an error for a flag that no side would use. A side is one target with its settings. If a side
// is invalid, checkUnused returns nil, because Validate reports that error later.
func (l *benchLoad) checkUnused(given map[string]bool, sides ...string) error {
	base, err := l.config("")
	if err != nil {
		return err
	}
	var cfgs []bench.Config
	for _, side := range sides {
		cfg, err := base.With(side)
		if err != nil || cfg.Validate() != nil {
			return nil //nolint:nilerr // reported by Validate
		}
		cfgs = append(cfgs, cfg)
	}
	if given["store"] && l.Store != privateCluster && slices.ContainsFunc(cfgs, func(cfg bench.Config) bool { return cfg.Distance > 0 }) {
		return cli.Usagef("a distance requires --store fdb, a private cluster: the clients of an existing cluster would bypass the proxy")
	}
	if l.Store != privateCluster && slices.ContainsFunc(cfgs, func(cfg bench.Config) bool { return cfg.Nodes > 0 }) {
		return cli.Usagef("a number of nodes requires --store fdb, a private cluster that they share")
	}
	if l.Copies != 1 && l.Copies != 2 {
		return cli.Usagef("--copies is %d (allowed: 1, 2)", l.Copies)
	}
	if l.Copies == 2 && (l.Store != privateCluster || slices.ContainsFunc(cfgs, func(cfg bench.Config) bool { return cfg.Distance > 0 })) {
		return cli.Usagef("two copies require --store fdb, a private cluster, and no distance")
	}
	for _, f := range conditionalFlags {
		if given[f.flag] && !slices.ContainsFunc(cfgs, func(cfg bench.Config) bool { return f.used(&cfg) }) {
			return cli.UnusedFlagError(f.flag, f.where)
		}
	}
	return nil
}

// Check rejects flags that the run would ignore.
func (b *benchRun) Check(given map[string]bool) error {
	if b.Ramp > 0 { // its steps have a rate even without --rate
		given = maps.Clone(given)
		delete(given, "arrivals")
	}

	return b.benchLoad.checkUnused(given, b.Target)
}

// Check rejects flags that every side would ignore.
func (b *benchCompare) Check(given map[string]bool) error {
	return b.benchLoad.checkUnused(given, b.allSides()...)
}
