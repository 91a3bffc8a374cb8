package storage

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/pgkv"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const minConnections, maxConnections = 4, 1000

// parsePostgres takes the options prefix and connections out of a URL, and leaves the others to the driver.
func parsePostgres(url string) (Location, error) {
	shown := redact.Store(url)
	_, rest, isURL := strings.Cut(url, "://")
	if !isURL {
		return Location{}, errors.New("store is not a URL (allowed: postgres://USER@HOST/DATABASE)")
	}
	// The driver would take a part of such a password for the host or the database, and show it in errors.
	if at := strings.LastIndex(rest, "@"); at >= 0 && strings.ContainsAny(rest[:at], "/?#@") {
		return Location{}, fmt.Errorf("store %q is ambiguous; percent-encode / ? # and @ in its values", shown)
	}
	l := Location{Kind: "postgres", Path: shown}
	base, query, _ := strings.Cut(url, "?")
	var others []string
	for option := range strings.SplitSeq(query, "&") {
		switch name, value, _ := strings.Cut(option, "="); name {
		case "prefix":
			l.Prefix = value
			if !namePattern.MatchString(value) {
				return l, fmt.Errorf("store %q has the prefix %q (allowed: 1 to 56 letters, digits and . _ / -)", shown, value)
			}
		case "connections":
			l.connections, _ = strconv.Atoi(value) // an invalid number is out of range
			if l.connections < minConnections || l.connections > maxConnections {
				return l, fmt.Errorf("store %q has %q connections (allowed: %d to %d)", shown, value, minConnections, maxConnections)
			}
		default:
			others = append(others, option)
		}
	}
	l.url = strings.TrimSuffix(base+"?"+strings.Join(others, "&"), "?")
	return l, nil
}

// openPostgres adds the location to opt.
func (l Location) openPostgres(ctx context.Context, opt pgkv.Options) (kv.Store, error) {
	opt.URL, opt.Name, opt.Connections = l.url, l.Prefix, l.connections
	opt.OnRestore = func(ctx context.Context, engine kv.Store, evidence string) error {
		return store.MarkRestored(ctx, engine, l.KeyPrefix(), evidence)
	}

	engine, err := pgkv.Open(ctx, opt)
	if errors.Is(err, pgkv.ErrNoSchema) {
		err = fmt.Errorf("%w: %w", schema.ErrNoLedger, err)
	}
	if err != nil {
		return nil, fmt.Errorf("open store %s: %w", l, err)
	}
	return engine, nil
}

func postgresMetrics(engine postgresStats) engineMetrics {
	var blocked float64
	if engine.Blocked() != nil {
		blocked = 1
	}

	s := engine.Stats()
	return engineMetrics{
		kvStandbyBlocked: blocked,
		kvCommits:        float64(s.Commits), kvConflicts: float64(s.Conflicts), kvTooOld: float64(s.TooOld),
		kvUnknown: float64(s.Unknown), kvInFlight: float64(s.InFlight), kvWatches: float64(s.Watches),
	}
}
