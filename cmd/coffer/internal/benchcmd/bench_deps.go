package benchcmd

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/shard"
)

// benchDeps returns the engine and node constructors for a benchmark. addsLatency is true if any run simulates
// network latency (--distance). The returned function shuts down the private server, if one was started.
func benchDeps(c *cli.Context, l *benchLoad, addsLatency bool) (deps bench.Deps, stop func() error, err error) {
	tlsConfig, err := l.CAFlag.TLSConfig(c, l.Server)
	if err != nil {
		return deps, nil, err
	}
	executable, err := os.Executable()
	if err != nil {
		return deps, nil, err
	}
	stores, err := openStores(c, l, addsLatency)
	if err != nil {
		return deps, nil, err
	}
	log := zerolog.New(c.Err).Level(zerolog.WarnLevel).With().Timestamp().Logger()
	deps = bench.Deps{
		Store:      func(dir string) string { return stores.location(dir).String() },
		Executable: executable,
		OpenEngine: func(ctx context.Context, dir string) (kv.Store, error) { return stores.location(dir).Open(ctx, false) },
		ReadEngine: func(ctx context.Context, dir string) (kv.Store, error) { return stores.location(dir).Open(ctx, true) },
		StartNode: func(ctx context.Context, dir string) (string, func() error, error) {
			return benchNode(ctx, l, stores.location(dir), c.Version, log)
		},
		ServeAPI: func(ctx context.Context, h http.Handler) (string, func() error, error) {
			return node.Bare(ctx, benchNodeConfig("embedded:none"), h, log)
		},
		Expire: func(ctx context.Context, st *store.Store, exec *shard.Executor) error {
			scanner, err := scan.New(scan.DefaultConfig(), st, exec, log)
			if err != nil {
				return err
			}
			return scanner.Run(ctx)
		},
		Token: c.AccessToken, TLS: tlsConfig,
		Version: c.Version, Progress: benchProgress(c),
		Shared: stores.shared, Cluster: stores.cluster,
		Note: func(line string) {
			clearProgress(c)
			c.Notef("%s\n", line)
		},
	}

	return deps, stores.stop, nil
}

// benchNodeConfig returns the default configuration with a free loopback port. The node ID is unique because the
// sides of a comparison may share a store.
func benchNodeConfig(location string) node.Config {
	cfg := node.DefaultConfig()
	cfg.Listen, cfg.Store, cfg.NodeID = "127.0.0.1:0", location, "bench-"+rand.Text()
	cfg.Shutdown.Delay = 0
	return cfg
}

// benchNode starts a node and waits until it is ready.
func benchNode(ctx context.Context, l *benchLoad, loc storage.Location, version string, log zerolog.Logger) (url string, stop func() error, err error) {
	cfg := benchNodeConfig(loc.String())
	cfg.Relay.PrivateWebhooks = l.Webhook
	cfg.Backup.External = true // a benchmark's store needs no backup
	if l.Scanners {
		cfg.Reconcile.Grace, cfg.Reconcile.Interval = reconcileAfter, reconcileAfter
	}

	ready := make(chan string, 1)
	n, err := node.New(cfg, node.Deps{
		OpenStore: func(ctx context.Context) (kv.Store, error) { return loc.Open(ctx, false) },
		StoreKind: loc.Kind, Prefix: loc.KeyPrefix(), Version: version, Collector: storage.Collector, Log: log,
		OnReady: func(url string) { ready <- url },
	})
	if err != nil {
		return "", nil, err
	}
	// The node ignores cancellation of ctx so that in-flight responses complete. Only the returned function
	// shuts it down.
	nctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan error, 1)
	go func() { done <- n.Run(nctx) }()
	stop = func() error {
		cancel()
		return <-done
	}
	select {
	case url := <-ready:
		return url, stop, nil
	case err := <-done:
		cancel()
		return "", nil, fmt.Errorf("start node: %w", err)
	case <-time.After(time.Minute):
		return "", nil, fmt.Errorf("start node: not ready after one minute: %w", stop())
	}
}
