package storecmd

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
)

// Store is the command "coffer store".
type Store struct {
	Check       storeCheck       `cmd:"" help:"Check that a store is usable, and diagnose it if not."`
	Snapshot    storeSnapshot    `cmd:"" help:"Take a snapshot of a store, even while it is in use."`
	Snapshots   storeSnapshots   `cmd:"" help:"List the snapshots in a directory and check that they are complete."`
	Restore     storeRestore     `cmd:"" help:"Restore a store from a snapshot."`
	Migrate     storeMigrate     `cmd:"" help:"Migrate the store of an older release, so that this one can serve it."`
	Copy        storeCopy        `cmd:"" help:"Move a stopped ledger to another store, on any engine."`
	Switchover  storeSwitchover  `cmd:"" help:"Announce a planned switchover of PostgreSQL to an asynchronous standby."`
	Incarnation storeIncarnation `cmd:"" help:"Show or raise a store's incarnation, for example after a restore."`
	Recount     storeRecount     `cmd:"" help:"Recount a store's tasks and facts, and repair its counters."`
	Reindex     storeReindex     `cmd:"" help:"Rebuild the sums of reports and the indexes of budgets."`
	Compact     storeCompact     `cmd:"" help:"Remove overwritten and deleted rows from an embedded store's files."`
}

// StoreFlags holds the flags of commands that open a store directly.
type StoreFlags struct {
	Store   string        `help:"The store: embedded:DIR, DIR, postgres://USER@HOST/DATABASE, fdb:FILE or fdb:FILE?prefix=NAME (default: ${default}, as for serve)." default:"embedded:coffer-data" placeholder:"STORE" empty:"specify a store, or omit the flag to use the default"`
	Timeout time.Duration `help:"Timeout for store operations (default: ${default})." default:"10s" range:"more than 0s"`
}

type storeCheck struct {
	StoreFlags `embed:""`
}

func (storeCheck) Help() string {
	return `Opens the store, reads its metadata, and writes and reads a probe row that does not affect
the ledger. A missing store is not created. An embedded store must not be open in a server;
a cluster may be in use. On success the last line is "store: ok". Otherwise the exit code is
1, and the error suggests a fix and starts with one of these codes:

  NOT_BUILT         this coffer was built without -tags fdb
  CLUSTER_FILE      the cluster file is missing, unreadable or malformed
  API_VERSION       the client library is older than version 7.3
  PROTOCOL_VERSION  no installed client library supports the cluster's version
  UNREACHABLE       PostgreSQL, or at least half of the coordinators, do not respond
  TLS               a certificate for the cluster is missing or not accepted
  UNAVAILABLE       the database is not configured, overloaded, or in recovery
  NO_STANDBY        PostgreSQL's synchronous standby does not confirm commits
  RESTORING         a dump is only partly restored into PostgreSQL
  DATABASE_LOCKED   a restore or a switch-over has locked the database
  IN_USE            another process has the embedded store open
  NOT_A_STORE       the directory is not a store, or the database cannot hold one
  NO_LEDGER         there is no ledger under the prefix
  FORMAT            a newer version of coffer wrote it
  UNMIGRATED        an older version wrote it; run "coffer store migrate"
  SEALED            "coffer store copy" has moved the ledger away, or is unfinished
  DAMAGED           a file is damaged, truncated or missing
  DISK_FULL         the disk is full
  DISK              a file cannot be read from the disk
  READ_ONLY         the directory cannot be written, or the server is a standby
  PERMISSION        this user may not read a file, log in, or use the schema or a function
  TIMEOUT           no response within --timeout

Other errors have no code, and are reported as OTHER with --json.

For an embedded store, the command first reads every table file and verifies all checksums;
--timeout does not apply to this step. The logs are read as on every start. They must
contain everything that was synced when the store was closed, or up to a second before its
server was killed. After a power loss, that is whatever the operating system had written,
usually up to half a minute earlier. A cluster checks its own files. To check the ledger's
invariants, run "coffer audit --store".

A binary built with -tags fdb cannot start without the client library. It exits with code
127 and "error while loading shared libraries: libfdb_c.so". Install the FoundationDB client
package to fix this.

A managed PostgreSQL service may deny functions. Without pg_current_wal_lsn, pg_walfile_name
or pg_control_system, the check warns: a failover can look like a restart, so only a running
node notices lost commits. Aurora may deny them unless wal_level is logical. Without
pg_stat_activity or pg_stat_replication, a stopped standby may appear only as timeouts. No
node starts without pg_postmaster_start_time, pg_relation_filenode, set_config,
pg_advisory_xact_lock and PL/pgSQL. Aurora and Cloud SQL replicate their storage. With their
high availability enabled, the warning about a missing synchronous standby does not apply.

Examples:
  coffer store check --store /var/lib/coffer/store
  coffer store check --store fdb:/etc/foundationdb/fdb.cluster --timeout 5s --json`
}

// storeReport is the result of "store check".
type storeReport struct {
	Store   string `json:"store"`
	OK      bool   `json:"ok"`
	Engine  string `json:"engine"`
	Version string `json:"version,omitempty"`
	*cluster.Info
	Encryption string `json:"encryption,omitempty"`
	// VerifiedBytes is the size of the files whose checksums were verified. It is set only for embedded stores.
	VerifiedBytes *int64   `json:"verified_bytes,omitempty"`
	WriteMS       float64  `json:"write_ms,omitempty"`
	ReadMS        float64  `json:"read_ms,omitempty"`
	Warnings      []string `json:"warnings,omitempty"`
	Problem       string   `json:"problem,omitempty"`
	Error         string   `json:"error,omitempty"`
}

func (s *storeCheck) Run(c *cli.Context) error {
	loc, err := s.location()
	if err != nil {
		return err
	}
	rep := &storeReport{Store: loc.String(), Engine: loc.Kind}
	// Verify first: opening a damaged store for writing would start compactions.
	if err = s.verify(c, loc, rep); err == nil {
		err = s.WithTimeout(c, func(c *cli.Context, step func(string)) error { return inspect(c, loc, rep, step) })
	}
	if err = loc.Explain(err); err != nil {
		if !c.JSON {
			return err
		}
		rep.Problem, rep.Error = storage.Problem(err), err.Error()
		c.PrintError(err)
		return errors.Join(c.PrintJSON(rep), cli.ErrFailed)
	}
	rep.OK = true
	return c.Show(rep, func() {
		c.Printf(" store        %s\n engine       %s\n format       %d\n incarnation  %d\n", rep.Store, rep.Version, rep.Format, rep.Incarnation)
		if rep.Quiet {
			c.Printf(" quiet        it is a copy in standby, and sends nothing until \"coffer cluster live\"\n")
		}
		if rep.Encryption != "" {
			c.Printf("  encryption   %s\n", rep.Encryption)
		}
		if rep.VerifiedBytes != nil {
			c.Printf(" checksums    valid for all %d bytes of tables\n", *rep.VerifiedBytes)
		}
		for _, warning := range rep.Warnings {
			c.Printf(" warning      %s\n", warning)
		}
		c.Printf(" write        %.2f ms\n read         %.2f ms\nstore: ok\n", rep.WriteMS, rep.ReadMS)
	})
}

// verify reads the files of an embedded store and compares their checksums.
func (s *storeCheck) verify(c *cli.Context, loc storage.Location, rep *storeReport) error {
	if loc.Kind != "embedded" {
		return nil
	}
	var engine kv.Store
	err := s.WithTimeout(c, func(c *cli.Context, _ func(string)) (err error) {
		_, engine, err = loc.OpenLedger(c.Ctx, true)
		return err
	})
	if err != nil {
		return err
	}
	v, ok := engine.(ChecksumVerifier)
	if !ok {
		return engine.Close()
	}
	var verified int64
	progress, clearProgress := checksumProgress(c)
	defer clearProgress()
	err = v.Verify(c.Ctx, func(done, total int64) {
		verified = done
		progress(done, total)
	})
	rep.VerifiedBytes = &verified
	return errors.Join(err, engine.Close())
}

func (s *StoreFlags) location() (storage.Location, error) { return cli.ParseStore(s.Store) }

// HangGrace is how long WithTimeout keeps waiting for its function after the timeout has passed.
const HangGrace = time.Second

// WithTimeout calls fn with a context that --timeout limits. If fn ignores the cancellation, for example on a hung file
// system, WithTimeout returns after HangGrace while fn is still running. The error then names the last step that fn
// reported through its callback.
func (s *StoreFlags) WithTimeout(c *cli.Context, fn func(c *cli.Context, step func(string)) error) error {
	ctx, cancel := context.WithTimeout(c.Ctx, s.Timeout)
	defer cancel()
	inner := *c
	inner.Ctx = ctx
	var lastStep atomic.Value
	lastStep.Store("open")
	done := make(chan error, 1)
	go func() { done <- fn(&inner, func(step string) { lastStep.Store(step) }) }()
	watchdog := time.NewTimer(s.Timeout + HangGrace)
	defer watchdog.Stop()
	select {
	case err := <-done:
		return err
	case <-watchdog.C:
		return fmt.Errorf("store %s did not respond within %s: stuck at step: %s: %w", redact.Store(s.Store), s.Timeout, lastStep.Load(), context.DeadlineExceeded)
	}
}

// inspect opens the ledger, reads its metadata and times a probe write and read.
func inspect(c *cli.Context, l storage.Location, rep *storeReport, step func(string)) (err error) {
	st, engine, err := l.OpenLedger(c.Ctx, false)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	rep.Version = engineVersion(l.Kind, engine)
	if e, ok := engine.(RiskReporter); ok {
		rep.Warnings = e.Warnings()
	}
	step("read the store's metadata")
	info, err := st.Cluster.Info(c.Ctx)
	if err != nil {
		return err
	}
	rep.Info = &info
	encryption, err := st.Encryption(c.Ctx)
	if err != nil {
		return err
	}
	rep.Encryption = describeEncryption(encryption)
	step("write and read a row")
	write, read, err := st.Cluster.Probe(c.Ctx)
	if err != nil {
		return err
	}
	rep.WriteMS, rep.ReadMS = millis(write), millis(read)
	return nil
}

func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// engineVersion returns the name and version of the storage engine.
func engineVersion(kind string, engine kv.Store) string {
	if v, ok := engine.(VersionReporter); ok {
		return v.Version()
	}
	const module = "github.com/cockroachdb/pebble/v2"
	if info, ok := debug.ReadBuildInfo(); ok && kind == "embedded" {
		for _, d := range info.Deps {
			if d.Path == module {
				return "embedded, Pebble " + d.Version
			}
		}
	}
	return kind
}

type storeIncarnation struct {
	StoreFlags `embed:""`
	Set        uint64 `help:"Raise the incarnation to N. Setting the current value changes nothing, so retries are safe; a lower value is rejected." placeholder:"N" range:"1 to 4294967296" xor:"to"`
	Next       bool   `help:"Raise the incarnation above every previous value, based on the clock." xor:"to"`
}

func (storeIncarnation) Help() string {
	return `A store that was restored or rolled back gets a new incarnation, and is in standby until you
promote it: see "coffer cluster live --help". Nodes do this by themselves when they notice a
copy, a restore or a rollback.

Run this command with --next, before you start the nodes, if nothing is left by which they
could notice: an embedded store's disk went back without backup.files or together with it, or
a database went back together with the cluster.data_dir of all nodes.

Events are ordered by incarnation first, and then by the engine's commit stamps, which can go
backwards in a restored store. So the new incarnation must be above every value that the
ledger has ever had, including after the backup. --next picks such a value. The audit's
outbox_order check detects events that are out of order.

Examples:
  coffer store incarnation --store fdb:/etc/foundationdb/fdb.cluster
  coffer store incarnation --store fdb:/etc/foundationdb/fdb.cluster --next`
}

// Run shows or raises the incarnation.
func (s *storeIncarnation) Run(c *cli.Context) error {
	loc, err := s.location()
	if err != nil {
		return err
	}
	var prev, current uint64
	err = s.WithTimeout(c, func(c *cli.Context, step func(string)) (err error) {
		st, engine, err := loc.OpenLedger(c.Ctx, s.Set == 0 && !s.Next)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, engine.Close()) }()
		if s.Next {
			step("set the incarnation")
			prev, current, err = st.Cluster.NextIncarnation(c.Ctx)
			return err
		}
		step("read the incarnation")
		info, err := st.Cluster.Info(c.Ctx)
		if prev, current = info.Incarnation, info.Incarnation; err != nil || s.Set == 0 {
			return err
		}
		step("set the incarnation")
		prev, err = st.Cluster.SetIncarnation(c.Ctx, s.Set)
		current = s.Set
		return err
	})
	switch {
	case kv.OutcomeOf(err) == kv.Unknown:
		return fmt.Errorf("%w; the incarnation may have been set: run the same command again", err)
	case err != nil:
		return loc.Explain(err)
	}
	return c.Show(map[string]any{"store": loc.String(), "incarnation": current, "was": prev}, func() {
		if current == prev {
			c.Printf("incarnation is %d\n", current)
			return
		}
		c.Printf("incarnation raised from %d to %d\n", prev, current)
	})
}
