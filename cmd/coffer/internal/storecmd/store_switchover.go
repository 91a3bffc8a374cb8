package storecmd

import (
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
)

type storeSwitchover struct {
	StoreFlags `embed:""`
	Within     time.Duration `help:"The time in which a node must reach the new primary (default: ${default})." default:"1m" range:"1s to 10m"`
}

func (storeSwitchover) Help() string {
	return `Run this command right before you stop PostgreSQL's primary and promote an asynchronous
standby. Without it, the promotion counts as a restore, because commits could be missing.
A synchronous standby needs no announcement.

The announcement is the old primary's last commit, so a standby that has it lacks nothing.
From then on, calls wait or fail and can be retried. Keep the nodes running: they continue
as soon as they reach the new primary.

An announcement cannot be withdrawn. If no standby is promoted, the nodes continue on the
old primary 5 seconds after --within has passed.

The clocks of the two servers must agree within 5 seconds.

Examples:
  coffer store switchover --store postgres://coffer@db1,db2/coffer
  coffer store switchover --store postgres://coffer@db1,db2/coffer --within 30s`
}

func (s *storeSwitchover) Run(c *cli.Context) error {
	loc, err := s.location()
	if err != nil {
		return err
	}
	if loc.Kind != "postgres" {
		return cli.Usagef("--store is %s (allowed: postgres://USER@HOST/DATABASE)", loc)
	}

	err = s.WithTimeout(c, func(c *cli.Context, step func(string)) (err error) {
		_, engine, err := loc.OpenLedger(c.Ctx, false)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, engine.Close()) }()

		announcer, ok := engine.(SwitchoverAnnouncer)
		if !ok {
			return fmt.Errorf("announce a switchover: %w", errors.ErrUnsupported)
		}
		step("announce the switchover")
		return announcer.AnnounceSwitchover(c.Ctx, s.Within)
	})
	if err != nil {
		return loc.Explain(err)
	}
	return c.Show(map[string]any{"store": loc.String(), "within_seconds": s.Within.Seconds()}, func() {
		c.Printf("the store is paused; stop the primary and promote its standby within %s\n", s.Within)
	})
}
