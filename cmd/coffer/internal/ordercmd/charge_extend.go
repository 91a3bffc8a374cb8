package ordercmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type chargeExtend struct {
	chargeArgs  `embed:""`
	extendFlags `embed:""`
}

func (chargeExtend) Help() string {
	return `Use this for work that outlasts its hold. The time to live counts from now, within the wallet's
maximum hold lifetime. A hold is never shortened.

Example:
  coffer charge extend j-2 --ttl 2h`
}

func (j *chargeExtend) Run(c *cli.Context) error {
	hold := benefitArgs{Order: j.Job, Benefit: ledger.ChargeBenefit, Attempt: j.Attempt}

	return j.extend(c, hold, func(ctx context.Context, s *cli.Server, res *cofferv1.Outcome, err error) error {
		// A replay has the first response, whose time may have passed.
		if err == nil && !c.JSON && !res.GetReplayed() {
			c.Printf("the hold lasts until %s\n\n", terminal.Timestamp(res.GetExpireTime()))
		}
		return display.ChargeOutcome(ctx, c, s, res, err)
	})
}
