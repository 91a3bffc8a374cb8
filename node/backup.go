package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/node/internal/backup"
)

// Backup configures the backup of an embedded store.
type Backup struct {
	// Files is the backup's location: a directory or s3://BUCKET/PREFIX. If empty, there is no backup.
	Files string `yaml:"files"`
	// Interval is the time between snapshots.
	Interval time.Duration `yaml:"interval"`
	// Keep is the number of snapshots to retain.
	Keep int `yaml:"keep"`
	// Continuous also uploads the commits between snapshots, about once a second. It has no effect without Files.
	Continuous bool `yaml:"continuous"`
	// External says that the store's disk is backed up by other means, which ends the warnings about a missing backup.
	External bool `yaml:"external"`
}

// Restore configures a store of any engine between its restore and coffer cluster live.
type Restore struct {
	// Wait refuses new spending, except in calls that are marked as resent.
	Wait bool `yaml:"wait"`
}

func (b Backup) validate() error {
	if b.Files == "" {
		return nil
	}
	return errors.Join(
		bounds.Check("interval", b.Interval, time.Second, 30*24*time.Hour),
		bounds.Check("keep", b.Keep, 1, 10_000),
	)
}

// noBackupWarning is logged at the start, and shown in the cluster's status.
const noBackupWarning = "the embedded store has no backup, so a lost disk loses the ledger; " +
	"set backup.files, or backup.external if the disk is backed up elsewhere"

// lacksBackup reports whether the ledger exists only on this node's disk. A database has its own backups.
func (n *Node) lacksBackup() bool {
	return n.deps.StoreKind == embeddedKind && n.cfg.Backup.Files == "" && !n.cfg.Backup.External
}

// followCommits collects the commits of an engine that has just been opened. It returns nil without a continuous backup.
func (n *Node) followCommits(engine kv.Store) *backup.Stream {
	continuous := n.cfg.Backup.Files != "" && n.cfg.Backup.Continuous
	source, ok := engine.(backup.Source)
	if !ok || !continuous {
		return nil
	}
	return backup.NewStream(source)
}

// uploadCommits runs a stream, which may be nil, until stop is called. That is after the drain, whose commits it needs.
func uploadCommits(ctx context.Context, stream *backup.Stream) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	if stream != nil {
		running.Go(func() { stream.Run(ctx) })
	}

	return func() {
		cancel()
		running.Wait()
	}
}

// scheduleBackups configures p.backups, p.presence and the result of followCommits, if backup.files is set.
func (n *Node) scheduleBackups(ctx context.Context, p *components, stream *backup.Stream) error {
	cfg := n.cfg.Backup
	if cfg.Files == "" {
		return nil
	}
	engine, ok := p.engine.(backup.Engine)
	if !ok || n.deps.Backups == nil {
		return fmt.Errorf("backup.files is %q (allowed: empty, unless the store is embedded; "+
			"use the database's own backups)", cfg.Files)
	}
	id, err := p.ledger.Cluster.StoreID(ctx)
	if err != nil {
		return err
	}
	store, err := filepath.Abs(strings.TrimPrefix(n.cfg.Store, embeddedKind+":"))
	if err != nil {
		return err
	}
	p.backups = backup.Schedule{
		Engine: engine, Files: n.deps.Backups, Store: id, Interval: cfg.Interval, Keep: cfg.Keep,
		Staging: filepath.Join(cmp.Or(n.cfg.Snapshots, store+"-snapshots"), ".uploading-"+id),
		Log:     n.log.With().Str("part", "backup").Str("files", cfg.Files).Logger(),
		Stream:  stream,
	}

	p.presence.Location = n.deps.Backups.Location()
	p.presence.Store = id
	p.presence.Standby = p.ledger.Outbox.Quiet
	p.presence.Stream = stream
	p.presence.Log = p.backups.Log
	if !cfg.Continuous {
		return nil
	}

	if stream == nil {
		return errors.New("backup.continuous is true (allowed: false, because this program's store supports only snapshots)")
	}
	stream.Commits, stream.Log = n.deps.Backups.Commits(id), p.backups.Log
	return nil
}

var backupStats = stats[backupCollector]{
	gauge("coffer_snapshot_age_seconds", "Age of the store's newest snapshot in backup.files; +Inf if none is known.",
		func(c *backupCollector) float64 { return c.AgeSeconds() }),
	gauge("coffer_snapshot_interval_seconds", "Time between scheduled snapshots; 0 if none are scheduled.",
		func(c *backupCollector) float64 { return c.Interval.Seconds() }),
	counter("coffer_snapshot_failures_total", "Failed attempts to upload a scheduled snapshot or to delete old ones.",
		func(c *backupCollector) float64 { return float64(c.Failures()) }),
	gauge("coffer_backup_lag_seconds", "Age of the oldest commit that the continuous backup lacks; +Inf if unknown. 0 if it lacks none, or is off.",
		func(c *backupCollector) float64 {
			if c.Stream == nil {
				return 0
			}
			return c.Stream.LagSeconds()
		}),
	gauge("coffer_backup_not_owner", "1 if the store is live, but a restore of backup.files would choose another store or ask.",
		func(c *backupCollector) float64 { return oneIf(c.presence.Warning() != "") }),
	gauge("coffer_backup_missing", "1 if the store is embedded, and neither backup.files nor backup.external is set.",
		func(c *backupCollector) float64 { return oneIf(c.missing) }),
}

// backupCollector exports the metrics of scheduled snapshots.
type backupCollector struct {
	*backup.Schedule
	presence *backup.Presence
	missing  bool
}

// Describe implements prometheus.Collector.
func (backupCollector) Describe(ch chan<- *prometheus.Desc) { backupStats.describe(ch) }

// Collect implements prometheus.Collector.
func (c backupCollector) Collect(ch chan<- prometheus.Metric) { backupStats.collect(ch, c) }
