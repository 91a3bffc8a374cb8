package ordercmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Order is the command "coffer order".
type Order struct {
	cli.ServerFlags `embed:""`

	Price   orderPrice   `cmd:"" group:"Checkout:" help:"Show what a cart costs, and hold nothing."`
	Cart    orderCart    `cmd:"" group:"Checkout:" help:"Hold a cart's discounts for a payment, and show what is due."`
	Commit  orderCommit  `cmd:"" group:"Checkout:" help:"Report the payment, and spend what the order holds."`
	Release orderRelease `cmd:"" group:"Checkout:" help:"Release all holds of an order, or one reservation."`
	Return  orderReturn  `cmd:"" group:"Checkout:" help:"Report that goods have come back."`
	Payout  orderPayout  `cmd:"" group:"Checkout:" help:"Report that your payment provider has refunded money."`

	Get       orderGet       `cmd:"" group:"Look up:" help:"Show an order's status, benefits and refunds."`
	Explain   orderExplain   `cmd:"" group:"Look up:" help:"Show everything that happened to an order."`
	List      orderList      `cmd:"" group:"Look up:" help:"List paid orders, or the benefits of a campaign or wallet."`
	Owing     orderOwing     `cmd:"" group:"Look up:" help:"List the orders that owe their customers money."`
	ToCollect orderToCollect `cmd:"" group:"Look up:" help:"List the orders whose money you have yet to collect."`
	Find      orderFind      `cmd:"" group:"Look up:" help:"Find orders by payment, refund, operation or correlation ID."`

	ReversePayment orderReversePayment `cmd:"" group:"Chargebacks and your own pricing:" help:"Report that a payment has gone back, though no goods did."`
	Hold           orderHold           `cmd:"" group:"Chargebacks and your own pricing:" help:"Hold benefits that you have priced yourself, or edit a paid order."`
	Refund         orderRefund         `cmd:"" group:"Chargebacks and your own pricing:" aliases:"reverse" help:"Refund amounts to benefits of an order, or a reservation."`

	Reserve   orderReserve   `cmd:"" group:"Reservations:" help:"Hold money for an order that you keep yourself."`
	Extend    orderExtend    `cmd:"" group:"Reservations:" help:"Extend one hold, also that of an order."`
	Reclaim   orderReclaim   `cmd:"" group:"Reservations:" help:"Spend a reservation that was released or expired."`
	Reinstate orderReinstate `cmd:"" group:"Reservations:" help:"Undo a reservation's refund that was itself cancelled."`
	Resolve   orderResolve   `cmd:"" group:"Reservations:" help:"Determine the outcome of a command whose response was lost."`
}

// benefitArgs identifies one attempt of an order's benefit.
type benefitArgs struct {
	Order   string `arg:"" help:"Order ID."`
	Benefit string `arg:"" help:"Benefit key, such as coupon:SPRING."`
	Attempt uint32 `help:"Attempt number, 1 to 16. A new attempt requires that earlier ones hold no money." default:"1" range:"1 to 16"`
}

// describeReservation describes the benefit's reservation for error messages.
func (b benefitArgs) describeReservation() string {
	return "the reservation of benefit " + b.Benefit + " of order " + b.Order
}

// errNoAttempt returns the error for an attempt that does not exist.
func (b benefitArgs) errNoAttempt() error {
	return fmt.Errorf("order %s has no attempt %d of benefit %s; list its attempts with: coffer order get %s %s", b.Order, b.Attempt, b.Benefit, b.Order, b.Benefit)
}

// attributeFlag holds an order's attributes, which identify the subjects of limits.
type attributeFlag struct {
	Attribute map[string]string `help:"Attribute that identifies a limit's subject, such as customer=c-17; repeatable." placeholder:"NAME=VALUE" mapsep:"none"`
}

// printOutcome prints the outcome of a command on an existing reservation, or explains its error.
func printOutcome(ctx context.Context, c *cli.Context, s *cli.Server, b benefitArgs, o *cofferv1.Outcome, err error) error {
	if err != nil {
		return explainOrderError(ctx, s, b, err)
	}
	return display.Outcome(ctx, c, s, o)
}

type orderReserve struct {
	benefitArgs         `embed:""`
	Budget              string `help:"Budget to reserve from." xor:"source" placeholder:"BUDGET"`
	Wallet              string `help:"Wallet that pays instead of a budget, such as store credit or a gift card." xor:"source" placeholder:"WALLET"`
	Code                string `help:"Coupon code or gift card to redeem. It implies the budget." placeholder:"CODE"`
	Type                string `help:"What the code must be: coupon or gift-card. Required without --budget or --wallet." enum:",coupon,gift-card" default:"" placeholder:"TYPE"`
	cli.AmountFlags     `embed:""`
	UpTo                bool          `help:"Treat the amount as a maximum, and hold what the funds and limits allow."`
	ZeroCost            bool          `help:"Hold no money, but count a use in limits." xor:"amount"`
	Currency            string        `help:"Currency; must match the budget's (default: the budget's)." placeholder:"BRL"`
	TTL                 time.Duration `help:"How long the hold lasts." default:"15m" name:"ttl" range:"1ms to 9600h"`
	Quote               string        `help:"JSON quote file that allocates the benefit to order lines and funders." type:"existingfile" placeholder:"FILE"`
	attributeFlag       `embed:""`
	AsGiven             bool `help:"Reserve even if the order and benefit arguments look swapped (checked only on a terminal)."`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (orderReserve) Help() string {
	return `A reservation has no verdict, payments, facts or reconciliation. For those, use "coffer order
cart". Do not reserve under the ID of such an order.

Repeating the command has no effect and returns the original response. A reserve that was
rejected for insufficient funds stays rejected; fund the budget, then retry with --attempt
2.

With --quote, the benefit can be refunded by order line; "coffer order hold --help" has the
format.

To change the amount, release the hold, and reserve again with the next --attempt. Keep an
ID within 128 reservations, because this command does not enforce that limit.

Examples:
  coffer order reserve ride-1 coupon:SPRING --budget SPRING --amount 12.50 --ttl 15m
  coffer order reserve ride-3 coupon --code sp-7k2m-9qxd --type coupon --amount 12.50 --attribute customer=c-17
  coffer order reserve ride-2 coupon:SPRING --budget SPRING --amount 12.50 --quote quote.json
  coffer order reserve ride-3 gift-card --wallet card-7 --amount 70.00 --up-to
  coffer order reserve ride-4 shipping --budget SHIPPING --zero-cost --attribute customer=c-17`
}

// Check requires a budget or wallet, and an amount unless the benefit costs nothing.
func (o *orderReserve) Check(given map[string]bool) error {
	var payerErr, amountErr error
	if !given["budget"] && !given["wallet"] && !given["code"] {
		payerErr = errors.New("missing flags: --budget=BUDGET or --wallet=WALLET or --code=CODE")
	}
	if !o.ZeroCost {
		amountErr = cli.RequiredAmount{}.Check(given)
	}
	return errors.Join(payerErr, amountErr)
}

// payerCurrency returns the currency of the wallet, or else of the budget.
func payerCurrency(ctx context.Context, s *cli.Server, budget, wallet string) (string, error) {
	if wallet != "" {
		got, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: wallet})
		if err != nil {
			return "", s.ExplainUnsent("the currency of wallet "+wallet, err)
		}
		return got.GetWallet().GetCurrency(), nil
	}
	got, err := s.GetBudget(ctx, budget)
	if err != nil {
		return "", s.ExplainUnsent("the currency of budget "+budget, err)
	}
	return got.GetBudget().GetCurrency(), nil
}

// request builds the ReserveRequest, with the amount in o.Currency.
func (o *orderReserve) request(quote *cofferv1.Quote) (*cofferv1.ReserveRequest, error) {
	amount, err := o.MinorUnits(o.Currency)
	return &cofferv1.ReserveRequest{
		OrderId: o.Order, BenefitKey: o.Benefit, Attempt: o.Attempt, Budget: o.Budget, Wallet: o.Wallet, Code: o.Code, UpTo: o.UpTo, ZeroCost: o.ZeroCost,
		AmountMinor: provisionalAmount(amount, o.Currency, quote), Currency: o.Currency, Ttl: durationpb.New(o.TTL), Quote: quote,
		Attributes: o.Attribute, CorrelationId: o.Correlation, CodeType: cli.CodeType(o.Type),
	}, err
}

func (o *orderReserve) Run(c *cli.Context) error {
	if err := o.checkSwapped(c); err != nil {
		return err
	}
	quote, err := readQuote(o.Quote)
	if err != nil {
		return err
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		if err := o.resolveCurrency(ctx, s, quote); err != nil {
			return err
		}
		s.KnownCurrency = o.Currency
		req, err := o.request(quote)
		if err != nil {
			return err
		}
		if o.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.Reserve(ctx, req)
		if err != nil {
			return s.ExplainError(err)
		}
		return display.Outcome(ctx, c, s, res)
	})
}

type orderCommit struct {
	orderOrBenefitArgs  `embed:""`
	cli.AmountFlags     `embed:""`
	Partial             bool              `help:"Keep the rest reserved for further commits." xor:"mode"`
	Increase            bool              `help:"Add the amount to a benefit that is already committed, without counting another use. Requires --payment." xor:"mode"`
	Payment             string            `help:"Payment ID that distinguishes a reservation's commits. Each ID commits once." placeholder:"ID"`
	Paid                bool              `help:"For the whole order: the customer has already paid, so spend what can be spent and open a case for the rest." xor:"quotes"`
	PaymentAmount       string            `help:"For the whole order: the amount of the payment. Required, except for reservations." placeholder:"12.34"`
	Currency            string            `help:"Currency of that amount (default: that of the order's total)." placeholder:"BRL"`
	Channel             string            `help:"For the whole order: the channel whose statements must list the payment. Requires --payment." placeholder:"NAME"`
	CollectBy           string            `help:"For the whole order: ship now, and collect the rest by this day (in UTC) or time, or within a period such as 14d. Requires --revision." placeholder:"DATE"`
	Quote               string            `help:"JSON quote file for the actual purchase; replaces the quote of the reserve." type:"existingfile" placeholder:"FILE"`
	BenefitQuote        map[string]string `help:"For the whole order: JSON quote file for the actual purchase of one benefit; repeatable." placeholder:"KEY=FILE" mapsep:"none" xor:"quotes"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (orderCommit) Help() string {
	return `Without a benefit, one revision of the order is spent, entirely or not at all. An older
--revision is rejected, unless --paid reports that the customer has paid for it. An order
requires --revision, --payment-amount and, unless that is 0, --payment. If the ID has
reservations instead, each of them is spent.

A benefit after the ID names one reservation. Without an amount, its whole hold is spent.
With an amount and without --partial, the rest returns to the budget.

Repeating the command has no effect, so give each commit its own --payment. Without it, a
second commit is a duplicate if the amount is the same, and is rejected otherwise.

If the cart changed, pass the new quote with --quote so that refunds by line use it. Its
lines must add up to the total committed, including this commit. See "coffer order reserve
--help" for the format.

An order that has shipped during an outage may have lost its holds. If their money is gone
too, --collect-by is rejected. Then commit the amount 0 with --paid and a payment ID of its
own, which spends what it still can, and name the date afterwards. A discount that could not
be spent is never added to what you collect, so the order stays UNDERPAID by that amount.

Examples:
  coffer order commit o-1001 --revision 1 --payment-amount 0
  coffer order commit o-1001 --paid --payment p-1 --payment-amount 37.50 --revision 2
  coffer order commit o-1001 --revision 2 --collect-by 14d
  coffer order commit ride-2 coupon:SPRING
  coffer order commit ride-2 coupon:SPRING --amount 10.00 --quote quote.json
  coffer order commit ride-2 coupon:SPRING --amount 4.00 --partial --payment p-1
  coffer order commit ride-2 coupon:SPRING --amount 2.00 --increase --payment p-2`
}

// Check requires an amount with --partial and --increase, and an ID with --increase.
func (o *orderCommit) Check(given map[string]bool) error {
	if o.Benefit == "" && given["amount"] {
		return errors.New("--amount requires a benefit after the order ID; for the payment's amount, use --payment-amount")
	}
	if o.Benefit != "" && given["payment-amount"] {
		return errors.New("--payment-amount applies to the whole order; omit the benefit")
	}
	if err := checkAmountFlag(given, "payment-amount", o.PaymentAmount); err != nil {
		return err
	}
	if err := o.checkScope(given, "amount", "minor", "partial", "increase", "quote"); err != nil {
		return err
	}
	if o.Benefit != "" && given["benefit-quote"] {
		return errors.New("--benefit-quote applies to the whole order; for one benefit, use --quote")
	}
	for _, flag := range []string{"paid", "channel", "collect-by"} {
		if o.Benefit != "" && given[flag] {
			return fmt.Errorf("--%s applies to the whole order; omit the benefit", flag)
		}
	}
	if given["collect-by"] && o.CollectBy == "" {
		return errors.New("--collect-by is empty; pass a day such as 2030-03-14")
	}
	if o.Increase && !given["payment"] {
		return errors.New("--increase requires --payment, an ID that makes it safe to retry")
	}
	if o.Partial || o.Increase {
		return cli.RequiredAmount{}.Check(given)
	}
	return nil
}

func (o *orderCommit) Run(c *cli.Context) error {
	if o.Benefit == "" {
		return o.commitOrder(c)
	}
	quote, err := readQuote(o.Quote)
	if err != nil {
		return err
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		amount, err := amountInMinorUnits(ctx, s, o.benefit(), o.AmountFlags)
		if err != nil {
			return err
		}
		req := &cofferv1.CommitRequest{
			OrderId: o.Order, BenefitKey: o.Benefit, Attempt: o.Attempt, AmountMinor: o.IfGiven(amount),
			Partial: o.Partial, Increase: o.Increase, PaymentId: o.Payment, Quote: quote, CorrelationId: o.Correlation,
		}
		if o.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.Commit(ctx, req)
		op := repeatableOp{"commit", "payment", o.Payment}
		if o.Partial {
			op.warnIfReplayed(c, res)
		}
		return op.explainConflict(printOutcome(ctx, c, s, o.benefit(), res, err))
	})
}

type orderExtend struct {
	benefitArgs `embed:""`
	extendFlags `embed:""`
}

func (orderExtend) Help() string {
	return `The time to live counts from now, not from the current expiry. A hold is never shortened: if
it already expires later, it is unchanged.

Repeating the command has no effect and returns the original response, so give each
extension its own --operation.

Example:
  coffer order extend o-1001 coupon:SPRING --ttl 30m --operation e-1`
}

func (o *orderExtend) Run(c *cli.Context) error {
	return o.extend(c, o.benefitArgs, func(ctx context.Context, s *cli.Server, res *cofferv1.Outcome, err error) error {
		if err != nil {
			return explainOrderError(ctx, s, o.benefitArgs, err)
		}

		until := res.GetTime().AsTime().Add(o.TTL)
		if !c.JSON && res.GetExpireTime().AsTime().After(until) {
			c.Printf("the hold already lasts longer than %s and is never shortened\n", terminal.Duration(o.TTL))
		}
		return display.Outcome(ctx, c, s, res)
	})
}

type orderRelease struct {
	orderOrBenefitArgs  `embed:""`
	Operation           string `help:"Optional operation ID, for use with resolve." placeholder:"ID"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (orderRelease) Help() string {
	return `Without a benefit, every hold of the order is released, and a hold up to --revision that
arrives later is rejected. A benefit after the ID names one reservation. If its release
arrives before its reserve, the later reserve is rejected.

Examples:
  coffer order release o-1001
  coffer order release ride-2 coupon:SPRING`
}

func (o *orderRelease) Run(c *cli.Context) error {
	if o.Benefit == "" {
		return o.releaseOrder(c)
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.ReleaseRequest{
			OrderId: o.Order, BenefitKey: o.Benefit, Attempt: o.Attempt, OperationId: o.Operation, CorrelationId: o.Correlation,
		}
		if o.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.Release(ctx, req)
		return printOutcome(ctx, c, s, o.benefit(), res, err)
	})
}

type orderReclaim struct {
	benefitArgs         `embed:""`
	cli.AmountFlags     `embed:""`
	Operation           string `help:"Operation ID, such as the payment ID, that distinguishes a reservation's reclaims. Each ID reclaims once." placeholder:"ID"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (orderReclaim) Help() string {
	return `Use this for a reservation that was paid after its hold was released or expired. It takes
the money from the budget again, if enough is available. The default is the full amount.
Earlier commits are unaffected.

Repeating the command has no effect and returns the original response, so give each reclaim
its own --operation.

Examples:
  coffer order reclaim ride-1 coupon:SPRING
  coffer order reclaim ride-1 coupon:SPRING --amount 4.00 --operation p-2`
}

func (o *orderReclaim) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		amount, err := amountInMinorUnits(ctx, s, o.benefitArgs, o.AmountFlags)
		if err != nil {
			return err
		}
		req := &cofferv1.ReclaimRequest{
			OrderId: o.Order, BenefitKey: o.Benefit, Attempt: o.Attempt, AmountMinor: o.IfGiven(amount), OperationId: o.Operation, CorrelationId: o.Correlation,
		}
		if o.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.Reclaim(ctx, req)
		op := repeatableOp{"reclaim", "operation", o.Operation}
		if o.Given() {
			op.warnIfReplayed(c, res)
		}
		return op.explainConflict(printOutcome(ctx, c, s, o.benefitArgs, res, err))
	})
}
