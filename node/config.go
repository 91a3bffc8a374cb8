package node

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/store/queues"
	"github.com/coffer-ledger/coffer/node/relay"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/facts"
)

// DefaultListen is the default listen address. It is reachable only from the local machine.
const DefaultListen = "127.0.0.1:7420"

// Config holds all settings of a node. The zero value is invalid; start from DefaultConfig. The yaml tags are the
// keys of the configuration file. Each setting also has an environment variable: expiry.interval is
// COFFER_EXPIRY_INTERVAL.
type Config struct {
	// NodeID is recorded in every ledger block this node writes. It must be unique per store: a second process with
	// the same id fails to start. It defaults to the host name.
	NodeID string `yaml:"node_id"`
	// Listen is host:port. A non-loopback address requires TLS and Tokens, or Insecure.
	Listen string `yaml:"listen"`
	// OperatorListen is an optional second host:port for health checks, metrics and operators. It serves the same
	// endpoints as Listen but has a separate connection limit, so it stays reachable under overload.
	OperatorListen string `yaml:"operator_listen"`
	// Insecure allows a non-loopback address without TLS or without tokens, for a network that only trusted callers reach.
	Insecure bool `yaml:"insecure"`
	// Store is the data location: embedded:DIR (or DIR), a PostgreSQL URL, or fdb:FILE.
	Store string `yaml:"store"`
	// Snapshots is the directory for snapshots of an embedded store. It defaults to the store's directory with the
	// suffix -snapshots.
	Snapshots string `yaml:"snapshots"`
	// Tokens is the path of the tokens file, which is reloaded when it changes. If empty, requests are not
	// authenticated and a header selects the tenant.
	Tokens string `yaml:"tokens"`

	TLS      TLS                `yaml:"tls"`
	OIDC     OIDC               `yaml:"oidc"`
	Executor shard.Config       `yaml:"executor"`
	Expiry   scan.Config        `yaml:"expiry"`
	Queue    Queue              `yaml:"queue"`
	Guesses  coupon.GuessPolicy `yaml:"guesses"`
	Facts    facts.Config       `yaml:"facts"`
	Work     scan.WorkConfig    `yaml:"work"`
	Relay    relay.Config       `yaml:"relay"`
	Events   relay.Naming       `yaml:"events"`
	// Rebalance evens out funds across buckets, Adapt changes the bucket count of busy budgets, and Integrity verifies
	// ledgers by replaying their entries.
	Rebalance scan.RebalanceConfig `yaml:"rebalance"`
	Adapt     shard.Adapting       `yaml:"adapt"`
	Integrity scan.IntegrityConfig `yaml:"integrity"`
	// Reconcile compares orders with their payments and with external records.
	Reconcile scan.ReconcileConfig `yaml:"reconcile"`
	// Lists configures the index of orders by budget, state and age.
	Lists scan.ListsConfig `yaml:"lists"`
	// Archive moves old entries and settled orders to files.
	Archive scan.ArchiveConfig `yaml:"archive"`
	// Backup uploads the snapshots and commits of an embedded store.
	Backup Backup `yaml:"backup"`
	// Restore sets how the node treats a restored store.
	Restore Restore `yaml:"restore"`
	// Privacy configures encryption and the retention of personal data.
	Privacy scan.PrivacyConfig `yaml:"privacy"`
	// Spending tracks spend rates for alerts and metrics.
	Spending scan.SpendingConfig `yaml:"spending"`
	// Scanners holds the settings common to all background scanners.
	Scanners Scanners `yaml:"scanners"`
	// Regions configures budgets that are shared with other regions.
	Regions  Regions       `yaml:"regions"`
	HTTP     HTTP          `yaml:"http"`
	API      server.Config `yaml:"api"`
	Log      Log           `yaml:"log"`
	Tracing  Tracing       `yaml:"tracing"`
	Shutdown Shutdown      `yaml:"shutdown"`
	Cluster  Cluster       `yaml:"cluster"`
	Debug    Debug         `yaml:"debug"`

	// ambiguous names the loaded settings that call for a warning, separated by spaces.
	ambiguous string
}

// TLS names the server's certificate and key files. Set both or neither.
type TLS struct {
	CertFile string `yaml:"cert_file"`
	KeyFile  string `yaml:"key_file"`
}

// On reports whether TLS is enabled.
func (t TLS) On() bool { return t.CertFile != "" || t.KeyFile != "" }

// HTTP holds connection limits and timeouts.
type HTTP struct {
	// MaxConnections limits open connections. At the limit, a new connection evicts the longest-idle one. Zero allows
	// one per 256 KiB of the Go memory limit, up to 4096.
	MaxConnections int `yaml:"max_connections"`
	// MaxStreams limits the requests in flight per HTTP/2 connection.
	MaxStreams int `yaml:"max_streams"`
	// ReadHeaderTimeout and IdleTimeout are passed to http.Server.
	ReadHeaderTimeout time.Duration `yaml:"read_header_timeout"`
	IdleTimeout       time.Duration `yaml:"idle_timeout"`
}

// Queue holds the per-tenant limits of task queues.
type Queue struct {
	// OpenTasks limits a tenant's ready, leased and dead-lettered tasks. Leases limits the concurrent leases per
	// queue.
	OpenTasks int `yaml:"open_jobs"`
	Leases    int `yaml:"leases"`
}

func (q Queue) limits() queues.Limits {
	return queues.Limits{OpenTasks: int64(q.OpenTasks), Leases: int64(q.Leases)}
}

// Log configures logging.
type Log struct {
	// Level is debug, info, warn or error.
	Level string `yaml:"level"`
	// Format is json, console, or auto: console on a terminal, else json.
	Format string `yaml:"format"`
}

// Shutdown configures graceful shutdown.
type Shutdown struct {
	// Delay is how long the node reports "not ready" before it stops accepting requests, so that load balancers
	// notice.
	Delay time.Duration `yaml:"delay"`
	// Timeout bounds the time to finish accepted commands after Delay.
	Timeout time.Duration `yaml:"timeout"`
}

// Debug enables diagnostics that are off by default.
type Debug struct {
	// Pprof serves /debug/pprof/. It requires a loopback address.
	Pprof bool `yaml:"pprof"`
}

// DefaultConfig returns the settings for a node on loopback with its store in ./coffer-data.
func DefaultConfig() Config {
	host, err := os.Hostname()
	if err != nil || host == "" {
		host = "node"
	}
	return Config{
		NodeID:   host,
		Listen:   DefaultListen,
		Store:    "embedded:coffer-data",
		OIDC:     OIDC{Scopes: "openid email profile", PersonClaim: "sub", GroupsClaim: "groups"},
		Executor: shard.DefaultConfig(),
		Expiry:   scan.DefaultConfig(),
		Queue:    Queue{OpenTasks: int(queues.DefaultLimits().OpenTasks), Leases: int(queues.DefaultLimits().Leases)},
		Guesses:  coupon.DefaultGuessPolicy(),
		Facts:    facts.DefaultConfig(),
		Work:     scan.DefaultWorkConfig(),
		Relay:    relay.DefaultConfig(),
		Events:   relay.DefaultNaming(),

		Rebalance: scan.DefaultRebalanceConfig(),
		Adapt:     shard.DefaultAdapting(),
		Integrity: scan.DefaultIntegrityConfig(),
		Reconcile: scan.DefaultReconcileConfig(),
		Lists:     scan.DefaultListsConfig(),
		Archive:   scan.DefaultArchiveConfig(),
		Backup:    Backup{Interval: time.Hour, Keep: 24, Continuous: true},
		Restore:   Restore{Wait: true},
		Spending:  scan.DefaultSpendingConfig(),
		Scanners:  Scanners{FailAfter: 10 * time.Minute},
		Regions:   defaultRegions(),
		HTTP: HTTP{
			MaxStreams:        1024,
			ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute,
		},
		API:      server.DefaultConfig(),
		Log:      Log{Level: "info", Format: "auto"},
		Tracing:  Tracing{OneIn: 100},
		Shutdown: Shutdown{Timeout: 20 * time.Second},
		Cluster:  defaultClusterConfig(),
	}
}

// Validate returns all configuration errors, each with the field, its value and the allowed values. It does no I/O.
func (c Config) Validate() error {
	problems := &configErrors{}
	if n := len(c.NodeID); n == 0 || n > ledger.MaxIDBytes {
		problems.add("node_id", c.NodeID, fmt.Sprintf("1 to %d bytes", ledger.MaxIDBytes))
	}
	if c.Store == "" {
		problems.add("store", "", "embedded:DIR or fdb:FILE")
	}
	c.validateAddress(problems)
	problems.addSection("executor", c.Executor.Validate())
	problems.addSection("expiry", c.Expiry.Validate())
	problems.addSection("guesses", c.Guesses.Validate())
	problems.addSection("facts", c.Facts.Validate())
	problems.addSection("work", c.Work.Validate())
	problems.addSection("relay", c.Relay.Validate())
	problems.addSection("events", c.Events.Validate())
	problems.addSection("rebalance", c.Rebalance.Validate())
	problems.addSection("adapt", c.Adapt.Validate())
	problems.addSection("integrity", c.Integrity.Validate())
	problems.addSection("reconcile", c.Reconcile.Validate())
	problems.addSection("lists", c.Lists.Validate())
	problems.addSection("archive", c.Archive.Validate())
	problems.addSection("backup", c.Backup.validate())
	problems.addSection("privacy", c.Privacy.Validate())
	problems.addSection("spending", c.Spending.Validate())
	problems.addSection("scanners", bounds.Check("fail_after", c.Scanners.FailAfter, 0, 30*24*time.Hour))
	problems.addSection("queue", errors.Join(
		bounds.Check("open_jobs", c.Queue.OpenTasks, 1, 1<<30),
		bounds.Check("leases", c.Queue.Leases, 1, 1<<20),
	))
	problems.addSection("api", c.API.Validate())
	problems.addSection("http", errors.Join(
		bounds.Check("max_connections", c.HTTP.MaxConnections, 0, 1<<20),
		bounds.Check("max_streams", c.HTTP.MaxStreams, 1, 1<<16),
		bounds.Check("read_header_timeout", c.HTTP.ReadHeaderTimeout, 100*time.Millisecond, 5*time.Minute),
		bounds.Check("idle_timeout", c.HTTP.IdleTimeout, time.Second, time.Hour),
	))
	if l, err := zerolog.ParseLevel(c.Log.Level); err != nil || l < zerolog.DebugLevel || l > zerolog.ErrorLevel {
		problems.add("log.level", c.Log.Level, "debug, info, warn or error")
	}
	switch c.Log.Format {
	case "auto", "json", "console":
	default:
		problems.add("log.format", c.Log.Format, "auto, json or console")
	}
	c.Tracing.validate(problems)
	problems.addSection("shutdown", errors.Join(
		bounds.Check("delay", c.Shutdown.Delay, 0, 5*time.Minute),
		bounds.Check("timeout", c.Shutdown.Timeout, 100*time.Millisecond, 10*time.Minute),
	))
	c.validateCluster(problems)
	c.validateRegions(problems)
	c.validateTokens(problems)
	c.validateOIDC(problems)
	return errors.Join(problems.errs...)
}

// validateAddress checks the listen addresses. It rejects plaintext and pprof on non-loopback addresses.
func (c Config) validateAddress(problems *configErrors) {
	if (c.TLS.CertFile == "") != (c.TLS.KeyFile == "") {
		problems.errs = append(problems.errs, fmt.Errorf("tls.cert_file is %q and tls.key_file is %q (allowed: both or neither)", c.TLS.CertFile, c.TLS.KeyFile))
	}
	for _, a := range [][2]string{{"listen", c.Listen}, {"operator_listen", c.OperatorListen}} {
		field, address := a[0], a[1]
		if field == "operator_listen" && address == "" {
			continue
		}
		_, port, err := net.SplitHostPort(address)
		if _, perr := strconv.ParseUint(port, 10, 16); err != nil || perr != nil {
			problems.add(field, address, "host:port, such as "+DefaultListen)
			continue
		}
		if !isExternal(address) {
			continue
		}
		if !c.TLS.On() && !c.Insecure {
			problems.add(field, address, "a loopback address; for any other set tls.cert_file and tls.key_file, or insecure: true if the network is already encrypted")
		}
		if c.Debug.Pprof {
			problems.add("debug.pprof", "true", "false unless "+field+" is a loopback address")
		}
	}
}

// URL returns the base URL at which local clients reach one of this node's addresses.
func (c Config) URL(address string) string {
	scheme := "http://"
	if c.TLS.On() {
		scheme = "https://"
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return scheme + address
	}
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host = "localhost"
	}
	return scheme + net.JoinHostPort(host, port)
}

// isExternal reports whether other machines may be able to reach address.
func isExternal(address string) bool {
	host, _, err := net.SplitHostPort(address)
	return err == nil && !isLoopback(host)
}

func isLoopback(host string) bool {
	if strings.EqualFold(host, "localhost") {
		return true
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback()
}

// configErrors collects validation errors.
type configErrors struct{ errs []error }

func (problems *configErrors) add(field, value, allowed string) {
	problems.errs = append(problems.errs, fmt.Errorf("%s is %q (allowed: %s)", field, value, allowed))
}

// addSection adds each error in err, prefixed with the section name.
func (problems *configErrors) addSection(section string, err error) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, e := range joined.Unwrap() {
			problems.addSection(section, e)
		}
	} else if err != nil {
		problems.errs = append(problems.errs, fmt.Errorf("%s.%w", section, err))
	}
}
