package ordercmd

import (
	"cmp"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

type orderReversePayment struct {
	Order               string `arg:"" help:"Order ID."`
	Reversal            string `help:"Reversal ID, such as that of the dispute. Each ID counts once." required:"" placeholder:"ID"`
	Payment             string `help:"Payment that has gone back." placeholder:"ID"`
	Wallets             string `help:"Whether gift cards and store credit return: return or keep." enum:",return,keep" default:"" placeholder:"return|keep"`
	Amount              string `help:"How much has gone back (default: all of it)." placeholder:"12.34"`
	Currency            string `help:"Currency of the amount (default: that of the payment)." placeholder:"BRL"`
	Undo                bool   `help:"Take the reversal back, as when a dispute is won."`
	NeverReceived       bool   `help:"Undo a collection that was recorded by mistake. It is to collect again."`
	Reason              string `help:"Why it is done. Only the order's history shows it." placeholder:"TEXT"`
	cli.CorrelationFlag `embed:""`
	cli.DryRunFlag      `embed:""`
}

func (orderReversePayment) Help() string {
	return `Use it for a cancelled authorization, a failed capture, a chargeback, or the refund of an
overpayment. If goods come back, use "coffer order return" instead.

Once all of the payment is back, the benefits that it bought return, unless the other payments
cover the order. A part returns no benefit.

Examples:
  coffer order reverse-payment o-1001 --reversal cancel-1 --payment p-1 --wallets return
  coffer order reverse-payment o-1002 --reversal dispute-1 --payment p-2 --wallets keep --amount 5.00
  coffer order reverse-payment o-1002 --reversal dispute-1 --undo
  coffer order reverse-payment o-1003 --reversal mistake-1 --payment cash-1 --never-received`
}

// Check requires the payment and the fate of the wallets, which has no safe default.
func (o *orderReversePayment) Check(given map[string]bool) error {
	switch {
	case o.Undo:
		return nil
	case o.Payment == "":
		return errors.New("a reversal requires --payment")
	case o.Wallets == "" && !o.NeverReceived:
		return errors.New("say whether gift cards and store credit return; pass --wallets return or --wallets keep")
	default:
		return checkAmountFlag(given, "amount", o.Amount)
	}
}

func (o *orderReversePayment) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		flag := amountOfOrder{order: o.Order, payment: o.Payment, flag: "--amount", major: o.Amount, currency: o.Currency, givesBack: true}
		amount, _, err := flag.parse(ctx, s)
		if err != nil {
			return err
		}

		return runOnOrder(ctx, c, s, o.DryRun, s.ReversePayment, &cofferv1.ReversePaymentRequest{
			OrderId: o.Order, ReversalId: o.Reversal, PaymentId: o.Payment, AmountMinor: amount, Undo: o.Undo, CorrelationId: o.Correlation,
			Wallets: cofferv1.ReversalWallets(cofferv1.ReversalWallets_value["REVERSAL_WALLETS_"+cli.EnumName(o.Wallets)]), Reason: o.Reason,
			NeverReceived: o.NeverReceived,
		})
	})
}

// checkAmountFlag rejects an empty amount, such as an unset shell variable, and a currency without an amount.
func checkAmountFlag(given map[string]bool, flag, value string) error {
	switch {
	case given[flag] && value == "":
		return errors.New("--" + flag + " is empty")
	case given["currency"] && !given[flag]:
		return cli.UnusedFlagError("currency", "with --"+flag)
	default:
		return nil
	}
}

// amountOfOrder is the value of a flag for an order's total, or for an amount of one of its payments.
type amountOfOrder struct {
	// payment and currency may be empty. So may major, if the flag is not given.
	order, payment, flag, major, currency string
	// givesBack is set for a refund or a reversal, whose request has no currency for the server to check.
	givesBack bool
}

// parse returns the amount in minor units, or nil.
func (a amountOfOrder) parse(ctx context.Context, s *cli.Server) (minor *int64, currency string, _ error) {
	if a.major == "" {
		return nil, "", nil
	}

	currency, err := a.findCurrency(ctx, s)
	if err != nil {
		return nil, "", err
	}

	amount, err := terminal.ParseMajor(a.flag, a.major, currency)
	if err != nil {
		return nil, "", cli.Usage(err)
	}
	return &amount, currency, nil
}

// findCurrency returns the given currency, or else the one that the order implies.
func (a amountOfOrder) findCurrency(ctx context.Context, s *cli.Server) (string, error) {
	if a.currency != "" && !a.givesBack {
		return a.currency, nil
	}

	res, err := s.GetOrder(ctx, &cofferv1.GetOrderRequest{OrderId: a.order})
	if err != nil && client.ReasonOf(err) != ledger.ReservationNotFound {
		return "", s.ExplainUnsent("the currency of order "+a.order, err)
	}
	implied := a.currencyIn(res)

	switch currency := cmp.Or(a.currency, implied); {
	case currency == "":
		return "", cli.Usagef("%s requires --currency, because the order does not imply one", a.flag)
	case implied != "" && currency != implied:
		return "", cli.Usagef("--currency is %.20q (allowed: %s, the currency of the payment)", currency, implied)
	default:
		return currency, nil
	}
}

// currencyIn returns the currency of the payment, or else that of the order's total, or "".
func (a amountOfOrder) currencyIn(res *cofferv1.GetOrderResponse) string {
	var ofPayment string
	for _, p := range res.GetPayments() {
		if p.GetPaymentId() == a.payment {
			ofPayment = p.GetCurrency()
		}
	}
	return cmp.Or(ofPayment, res.GetOrder().GetCurrency())
}
