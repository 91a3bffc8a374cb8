package ordercmd

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Charge is the command "coffer charge".
type Charge struct {
	cli.ServerFlags `embed:""`

	Create  chargeCreate  `cmd:"" help:"Charge a known cost to a wallet."`
	Hold    chargeHold    `cmd:"" help:"Hold an estimate of a cost."`
	Settle  chargeSettle  `cmd:"" help:"Charge the actual cost after a hold."`
	Release chargeRelease `cmd:"" help:"Release a hold."`
	Extend  chargeExtend  `cmd:"" help:"Give a hold more time."`
	Refund  chargeRefund  `cmd:"" help:"Refund the charge for failed work, or part of any charge."`
	Reclaim chargeReclaim `cmd:"" help:"Report that the work succeeded, reversing any earlier refund."`
	Get     chargeGet     `cmd:"" help:"Show a charge."`
	List    chargeList    `cmd:"" help:"List the charges of a wallet, or those with an attribute."`
	Explain chargeExplain `cmd:"" help:"Show a charge and everything that happened to it."`
	Resolve chargeResolve `cmd:"" help:"Determine the outcome of a command whose response was lost."`
}

// chargeArgs identifies one attempt to charge a job.
type chargeArgs struct {
	Job     string `arg:"" name:"charge" help:"Charge ID."`
	Attempt uint32 `help:"Attempt number, 1 to 16. A new attempt requires all earlier ones to be rejected, released or expired." default:"1" range:"1 to 16"`
}

// amountOf converts the amount in f to minor units. If the amount is in major units, amountOf fetches the job to learn
// its currency.
func (j chargeArgs) amountOf(ctx context.Context, s *cli.Server, f cli.AmountFlags) (int64, error) {
	if f.Amount != "" {
		got, err := s.GetJob(ctx, j.Job)
		if err != nil {
			return 0, s.ExplainUnsent("job "+j.Job, err)
		}
		for _, a := range got.GetAttempts() {
			if a.GetAttempt() == j.Attempt {
				s.KnownCurrency = a.GetCurrency()
			}
		}
	}
	return f.MinorUnits(s.KnownCurrency)
}

// chargeFlags holds the wallet that pays.
type chargeFlags struct {
	Wallet   string `help:"Wallet to charge." required:"" placeholder:"WALLET"`
	Currency string `help:"Currency; must match the wallet's (default: the wallet's)." placeholder:"CREDIT"`
}

// amountMinor returns the amount in minor units, fetching the wallet's currency if --currency is not set.
func (p *chargeFlags) amountMinor(ctx context.Context, s *cli.Server, f cli.AmountFlags) (int64, error) {
	if p.Currency == "" {
		w, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: p.Wallet})
		if err != nil {
			return 0, s.ExplainUnsent("the currency of wallet "+p.Wallet, err)
		}
		p.Currency = w.GetWallet().GetCurrency()
	}
	s.KnownCurrency = p.Currency
	return f.MinorUnits(p.Currency)
}

type chargeCreate struct {
	chargeArgs          `embed:""`
	chargeFlags         `embed:""`
	costFlags           `embed:""`
	Delivered           bool `help:"The work is done: pass limits and a freeze, and use the debt cap. The cost may be zero."`
	attributeFlag       `embed:""`
	usageFlags          `embed:""`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (chargeCreate) Help() string {
	return `Repeating a charge has no effect and returns the original response. A charge that was
rejected for insufficient credits stays rejected; add credits, then charge again with
--attempt 2.

With --delivered, a charge beyond the debt cap opens a case instead, and the same command bills
it once the wallet has room.

Examples:
  coffer charge create j-1 --wallet acme --amount 30
  coffer charge create j-2 --wallet acme --amount 80 --delivered --model small --input-tokens 1200`
}

func (j *chargeCreate) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		amount, err := j.amountMinor(ctx, s, cli.AmountFlags(j.costFlags))
		if err != nil {
			return err
		}
		req := &cofferv1.ChargeRequest{
			JobId: j.Job, Attempt: j.Attempt, Wallet: j.Wallet, AmountMinor: new(amount), Currency: j.Currency, Attributes: j.Attribute, CorrelationId: j.Correlation,
			Delivered: j.Delivered, Usage: j.usage(),
		}
		if j.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		o, err := s.Charge(ctx, req)
		return display.ChargeOutcome(ctx, c, s, o, err)
	})
}

type chargeRefund struct {
	chargeArgs          `embed:""`
	cli.AmountFlags     `embed:""`
	Refund              string `help:"ID of a partial refund. Each ID refunds once." placeholder:"ID"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (chargeRefund) Help() string {
	return `Send this on every failure. The charge is refunded only once. The refund is rejected if the
work's success was reported first.

With an amount and --refund, this is instead a partial refund. It also applies to delivered
work, and a later success does not undo it.

Examples:
  coffer charge refund j-1
  coffer charge refund j-1 --amount 5 --refund ticket-81`
}

func (j *chargeRefund) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		amount, err := j.amountOf(ctx, s, j.AmountFlags)
		if err != nil {
			return err
		}
		req := &cofferv1.RefundRequest{JobId: j.Job, Attempt: j.Attempt, AmountMinor: amount, RefundId: j.Refund, CorrelationId: j.Correlation}
		if j.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		o, err := s.Refund(ctx, req)
		return display.ChargeOutcome(ctx, c, s, o, err)
	})
}

type chargeReclaim struct {
	chargeArgs          `embed:""`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (chargeReclaim) Help() string {
	return `Send this on every success. It reverses an earlier refund, putting the wallet into debt if
necessary, and charges the price of a settlement that was rejected. If the charge is already
paid, no money moves. Later failures are not refunded.

Example:
  coffer charge reclaim j-1`
}

func (j *chargeReclaim) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.CreditServiceReclaimRequest{JobId: j.Job, Attempt: j.Attempt, CorrelationId: j.Correlation}
		if j.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		o, err := s.ReclaimCharge(ctx, req)
		return display.ChargeOutcome(ctx, c, s, o, err)
	})
}

type chargeHold struct {
	chargeArgs          `embed:""`
	chargeFlags         `embed:""`
	cli.RequiredAmount  `embed:""`
	TTL                 time.Duration `help:"How long the hold lasts." default:"15m" name:"ttl" range:"1ms to 9600h"`
	attributeFlag       `embed:""`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (chargeHold) Help() string {
	return `Use a hold when the cost is known only afterwards, then settle or release it. Otherwise the
hold ends automatically after --ttl, and bills only its running total or rejected settlement.

Example:
  coffer charge hold j-2 --wallet acme --amount 50 --ttl 1h`
}

func (j *chargeHold) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		amount, err := j.amountMinor(ctx, s, j.AmountFlags)
		if err != nil {
			return err
		}
		req := &cofferv1.HoldRequest{
			JobId: j.Job, Attempt: j.Attempt, Wallet: j.Wallet, AmountMinor: amount, Currency: j.Currency, Ttl: durationpb.New(j.TTL), Attributes: j.Attribute, CorrelationId: j.Correlation,
		}
		if j.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		o, err := s.Hold(ctx, req)
		return display.ChargeOutcome(ctx, c, s, o, err)
	})
}

// costFlags is like cli.RequiredAmount, but also accepts zero.
type costFlags struct {
	Amount string `help:"Amount in major units, such as 12.34." type:"decimal" xor:"amount" placeholder:"12.34" range:"0 or more"`
	Minor  *int64 `help:"Amount in minor units, such as 1234." xor:"amount" placeholder:"1234" range:"0 to 9223372036854775807"`
}

// Check requires --amount or --minor.
func (costFlags) Check(given map[string]bool) error {
	if !given["amount"] && !given["minor"] {
		return errors.New("an amount is required; pass --amount 12.34 or --minor 1234")
	}
	return nil
}

type chargeRelease struct {
	chargeArgs          `embed:""`
	Operation           string `help:"Optional operation ID, for use with resolve." placeholder:"ID"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (chargeRelease) Help() string {
	return `If the release arrives before the charge or hold, the later charge is rejected.

Example:
  coffer charge release j-2`
}

func (j *chargeRelease) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.ReleaseHoldRequest{JobId: j.Job, Attempt: j.Attempt, OperationId: j.Operation, CorrelationId: j.Correlation}
		if j.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		o, err := s.ReleaseHold(ctx, req)
		return display.ChargeOutcome(ctx, c, s, o, err)
	})
}

type chargeResolve struct {
	chargeArgs `embed:""`
	Op         string `help:"Command whose response was lost: charge, refund, reclaim, hold, settle or release." required:"" enum:"charge,refund,reclaim,hold,settle,release" placeholder:"OP"`
	ID         string `help:"Operation ID or refund ID of the command, if it had one." name:"id" placeholder:"ID"`
}

func (chargeResolve) Help() string {
	return `Returns the command's outcome. If the command has not taken effect, resolve guarantees that
it never will.

Example:
  coffer charge resolve j-1 --op charge`
}

func (j *chargeResolve) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		op := cli.EnumName(j.Op)
		if op == "RECLAIM" {
			op = "RECLAIM_CHARGE"
		}
		res, err := s.Resolve(ctx, &cofferv1.ResolveRequest{
			OrderId: j.Job, BenefitKey: ledger.ChargeBenefit, Attempt: j.Attempt, Id: j.ID, Operation: cofferv1.Operation(cofferv1.Operation_value["OPERATION_"+op]),
		})
		if err != nil {
			return s.ExplainError(err)
		}
		switch {
		case c.JSON:
			return c.PrintMessage(res)
		case res.Resolution == cofferv1.Resolution_RESOLUTION_VOID:
			c.Printf("void: the %s did not happen and never will\n", j.Op)
		case res.Resolution == cofferv1.Resolution_RESOLUTION_REJECTED:
			d := res.GetRejection()
			c.Printf("refused: the %s failed with %s: %s\n", j.Op, d.GetReason(), terminal.RejectionInMajor(d))
		default:
			c.Printf("applied: the %s took effect\n\n", j.Op)
			res.Outcome.Replayed = false
			return display.ChargeOutcome(ctx, c, s, res.Outcome, nil)
		}
		return nil
	})
}
