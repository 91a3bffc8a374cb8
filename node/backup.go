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

	"github.com/rs/zerolog"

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

// backupParts is the backup of an embedded store.
type backupParts struct {
	engine   backupEngine
	schedule backup.Schedule
	presence *backup.Presence
	stream   *backup.Stream // nil unless the backup is continuous

	// compared is closed once the store has been compared with its backup, and the parts have its ID.
	compared chan struct{}
	// comparison has the reason why that has not happened yet.
	comparison backup.Failure
}

type backupEngine interface {
	backup.Engine
	backup.History
}

// buildBackup builds p.backup, if backup.files is set. stream is the result of followCommits.
func (n *Node) buildBackup(p *components, stream *backup.Stream) error {
	cfg := n.cfg.Backup
	if cfg.Files == "" {
		return nil
	}

	engine, ok := p.engine.(backupEngine)
	if !ok || n.deps.Backups == nil {
		return fmt.Errorf("backup.files is %q (allowed: empty, unless the store is embedded; "+
			"use the database's own backups)", cfg.Files)
	}
	if cfg.Continuous && stream == nil {
		return errors.New("backup.continuous is true (allowed: false, because this program's store supports only snapshots)")
	}
	store, err := filepath.Abs(strings.TrimPrefix(n.cfg.Store, embeddedKind+":"))
	if err != nil {
		return err
	}

	b := &backupParts{engine: engine, presence: backup.NewPresence(), stream: stream, compared: make(chan struct{})}
	b.schedule = backup.Schedule{
		Engine: engine, History: engine, Files: n.deps.Backups, Interval: cfg.Interval, Keep: cfg.Keep,
		Snapshots: cmp.Or(n.cfg.Snapshots, store+"-snapshots"),
		Log:       n.log.With().Str("part", "backup").Str("files", cfg.Files).Logger(),
		Stream:    stream,
	}

	b.presence.Location = n.deps.Backups.Location()
	b.presence.Standby = p.ledger.Outbox.Quiet
	b.presence.Schedule = &b.schedule
	p.backup = b
	return nil
}

// begin lets the parts upload under the store's ID.
func (b *backupParts) begin(id string) {
	b.schedule.Store = id
	if b.stream != nil {
		b.stream.Commits, b.stream.Log = b.schedule.Files.Commits(id), b.schedule.Log
	}

	b.comparison.Set(nil)
	close(b.compared)
}

// afterComparison runs a part once it may upload, unless ctx is done first.
func (b *backupParts) afterComparison(ctx context.Context, run func(context.Context)) {
	select {
	case <-b.compared:
		run(ctx)
	case <-ctx.Done():
	}
}

// startUploads compares the store with its backup, and then uploads its commits and its record until stop is called. That
// is after the drain, whose commits they need.
//
// It returns after the first attempt to compare. A location that is out of reach does not stop the sales.
func (n *Node) startUploads(ctx context.Context, p *components) (stop func()) {
	b := p.backup
	if b == nil {
		return func() {}
	}

	uploading, cancel := context.WithCancel(context.WithoutCancel(ctx))
	firstAttempt, attempted := context.WithTimeout(ctx, comparisonTimeout) // a disk that hangs ignores deadlines
	defer attempted()

	log := b.schedule.Log.Sample(&zerolog.BurstSampler{Burst: 1, Period: time.Minute})
	b.comparison.Set(errors.New("it has not answered"))

	var running sync.WaitGroup
	running.Go(func() {
		defer attempted()
		id, ok := n.compareWithBackup(uploading, p, func(err error) {
			log.Error().Err(err).Msg("could not compare the store with its backup, so nothing is uploaded")
			b.comparison.Set(err)
			attempted()
		})
		if ok {
			b.begin(id)
		}
	})
	running.Go(func() { b.afterComparison(uploading, b.presence.Run) })
	if b.stream != nil {
		running.Go(func() { b.afterComparison(uploading, b.stream.Run) })
	}

	<-firstAttempt.Done()
	return func() {
		cancel()
		running.Wait()
	}
}

// warnings lists what keeps a restore from bringing back the store as it is now. A nil backup has none.
func (b *backupParts) warnings() []string {
	if b == nil {
		return nil
	}
	if err := b.comparison.Err(); err != nil {
		return []string{fmt.Sprintf("backup.files cannot be read, so nothing is backed up, "+
			"and a store that has gone back in time is not noticed yet: %v", err)}
	}

	warnings := []string{b.presence.Warning()}
	if err := b.uploadErr(); err != nil {
		warnings = append(warnings, fmt.Sprintf("the backup to backup.files fails, so a lost disk may lose sales: %v", err))
	}
	return warnings
}

func (b *backupParts) uploadErr() error {
	var streamErr error
	if b.stream != nil {
		streamErr = b.stream.Err()
	}
	return cmp.Or(streamErr, b.schedule.Err(), b.presence.Err())
}
