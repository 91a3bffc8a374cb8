package ordercmd

import (
	"errors"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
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
	Undo           bool     `help:"Take back a mistaken return."`
	Reason         string   `help:"Reason to show in the order's history." placeholder:"TEXT"`
	cli.DryRunFlag `embed:""`
}

func (orderReturn) Help() string {
	return `Campaigns and gift cards get their shares back, and the order owes the rest to the customer.
Refund that amount at your payment provider, and then report it with "coffer order payout".

Examples:
  coffer order return o-1001 --refund return-1 --item socks=2
  coffer order return o-1001 --refund return-2 --all --fee 2.00`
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
		Item: o.Item, All: o.All, Fee: o.Fee, Goodwill: o.Goodwill, GoodwillLine: o.GoodwillLine,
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
		Payment: o.Payment, PaymentAmount: o.Amount, Currency: o.Currency, paymentAmountFlag: "--amount",
	}
	return refund.Run(c)
}
