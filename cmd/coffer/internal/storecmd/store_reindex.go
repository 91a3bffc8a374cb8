package storecmd

import (
	"errors"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
)

type storeReindex struct {
	StoreFlags `embed:""`
}

func (storeReindex) Help() string {
	return `Reports are read from sums, and campaigns are found through an index. Both are derived from
the ledger and never affect money. If "coffer audit" finds them damaged, this command
discards them, and the leader builds them again in the background. Until it has finished,
reports and lists are slow but right, and the metric coffer_lists_behind_seconds rises.

An embedded store must not be open in a server; a cluster may be in use.

Examples:
  coffer store reindex
  coffer store reindex --store fdb:/etc/foundationdb/fdb.cluster`
}

func (s *storeReindex) Run(c *cli.Context) error {
	loc, err := s.location()
	if err != nil {
		return err
	}

	err = s.WithTimeout(c, func(c *cli.Context, step func(string)) error {
		st, engine, err := loc.OpenLedger(c.Ctx, false)
		if err != nil {
			return err
		}
		step("discard the sums")
		return errors.Join(st.Lists.DropTotals(c.Ctx), engine.Close())
	})
	if err != nil {
		return loc.Explain(err)
	}

	return c.Show(map[string]any{"store": loc.String()}, func() {
		c.Printf("the sums of reports and the indexes of budgets will be rebuilt by the leader\n")
	})
}
