package ordercmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type orderRefund struct {
	Order               string   `arg:"" help:"Order ID."`
	Benefit             string   `arg:"" optional:"" help:"Benefit key of a reservation, to refund that alone (default: the whole order)."`
	Refund              string   `help:"Refund ID. Each ID refunds once." required:"" placeholder:"ID"`
	Item                []string `help:"Order line that comes back, and how many units (default: 1); repeatable." placeholder:"LINE[=UNITS]" sep:"none"`
	Amounts             []string `help:"Amount that one benefit returns, such as gift=5.00; repeatable." name:"benefit" placeholder:"KEY=AMOUNT" sep:"none"`
	All                 bool     `help:"Refund all that is committed and not yet refunded." xor:"amount"`
	Fee                 string   `help:"What the shop keeps of the lines' price." placeholder:"2.00"`
	Goodwill            string   `help:"Amount to give back without goods." placeholder:"5.00"`
	GoodwillLine        string   `help:"Line that the goodwill is for (default: all lines, in proportion)." placeholder:"LINE"`
	GiftCardFlags       `embed:""`
	Undo                bool   `help:"Take the refund back, because it failed or a dispute was won."`
	Payment             string `help:"Payment that the provider has refunded. The refund then waits if it does not fit yet." placeholder:"ID"`
	PaymentAmount       string `help:"What that payment gives back. Alone, it is a payout." placeholder:"12.34"`
	Currency            string `help:"Currency of that amount (default: that of the payment)." placeholder:"BRL"`
	cli.AmountFlags     `embed:""`
	Attempt             uint32 `help:"Attempt number of the benefit, 1 to 16." default:"1" range:"1 to 16"`
	Reason              string `help:"Why it is done. Only the order's history shows it." placeholder:"TEXT"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`

	// paymentAmountFlag names PaymentAmount in errors, if the user has typed another flag for it.
	paymentAmountFlag string
	// provisional is the flag of "coffer order return".
	provisional bool
	// mayUndo, if set, limits an undo to one kind of refund.
	mayUndo func(*cofferv1.OrderRefund) bool
}

func (orderRefund) Help() string {
	return `For goods that come back, "coffer order return" and "coffer order payout" are simpler. This
command does the work of both in one call. Instead of --item, --benefit returns an amount to one
campaign or gift card. --all excludes --payment, so report the payout separately. A rejected
refund moves nothing.

If the ID has reservations, --all refunds each of them, and --undo takes that back. A benefit
after the ID names one reservation, which is refunded by --amount, --item or --all. A
concurrent refund may then cause --all to be rejected or to leave a remainder, but never to
refund too much.

Examples:
  coffer order refund o-1001 --refund r-1 --item socks=2 --payment p-1 --payment-amount 16.00
  coffer order refund o-1001 --refund r-2 --benefit gift=5.00
  coffer order refund o-1001 --refund r-3 --all
  coffer order refund o-1001 --refund r-3 --undo
  coffer order refund ride-2 coupon:SPRING --refund r-1 --amount 3.00`
}

func (o *orderRefund) benefit() benefitArgs {
	return benefitArgs{Order: o.Order, Benefit: o.Benefit, Attempt: o.Attempt}
}

// Check requires either an amount or order lines, but not both.
func (o *orderRefund) Check(given map[string]bool) error {
	if o.Benefit == "" {
		return o.checkWholeOrder(given)
	}
	ofWholeOrder := []string{
		"benefit", "undo", "payment", "payment-amount", "currency", "fee", "goodwill", "goodwill-line", "reason",
		"gift-card", "gift-card-not-issued", "gift-card-override",
	}
	for _, flag := range ofWholeOrder {
		if given[flag] {
			return fmt.Errorf("--%s applies to the whole order; omit the benefit after the order ID", flag)
		}
	}
	hasLines, hasAmount := given["item"], given["amount"] || given["minor"] || given["all"]
	switch {
	case !hasLines && !hasAmount:
		return errors.New("a refund requires an amount; pass --amount 12.34 or --minor 1234, or --all to refund what is committed and not yet refunded")
	case hasLines && hasAmount:
		return errors.New("--item and an amount can't be used together; line amounts come from the quote")
	}
	return nil
}

func (o *orderRefund) Run(c *cli.Context) error {
	lines, err := o.lines()
	if err != nil {
		return err
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) (err error) {
		if o.Benefit == "" {
			return o.refundOrder(ctx, c, s, lines)
		}
		amount := int64(0)
		if len(lines) == 0 {
			if amount, err = o.amount(ctx, s); err != nil {
				return err
			}
		}
		req := &cofferv1.ReverseRequest{
			OrderId: o.Order, BenefitKey: o.Benefit, Attempt: o.Attempt, RefundId: o.Refund, AmountMinor: amount, Lines: lines, CorrelationId: o.Correlation,
			ZeroCost: o.All && amount == 0,
		}
		if o.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.Reverse(ctx, req)
		return printOutcome(ctx, c, s, o.benefit(), res, err)
	})
}

// lines returns the order lines to refund.
func (o *orderRefund) lines() (out []*cofferv1.RefundLine, err error) {
	for _, item := range o.Item {
		id, units, hasUnits := cutLast(item)
		n := int64(1)
		if hasUnits {
			n, err = strconv.ParseInt(units, 10, 64)
		}
		if err != nil || n < 1 || id == "" {
			return nil, cli.Usagef("--item is %.80q (allowed: LINE, or LINE=UNITS with a positive whole number)", item)
		}
		out = append(out, &cofferv1.RefundLine{LineId: id, Quantity: n})
	}
	return out, nil
}

// amount returns the amount to refund, in minor units.
func (o *orderRefund) amount(ctx context.Context, s *cli.Server) (int64, error) {
	if !o.All {
		return amountInMinorUnits(ctx, s, o.benefit(), o.AmountFlags)
	}
	attempts, err := s.GetReservation(ctx, o.Order, o.Benefit)
	if err != nil {
		return 0, s.ExplainUnsent(o.benefit().describeReservation(), err)
	}
	var a *cofferv1.Reservation
	// The user may not know the attempt number, because HoldOrder chooses it. So if --attempt has its default of 1 and
	// that attempt was not committed, use the first attempt that was.
	for _, candidate := range attempts {
		if candidate.GetAttempt() == o.Attempt || o.Attempt == 1 && candidate.GetCommittedMinor() > 0 && a.GetCommittedMinor() == 0 {
			a, s.KnownCurrency = candidate, candidate.GetCurrency()
		}
	}
	if a == nil {
		return 0, o.benefit().errNoAttempt()
	}
	for _, r := range a.GetReceipts() {
		if r.GetOperation() == cofferv1.Operation_OPERATION_REVERSE && r.GetId() == o.Refund && r.GetOutcome().GetAmountMinor() > 0 {
			return r.GetOutcome().GetAmountMinor(), nil // a retry must send the original amount
		}
	}
	left := a.GetCommittedMinor() - a.GetReversedMinor()
	if zeroCost := a.GetAmountMinor() == 0 && a.GetCommittedMinor() == 0 && a.GetCurrency() != ""; left <= 0 && !zeroCost {
		return 0, fmt.Errorf("order %s has nothing to refund for benefit %s in attempt %d: committed %s, refunded %s", o.Order, o.Benefit, o.Attempt,
			terminal.Money(a.GetCommittedMinor(), a.GetCurrency()), terminal.Money(a.GetReversedMinor(), a.GetCurrency()))
	}
	return left, nil
}

type orderReinstate struct {
	benefitArgs         `embed:""`
	Refund              string `help:"ID of the refund that was cancelled." required:"" placeholder:"ID"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (orderReinstate) Help() string {
	return `Use this when a refund did not go through. The refunded amount is spent again, if the budget
has enough available. A refund can be undone only once.

Example:
  coffer order reinstate ride-1 coupon:SPRING --refund r-1`
}

func (o *orderReinstate) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.ReinstateRequest{
			OrderId: o.Order, BenefitKey: o.Benefit, Attempt: o.Attempt, RefundId: o.Refund, CorrelationId: o.Correlation,
		}
		if o.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.Reinstate(ctx, req)
		return printOutcome(ctx, c, s, o.benefitArgs, res, err)
	})
}

type orderResolve struct {
	benefitArgs `embed:""`
	Op          string `help:"Command whose response was lost: reserve, commit, extend, release, reclaim, refund (or reverse) or reinstate." required:"" enum:"reserve,commit,extend,release,reclaim,refund,reverse,reinstate" placeholder:"OP"`
	ID          string `help:"Payment, refund or operation ID of the command, if it had one; required for refund and reinstate." name:"id" placeholder:"ID"`
	Budget      string `help:"Budget of the command; saves the server a lookup." placeholder:"BUDGET"`
}

func (orderResolve) Help() string {
	return `Returns the command's outcome. If the command has not taken effect, resolve guarantees that
it never will. Only then is it safe to treat the command as failed.

Example:
  coffer order resolve ride-1 coupon:SPRING --op reserve`
}

// Check requires --id for operations that always have one.
func (o *orderResolve) Check(given map[string]bool) error {
	if slices.Contains([]string{"refund", "reverse", "reinstate"}, o.Op) && !given["id"] {
		return fmt.Errorf("--op %s requires --id, the refund ID", o.Op)
	}
	return nil
}

func (o *orderResolve) Run(c *cli.Context) error {
	op := cli.EnumName(o.Op)
	if op == "REFUND" { // the API calls the refund of an order REVERSE, and that of a job REFUND
		op = "REVERSE"
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.Resolve(ctx, &cofferv1.ResolveRequest{
			OrderId: o.Order, BenefitKey: o.Benefit, Attempt: o.Attempt, Budget: o.Budget, Id: o.ID,
			Operation: cofferv1.Operation(cofferv1.Operation_value["OPERATION_"+op]),
		})
		if err != nil {
			return s.ExplainError(err)
		}
		return c.Show(res, func() {
			switch res.Resolution {
			case cofferv1.Resolution_RESOLUTION_VOID:
				c.Printf("void: the %s did not happen and never will\n", o.Op)
			case cofferv1.Resolution_RESOLUTION_REJECTED:
				d := res.GetRejection()
				c.Printf("refused: the %s failed with %s: %s\n", o.Op, d.GetReason(), terminal.RejectionInMajor(d))
			default:
				c.Printf("applied: the %s took effect\n\n", o.Op)
				display.OutcomeTable(ctx, c, s, res.Outcome)
			}
		})
	})
}
