package storecmd

import (
	"cmp"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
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

The directory holds at most 100 snapshots. A full copy needs up to the store's size in free
space.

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
	Verify bool   `help:"Also verify the checksums of the snapshots' files."`
}

func (storeSnapshots) Help() string {
	return `Lists the snapshots in a directory, newest first. A snapshot with a missing file cannot be
restored; the command names the file and exits with code 1. --verify also detects modified
files, as does "sha256sum -c SHA256SUMS" inside a snapshot. In a bucket, the list shows only
whether each upload finished; a restore checks the files. Only a restore checks the commits
of a continuous backup.

The name of a scheduled snapshot ends in its store's ID. The column ROLE marks that store as
the location's "owner", which a restore chooses; as "replaced" by a later owner; or as "other",
such as a rehearsal. While the owner is in doubt, each possible owner is a "contender".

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
	Role     string    `json:"role,omitempty"`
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

func (s *storeSnapshots) Run(c *cli.Context) error {
	snapshots, err := s.list(c)
	if err != nil {
		return err
	}
	roles := storeRoles(c, s.Dir)

	lines, unusable := make([]snapshotJSON, len(snapshots)), 0
	t := c.Table([]string{"taken", "size", "state", "role", "snapshot"}, "size")
	for i, snap := range snapshots {
		lines[i] = snapshotJSON{Path: snap.Path, Taken: snap.Taken, Bytes: snap.Bytes, Complete: snap.Fault == nil}
		lines[i].Role = roles[storeOf(snap.Path)]
		state := "complete"
		if snap.Fault != nil {
			state, lines[i].Fault = "unusable", snap.Fault.Error()
			unusable++
		}
		t.Row(terminal.Timestamp(timestamppb.New(snap.Taken)), terminal.Bytes(snap.Bytes), c.Colourize(state), cmp.Or(lines[i].Role, "-"), snap.Path)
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
