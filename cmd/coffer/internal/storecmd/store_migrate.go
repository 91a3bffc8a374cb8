package storecmd

import (
	"errors"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded/folder"
	"github.com/coffer-ledger/coffer/ledger/store/migrate"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

type storeMigrate struct {
	Store   string        `help:"The store: embedded:DIR, DIR, postgres://USER@HOST/DATABASE, fdb:FILE or fdb:FILE?prefix=NAME (default: ${default}, as for serve)." default:"embedded:coffer-data" placeholder:"STORE" empty:"specify a store, or omit the flag to use the default"`
	Silence time.Duration `help:"How long a node's heartbeat must stay unchanged for the node to count as stopped (default: ${default})." default:"10s" range:"more than 0s"`
}

func (storeMigrate) Help() string {
	return `A node serves only the store format of its own release and that of the release before. This
command brings an older store to the lower of the two. Take a backup and stop all nodes
first, because older releases cannot open the store afterwards. The command changes nothing
while a node of such a release is running.

It changes no balance, ledger entry or archive file. If it is interrupted, run it again: it
continues where it was. Then start the nodes, and run "coffer audit".

A node migrates an embedded store by itself, and so does "coffer store restore". Like the
node, this command first takes a snapshot of an embedded store. The node deletes that
snapshot after 30 days, unless you move it.

Examples:
  coffer store migrate --store postgres://coffer@db/coffer
  coffer store migrate --store fdb:/etc/foundationdb/fdb.cluster`
}

// migrationResult is the result of "store migrate".
type migrationResult struct {
	Store    string `json:"store"`
	Migrated bool   `json:"migrated"`
	Snapshot string `json:"snapshot,omitempty"`
}

func (s *storeMigrate) Run(c *cli.Context) error {
	loc, err := cli.ParseStore(s.Store)
	if err != nil {
		return err
	}

	result := migrationResult{Store: loc.String()}
	err = loc.CheckLedger(c.Ctx)
	if old, isOld := errors.AsType[*migrate.RequiredError](err); isOld {
		result.Migrated = true
		result.Snapshot, err = s.migrate(c, loc, old.Format)
	}
	if err != nil && c.Ctx.Err() != nil {
		return errors.New("the migration was interrupted, and has lost nothing; run the command again to continue")
	}
	if err != nil {
		return loc.Explain(err)
	}

	return c.Show(result, func() {
		if result.Migrated {
			c.Printf("%s is migrated; start the nodes, and run \"coffer audit\"\n", loc)
		} else {
			c.Printf("%s needs no migration\n", loc)
		}
	})
}

// migrate returns the path of the snapshot that it has taken, if the store is embedded.
func (s *storeMigrate) migrate(c *cli.Context, loc storage.Location, format uint64) (snapshot string, err error) {
	silence := s.Silence
	if loc.Kind == "embedded" {
		progress, clearProgress := checksumProgress(c)
		snapshot, _, err = loc.TakeSnapshot(c.Ctx, "", progress)
		clearProgress()
		if err == nil {
			err = folder.RecordOldCopy(loc.Path, snapshot)
		}
		if err != nil {
			return "", err
		}

		c.Notef("took the snapshot %s; to undo the migration, restore it with release 0.%d.0\n", snapshot, format)
		silence = 0 // the directory's lock shows that no node is running
	} else if format < schema.OldestFormat {
		c.Notef("the store has format %d; checking for up to %s that no node is running\n", format, silence)
	}

	_, engine, err := loc.MigrateLedger(c.Ctx, silence, migrationProgress(c))
	if err != nil {
		return "", err
	}
	return snapshot, engine.Close()
}

// migrationProgress returns a function that shows the running step of a migration, and prints each finished one.
func migrationProgress(c *cli.Context) func(migrate.Progress) {
	show := c.Progress()

	return func(p migrate.Progress) {
		if !p.Done {
			show("migrating "+p.Step+", rows read:", p.Rows)
			return
		}

		show("", 0)
		c.Notef("migrated %s: %d rows read\n", p.Step, p.Rows)
	}
}
