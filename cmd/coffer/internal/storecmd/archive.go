package storecmd

import (
	"context"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Archive is the command "coffer archive".
type Archive struct {
	Plan   archivePlan   `cmd:"" help:"Show what would be archived now, and why newer entries must wait."`
	List   archiveList   `cmd:"" help:"List the files of an archive."`
	Verify archiveVerify `cmd:"" help:"Verify archive files without a server."`
	Read   archiveRead   `cmd:"" help:"Show an archived order."`
}

type archivePlan struct {
	cli.ServerFlags `embed:""`
}

func (archivePlan) Help() string {
	return `Shows, per budget, how many entries are past their retention and would go into the next
archive file. Entries are kept for at least relay.retention so that events can be reread.
The command changes nothing, and also works when archive.files is not set.

For a shared file, plan stops counting at about 10,000 entries. While small wallets stay, the
archive scanner and plan read every wallet.

To watch the archive work within minutes, set archive.retention and relay.retention to 1m,
archive.min_entries to 10, and reconcile.grace to 10s.

Example:
  coffer archive plan`
}

func (archivePlan) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.PlanArchiveResponse, error) {
		return s.PlanArchive(ctx)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetPlans()) > 0 {
			t := c.Table([]string{"tenant", "budget", "entries", "created before", "retention", "newer entries wait for"}, "entries")
			for _, p := range res.GetPlans() {
				t.Row(p.GetTenant(), p.GetBudget(), p.GetEntries(), terminal.Timestamp(p.GetUntilTime()), terminal.Duration(p.GetRetention().AsDuration()), p.GetWaitsFor())
			}
			t.Print()
		}
		c.Printf("%s\n", archiveSummary(res))
	})
}

func archiveSummary(res *cofferv1.PlanArchiveResponse) string {
	text := fmt.Sprintf("%s with enough old entries for a file (archive.min_entries)", terminal.Count(int64(len(res.GetPlans())), "budget"))
	if !res.GetEnabled() {
		text += "; archiving is off because archive.files is not set"
	}
	if d := res.GetOldestRepeat().AsDuration(); d > 0 {
		text += fmt.Sprintf("\nthe slowest observed retry arrived %s after the original command; choose a longer retention", terminal.Duration(d))
	}
	return text
}
