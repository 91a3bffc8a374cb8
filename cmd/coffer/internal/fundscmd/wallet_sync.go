package fundscmd

import (
	"cmp"
	"context"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type walletSync struct {
	Wallet             string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	Payment            string `arg:"" help:"The provider's ID of the payment or invoice."`
	cli.RequiredAmount `embed:""`

	Price         string `help:"What the customer pays, in major units and with tax." type:"decimal" required:"" placeholder:"20.00" range:"0 or more"`
	PriceCurrency string `help:"ISO 4217 code of --price (default: the currency of the credits)." placeholder:"USD"`
	Tax           string `help:"The part of --price that is tax." type:"decimal" placeholder:"3.80" range:"0 or more"`
	Status        string `help:"paid, invoiced (grant the credits before the money arrives) or open (grant nothing yet)." enum:"paid,invoiced,open" default:"paid"`

	Refund  []string `help:"A refund and its money, which is negative if it has failed; repeatable." sep:"none" placeholder:"ID=AMOUNT"`
	Dispute []string `help:"A dispute and its money, which is negative for a win; repeatable." sep:"none" placeholder:"ID=AMOUNT"`

	Starts   time.Time     `help:"The start of the period that is paid for, RFC 3339 (default: now)." placeholder:"TIME"`
	ValidFor time.Duration `help:"How long the credits last from that start (default: no expiry)." placeholder:"1104h" range:"1ms to 87840h"`
	Months   uint32        `help:"Divide the credits into this many monthly grants." placeholder:"12" range:"0 to 32"`
	Replaces []string      `help:"Payment of the last period, whose credits this renewal ends; repeatable." placeholder:"PAYMENT"`
	Carry    string        `help:"The most unspent credits of those payments that carry over, in major units (default: 0)." type:"decimal" placeholder:"1000" range:"0 or more"`
}

func (walletSync) Help() string {
	return `Describe the payment as your provider has it now. Coffer grants its credits once, and voids
the share of each refund and dispute that it does not know yet. Repeating the command is safe.

Examples:
  coffer wallet sync acme pay-1 --amount 1000 --price 20.00 --price-currency USD
  coffer wallet sync acme pay-1 --amount 1000 --price 20.00 --price-currency USD --refund re-1=5.00`
}

func (w *walletSync) Run(c *cli.Context) error {
	if w.Carry != "" && len(w.Replaces) == 0 {
		return cli.Usagef("--carry requires --replaces")
	}

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.SyncPaymentResponse, error) {
		got, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: w.Wallet})
		if err != nil {
			return nil, s.ExplainUnsent("the currency of wallet "+w.Wallet, err)
		}

		s.KnownCurrency = got.GetWallet().GetCurrency()
		req, err := w.request(s.KnownCurrency)
		if err != nil {
			return nil, err
		}
		return s.SyncPayment(ctx, req)
	})
	if err != nil {
		return err
	}

	showWarning(c, res.GetWarning())
	return c.Show(res, func() {
		unit := res.GetWallet().GetCurrency()
		c.Printf("payment %s has bought %s, of which %s are reversed\n\n",
			w.Payment, terminal.Money(res.GetGrantedMinor(), unit), terminal.Major(res.GetReversedMinor(), unit))
		printWallet(c, res.GetWallet())
	})
}

func (w *walletSync) request(unit string) (*cofferv1.SyncPaymentRequest, error) {
	price, err := (&priceFlags{w.Price, w.PriceCurrency}).minorPrice(unit)
	if err != nil {
		return nil, err
	}

	currency := cmp.Or(w.PriceCurrency, unit)
	credits, badAmount := w.MinorUnits(unit)
	tax, badTax := optionalAmount("--tax", w.Tax, currency)
	carry, badCarry := optionalAmount("--carry", w.Carry, unit)
	refunds, badRefund := reversalsOf("--refund", w.Refund, currency)
	disputes, badDispute := reversalsOf("--dispute", w.Dispute, currency)
	if err := cmp.Or(badAmount, badTax, badCarry, badRefund, badDispute); err != nil {
		return nil, err
	}

	none := new(int64)
	return &cofferv1.SyncPaymentRequest{
		PaymentId: w.Payment, Wallet: w.Wallet, AmountMinor: credits, Currency: unit,
		PriceMinor: *cmp.Or(price, none), PriceCurrency: currency, TaxMinor: *cmp.Or(tax, none),
		Paid: w.Status == "paid", Invoiced: w.Status == "invoiced", Reversals: append(refunds, disputes...),
		StartTime: cli.OptionalTime(w.Starts), ValidFor: durationpb.New(w.ValidFor), Months: w.Months,
		Replaces: w.Replaces, CarryUpToMinor: *cmp.Or(carry, none),
	}, nil
}

func reversalsOf(flag string, values []string, currency string) (reversals []*cofferv1.CreditReversal, _ error) {
	for _, value := range values {
		id, money, _ := strings.Cut(value, "=")
		money, isNegative := strings.CutPrefix(money, "-")

		amount, err := optionalAmount(flag, money, currency)
		switch {
		case err != nil:
			return nil, err
		case id == "" || amount == nil:
			return nil, cli.Usagef("%s %.40q is not ID=AMOUNT, such as re-1=5.00", flag, value)
		case isNegative:
			*amount = -*amount
		}
		reversals = append(reversals, &cofferv1.CreditReversal{Id: id, AmountMinor: *amount, Refund: flag == "--refund"})
	}
	return reversals, nil
}
