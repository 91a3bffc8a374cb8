package benchcmd

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/storage"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/node"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/shard"
)

// benchDeps returns the engine and node constructors for a benchmark. --store is either "embedded", which gives each
// target its own directory, or a FoundationDB cluster.
func benchDeps(c *cli.Context, l *benchLoad) (bench.Deps, error) {
	where := l.Store
	tlsConfig, err := l.CAFlag.TLSConfig(c, l.Server)
	if err != nil {
		return bench.Deps{}, err
	}
	locationFor := func(dir string) storage.Location { return storage.Location{Kind: "embedded", Path: dir} }
	shared := ""
	if where != "embedded" {
		loc, err := cli.ParseStore(where)
		if err != nil {
			return bench.Deps{}, err
		}
		if loc.Kind != "fdb" {
			return bench.Deps{}, cli.Usagef("--store is %.80q (allowed: embedded, or fdb:FILE; --dir sets the directory of embedded stores)", where)
		}
		locationFor, shared = func(string) storage.Location { return loc }, "FoundationDB"
	}
	log := zerolog.New(c.Err).Level(zerolog.WarnLevel).With().Timestamp().Logger()
	return bench.Deps{
		Shared:     shared,
		OpenEngine: func(ctx context.Context, dir string) (kv.Store, error) { return locationFor(dir).Open(ctx, false) },
		StartNode: func(ctx context.Context, dir string) (string, func() error, error) {
			return benchNode(ctx, locationFor(dir), c.Version, log)
		},
		ServeAPI: func(ctx context.Context, h http.Handler) (string, func() error, error) {
			return node.Bare(ctx, benchNodeConfig("embedded:none"), h, log)
		},
		Expire: func(ctx context.Context, st *store.Store, exec *shard.Executor) error {
			x, err := scan.New(scan.DefaultConfig(), st, exec, log)
			if err != nil {
				return err
			}
			return x.Run(ctx)
		},
		Token: c.AccessToken, TLS: tlsConfig,
		Version: c.Version, Progress: benchProgress(c),
	}, nil
}

// benchNodeConfig returns the default configuration with a free loopback port. The node ID is unique because the
// sides of a comparison may share a store.
func benchNodeConfig(where string) node.Config {
	cfg := node.DefaultConfig()
	cfg.Listen, cfg.Store, cfg.NodeID = "127.0.0.1:0", where, "bench-"+rand.Text()
	cfg.Shutdown.Delay = 0
	return cfg
}

// benchNode starts a node and waits until it is ready.
func benchNode(ctx context.Context, loc storage.Location, version string, log zerolog.Logger) (url string, stop func() error, err error) {
	ready := make(chan string, 1)
	n, err := node.New(benchNodeConfig(loc.String()), node.Deps{
		OpenStore: func(ctx context.Context) (kv.Store, error) { return loc.Open(ctx, false) },
		StoreKind: loc.Kind, Prefix: loc.KeyPrefix(), Version: version, Collector: storage.Collector, Log: log,
		OnReady: func(url string) { ready <- url },
	})
	if err != nil {
		return "", nil, err
	}
	// The node ignores cancellation of ctx so that in-flight responses complete. Only stop shuts it down.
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
