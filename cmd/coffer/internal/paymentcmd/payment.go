package paymentcmd

import (
	"context"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Payment is the command "coffer payment".
type Payment struct {
	cli.ServerFlags `embed:""`

	Start   paymentStart   `cmd:"" help:"Register a payment before sending it to its channel."`
	Report  paymentReport  `cmd:"" help:"Report a channel's result for a payment, or a lost response."`
	Refund  paymentRefund  `cmd:"" help:"Track a refund of a registered payment only. For an ordinary chargeback, see: coffer order reverse-payment."`
	Settle  paymentSettle  `cmd:"" help:"Set a payment's outcome after manual review."`
	Get     paymentGet     `cmd:"" help:"Show a payment, its reports, its customer-facing status and its next query."`
	List    paymentList    `cmd:"" help:"List payments of an order, or in a state."`
	Channel paymentChannel `cmd:"" help:"Configure payment channels and how they are queried."`
}

// paymentArg is the argument that identifies a payment.
type paymentArg struct {
	Payment string `arg:"" help:"Payment ID: the merchant's own reference."`
}

type paymentStart struct {
	paymentArg          `embed:""`
	Order               string `help:"Order that the payment is for." required:"" placeholder:"ID"`
	cli.RequiredAmount  `embed:""`
	Currency            string `help:"Currency of the payment." required:"" placeholder:"BRL"`
	Channel             string `help:"Payment channel." required:"" placeholder:"NAME"`
	Revision            uint64 `help:"Revision of the order that the payment buys. Required once the order is held." placeholder:"N" range:"1 or more"`
	Attempt             uint32 `help:"Only to retry a stored payment that has another attempt number." default:"1" range:"1 to 16"`
	Part                string `help:"Name of this part of a split payment, such as card." placeholder:"NAME"`
	Parts               uint32 `help:"Number of parts in which the order is paid." default:"1" range:"1 to 16"`
	Supersedes          string `help:"Earlier payment of the same part whose outcome is not known." placeholder:"ID"`
	NotSent             bool   `help:"The payment has not been sent yet because it requires customer action."`
	cli.CorrelationFlag `embed:""`
}

func (paymentStart) Help() string {
	return `Coffer does not charge anyone; it tracks a payment until the outcome is known. Register the
payment before sending it. If no result is reported, the payment becomes UNKNOWN, Coffer
queries its channel, and the order's benefits stay held.

A payment buys one revision of its order. If the cart changes while the payment waits for
the customer, start it again with the new --revision and amount.

Examples:
  coffer payment start p-1 --order o-1 --revision 1 --amount 99.90 --currency BRL --channel acme
  coffer payment start p-2 --order o-2 --revision 1 --amount 60.00 --currency BRL --channel acme --part card --parts 2`
}

func (p *paymentStart) Run(c *cli.Context) error {
	amount, err := p.MinorUnits(p.Currency)
	if err != nil {
		return err
	}
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.StartPaymentResponse, error) {
		return s.StartPayment(ctx, &cofferv1.StartPaymentRequest{
			PaymentId: p.Payment, OrderId: p.Order, AmountMinor: amount, Currency: p.Currency, Channel: p.Channel, Attempt: p.Attempt, Part: p.Part, Parts: p.Parts,
			Revision: p.Revision, Supersedes: p.Supersedes, NotSent: p.NotSent, CorrelationId: p.Correlation,
		})
	})
	if err != nil {
		return err
	}
	return printPayment(c, res, res.GetPayment(), res.GetReplayed())
}

// printPayment prints a payment. resp is the response to print with --json.
func printPayment(c *cli.Context, resp proto.Message, p *cofferv1.Payment, replayed bool) error {
	return c.Show(resp, func() {
		if replayed {
			c.Printf("already done; showing the current payment\n\n")
		}
		if p.GetOrderId() != "" { // a payment that is not registered yet has no order ID and nothing to show
			display.PaymentTable(c, []*cofferv1.Payment{p})
		}
	})
}

// reportTarget identifies the payment or refund that a result applies to.
type reportTarget struct {
	paymentArg `embed:""`
	Refund     string `help:"Apply the result to this refund instead of the payment." placeholder:"ID"`
}

type paymentReport struct {
	reportTarget `embed:""`
	Result       string `help:"Result: accepted, succeeded, declined, failed, unknown, not-found, nothing or closed." enum:"accepted,succeeded,declined,failed,unknown,not-found,nothing,closed" required:"" placeholder:"RESULT"`
	Reference    string `help:"The channel's own reference." placeholder:"ID"`
	Code         string `help:"The channel's reason, such as TIMEOUT." placeholder:"CODE"`
	Message      string `help:"The channel's message." placeholder:"TEXT"`
	Minor        int64  `help:"Amount paid, in minor units, if the channel reported it." placeholder:"1234" range:"0 to 9223372036854775807"`
}

func (paymentReport) Help() string {
	return `Reports may be duplicated, late or out of order. A report that does not apply to the current
state is recorded but changes nothing. A report that contradicts the state opens a case
(coffer case list).

"failed" is final. Report "declined" if the customer may try again under the same ID, and
"accepted" when the payment is sent again.

Examples:
  coffer payment report p-1 --result unknown --code TIMEOUT
  coffer payment report p-1 --result succeeded --reference ch-17
  coffer payment report p-1 --refund r-1 --result succeeded`
}

func (p *paymentReport) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ReportPaymentResponse, error) {
		return s.ReportPayment(ctx, &cofferv1.ReportPaymentRequest{
			PaymentId: p.Payment, RefundId: p.Refund, Result: paymentResult(p.Result), ChannelReference: p.Reference, Code: p.Code, Message: p.Message, AmountMinor: p.Minor,
		})
	})
	if err != nil {
		return err
	}
	if msg := unappliedReportText[res.GetStanding()]; msg != "" && !c.JSON {
		c.Printf("%s\n\n", msg)
	}
	return printPayment(c, res, res.GetPayment(), false)
}

func paymentResult(s string) cofferv1.PaymentResult {
	return cofferv1.PaymentResult(cofferv1.PaymentResult_value["PAYMENT_RESULT_"+cli.EnumName(s)])
}

// unappliedReportText holds the message for each kind of report that did not change the payment.
var unappliedReportText = map[cofferv1.PaymentStanding]string{
	cofferv1.PaymentStanding_PAYMENT_STANDING_AGREES:   "already known",
	cofferv1.PaymentStanding_PAYMENT_STANDING_IDLE:     "recorded; it does not affect the outcome",
	cofferv1.PaymentStanding_PAYMENT_STANDING_LATE:     "recorded but not applied: it is out of date",
	cofferv1.PaymentStanding_PAYMENT_STANDING_CONTRARY: "recorded but not applied: it contradicts the known state, so a case is open (coffer case list)",
	cofferv1.PaymentStanding_PAYMENT_STANDING_DEFERRED: "stored: it will be applied once its payment or refund is registered; a case is open until then (coffer case list)",
}

type paymentRefund struct {
	paymentArg      `embed:""`
	Refund          string `help:"Refund ID. Each ID refunds once." required:"" placeholder:"ID"`
	cli.AmountFlags `embed:""`
	Benefit         []string `help:"Only to retry a stored refund that lists benefits; repeatable." sep:"none" placeholder:"BENEFIT=AMOUNT"`
	Currency        string   `help:"Currency of --amount. Required only if the payment is not registered yet." placeholder:"BRL"`
	Chargeback      bool     `help:"The channel has already taken back the registered payment's money."`
}

func (paymentRefund) Help() string {
	return `This command is only for payments that you register with "coffer payment start". For any other
payment, report a chargeback with "coffer order reverse-payment", and a refund with "coffer
order payout". It moves only money, so report returned goods with "coffer order return".

The default amount is everything paid and not yet refunded. Report the result with "coffer
payment report --refund". While the result is unknown, the same money cannot be refunded
under another ID.

Chargebacks are accepted beyond the limit on refunds, but once a payment has 64 refunds and
chargebacks, further ones open a case.

A refund counts once, whether you or a statement reports it first. The two are matched by
refund ID, then by channel reference, then by amount. Two references mean two refunds,
provided that both sources use the same reference for the payment itself.

Examples:
  coffer payment refund p-1 --refund r-1 --amount 30.00
  coffer payment refund p-1 --refund dispute-9 --amount 30.00 --chargeback`
}

// Check rejects a currency without an amount.
func (paymentRefund) Check(given map[string]bool) error {
	if given["currency"] && !given["amount"] && !given["minor"] {
		return cli.UnusedFlagError("currency", "with --amount or --minor")
	}
	return nil
}

// currency returns the payment's currency, or --currency if the payment is not registered yet.
func (p *paymentRefund) currency(ctx context.Context, s *cli.Server) (string, error) {
	res, err := s.GetPayment(ctx, p.Payment)
	actual, unregistered := res.GetPayment().GetCurrency(), client.ReasonOf(err) == ledger.PaymentNotFound
	switch {
	case unregistered && p.Minor != nil, unregistered && p.Currency != "":
		return p.Currency, nil
	case unregistered:
		return "", cli.Reworded(err, fmt.Sprintf("%s: payment %s is not registered, so its currency is unknown; "+
			"to store the refund until it is registered, pass --minor, or --amount with --currency", ledger.PaymentNotFound, p.Payment))
	case err != nil:
		return "", s.ExplainUnsent("payment "+p.Payment, err)
	case p.Currency != "" && p.Currency != actual:
		return "", cli.Usagef("--currency is %.20q (allowed: %s, the currency of payment %s)", p.Currency, actual, p.Payment)
	}
	return actual, nil
}

func (p *paymentRefund) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.RefundPaymentRequest{PaymentId: p.Payment, RefundId: p.Refund, Chargeback: p.Chargeback}
		if p.Given() || len(p.Benefit) > 0 {
			var err error
			s.KnownCurrency, err = p.currency(ctx, s)
			if err != nil {
				return err
			}
			amount, err := p.MinorUnits(s.KnownCurrency)
			if err != nil {
				return err
			}
			req.AmountMinor = p.IfGiven(amount)
			req.Lines, err = parseLines(c, p.Benefit, s.KnownCurrency)
			if err != nil {
				return err
			}
		}
		res, err := s.RefundPayment(ctx, req)
		if err != nil {
			return s.ExplainError(err)
		}
		if res.GetDeferred() && !c.JSON {
			c.Printf("stored: it will be applied once the payment has succeeded; a case is open until then (coffer case list)\n\n")
		}
		return printPayment(c, res, res.GetPayment(), res.GetReplayed() && !res.GetDeferred())
	})
}

type paymentSettle struct {
	reportTarget `embed:""`
	Result       string `help:"Outcome: succeeded, failed or closed." enum:"succeeded,failed,closed" required:"" placeholder:"RESULT"`
	Reason       string `help:"How the outcome was determined; stored with the payment." required:"" placeholder:"TEXT"`
}

func (paymentSettle) Help() string {
	return `Sets the outcome of a payment that could not be resolved automatically, and closes its
cases. Settling a failed payment as succeeded makes it count from then on. Settling a
payment to its current state confirms that state.

Examples:
  coffer payment settle p-1 --result succeeded --reason 'in the bank statement of 3 March'
  coffer payment settle p-2 --result failed --reason 'refunded by bank transfer, ticket 88'`
}

func (p *paymentSettle) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.SettlePaymentResponse, error) {
		return s.SettlePayment(ctx, &cofferv1.SettlePaymentRequest{PaymentId: p.Payment, RefundId: p.Refund, Result: paymentResult(p.Result), Reason: p.Reason})
	})
	if err != nil {
		return err
	}
	return printPayment(c, res, res.GetPayment(), false)
}

type paymentGet struct {
	cli.WatchFlag `embed:""`
	paymentArg    `embed:""`
}

func (paymentGet) Help() string { return "Example:\n  coffer payment get p-1" }

func (p *paymentGet) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetPaymentResponse, error) {
		return s.GetPayment(ctx, p.Payment)
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		pay := res.GetPayment()
		display.PaymentTable(c, []*cofferv1.Payment{pay})
		c.Printf("\nstatus shown to the customer: %s\n", strings.ToLower(strings.ReplaceAll(terminal.Enum(res.GetShown(), "SHOWN_STATE_"), "_", " ")))
		if res.GetMayBeRepeated() {
			c.Printf("it may be sent again under the same id: the channel charges it once\n")
		}
		if a := res.GetAdvice(); a != nil {
			c.Printf("%s\n", predictionText(a))
		}
		if len(pay.GetRefunds()) > 0 {
			c.Printf("\n")
			t := c.Table([]string{"refund", "state", "amount", "kind", "reference", "started", "settled"}, "amount")
			for _, r := range pay.GetRefunds() {
				kind := "refund"
				if r.GetChargeback() {
					kind = "chargeback"
				}
				t.Row(r.GetRefundId(), display.PaymentState(r.GetState()), terminal.Major(r.GetAmountMinor(), pay.GetCurrency()), kind, r.GetChannelReference(),
					terminal.Timestamp(r.GetStartTime()), terminal.Timestamp(r.GetSettleTime()))
			}
			t.Print()
		}
		if len(pay.GetReports()) > 0 {
			c.Printf("\n")
			t := c.Table([]string{"time", "source", "refund", "result", "effect", "times", "code", "message"}, "times")
			for _, r := range pay.GetReports() {
				t.Row(terminal.Timestamp(r.GetTime()), strings.ToLower(terminal.Enum(r.GetSource(), "PAYMENT_SOURCE_")), r.GetRefundId(), strings.ToLower(terminal.Enum(r.GetResult(), "PAYMENT_RESULT_")),
					strings.ToLower(terminal.Enum(r.GetStanding(), "PAYMENT_STANDING_")), r.GetCount(), r.GetCode(), cli.TruncateLine(r.GetMessage()))
			}
			t.Print()
		}
	})
}

// predictionText summarizes the outcomes of similar payments.
func predictionText(a *cofferv1.PaymentAdvice) string {
	if a.GetCount() < 20 {
		return fmt.Sprintf("too few similar payments for an estimate: %d completed so far", a.GetCount())
	}
	return fmt.Sprintf("of %d similar payments (%s), %.0f %% eventually succeeded; the rate is between %.0f and %.0f %%",
		a.GetCount(), a.GetLike(), 100*a.GetRate(), 100*a.GetLow(), 100*a.GetHigh())
}

type paymentList struct {
	Order         string `help:"Payments of this order." placeholder:"ID"`
	State         string `help:"Only payments in this state: ${enum}." enum:"all,created,processing,unknown,succeeded,failed,closed,refunding,refund-unknown,refunded,revoked" default:"all" placeholder:"STATE"`
	cli.PageFlags `embed:""`
}

func (paymentList) Help() string {
	return "Examples:\n  coffer payment list --state unknown\n  coffer payment list --order o-1"
}

func (p *paymentList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListPaymentsResponse, error) {
		return s.ListPayments(ctx, &cofferv1.ListPaymentsRequest{
			OrderId: p.Order, State: cofferv1.PaymentState(cofferv1.PaymentState_value["PAYMENT_STATE_"+cli.EnumName(p.State)]), PageSize: int32(p.Rows), PageToken: p.Page,
		})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetPayments()) == 0 {
			c.Printf("no payments\n")
		} else {
			display.PaymentTable(c, res.GetPayments())
		}
		c.PrintNextPage(res.GetNextPageToken())
	})
}
