package ordercmd

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// orderReturn is the part of "coffer order refund" that takes goods back.
type orderReturn struct {
	Order          string   `arg:"" help:"Order ID."`
	Refund         string   `help:"Your ID for the return. Each ID counts once." required:"" placeholder:"ID"`
	Item           []string `help:"Line that comes back, and how many units (default: 1); repeatable." placeholder:"LINE[=UNITS]" sep:"none" xor:"what"`
	All            bool     `help:"Return everything that is left, including shipping." xor:"what"`
	Fee            string   `help:"Amount that the shop keeps." placeholder:"2.00"`
	Goodwill       string   `help:"Amount to owe the customer although no goods come back." placeholder:"5.00" xor:"what"`
	GoodwillLine   string   `help:"Line that the goodwill is for (default: all lines, in proportion)." placeholder:"LINE"`
	GiftCardFlags  `embed:""`
	Provisional    bool   `help:"Count the return once if the shop later reports the same units or goodwill under its own ID."`
	Undo           bool   `help:"Take back a mistaken return."`
	Reason         string `help:"Reason to show in the order's history." placeholder:"TEXT"`
	cli.DryRunFlag `embed:""`
}

// GiftCardFlags say what has become of the gift cards that returned lines have bought.
type GiftCardFlags struct {
	GiftCard          []string `help:"Wallet of a gift card that a returned line has bought, whose value is taken back; repeatable." placeholder:"WALLET" sep:"none"`
	GiftCardNotIssued bool     `help:"State that the returned lines have bought no gift cards but those named."`
	GiftCardOverride  bool     `help:"Accept the return although its gift cards are spent or unknown. Requires --reason."`
}

func (orderReturn) Help() string {
	return `Campaigns and gift cards get their shares back, and the order owes the rest to the customer.
Refund that amount at your payment provider, and then report it with "coffer order payout".

Examples:
  coffer order return o-1001 --refund return-1 --item socks=2
  coffer order return o-1001 --refund return-2 --all --fee 2.00
  coffer order return o-1002 --refund return-1 --item gift --gift-card card-7`
}

// Check requires goods, goodwill or an undo.
func (o *orderReturn) Check(given map[string]bool) error {
	if !given["item"] && !given["goodwill"] && !o.All && !o.Undo {
		return errors.New("say what comes back; pass --item LINE=UNITS, --all or --goodwill AMOUNT")
	}
	if given["goodwill-line"] && !given["goodwill"] {
		return cli.UnusedFlagError("goodwill-line", "with --goodwill")
	}
	return nil
}

func (o *orderReturn) Run(c *cli.Context) error {
	refund := orderRefund{
		Order: o.Order, Refund: o.Refund, Undo: o.Undo, Reason: o.Reason, DryRunFlag: o.DryRunFlag,
		Item: o.Item, All: o.All, Fee: o.Fee, Goodwill: o.Goodwill, GoodwillLine: o.GoodwillLine, mayUndo: isReturn,
		GiftCardFlags: o.GiftCardFlags, provisional: o.Provisional,
	}
	return refund.Run(c)
}

// orderPayout is the part of "coffer order refund" that reports the money for a return.
type orderPayout struct {
	Order          string `arg:"" help:"Order ID."`
	Refund         string `help:"The provider's ID for the refund. Each ID counts once." required:"" placeholder:"ID"`
	Payment        string `help:"Payment that the provider has refunded." placeholder:"ID"`
	Amount         string `help:"Amount that the provider has refunded." placeholder:"12.34"`
	Currency       string `help:"Currency of the amount (default: that of the payment)." placeholder:"BRL"`
	Undo           bool   `help:"Take back a payout that has failed, so that the order owes it again."`
	Reason         string `help:"Reason to show in the order's history." placeholder:"TEXT"`
	cli.DryRunFlag `embed:""`
}

func (orderPayout) Help() string {
	return `A payout lowers what the order owes after "coffer order return". Coffer itself sends no money.

Examples:
  coffer order payout o-1001 --refund re_1 --payment pay-1 --amount 16.00
  coffer order payout o-1001 --refund re_1 --undo`
}

// Check requires the payment and the amount, except for an undo.
func (o *orderPayout) Check(given map[string]bool) error {
	isComplete := given["payment"] && given["amount"]
	if !isComplete && !o.Undo {
		return errors.New("a payout requires --payment and --amount")
	}
	return checkAmountFlag(given, "amount", o.Amount)
}

func (o *orderPayout) Run(c *cli.Context) error {
	refund := orderRefund{
		Order: o.Order, Refund: o.Refund, Undo: o.Undo, Reason: o.Reason, DryRunFlag: o.DryRunFlag,
		Payment: o.Payment, PaymentAmount: o.Amount, Currency: o.Currency, paymentAmountFlag: "--amount", mayUndo: isPayout,
	}
	return refund.Run(c)
}

func isReturn(r *cofferv1.OrderRefund) bool { return r.GetPaymentId() == "" }

func isPayout(r *cofferv1.OrderRefund) bool {
	return r.GetPaymentId() != "" && r.GetReturned() == nil && !r.GetReversal()
}

// checkUndo rejects the ID of another kind of refund. If the undo of a return took back its payout of 16.00 instead, the
// order would owe those 16.00 again, and the shop would refund them twice.
func (o *orderRefund) checkUndo(ctx context.Context, s *cli.Server) error {
	if !o.Undo || o.mayUndo == nil {
		return nil
	}

	res, err := s.GetOrder(ctx, &cofferv1.GetOrderRequest{OrderId: o.Order})
	if err != nil {
		return s.ExplainUnsent("order "+o.Order, err)
	}

	for _, r := range res.GetRefunds() {
		if r.GetRefundId() == o.Refund && !o.mayUndo(r) {
			return cli.Usagef("%s is another kind of refund; check the ID (coffer order get), or use coffer order refund --undo", o.Refund)
		}
	}
	return nil
}
