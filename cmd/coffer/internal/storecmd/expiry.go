package storecmd

import (
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
)

// Expiry is the command "coffer expiry".
type Expiry struct {
	cli.ServerFlags `embed:""`

	Rebuild expiryRebuild `cmd:"" help:"Rebuild the expiry index from the reservations."`
}

type expiryRebuild struct {
	Store string `help:"Rebuild in this store directly instead of through a server. No server may have it open." placeholder:"STORE" empty:"specify a directory, or omit the flag to use the server"`
}

func (expiryRebuild) Help() string {
	return `The index is derived from the reservations, so it can be rebuilt at any time, even while the
server runs. --timeout does not apply.

The command also reschedules tasks, leases and facts whose due time is too late because a
server's clock was far ahead. A hold keeps the expiry that was returned to its caller; use
"coffer order release" to free it sooner.

Examples:
  coffer expiry rebuild
  coffer expiry rebuild --store embedded:/var/lib/coffer/store`
}

func (e *expiryRebuild) Run(c *cli.Context) error {
	var scanned, written uint64
	var err error
	if e.Store != "" {
		scanned, written, err = rebuildInStore(c, e.Store)
	} else {
		scanned, written, err = rebuildThroughServer(c)
	}
	if err != nil {
		return err
	}
	return c.Show(map[string]uint64{"reservations_scanned": scanned, "rows_written": written}, func() {
		c.Printf("expiry index rebuilt: %d reservations scanned, %d rows written\n", scanned, written)
	})
}

func rebuildInStore(c *cli.Context, location string) (scanned, written uint64, err error) {
	loc, err := cli.ParseStore(location)
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = loc.Explain(err) }()
	st, engine, err := loc.OpenLedger(c.Ctx, false)
	if err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	progress := c.Progress()
	err = st.Auditor().RebuildExpiry(c.Ctx, func(s, w uint64) {
		scanned, written = s, w
		progress("reservations", s)
	})
	progress("", 0) // clears the progress line
	if err != nil {
		return 0, 0, fmt.Errorf("rebuild expiry index of %s: %w", location, err)
	}
	return scanned, written, nil
}

func rebuildThroughServer(c *cli.Context) (scanned, written uint64, err error) {
	s, err := c.Dial()
	if err != nil {
		return 0, 0, err
	}
	defer s.Close()
	progress := c.Progress()
	scanned, written, err = s.RebuildExpiry(c.Ctx, func(scanned, _ uint64) { progress("reservations", scanned) })
	progress("", 0) // clears the progress line
	return scanned, written, s.ExplainError(err)
}
