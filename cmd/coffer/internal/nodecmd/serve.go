package nodecmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/heap"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/faults"
)

// Serve is the command "coffer serve".
type Serve struct {
	Config      string `help:"YAML configuration file (env COFFER_CONFIG)." placeholder:"FILE"`
	Store       string `help:"Store location: embedded:DIR, DIR, postgres://USER@HOST/DATABASE, or fdb:FILE (default: embedded:coffer-data)." placeholder:"STORE"`
	Listen      string `help:"Address to serve on (default: 127.0.0.1:7420)." placeholder:"HOST:PORT"`
	NodeID      string `help:"Node ID, unique within the cluster and recorded in every block that the node writes (default: the host name)." name:"node-id" placeholder:"ID"`
	TLSCert     string `help:"Certificate file." name:"tls-cert" placeholder:"FILE"`
	TLSKey      string `help:"Key file of the certificate." name:"tls-key" placeholder:"FILE"`
	Tokens      string `help:"Access token file. Without it, authentication is disabled, and the node serves only its own machine." placeholder:"FILE"`
	Insecure    bool   `help:"Allow a non-loopback address without TLS or without tokens, and callers behind a proxy without tokens."`
	LogLevel    string `help:"debug, info, warn or error (default: info)." placeholder:"LEVEL"`
	LogFormat   string `help:"auto, json or console (default: auto)." placeholder:"FORMAT"`
	PrintConfig bool   `help:"Print a configuration file that documents every setting, its default and its environment variable, then exit."`
	Pprof       bool   `help:"Serve /debug/pprof/ (loopback only)."`
}

// Help returns the extended help text.
func (Serve) Help() string {
	return `Settings are read from the configuration file, then from COFFER_… variables (expiry.interval
is COFFER_EXPIRY_INTERVAL), then from flags; later sources win. On SIGINT or SIGTERM the
node finishes every accepted command and exits. A second signal stops it immediately.

--print-config prints the effective settings as a complete, commented configuration file,
without starting the node.

Examples:
  coffer serve --store embedded:/var/lib/coffer/store
  coffer serve --print-config >coffer.yaml
  coffer serve --config coffer.yaml --listen 0.0.0.0:7420 --tls-cert c.pem --tls-key k.pem --tokens tokens.yaml`
}

// Run executes "coffer serve".
func (s *Serve) Run(c *cli.Context) error {
	cfg, unknown, err := s.LoadConfig(c)
	if err != nil {
		return cli.Usage(err)
	}
	log, err := newLogger(c.Err, cfg.Log)
	if err != nil {
		return cli.Usage(err)
	}
	for _, name := range cfg.AmbiguousSettings() {
		log.Warn().Str("setting", name).Msg("the point in this number is read as a decimal point; write it without a thousands separator")
	}
	if s.PrintConfig {
		_, err := c.Out.Write(cfg.YAML())
		return err
	}
	for _, name := range unknown {
		log.Warn().Str("variable", name).Msg("environment variable matches no setting")
	}
	return serve(c, cfg, log, node.Deps{UsesDataDir: true})
}

// LoadConfig applies the file, the environment and the flags to the defaults, in that order. unknown lists the COFFER_
// variables that match no setting.
func (s *Serve) LoadConfig(c *cli.Context) (cfg node.Config, unknown []string, err error) {
	cfg = node.DefaultConfig()
	if s.Config != "" {
		if err := cfg.LoadFile(s.Config); err != nil {
			return cfg, nil, err
		}
	}
	if unknown, err = cfg.LoadEnv(c.Env); err != nil {
		return cfg, unknown, err
	}
	for _, f := range []struct {
		to   *string
		flag string
	}{
		{&cfg.Store, s.Store},
		{&cfg.Listen, s.Listen},
		{&cfg.NodeID, s.NodeID},
		{&cfg.TLS.CertFile, s.TLSCert},
		{&cfg.TLS.KeyFile, s.TLSKey},
		{&cfg.Tokens, s.Tokens},
		{&cfg.Log.Level, s.LogLevel},
		{&cfg.Log.Format, s.LogFormat},
	} {
		if f.flag != "" {
			*f.to = f.flag
		}
	}
	cfg.Insecure = cfg.Insecure || s.Insecure
	cfg.Debug.Pprof = cfg.Debug.Pprof || s.Pprof
	if err := cfg.Validate(); err != nil {
		return cfg, unknown, fmt.Errorf("invalid configuration:\n%w", err)
	}
	return cfg, unknown, nil
}

// serve fills in the common dependencies and runs a node until c.Ctx is done.
func serve(c *cli.Context, cfg node.Config, log zerolog.Logger, deps node.Deps) error {
	loc, err := cli.ParseStore(cfg.Store)
	if err != nil {
		return err
	}
	if cfg.Cluster.On() && loc.Kind == "embedded" {
		return cli.Usagef("cluster.peers is set and the store is %s (allowed: a store that all nodes share, fdb:FILE or postgres://USER@HOST/DATABASE)", loc)
	}
	heap.LimitMemory(log)
	stoppedWaiting := false
	opener := func(mustExist bool) func(context.Context) (kv.Store, error) {
		return func(ctx context.Context) (kv.Store, error) {
			engine, err := loc.Await(ctx, mustExist, func(err error) { log.Warn().Err(err).Msg("waiting for the store") })
			stoppedWaiting = errors.Is(err, context.Canceled)
			return engine, err
		}
	}
	deps.OpenStore, deps.OpenExistingStore = opener(false), opener(true)
	deps.StoreKind, deps.Prefix, deps.Collector = loc.Kind, loc.KeyPrefix(), storage.Collector
	deps.OpenArchive = func(_ context.Context, location string) (archive.Files, error) { return c.ArchiveFiles(location) }
	deps.Version, deps.Log = c.Version, log
	if cfg.Backup.Files != "" {
		backups, err := c.SnapshotFiles(cfg.Backup.Files)
		if err != nil {
			return cli.Usage(fmt.Errorf("backup.files: %w", err))
		}
		if loc.Kind == "embedded" {
			if err := refuseLostStore(c.Ctx, loc.Path, cfg.Backup.Files, backups); err != nil {
				return err
			}
		}
		deps.Backups = backups
	}
	n, err := node.New(cfg, deps)
	if err != nil {
		return cli.Usage(err)
	}
	err = n.Run(c.Ctx)
	if errors.Is(err, node.ErrShutdownTimeout) {
		return cli.ErrFailed // the node has logged it, and printing would block if the log is what hangs
	}
	if stoppedWaiting {
		return nil
	}
	if errors.Is(err, kv.ErrDamaged) || errors.Is(err, schema.ErrSealed) {
		return loc.Explain(err)
	}
	return err
}

// init enables sub-second log timestamps. The format is a process-wide setting in zerolog.
func init() { zerolog.TimeFieldFormat = time.RFC3339Nano }

// newLogger returns a logger that writes JSON or, by default on a terminal, human-readable lines.
func newLogger(w io.Writer, cfg node.Log) (zerolog.Logger, error) {
	level, err := zerolog.ParseLevel(cfg.Level)
	if err != nil {
		return zerolog.Nop(), fmt.Errorf("log.level: %w", err)
	}
	if cfg.Format == "console" || (cfg.Format == "auto" && terminal.IsTerminal(w)) {
		w = zerolog.ConsoleWriter{Out: w, TimeFormat: "15:04:05.000", NoColor: !terminal.IsTerminal(w)}
	} else {
		w = zerolog.SyncWriter(w)
	}
	return zerolog.New(maskingWriter{w}).Level(level).With().Timestamp().Logger(), nil
}

// maskingWriter masks the codes that reach a log entry because they were sent as an ID.
type maskingWriter struct{ next io.Writer }

func (w maskingWriter) Write(entry []byte) (int, error) {
	if _, err := io.WriteString(w.next, coupon.MaskLikely(string(entry))); err != nil {
		return 0, err
	}
	return len(entry), nil
}

// Dev is the command "coffer dev".
type Dev struct {
	Dir    string  `help:"Directory of the store (default: ${default})." default:"coffer-dev-data" placeholder:"DIR"`
	Store  string  `help:"Store to use instead of --dir: embedded:DIR, DIR, postgres://USER@HOST/DATABASE, or fdb:FILE." placeholder:"STORE" xor:"place" empty:"specify a store, or omit the flag to use --dir"`
	Temp   bool    `xor:"place" help:"Use a temporary store that is removed on exit."`
	Listen string  `help:"Loopback address to serve on (default: ${default})." default:"127.0.0.1:7420" placeholder:"HOST:PORT"`
	Tokens string  `help:"Access token file, for trying roles and API keys." placeholder:"FILE"`
	Debug  bool    `help:"Log every call."`
	Faults *uint64 `help:"Inject faults (lost, delayed and rejected calls) to test client retries. The seed determines the faults." placeholder:"SEED" range:"0 or more"`
}

// Help returns the extended help text.
func (Dev) Help() string {
	return `The server reads no configuration file and no COFFER_… variables. To change a setting, use
coffer serve.

With --faults the server injects network and server failures, so that you can test your
client's retries before going live. One call in four is lost before it takes effect, loses
its response afterwards, is delayed by up to 3 seconds, or is rejected as OVERLOADED. Event
streams break, and events are duplicated.

A request gets at most 3 faults, so a client that retries the same request always gets
through. Faults depend only on SEED and the requests: with a fresh server and store, the
same client sees the same faults.

Each fault is logged. GET /faults lists the last 1000 with their requests, and a summary is
printed on exit. Inspection and administration are exempt: order explain, ledger, audit,
cluster, sinks, /docs, /metrics and /healthz. The other coffer commands retry automatically.

Examples:
  coffer dev
  coffer dev --temp --listen 127.0.0.1:7500
  coffer dev --temp --faults 7
  coffer dev --store fdb:/etc/foundationdb/fdb.cluster`
}

// Check rejects --dir together with --temp or --store.
func (d *Dev) Check(given map[string]bool) error {
	if given["dir"] && (d.Temp || d.Store != "") {
		return cli.UnusedFlagError("dir", "without --temp and --store")
	}
	return nil
}

// Run starts a node with development settings. Writes are as durable as with "coffer serve".
func (d *Dev) Run(c *cli.Context) (err error) {
	dir := d.Dir
	if d.Temp {
		if dir, err = os.MkdirTemp("", "coffer-dev-"); err != nil {
			return fmt.Errorf("create temporary store: %w", err)
		}
		defer os.RemoveAll(dir) //nolint:errcheck // a temporary directory
	}
	cfg := node.DefaultConfig()
	cfg.Listen, cfg.Store, cfg.NodeID = d.Listen, "embedded:"+dir, "dev"
	if d.Store != "" { // other dev nodes may share this store, so the node needs a unique ID
		cfg.Store, cfg.NodeID = d.Store, "dev-"+rand.Text()
	}
	cfg.Log = node.Log{Level: "info", Format: "console"}
	cfg.Tokens = d.Tokens
	cfg.Expiry.Interval = 500 * time.Millisecond
	cfg.Relay.PrivateWebhooks = true // allow webhooks to local addresses
	cfg.Backup.External = true       // a development store needs no backup
	cfg.Shutdown.Timeout = 10 * time.Second
	if d.Debug {
		cfg.Log.Level = "debug"
	}
	if err := cfg.Validate(); err != nil {
		// If the configuration is valid with Insecure set, its only fault is a non-loopback address.
		insecure := cfg
		if insecure.Insecure = true; insecure.Validate() == nil {
			return cli.Usagef("--listen is %q (allowed: a loopback address, because dev is local only; use coffer serve for other addresses)", cfg.Listen)
		}
		return cli.Usage(err)
	}
	log, err := newLogger(c.Err, cfg.Log)
	if err != nil {
		return err
	}
	deps := node.Deps{OnReady: func(url string) { printWelcome(c, url, redact.Store(cfg.Store), d.Faults) }}
	deps.TestClock = true
	if d.Faults == nil {
		return serve(c, cfg, log, deps)
	}
	deps.Faults = faults.New(*d.Faults, log)
	if err := serve(c, cfg, log, deps); err != nil {
		return err
	}
	return printFaults(c, *d.Faults, deps.Faults.Counts())
}

// printFaults prints the number of injected faults by call and kind.
func printFaults(c *cli.Context, seed uint64, counts []faults.Count) error {
	return c.Show(map[string]any{"seed": seed, "faults": counts}, func() {
		if len(counts) == 0 {
			c.Printf("no faults were injected\n")
			return
		}
		t := c.Table([]string{"call", "fault", "times"}, "times")
		for _, n := range counts {
			t.Row(n.Call, n.Kind, n.Times)
		}
		t.Print()
	})
}

// printWelcome prints the node's URL and some commands to try.
func printWelcome(c *cli.Context, url, location string, seed *uint64) {
	serverFlag := ""
	if url != "http://"+node.DefaultListen {
		serverFlag = " --server " + url
	}
	if dir, ok := strings.CutPrefix(location, "embedded:"); ok {
		if abs, err := filepath.Abs(dir); err == nil {
			location = abs
		}
	}
	c.Notef("%s", strings.NewReplacer("$URL", url, "$AT", serverFlag, "$DIR", location).Replace(`
coffer is listening at $URL, its store is $DIR (press Ctrl-C to stop)
open $URL in a browser for the console, and $URL/docs for the API

try, in another terminal:
  coffer campaign create SPRING --currency BRL --funds 50000.00 --code SPRING10 --percent 10$AT
  coffer order cart o-1 --currency BRL --item shoes=100.00 --customer c-17 --code SPRING10$AT
  curl -s -H 'Content-Type: application/json' $URL/coffer.v1.ReservationService/CommitOrder \
    -d '{"order_id":"o-1","revision":1,"payment_id":"pay-1","amount_minor":9000,"paid":true}'
  coffer order get o-1$AT
  coffer order explain o-1$AT
  coffer audit$AT

`))
	if seed != nil {
		c.Notef("injecting a fault into one call in four, with seed %d; %s/faults lists them\n\n", *seed, url)
	}
}
