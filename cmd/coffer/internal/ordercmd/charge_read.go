package ordercmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

type chargeGet struct {
	Job           string `arg:"" name:"charge" help:"Charge ID."`
	cli.WatchFlag `embed:""`
}

func (chargeGet) Help() string { return "Example:\n  coffer charge get j-1" }

func (j *chargeGet) Run(c *cli.Context) error { return showCharge(c, j.Job, false) }

type chargeExplain struct {
	Job           string `arg:"" name:"charge" help:"Charge ID."`
	cli.WatchFlag `embed:""`
}

func (chargeExplain) Help() string {
	return `Also shows duplicate and rejected commands, like "coffer order explain". Those from the last
few seconds may be missing.

Example:
  coffer charge explain j-1`
}

// Run shows a job and its timeline.
func (j *chargeExplain) Run(c *cli.Context) error { return showCharge(c, j.Job, true) }

func showCharge(c *cli.Context, id string, withTimeline bool) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.GetJob(ctx, id)
		if withTimeline && client.ReasonOf(err) == ledger.ReservationNotFound { // a job without a charge can still have rejected commands to show
			if explained, explainErr := s.ExplainOrder(ctx, id, ledger.ChargeBenefit); explainErr == nil {
				res, err = &cofferv1.GetJobResponse{Timeline: explained.GetTimeline()}, nil
			}
		}
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			if len(res.GetAttempts()) > 0 {
				display.ChargeTable(c, res.GetAttempts())
			} else {
				c.Printf("job %s has no charge and no hold\n", id)
			}
			if !withTimeline {
				return
			}
			c.Printf("\n")
			t := c.Table([]string{"time", "attempt", "what happened", "entry"}, "attempt", "entry")
			for _, ev := range res.GetTimeline() {
				entry := ""
				if ev.Entry != nil {
					entry = ev.Entry.GetBudget() + "#" + display.EntryName(ev.Entry.GetBucket(), ev.Entry.GetSeq())
				}
				t.Row(terminal.Timestamp(ev.GetTime()), ev.GetAttempt(), ev.GetText(), entry)
			}
			t.Print()
		})
	})
}
