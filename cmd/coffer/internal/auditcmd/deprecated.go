package auditcmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// This file keeps the commands of release 0.1.0 working. Their --limit flag is an alias of --rows in cli.PageFlags.

// ledgerCases is the command "coffer ledger cases" of release 0.1.0. It is hidden from help and completion.
type ledgerCases struct {
	cli.PageFlags `embed:""`
}

func (ledgerCases) Help() string {
	return `Lists only late commits and unpaid work, with the current state of each attempt.

Example:
  coffer case list --kind LATE_COMMIT`
}

// Run lists cases.
//
//nolint:staticcheck // it shows the deprecated fields
func (l *ledgerCases) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListCasesResponse, error) {
		return s.Ledger().ListCases(ctx, &cofferv1.ListCasesRequest{PageSize: l.Rows, PageToken: l.Page})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetCases()) == 0 && res.GetNextPageToken() == "" {
			c.Printf("no cases\n")
			return
		}
		t := c.Table([]string{"opened", "order", "benefit", "attempt", "budget", "amount", "currency", "state now"}, "attempt", "amount")
		for _, k := range res.GetCases() {
			t.Row(terminal.Timestamp(k.GetOpenTime()), k.GetOrderId(), k.GetBenefitKey(), k.GetAttempt(), k.GetBudget(), display.CaseAmount(k), k.GetCurrency(),
				terminal.Enum(k.GetState(), "RESERVATION_STATE_"))
		}
		t.Print()
		c.PrintNextPage(res.GetNextPageToken())
	})
}
