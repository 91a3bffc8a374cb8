package benchcmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/jackc/pgx/v5"

	"github.com/coffer-ledger/coffer/bench"
	"github.com/coffer-ledger/coffer/bench/fdbserver"
	"github.com/coffer-ledger/coffer/bench/pgserver"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
)

// These values of --store start a server for the run.
const (
	privateCluster  = "fdb"
	privatePostgres = "postgres"
)

// stores says where the targets of a run keep their data.
type stores struct {
	// location returns the store of the target with the given temporary directory.
	location func(dir string) storage.Location
	shared   string // see bench.Deps
	cluster  bench.Cluster
	stop     func() error
}

// openStores returns the stores that the flags select, and starts their server if it is private.
func openStores(c *cli.Context, l *benchLoad, addsLatency bool) (*stores, error) {
	s := &stores{stop: func() error { return nil }}

	switch {
	case addsLatency || l.Store == privateCluster:
		return startCluster(c, l, addsLatency)
	case l.Store == privatePostgres:
		return startPostgres(c, l.Dir)
	case l.Store == "embedded":
		s.location = func(dir string) storage.Location { return storage.Location{Kind: "embedded", Path: dir} }
		return s, nil
	}

	loc, err := cli.ParseStore(l.Store)
	if err != nil {
		return nil, err
	}
	if loc.Kind == "embedded" {
		return nil, cli.Usagef("--store is %.80q (allowed: embedded, postgres, a PostgreSQL URL, fdb or fdb:FILE; --dir sets the directory of temporary stores)", l.Store)
	}

	s.location = func(string) storage.Location { return loc }
	s.shared = map[string]string{"fdb": "FoundationDB", "postgres": "PostgreSQL"}[loc.Kind]

	return s, nil
}

func startCluster(c *cli.Context, l *benchLoad, addsLatency bool) (*stores, error) {
	// Fail before starting a server if this binary was built without FoundationDB.
	_, err := storage.Location{Kind: "fdb"}.Open(c.Ctx, true)
	if storage.Problem(err) == "NOT_BUILT" {
		return nil, errors.Unwrap(err)
	}

	start, name := fdbserver.StartDirect, "FoundationDB (one private process)"
	switch {
	case addsLatency:
		start, name = fdbserver.Start, "FoundationDB (one private process behind a proxy)"
	case l.Copies == 2:
		start, name = fdbserver.StartDouble, "FoundationDB (three private processes with two copies)"
	}

	server, err := start(c.Ctx, l.Dir)
	if err != nil {
		return nil, err
	}

	return &stores{
		location: func(string) storage.Location { return storage.Location{Kind: "fdb", Path: server.ClusterFile()} },
		shared:   name, cluster: server, stop: server.Stop,
	}, nil
}

func startPostgres(c *cli.Context, parent string) (*stores, error) {
	if err := os.MkdirAll(cmp.Or(parent, os.TempDir()), 0o755); err != nil {
		return nil, fmt.Errorf("create directory for PostgreSQL: %w", err)
	}
	dataDir, err := os.MkdirTemp(parent, "coffer-bench-postgres-")
	if err != nil {
		return nil, fmt.Errorf("create directory for PostgreSQL: %w", err)
	}

	dsn, stopServer, err := pgserver.Start(c.Ctx, dataDir)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dataDir))
	}
	stop := func() error { return errors.Join(stopServer(), os.RemoveAll(dataDir)) }

	server, err := pgx.ParseConfig(dsn)
	if err != nil {
		return nil, errors.Join(err, stop())
	}

	// Each target gets a ledger of its own, named after its directory.
	location := func(dir string) storage.Location {
		const url = "postgres://%s@%s:%d/%s?sslmode=disable&prefix=%s"
		loc, _ := cli.ParseStore(fmt.Sprintf(url, server.User, server.Host, server.Port, server.Database, filepath.Base(dir))) // well formed
		return loc
	}

	return &stores{location: location, shared: "PostgreSQL (a private server without a standby)", stop: stop}, nil
}
