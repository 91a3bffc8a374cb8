package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/procs"
	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/fdbkv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Location identifies a store by its engine, its directory or cluster file, and the ledger's key prefix.
type Location struct {
	Kind   string // "embedded", "postgres" or "fdb"
	Path   string // directory, URL without its password, or cluster file
	Prefix string // empty selects the default prefix
	// Datacenter is the optional id of this process's datacenter. It applies only to FoundationDB.
	Datacenter string
	// Threads is the number of FoundationDB client threads; 0 selects the default.
	Threads int
	// KeyFile, if set, lets OpenLedger read encrypted rows.
	KeyFile string

	url         string // for PostgreSQL's driver, with the password
	connections int
}

const locationSyntax = "embedded:DIR, DIR, postgres://USER@HOST/DATABASE, fdb:FILE or fdb:FILE?prefix=NAME"

// namePattern matches a valid key prefix or datacenter name. In a key, the prefix is followed by a byte that sorts
// below all of these characters, so the key ranges of two ledgers never overlap, even if one prefix begins with the
// other.
var namePattern = regexp.MustCompile(`^[A-Za-z0-9._/-]{1,64}$`)

// Parse parses embedded:DIR, a PostgreSQL URL, fdb:FILE, or a bare DIR for an embedded store.
func Parse(s string) (Location, error) {
	kind, path, found := strings.Cut(s, ":")
	switch {
	case s == "":
		return Location{}, fmt.Errorf("store is empty (allowed: %s)", locationSyntax)
	case !found, strings.ContainsAny(kind, "/."), len(kind) == 1: // a path, possibly with a drive letter
		return Location{Kind: "embedded", Path: s}, nil
	case kind == "postgres", kind == "postgresql":
		return parsePostgres(s)
	case kind != "embedded" && kind != "fdb":
		return Location{}, fmt.Errorf("store %q has an unknown engine %q (allowed: %s)", redact.Store(s), kind, locationSyntax)
	case path == "":
		return Location{}, fmt.Errorf("store %q has no path (allowed: %s)", s, locationSyntax)
	}
	l := Location{Kind: kind, Path: path}
	if kind == "fdb" {
		return l, l.parseOptions(s)
	}
	return l, nil
}

// parseOptions parses FILE?prefix=NAME&datacenter=ID&threads=N from l.Path. s is the full location, for errors.
func (l *Location) parseOptions(s string) error {
	path, query, found := strings.Cut(l.Path, "?")
	if !found {
		return nil
	}
	l.Path = path
	for part := range strings.SplitSeq(query, "&") {
		name, value, _ := strings.Cut(part, "=")
		switch name {
		case "prefix":
			l.Prefix = value
		case "datacenter":
			l.Datacenter = value
		case "threads":
			var err error
			if l.Threads, err = strconv.Atoi(value); err != nil || l.Threads < 1 || l.Threads > fdbkv.MaxThreads {
				return fmt.Errorf("store %q has %q threads (allowed: 1 to %d)", s, value, fdbkv.MaxThreads)
			}
		default:
			return fmt.Errorf("store %q has the option %q (allowed: prefix, datacenter, threads)", s, name)
		}
		if !namePattern.MatchString(value) {
			return fmt.Errorf("store %q has the %s %q (allowed: 1 to 64 letters, digits and . _ / -)", s, name, value)
		}
	}
	return nil
}

func (l Location) fdbOptions() fdbkv.Options {
	return fdbkv.Options{ClusterFile: l.Path, Datacenter: l.Datacenter, Threads: l.Threads}
}

func (l Location) ledgerOptions(writer string) store.Options {
	return store.Options{Writer: writer, Prefix: l.KeyPrefix(), KeyFile: l.KeyFile}
}

// KeyPrefix returns the prefix of the ledger's keys, or nil for the default.
func (l Location) KeyPrefix() []byte {
	if l.Prefix == "" {
		return nil
	}
	return []byte(l.Prefix)
}

// String returns the location in the syntax that Parse accepts, with any password hidden.
func (l Location) String() string {
	if l.Kind == "postgres" {
		return l.Path
	}
	s := l.Kind + ":" + l.Path
	var query []string
	if l.Prefix != "" {
		query = append(query, "prefix="+l.Prefix)
	}
	if l.Datacenter != "" {
		query = append(query, "datacenter="+l.Datacenter)
	}
	if l.Threads != 0 {
		query = append(query, "threads="+strconv.Itoa(l.Threads))
	}
	if len(query) > 0 {
		s += "?" + strings.Join(query, "&")
	}
	return s
}

// Open opens the storage engine. It creates a missing store unless readOnly is set.
func (l Location) Open(ctx context.Context, readOnly bool) (kv.Store, error) {
	if l.Kind == "postgres" {
		return l.openPostgres(ctx, pgkv.Options{MustExist: readOnly, AllowReplica: readOnly})
	}
	if l.Kind == "fdb" {
		st, err := fdbkv.Open(ctx, l.fdbOptions())
		if err != nil {
			return nil, fmt.Errorf("open store fdb:%s: %w", l.Path, err)
		}
		return st, nil
	}
	if st, err := os.Stat(l.Path); err == nil && !st.IsDir() {
		return nil, fmt.Errorf("store %s is a file; specify a store directory", l.Path)
	}

	keys := schema.Keys{Prefix: []byte(cmp.Or(l.Prefix, schema.DefaultPrefix))}
	st, err := embedded.Open(embedded.Options{
		Dir: l.Path, ReadOnly: readOnly, OnBackgroundWork: procs.Track, ErasureTraces: keys.ErasureTraces(),
	})
	if err != nil {
		return nil, err // not wrapped, because the error already names the directory and the fix
	}
	return st, nil
}

// OpenLedger opens an existing ledger that needs no migration. An embedded store must not be in use by a server. The
// caller must close the returned engine.
func (l Location) OpenLedger(ctx context.Context, readOnly bool) (*store.Store, kv.Store, error) {
	opt := l.ledgerOptions("cli")
	opt.ReadOnly = readOnly
	if !readOnly {
		if err := l.CheckLedger(ctx); err != nil {
			return nil, nil, err
		}
	}
	return l.openLedger(ctx, opt)
}

// MigrateLedger is like OpenLedger for writing, and migrates the ledger if it is old. A node counts as stopped if its
// heartbeat stays unchanged for the time silence.
func (l Location) MigrateLedger(ctx context.Context, silence time.Duration, report func(migrate.Progress)) (*store.Store, kv.Store, error) {
	if err := l.requireLedger(ctx); err != nil {
		return nil, nil, err
	}

	opt := l.ledgerOptions("cli")
	opt.Migration = migrate.Options{Offline: true, Silence: silence, Report: report}
	return l.openLedger(ctx, opt)
}

// CheckLedger returns the error of opening the ledger read-only. Opening it for writing would create a missing ledger,
// and migrate an old one.
func (l Location) CheckLedger(ctx context.Context) error {
	_, engine, err := l.OpenLedger(ctx, true)
	if err != nil {
		return err
	}
	return engine.Close()
}

// requireLedger is like CheckLedger, and accepts a ledger that needs a migration.
func (l Location) requireLedger(ctx context.Context) error {
	if err := l.CheckLedger(ctx); !errors.Is(err, schema.ErrUnmigrated) {
		return err
	}
	return nil
}

func (l Location) openLedger(ctx context.Context, opt store.Options) (*store.Store, kv.Store, error) {
	engine, err := l.Open(ctx, opt.ReadOnly)
	if err != nil {
		return nil, nil, err
	}

	st, err := store.Open(ctx, engine, opt)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", l, errors.Join(err, engine.Close()))
	}
	return st, engine, nil
}
