package storecmd

import (
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/storage"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
)

type storeRecount struct {
	Store   string `help:"The store: embedded:DIR or DIR (default: ${default}, as for serve). No server may have it open." default:"embedded:coffer-data" placeholder:"STORE" empty:"specify a store, or omit the flag to use the default"`
	KeyFile string `help:"The key file of an encrypted --store (privacy.key_file)." placeholder:"FILE"`
}

func (storeRecount) Help() string {
	return `The store keeps counters of ready, leased and dead tasks per queue, open tasks per tenant,
and pending facts. They control queue admission and leasing, and never affect money. Older
versions of coffer could lose counter updates on an embedded store under load. "coffer
audit" detects this, and this command recounts the rows and repairs the counters. It is safe
to repeat.

Stop the server first, because rows must not change during the count. FoundationDB clusters
are not affected, and the command rejects them.

Examples:
  coffer store recount
  coffer store recount --store /var/lib/coffer/store`
}

func (s *storeRecount) Run(c *cli.Context) error {
	loc, err := cli.ParseStore(s.Store)
	if err != nil {
		return err
	}
	if loc.Kind != "embedded" {
		return cli.Usagef("--store is %s (allowed: an embedded store; a cluster's counters do not require repair)", loc)
	}
	loc.KeyFile = s.KeyFile
	out, err := recount(c, loc)
	if err != nil {
		return loc.Explain(err)
	}
	return c.Show(out, func() {
		c.Printf("%d rows counted: %d of %d counters were wrong and have been repaired\n", out.Rows, out.Wrong, out.Counters)
	})
}

func recount(c *cli.Context, loc storage.Location) (out audit.RecountResult, err error) {
	st, engine, err := loc.OpenLedger(c.Ctx, false)
	if err != nil {
		return out, err
	}
	defer func() { err = errors.Join(err, engine.Close()) }()
	if err := checkKeys(c, st); err != nil {
		return out, err
	}
	progress := c.Progress()
	out, err = st.Auditor().Recount(c.Ctx, func(rows uint64) { progress("rows", rows) })
	progress("", 0) // clears the progress line
	if err != nil {
		return out, fmt.Errorf("recount %s: %w", loc, err)
	}
	return out, nil
}
