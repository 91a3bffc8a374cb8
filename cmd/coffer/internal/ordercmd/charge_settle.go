package ordercmd

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type chargeSettle struct {
	chargeArgs          `embed:""`
	costFlags           `embed:""`
	Stage               string `help:"Make the amount and the usage the charge's totals so far: running, ended or final." enum:",running,ended,final" default:"" placeholder:"STAGE"`
	Wallet              string `help:"With --stage, the wallet to charge if nothing was held." placeholder:"WALLET"`
	attributeFlag       `embed:""`
	Partial             bool   `help:"Keep the rest held for further settlements. Requires --operation."`
	Operation           string `help:"Operation ID that distinguishes a charge's settlements. Each ID settles once." placeholder:"ID"`
	usageFlags          `embed:""`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (chargeSettle) Help() string {
	return `The unused part of the hold returns to the wallet. The cost may be zero. Repeating the command
has no effect.

With --stage, totals may be sent in any order, and the highest stage stands. A running total is
billed only if the hold expires. An ended or final total bills or refunds the difference.

Examples:
  coffer charge settle j-2 --amount 42
  coffer charge settle j-3 --amount 120 --stage ended
  coffer charge settle j-4 --amount 10 --partial --operation part-1`
}

// Check rejects the flags that only a total without a hold uses, if they would be ignored.
func (j *chargeSettle) Check(given map[string]bool) error {
	switch {
	case j.Wallet != "" && j.Stage == "":
		return errors.New("--wallet requires --stage")
	case len(j.Attribute) > 0 && j.Wallet == "":
		return errors.New("--attribute requires --wallet")
	}
	return j.costFlags.Check(given)
}

func (j *chargeSettle) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) (err error) {
		var amount int64
		payer := chargeFlags{Wallet: j.Wallet}
		if j.Wallet != "" {
			amount, err = payer.amountMinor(ctx, s, cli.AmountFlags(j.costFlags))
		} else {
			amount, err = j.amountOf(ctx, s, cli.AmountFlags(j.costFlags))
		}
		if err != nil {
			return err
		}

		req := &cofferv1.SettleRequest{
			JobId: j.Job, Attempt: j.Attempt, AmountMinor: new(amount), Partial: j.Partial, OperationId: j.Operation, CorrelationId: j.Correlation,
			Usage: j.usage(), Wallet: payer.Wallet, Currency: payer.Currency, Attributes: j.Attribute,
			Stage: cofferv1.ChargeStage(cofferv1.ChargeStage_value["CHARGE_STAGE_"+cli.EnumName(j.Stage)]),
		}
		if j.DryRun {
			return display.Preview(ctx, c, s, req)
		}

		o, err := s.Settle(ctx, req)
		if j.Stage != "" {
			return display.TotalOutcome(ctx, c, s, o, err)
		}

		op := repeatableOp{"settlement", "operation", j.Operation}
		return op.explainConflict(display.ChargeOutcome(ctx, c, s, o, err))
	})
}
