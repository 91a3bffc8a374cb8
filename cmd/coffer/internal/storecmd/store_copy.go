package storecmd

import (
	"context"
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storecopy"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type storeCopy struct {
	From    string        `arg:"" help:"The store that has the ledger: DIR, postgres://… or fdb:FILE."`
	To      string        `arg:"" help:"The new store, in which no user has created anything."`
	Silence time.Duration `help:"How long a node's heartbeat must stay unchanged for the node to count as stopped (default: ${default})." default:"10s" range:"more than 0s"`
	Abort   bool          `help:"Delete an unfinished copy, and reopen the source."`
	Force   bool          `help:"With --abort, if the destination is lost: reopen the source without asking it."`
}

// Check rejects --force without --abort.
func (s *storeCopy) Check(map[string]bool) error {
	if s.Force && !s.Abort {
		return cli.UnusedFlagError("force", "with --abort")
	}
	return nil
}

func (storeCopy) Help() string {
	return `Moves a ledger to another store, on any engine. Stop every node first. The command seals the
source, copies its rows, reads both stores again to compare them, and only then opens the
destination. Run it as the server's user. After an interruption, run it again to continue.

If nodes have already started on the destination, stop them too. Their ledger is replaced,
unless a user has created something in it.

The source keeps its rows but stays sealed: no node starts on it, so no budget can be spent
in both stores. Delete it once the destination has a backup. To go back, copy the ledger to
a new store. To rehearse, copy a restored backup, which stays in standby.

Event IDs, cursors and hash chains are unchanged, and new events have a new incarnation.
Archive files and other files of the nodes are not copied; keep their settings. A paused
node looks stopped, but could accept a fact into the source when it resumes.

--abort --force treats the source as a restored backup: it lacks any later changes of the
destination, and is in standby until "coffer cluster live".

Examples:
  coffer store copy /var/lib/coffer/store postgres://coffer@db/coffer
  coffer store copy postgres://coffer@db/coffer fdb:/etc/foundationdb/fdb.cluster
  coffer store copy /var/lib/coffer/store postgres://coffer@db/coffer --abort`
}

func (s *storeCopy) Run(c *cli.Context) (err error) {
	from, err := cli.ParseStore(s.From)
	if err != nil {
		return err
	}
	to, err := cli.ParseStore(s.To)
	if err != nil {
		return err
	}
	if from.String() == to.String() {
		return cli.Usagef("the source and the destination are both %s (allowed: two different stores)", from)
	}
	source, err := openSource(c.Ctx, from)
	if err != nil {
		return from.Explain(err)
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	move := storecopy.Copy{Silence: s.Silence, Progress: c.Progress()}
	move.From = storecopy.NewSide(from.String(), source, from.KeyPrefix())
	if s.Force {
		return s.showReopened(c, from, move.From.ForceOpen(c.Ctx))
	}
	target, err := to.Open(c.Ctx, false)
	if err != nil {
		return to.Explain(err)
	}
	defer func() { err = errors.Join(err, target.Close()) }()
	move.To = storecopy.NewSide(to.String(), target, to.KeyPrefix())
	if s.Abort {
		return s.showReopened(c, from, move.Abort(c.Ctx))
	}
	result, err := move.Run(c.Ctx)
	move.Progress("", 0) // clears the progress line
	if err != nil {
		return err
	}
	return c.Show(result, func() {
		c.Printf("copied and verified %d rows (%s), SHA-256 %s\n", result.Rows, terminal.Bytes(result.Bytes), result.SHA256)
		c.Printf("%s is sealed; start the nodes on %s\n", from, to)
		if result.Standby {
			c.Printf("like its source, the store is in standby until \"coffer cluster live\"\n")
		}
	})
}

// showReopened reports the outcome of --abort.
func (s *storeCopy) showReopened(c *cli.Context, from storage.Location, err error) error {
	if err != nil {
		return err
	}
	return c.Show(map[string]any{"store": from.String(), "aborted": true}, func() {
		c.Printf("the copy is aborted, and %s is usable\n", from)
		if s.Force {
			c.Printf("it is in standby until \"coffer cluster live\"\n")
		}
	})
}

// openSource opens an existing ledger's engine for writing, even if it is sealed. A source that turns out to be a
// restored backup enters standby now, because the destination could not tell.
func openSource(ctx context.Context, loc storage.Location) (kv.Store, error) {
	ledger, engine, err := loc.OpenLedger(ctx, false)
	if errors.Is(err, schema.ErrSealed) {
		return loc.Open(ctx, false)
	}
	if err != nil {
		return nil, err
	}
	if e, ok := engine.(CopyDetector); ok {
		err = e.Settle(func() error {
			_, _, err := ledger.Cluster.NextIncarnation(ctx)
			return err
		})
	} else {
		err = ledger.Cluster.Witnessed(ledger.Witness()).Compare(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, engine.Close())
	}
	return engine, nil
}
