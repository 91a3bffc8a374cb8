package main

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

type jobCmd struct {
	serverFlags `embed:""`

	Charge  jobCharge  `cmd:"" help:"Charge a job's cost to a wallet."`
	Refund  jobRefund  `cmd:"" help:"Refund the charge of a failed job."`
	Reclaim jobReclaim `cmd:"" help:"Report that a job succeeded, reversing any earlier refund."`
	Hold    jobHold    `cmd:"" help:"Hold an estimate of a job's cost."`
	Settle  jobSettle  `cmd:"" help:"Charge a job's actual cost."`
	Release jobRelease `cmd:"" help:"Release a job's hold."`
	Resolve jobResolve `cmd:"" help:"Determine the outcome of a command whose response was lost."`
	Get     jobGet     `cmd:"" help:"Show a job's charge."`
	Explain jobExplain `cmd:"" help:"Show a job's charge and everything that happened to it."`
}

// jobArgs identifies one attempt to charge a job.
type jobArgs struct {
	Job     string `arg:"" help:"Job ID."`
	Attempt uint32 `help:"Attempt number, 1 to 16. A new attempt requires all earlier ones to be rejected, released or expired." default:"1" range:"1 to 16"`
}

// chargeFlags holds the amount to charge and the wallet that pays.
type chargeFlags struct {
	Wallet         string `help:"Wallet to charge." required:"" placeholder:"WALLET"`
	requiredAmount `embed:""`
	Currency       string `help:"Currency; must match the wallet's (default: the wallet's)." placeholder:"CREDIT"`
}

// amountMinor returns the amount in minor units, fetching the wallet's currency if --currency is not set.
func (p *chargeFlags) amountMinor(ctx context.Context, s *server) (int64, error) {
	if p.Currency == "" {
		w, err := s.GetWallet(ctx, p.Wallet)
		if err != nil {
			return 0, s.explainUnsent("the currency of wallet "+p.Wallet, err)
		}
		p.Currency = w.GetCurrency()
	}
	s.knownCurrency = p.Currency
	return p.minor(p.Currency)
}

// jobOutcome prints the outcome of a job command, or explains its error.
func (c *cli) jobOutcome(ctx context.Context, s *server, o *cofferv1.Outcome, err error) error {
	if err != nil {
		var e *client.Error
		if errors.As(err, &e) && e.Detail.GetSpent() != nil {
			s.walletCurrency(ctx, e.Detail.GetSpent().GetBudget())
		}
		return s.explain(err)
	}
	if c.JSON {
		return c.PrintMessage(o)
	}
	switch {
	case o.GetReplayed():
		c.Sayf("already done at %s; this is the original response, the job may have changed since (coffer job get %s)\n\n", terminal.Clock(o.GetTime()), o.GetOrderId())
	case o.GetLate():
		c.Printf("late: the hold had expired but was still settled\n\n")
	case o.GetEntrySeq() == 0 && o.GetState() == cofferv1.ReservationState_RESERVATION_STATE_COMMITTED:
		c.Printf("delivered: nothing had been refunded, so nothing moved\n\n")
	case o.GetState() == cofferv1.ReservationState_RESERVATION_STATE_CANCELLED:
		c.Printf("cancelled before it was charged: a later charge or hold for this attempt will be rejected\n\n")
	}
	cur, entry := "", ""
	if o.GetBudget() != "" {
		cur = s.walletCurrency(ctx, o.GetBudget())
	}
	if o.GetEntrySeq() > 0 {
		entry = entryName(o.GetBucket(), o.GetEntrySeq())
	}
	t := c.Table([]string{"job", "attempt", "wallet", "moved", "held", "charged", "refunded", "currency", "entry"},
		"attempt", "moved", "held", "charged", "refunded", "entry")
	amount := amountFormatter(o.GetState(), cur)
	t.Row(o.GetOrderId(), o.GetAttempt(), o.GetBudget(), amount(o.GetAmountMinor()), amount(o.GetHeldMinor()),
		amount(o.GetCommittedMinor()), amount(o.GetReversedMinor()), cur, entry)
	t.Print()
	return nil
}

// walletCurrency returns a wallet's currency, or "" if the lookup fails.
func (s *server) walletCurrency(ctx context.Context, wallet string) string {
	if s.knownCurrency == "" {
		if w, err := s.GetWallet(ctx, wallet); err == nil {
			s.knownCurrency = w.GetCurrency()
		}
	}
	return s.knownCurrency
}

type jobCharge struct {
	jobArgs         `embed:""`
	chargeFlags     `embed:""`
	attributeFlag   `embed:""`
	correlationFlag `embed:""`
	dryRunFlag      `embed:""`
}

// Help returns the extended help text.
func (jobCharge) Help() string {
	return `Repeating a charge has no effect and returns the original response. A charge that was
rejected for insufficient credits stays rejected; add credits, then charge the job with
--attempt 2.

Example:
  coffer job charge j-1 --wallet acme --amount 30`
}

// Run executes "coffer job charge".
func (j *jobCharge) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		amount, err := j.amountMinor(ctx, s)
		if err != nil {
			return err
		}
		req := &cofferv1.ChargeRequest{
			JobId: j.Job, Attempt: j.Attempt, Wallet: j.Wallet, AmountMinor: amount, Currency: j.Currency, Attributes: j.Attribute, CorrelationId: j.Correlation,
		}
		if j.DryRun {
			return c.preview(ctx, s, req)
		}
		o, err := s.Charge(ctx, req)
		return c.jobOutcome(ctx, s, o, err)
	})
}

type jobRefund struct {
	jobArgs         `embed:""`
	correlationFlag `embed:""`
	dryRunFlag      `embed:""`
}

// Help returns the extended help text.
func (jobRefund) Help() string {
	return `Send this on every failure. The charge is refunded only once. The refund is rejected if the
job's success was reported first.

Example:
  coffer job refund j-1`
}

// Run executes "coffer job refund".
func (j *jobRefund) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		req := &cofferv1.RefundRequest{JobId: j.Job, Attempt: j.Attempt, CorrelationId: j.Correlation}
		if j.DryRun {
			return c.preview(ctx, s, req)
		}
		o, err := s.Refund(ctx, req)
		return c.jobOutcome(ctx, s, o, err)
	})
}

type jobReclaim struct {
	jobArgs         `embed:""`
	correlationFlag `embed:""`
	dryRunFlag      `embed:""`
}

// Help returns the extended help text.
func (jobReclaim) Help() string {
	return `Send this on every success. It reverses an earlier refund, putting the wallet into debt if
necessary. If there was no refund, no money moves, and later failures are not refunded.

Example:
  coffer job reclaim j-1`
}

// Run executes "coffer job reclaim".
func (j *jobReclaim) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		req := &cofferv1.CreditServiceReclaimRequest{JobId: j.Job, Attempt: j.Attempt, CorrelationId: j.Correlation}
		if j.DryRun {
			return c.preview(ctx, s, req)
		}
		o, err := s.ReclaimCharge(ctx, req)
		return c.jobOutcome(ctx, s, o, err)
	})
}

type jobHold struct {
	jobArgs         `embed:""`
	chargeFlags     `embed:""`
	TTL             time.Duration `help:"How long the hold lasts." default:"15m" name:"ttl" range:"1ms to 9600h"`
	attributeFlag   `embed:""`
	correlationFlag `embed:""`
	dryRunFlag      `embed:""`
}

// Help returns the extended help text.
func (jobHold) Help() string {
	return `Use a hold when the cost is known only afterwards, then settle or release it. Otherwise the
hold returns to the wallet automatically after --ttl.

Example:
  coffer job hold j-2 --wallet acme --amount 50 --ttl 1h`
}

// Run executes "coffer job hold".
func (j *jobHold) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		amount, err := j.amountMinor(ctx, s)
		if err != nil {
			return err
		}
		req := &cofferv1.HoldRequest{
			JobId: j.Job, Attempt: j.Attempt, Wallet: j.Wallet, AmountMinor: amount, Currency: j.Currency, Ttl: durationpb.New(j.TTL), Attributes: j.Attribute, CorrelationId: j.Correlation,
		}
		if j.DryRun {
			return c.preview(ctx, s, req)
		}
		o, err := s.Hold(ctx, req)
		return c.jobOutcome(ctx, s, o, err)
	})
}

type jobSettle struct {
	jobArgs         `embed:""`
	requiredAmount  `embed:""`
	Partial         bool   `help:"Keep the rest held for further settlements."`
	Operation       string `help:"Operation ID that distinguishes a job's settlements. Each ID settles once." placeholder:"ID"`
	correlationFlag `embed:""`
	dryRunFlag      `embed:""`
}

// Help returns the extended help text.
func (jobSettle) Help() string {
	return `The unused part of the hold returns to the wallet. If the cost is zero, release the hold
instead.

Repeating the command has no effect and returns the original response, so give each
settlement its own --operation.

Examples:
  coffer job settle j-2 --amount 42
  coffer job settle j-3 --amount 10 --partial --operation part-1`
}

// Run executes "coffer job settle".
func (j *jobSettle) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		if j.Amount != "" {
			got, err := s.GetJob(ctx, j.Job)
			if err != nil {
				return s.explainUnsent("job "+j.Job, err)
			}
			for _, a := range got.GetAttempts() {
				if a.GetAttempt() == j.Attempt {
					s.knownCurrency = a.GetCurrency()
				}
			}
		}
		amount, err := j.minor(s.knownCurrency)
		if err != nil {
			return err
		}
		req := &cofferv1.SettleRequest{
			JobId: j.Job, Attempt: j.Attempt, AmountMinor: amount, Partial: j.Partial, OperationId: j.Operation, CorrelationId: j.Correlation,
		}
		if j.DryRun {
			return c.preview(ctx, s, req)
		}
		o, err := s.Settle(ctx, req)
		op := repeatableOp{"settlement", "operation", j.Operation}
		if j.Partial {
			op.warnIfReplayed(c, o)
		}
		return op.explainConflict(c.jobOutcome(ctx, s, o, err))
	})
}

type jobRelease struct {
	jobArgs         `embed:""`
	Operation       string `help:"Optional operation ID, for use with resolve." placeholder:"ID"`
	correlationFlag `embed:""`
	dryRunFlag      `embed:""`
}

// Help returns the extended help text.
func (jobRelease) Help() string {
	return `If the release arrives before the charge or hold, the later charge is rejected.

Example:
  coffer job release j-2`
}

// Run executes "coffer job release".
func (j *jobRelease) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		req := &cofferv1.ReleaseHoldRequest{JobId: j.Job, Attempt: j.Attempt, OperationId: j.Operation, CorrelationId: j.Correlation}
		if j.DryRun {
			return c.preview(ctx, s, req)
		}
		o, err := s.ReleaseHold(ctx, req)
		return c.jobOutcome(ctx, s, o, err)
	})
}

type jobResolve struct {
	jobArgs `embed:""`
	Op      string `help:"Command whose response was lost: charge, refund, reclaim, hold, settle or release." required:"" enum:"charge,refund,reclaim,hold,settle,release" placeholder:"OP"`
	ID      string `help:"Operation ID of the command, if it had one." name:"id" placeholder:"ID"`
}

// Help returns the extended help text.
func (jobResolve) Help() string {
	return `Returns the command's outcome. If the command has not taken effect, resolve guarantees that
it never will.

Example:
  coffer job resolve j-1 --op charge`
}

// Run executes "coffer job resolve".
func (j *jobResolve) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		op := enumName(j.Op)
		if op == "RECLAIM" {
			op = "RECLAIM_CHARGE"
		}
		res, err := s.Resolve(ctx, &cofferv1.ResolveRequest{
			OrderId: j.Job, BenefitKey: ledger.JobBenefit, Attempt: j.Attempt, Id: j.ID, Operation: cofferv1.Operation(cofferv1.Operation_value["OPERATION_"+op]),
		})
		if err != nil {
			return s.explain(err)
		}
		switch {
		case c.JSON:
			return c.PrintMessage(res)
		case res.Resolution == cofferv1.Resolution_RESOLUTION_VOID:
			c.Printf("void: the %s did not happen and never will\n", j.Op)
		case res.Resolution == cofferv1.Resolution_RESOLUTION_REJECTED:
			d := res.GetRejection()
			c.Printf("refused: the %s failed with %s: %s\n", j.Op, d.GetReason(), terminal.RefusalInMajor(d))
		default:
			c.Printf("applied: the %s took effect\n\n", j.Op)
			res.Outcome.Replayed = false
			return c.jobOutcome(ctx, s, res.Outcome, nil)
		}
		return nil
	})
}
