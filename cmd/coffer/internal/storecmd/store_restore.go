package storecmd

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// maxIdle exceeds the time between two commits of a running node.
const maxIdle = 10 * time.Second

type storeRestore struct {
	Snapshot string    `arg:"" help:"The backup's location (backup.files), or one snapshot: a directory, or an s3:// URL."`
	Dir      string    `arg:"" help:"Directory for the new store; must be empty or not exist, unless you add --replace."`
	Replace  bool      `help:"Replace the store in the directory, and keep the old store beside it."`
	Until    time.Time `help:"Replay the commits of a continuous backup only up to this time (RFC 3339)." placeholder:"TIME"`
	Audit    bool      `help:"Check every invariant of the restored ledger, and create no store if one fails."`
	KeyFile  string    `help:"The key file that --audit needs for an encrypted store (privacy.key_file)." placeholder:"FILE"`
}

func (storeRestore) Help() string {
	return `Creates a store from a backup. Given a location, the command chooses the newest snapshot of the
store that owns the location. If the owner is in doubt, it lists the stores and creates
nothing; repeat it with one of the listed snapshots. It warns if a named snapshot is not the
owner's.

If the location has the commits of a continuous backup, the command replays them to the end,
or to --until. It prints the moment that it has reached. If a file is missing or modified, it
names the file and creates no store. If only the last commits are missing, it warns where it
can tell. The store of an older release is then migrated. The backup is left unchanged. Run
the command as the server's user.

Commands acknowledged after that moment are not in the restored store; have callers resend
them with the same keys. Subscribers keep their cursors. New events have a new incarnation,
so no ID is reused and no event is missed.

Because the original store may still be running, the restored one stays in standby until
"coffer cluster live": it sends no events, payment queries or saga steps. It also refuses new
spending, so that the resent calls find their funds.

With --replace, the old store stays unchanged until the new store is complete, and is then
renamed to DIR-replaced-TIME. Stop its node first. The disk needs room for both stores, and the
directory must not be a mount point. If the command fails, repeat it before you start a node.
Erasures do not reach the old store, so the node deletes it 30 days after "coffer cluster live".
To keep it longer, move it to another directory.

Restore a FoundationDB backup with fdbrestore.

To go back to a moment before a mistake, add --until. If a file is damaged, name another
snapshot, or give up the later commits with the --until that the error suggests. To test a
backup, restore it into a spare directory.

Examples:
  coffer store restore s3://ledger/snapshots /var/lib/coffer/store --replace --audit
  coffer store restore /var/lib/coffer/store-snapshots/2026-11-29T16-33-41.120Z /var/lib/coffer/store --replace
  coffer store restore /mnt/backup/2026-11-29T16-33-41.120Z /var/lib/coffer/store --audit
  coffer store restore /mnt/backup /var/lib/coffer/store --until 2026-11-29T17:05:00Z`
}

func (s *storeRestore) Run(c *cli.Context) error {
	loc, err := embeddedStore("the directory", s.Dir)
	if err != nil {
		return err
	}
	isNamed := !isLocation(s.Snapshot)
	if s.Snapshot, err = chooseSnapshot(c, s.Snapshot, s.Until); err != nil {
		return err
	}

	var r restoredStore
	build := func(dir string) (err error) {
		target := loc
		target.Path = dir
		r, err = s.restore(c, target)
		return err
	}

	var old string
	if s.Replace {
		old, err = folder.Replace(loc.Path, build)
	} else {
		err = build(loc.Path)
	}
	if s.Replace && errors.Is(err, folder.ErrLocked) {
		return fmt.Errorf("replace %s: %w; stop the node first", loc.Path, err)
	}
	if errors.Is(err, folder.ErrNoSnapshot) {
		return fmt.Errorf("%w; list the snapshots of a location with coffer store snapshots", err)
	}
	if err != nil {
		return loc.Explain(err)
	}

	if isNamed {
		s.warnUnlessOwner(c)
	}

	incomplete := r.lacksEnd && s.Until.IsZero()
	if incomplete {
		c.NoteWarnings([]string{"the last commits that the store uploaded are missing from this location; " +
			"restore from a complete copy, or resend the calls since the moment that was reached"})
	}
	if s.Until.Sub(r.reached) > maxIdle {
		c.NoteWarnings([]string{"this store's backup ends before --until; a later snapshot may reach further"})
	}

	result := map[string]any{
		"store": loc.String(), "taken": r.Taken, "bytes": r.Bytes, "incarnation": r.Now, "was": r.Was,
		"reached": r.reached, "commits": r.replayed, "snapshot": s.Snapshot, "incomplete": incomplete,
	}
	if old != "" {
		result["replaced"] = old
	}
	return c.Show(result, func() {
		moment := terminal.Timestamp(timestamppb.New(r.reached))
		c.Printf("restored %s to %s, as it was at %s\n", terminal.Bytes(r.Bytes), loc.Path, moment)
		c.Printf("incarnation raised from %d to %d\n", r.Was, r.Now)
		c.Printf("snapshot: %s\n", s.Snapshot)
		c.Printf("commits replayed after the snapshot: %d\n", r.replayed)
		if r.MigratedFrom != 0 {
			c.Printf("migrated from format %d to %d; its former release cannot open the restored store\n", r.MigratedFrom, schema.OldestFormat)
		}
		if old != "" {
			c.Printf("the old store is now %s\n", old)
			c.Printf("the node deletes it 30 days after \"coffer cluster live\", unless you move it\n")
		}
		if s.Audit {
			c.Printf("audit: ok\n")
		}
		c.Hintf(`
Subscribers keep their cursors. They will miss no new events, and no event ID is reused.
Orders and events after %s are not in this ledger. Find the lost
orders with "coffer reconcile --orders" and your shop's order file, or have callers
resend the commands from that period with the same keys, marked as resent.

The store is in standby: it sends nothing, and refuses new spending. Once it has replaced
the original and has the lost calls, run "coffer cluster live".
`, moment)
	})
}

// restoredStore describes a snapshot's copy, and the commits that were replayed on it.
type restoredStore struct {
	storage.Restored
	replayResult
}

type replayResult struct {
	reached  time.Time
	replayed uint64
	lacksEnd bool // the store has uploaded later commits, which are gone
}

// restore creates the store at loc, which must be empty or absent.
func (s *storeRestore) restore(c *cli.Context, loc storage.Location) (r restoredStore, err error) {
	snapshot := s.Snapshot
	if isRemote(snapshot) {
		if snapshot, err = download(c, s.Snapshot, loc.Path); err != nil {
			return r, err
		}
		defer os.RemoveAll(snapshot) //nolint:errcheck // a temporary directory
	}

	progress, clearProgress := checksumProgress(c)
	defer clearProgress()

	r.Restored, err = loc.Restore(c.Ctx, snapshot, storage.RestoreSteps{
		Checksums: progress,
		Migration: migrationProgress(c),
		Replay: func(copied storage.Snapshot) (err error) {
			clearProgress()
			r.replayResult, err = s.replay(c, loc.Path, copied.Taken)
			return err
		},
		Check: func() error { return s.audit(c, loc) },
	})
	return r, err
}

// replay applies the uploaded commits, if there are any, to the snapshot's copy in dir.
func (s *storeRestore) replay(c *cli.Context, dir string, taken time.Time) (r replayResult, err error) {
	r.reached = taken
	if !s.Until.IsZero() && s.Until.Before(taken) {
		return r, cli.Usagef("--until is %s (allowed: %s or later, when the snapshot was taken); restore an older snapshot",
			s.Until.Format(time.RFC3339Nano), taken.Format(time.RFC3339Nano))
	}

	location, store, err := s.origin()
	if err != nil || store == "" {
		return r, err
	}
	place, err := c.SnapshotFiles(location)
	if err != nil {
		return r, err
	}

	show := c.Progress()
	defer show("", 0)

	err = embedded.Replay(embedded.Options{Dir: dir}, func(version kv.Version, apply func([]byte) error) (err error) {
		if r.lacksEnd, err = place.Location().LacksEnd(c.Ctx, store, version); err != nil {
			return err
		}

		r.reached, err = place.Commits(store).Replay(c.Ctx, version, taken, s.Until, func(writes []byte) error {
			r.replayed++
			show("commits replayed:", r.replayed)
			return apply(writes)
		})
		return err
	})
	return r, err
}

// origin returns the snapshot's location and the ID of its store. The ID is empty for a snapshot that was taken by hand.
func (s *storeRestore) origin() (location, store string, err error) {
	snapshot := strings.TrimRight(s.Snapshot, "/")
	if !isRemote(snapshot) {
		if snapshot, err = filepath.Abs(s.Snapshot); err == nil {
			snapshot, err = filepath.EvalSymlinks(snapshot)
		}
	}

	location, name := path.Split(filepath.ToSlash(snapshot))
	return location, storeOf(name), err
}

// warnUnlessOwner warns about a snapshot that a restore of its location would not choose. A rehearsal's backup is recent
// and passes the audit, but lacks the real sales.
func (s *storeRestore) warnUnlessOwner(c *cli.Context) {
	location, store, err := s.origin()
	if err != nil || store == "" {
		return
	}

	var problem string
	switch storeRoles(c, location)[store] {
	case "contender":
		problem = "may not be the owner of its location; unless that store served your customers last, this ledger lacks their calls"
	case "replaced":
		problem = "is no longer the owner of its location; this ledger lacks the calls of the store that replaced it"
	case "other":
		problem = "is not the owner of its location; if that store is a rehearsal, this ledger lacks the real calls since the rehearsal began"
	default:
		return
	}
	c.NoteWarnings([]string{fmt.Sprintf("the snapshot is of store %s, which %s (see coffer store snapshots %s)", store, problem, location)})
}

func (s *storeRestore) audit(c *cli.Context, loc storage.Location) error {
	if !s.Audit {
		return nil
	}

	report, err := auditStore(c, loc.String(), s.KeyFile)
	if err != nil || report.Ok {
		return err
	}
	display.AuditTable(c, report, false)
	return fmt.Errorf("%s was not restored: its ledger failed the audit; restore an older snapshot, or an earlier moment with --until", s.Snapshot)
}
