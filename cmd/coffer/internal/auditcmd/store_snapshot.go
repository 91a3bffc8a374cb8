package auditcmd

import (
	"fmt"
	"os"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
)

// embeddedOnlyHint is the advice shown when a snapshot command is given a FoundationDB store.
const embeddedOnlyHint = "an embedded store; for a cluster, use fdbbackup and fdbrestore, or PostgreSQL's backups"

// embeddedStore parses a store location and requires it to be embedded.
func embeddedStore(flag, name string) (storage.Location, error) {
	loc, err := cli.ParseStore(name)
	if err == nil && loc.Kind != "embedded" {
		err = cli.Usagef("%s is %s (allowed: %s)", flag, loc, embeddedOnlyHint)
	}
	return loc, err
}

// checksumProgress returns a callback that shows checksum progress, and a function that clears the display.
func checksumProgress(c *cli.Context) (progress func(done, total int64), clearProgress func()) {
	show := c.Progress()
	return func(done, total int64) { show(fmt.Sprintf("checksums, KiB of %d:", total>>10), uint64(done>>10)) }, func() { show("", 0) }
}

type storeSnapshot struct {
	cli.ServerFlags `embed:""`

	Store string `help:"Snapshot this embedded store directly instead of through a server. No server may have it open." placeholder:"STORE" empty:"specify a directory, or omit the flag to use the server"`
	To    string `help:"Destination directory with --store (default: the store's path plus -snapshots)." placeholder:"DIR" empty:"specify a directory, or omit the flag to use the default"`
}

// Check rejects --to without --store, because a server uses its configured directory.
func (s *storeSnapshot) Check(map[string]bool) error {
	if s.To != "" && s.Store == "" {
		return cli.UnusedFlagError("to", "with --store; a server writes to the directory in its snapshots setting")
	}
	return nil
}

// Help returns the extended help text.
func (storeSnapshot) Help() string {
	return `Takes a snapshot of a running server's embedded store. The snapshot contains every command
that was acknowledged before it. The server writes only to the directory in its "snapshots"
setting, by default the store's path plus -snapshots. The operator role is required.

Requests are not blocked. The snapshot shares its large files with the store and uses extra
space only as the store changes. Copy it to another machine, because a disk failure would
destroy both. Delete snapshots that you no longer need. With the setting backup.files, the
server does both on a schedule.

Once a store has erased personal data, each snapshot is a full copy of the current rows
instead, because the store's files may still hold the erased ones.

To back up a FoundationDB store, use fdbbackup.

Examples:
  coffer store snapshot
  coffer store snapshot --store /var/lib/coffer/store --to /mnt/backup`
}

// Run takes a snapshot. The run time grows with the store, so --timeout does not apply.
func (s *storeSnapshot) Run(c *cli.Context) error {
	path, size, err := s.takeSnapshot(c)
	if err != nil {
		return err
	}
	return c.Show(map[string]any{"path": path, "bytes": size}, func() {
		c.Printf("%s\n", path)
		c.Hintf("the snapshot is %s and complete; copy it to another machine, and restore it with \"coffer store restore\"\n", terminal.Bytes(size))
	})
}

func (s *storeSnapshot) takeSnapshot(c *cli.Context) (path string, size int64, err error) {
	progress, clearProgress := checksumProgress(c)
	defer clearProgress()
	if s.Store != "" {
		loc, err := embeddedStore("--store", s.Store)
		if err != nil {
			return "", 0, err
		}
		path, size, err = loc.TakeSnapshot(c.Ctx, s.To, progress)
		return path, size, loc.Explain(err)
	}
	srv, err := c.Dial()
	if err != nil {
		return "", 0, err
	}
	defer srv.Close()
	snap, err := srv.TakeSnapshot(c.Ctx, func(done, total uint64) { progress(int64(done), int64(total)) })
	return snap.GetPath(), int64(snap.GetBytes()), srv.ExplainError(err)
}

type storeSnapshots struct {
	Dir    string `arg:"" help:"Directory with snapshots, or s3://BUCKET/PREFIX."`
	Verify bool   `help:"Also verify the checksums of all files."`
}

// Help returns the extended help text.
func (storeSnapshots) Help() string {
	return `Lists the snapshots in a directory, newest first. A snapshot with a missing file cannot be
restored; the command names the file and exits with code 1. --verify also detects modified
files, as does "sha256sum -c SHA256SUMS" inside a snapshot. In a bucket, the list shows only
whether each upload finished; a restore checks the files.

The name of a scheduled snapshot ends in its store's ID. A new or restored store has a new
ID, so after the loss of a disk, the newest snapshot may be that of an empty store.

Examples:
  coffer store snapshots /var/lib/coffer/store-snapshots
  coffer store snapshots /mnt/backup --verify
  coffer store snapshots s3://ledger/snapshots`
}

// snapshotJSON is the JSON output for one snapshot.
type snapshotJSON struct {
	Path     string    `json:"path"`
	Taken    time.Time `json:"taken"`
	Bytes    int64     `json:"bytes"`
	Complete bool      `json:"complete"`
	Fault    string    `json:"fault,omitempty"`
}

func (s *storeSnapshots) list(c *cli.Context) ([]storage.Snapshot, error) {
	if isRemote(s.Dir) && s.Verify {
		return nil, cli.Usagef("--verify requires a directory; to verify a snapshot in a bucket, restore it")
	}
	if isRemote(s.Dir) {
		return listUploads(c, s.Dir)
	}
	progress, clearProgress := checksumProgress(c)
	defer clearProgress()
	return storage.Snapshots(c.Ctx, s.Dir, s.Verify, progress)
}

// Run executes "coffer store snapshots".
func (s *storeSnapshots) Run(c *cli.Context) error {
	snapshots, err := s.list(c)
	if err != nil {
		return err
	}
	lines, unusable := make([]snapshotJSON, len(snapshots)), 0
	t := c.Table([]string{"taken", "size", "state", "snapshot"}, "size")
	for i, snap := range snapshots {
		lines[i] = snapshotJSON{Path: snap.Path, Taken: snap.Taken, Bytes: snap.Bytes, Complete: snap.Fault == nil}
		state := "complete"
		if snap.Fault != nil {
			state, lines[i].Fault = "unusable", snap.Fault.Error()
			unusable++
		}
		t.Row(terminal.Timestamp(timestamppb.New(snap.Taken)), terminal.Bytes(snap.Bytes), c.Colourize(state), snap.Path)
	}
	return c.ShowCheck(map[string]any{"snapshots": lines}, unusable == 0, func() {
		t.Print()
		for _, l := range lines {
			if l.Fault != "" {
				c.Printf("%s\n", l.Fault)
			}
		}
	})
}

type storeRestore struct {
	Snapshot string `arg:"" help:"The snapshot: a directory, or s3://BUCKET/PREFIX/NAME."`
	Dir      string `arg:"" help:"Directory for the new store; must be empty or not exist."`
	Audit    bool   `help:"First check every invariant of the ledger in the snapshot."`
	KeyFile  string `help:"The key file that --audit needs for an encrypted store (privacy.key_file)." placeholder:"FILE"`
}

// Help returns the extended help text.
func (storeRestore) Help() string {
	return `Creates a store from a snapshot. The command first verifies all of the snapshot's files and
writes nothing if one is missing or modified. The snapshot is left unchanged. Run the
command as the server's user.

Commands acknowledged after the snapshot are not in the restored store; have callers resend
them with the same keys. Subscribers keep their cursors. New events have a new incarnation,
so no ID is reused and no event is missed.

Because the original store may still be running, the restored one stays in standby until
"coffer cluster live": it sends no events, payment queries or saga steps.

Restore a FoundationDB backup with fdbrestore, then run "coffer store incarnation --next".

Examples:
  coffer store restore /var/lib/coffer/store-snapshots/2026-11-29T16-33-41.120Z /var/lib/coffer/restored
  coffer store restore /mnt/backup/2026-11-29T16-33-41.120Z /var/lib/coffer/store --audit`
}

// Run executes "coffer store restore".
func (s *storeRestore) Run(c *cli.Context) error {
	loc, err := embeddedStore("the directory", s.Dir)
	if err != nil {
		return err
	}
	snapshot := s.Snapshot
	if isRemote(snapshot) {
		if snapshot, err = download(c, s.Snapshot, loc.Path); err != nil {
			return err
		}
		defer os.RemoveAll(snapshot) //nolint:errcheck // a temporary directory
	}
	if s.Audit {
		report, err := auditStore(c, snapshot, s.KeyFile)
		if err != nil {
			return err
		}
		if !report.Ok {
			display.AuditTable(c, report, false)
			return fmt.Errorf("%s was not restored: its ledger failed the audit; restore an older snapshot", s.Snapshot)
		}
	}
	progress, clearProgress := checksumProgress(c)
	r, err := loc.Restore(c.Ctx, snapshot, progress)
	clearProgress()
	if err != nil {
		return loc.Explain(err)
	}
	return c.Show(map[string]any{"store": loc.String(), "taken": r.Taken, "bytes": r.Bytes, "incarnation": r.Now, "was": r.Was}, func() {
		taken := terminal.Timestamp(timestamppb.New(r.Taken))
		c.Printf("restored %s to %s, as it was at %s\n", terminal.Bytes(r.Bytes), loc.Path, taken)
		c.Printf("incarnation raised from %d to %d\n", r.Was, r.Now)
		c.Hintf(`
Subscribers keep their cursors. They will miss no new events, and no event ID is reused.
Events that they received after %s are not in this ledger: have
callers resend the commands from that period with the same keys.

The store is in standby and sends nothing. Once it has replaced the original, run
"coffer cluster live".
`, taken)
	})
}
