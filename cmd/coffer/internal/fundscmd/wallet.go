package fundscmd

import (
	"cmp"
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Wallet is the command "coffer wallet".
type Wallet struct {
	cli.ServerFlags `embed:""`

	Create    walletCreate    `cmd:"" help:"Create an empty wallet."`
	Grant     walletGrant     `cmd:"" help:"Add credits to a wallet."`
	Sync      walletSync      `cmd:"" help:"Turn a payment into credits, with its refunds and disputes."`
	Import    walletImport    `cmd:"" help:"Import gift cards and store credit from a CSV file."`
	Void      walletVoid      `cmd:"" help:"Revoke one grant, or part of it."`
	UndoVoid  walletUndoVoid  `cmd:"" help:"Give back what a void took."`
	Defund    walletDefund    `cmd:"" help:"Withdraw or forfeit unspent credits."`
	Transfer  walletTransfer  `cmd:"" help:"Move some credits to another wallet."`
	Merge     walletMerge     `cmd:"" help:"Close a wallet and move its credits to another."`
	Extend    walletExtend    `cmd:"" help:"Change a grant's expiry."`
	Plan      walletPlan      `cmd:"" help:"Manage recurring grants."`
	Update    walletUpdate    `cmd:"" help:"Change a wallet's policy or limits."`
	List      walletList      `cmd:"" help:"List the tenant's wallets."`
	Get       walletGet       `cmd:"" help:"Show one wallet."`
	Grants    walletGrants    `cmd:"" help:"List a wallet's grants and their expiry."`
	Statement walletStatement `cmd:"" help:"Show a wallet's statement up to a cutoff."`
}

type walletCreate struct {
	Wallet      string        `arg:"" help:"Name: KEY or FUNDER/KEY."`
	Currency    string        `help:"ISO 4217 code, or a custom unit such as CREDIT. Append a slash and 0 to 9 for a unit with decimals, such as USD/6." required:"" placeholder:"CREDIT"`
	OfCustomer  bool          `help:"Take the name for a customer's ID. Unless that customer has a wallet in the currency, create one with a random name."`
	Overdraft   string        `help:"How far below zero new charges and holds may go, in major units (default: 0)." type:"decimal" placeholder:"10" range:"0 or more"`
	DebtCap     string        `help:"How far below zero the cost of finished work may go, in major units (default: the overdraft in a currency, and no cap in a custom unit)." type:"decimal" placeholder:"100" range:"0 or more"`
	OverPercent *int32        `help:"Percent by which a settlement may exceed its hold (default: no bound)." placeholder:"10" range:"0 to 1000" percent:""`
	OverAmount  string        `help:"Amount by which a settlement may exceed its hold, in major units (default: no bound)." type:"decimal" placeholder:"5" range:"0 or more"`
	LateSettle  string        `help:"How to handle a settlement after the hold expires: reject, reclaim (take the credits again if available) or case (open a case for manual review)." enum:"reject,reclaim,case" default:"reclaim"`
	Limit       []string      `help:"Limit that applies to the wallet's spending; repeatable (see: coffer limit)." placeholder:"NAME"`
	MaxLifetime time.Duration `help:"Maximum lifetime of a hold, including extensions (default 7 days)." placeholder:"168h" range:"1s to 9600h"`
	RefundGrace time.Duration `help:"How long credits refunded to an expired grant remain spendable (default: 30 days for money that an order returns, and otherwise not at all)." placeholder:"72h" range:"0s to 9600h"`
	AlertBelow  []string      `help:"Emit an event when spending leaves the balance below this amount, in major units. Repeatable, up to 4 times; 0 for none." sep:"none" placeholder:"20" range:"0 or more"`

	SettleIntoDebt *bool `help:"Let a settlement above its hold go down to the debt cap (default: true). With --settle-into-debt=false, it must fit the overdraft." placeholder:"false"`
}

func (walletCreate) Help() string {
	return `Creating a wallet again with the same definition does nothing.

Example:
  coffer wallet create acme --currency CREDIT`
}

func (w *walletCreate) policy() (*cofferv1.WalletPolicy, error) {
	p := &cofferv1.WalletPolicy{
		LateSettle: cofferv1.LateCommit(cofferv1.LateCommit_value["LATE_COMMIT_"+cli.EnumName(w.LateSettle)]), SettleIntoDebt: w.SettleIntoDebt,
	}
	if w.MaxLifetime != 0 {
		p.MaxLifetime = durationpb.New(w.MaxLifetime)
	}
	if w.RefundGrace != 0 {
		p.RefundGrace = durationpb.New(w.RefundGrace)
	}

	overdraft, badOverdraft := optionalAmount("--overdraft", w.Overdraft, w.Currency)
	if overdraft != nil {
		p.OverdraftMinor = *overdraft
	}

	var badCap, badBound, badAlert error
	p.DebtCapMinor, badCap = optionalAmount("--debt-cap", w.DebtCap, w.Currency)
	p.OverCommit, badBound = overCommitOf(nil, w.OverPercent, w.OverAmount, w.Currency)
	p.AlertBelowMinor, p.MoreAlertsBelowMinor, badAlert = thresholdsOf(w.AlertBelow, w.Currency)
	return p, cmp.Or(badOverdraft, badCap, badBound, badAlert)
}

func (w *walletCreate) Run(c *cli.Context) error {
	p, err := w.policy()
	if err != nil {
		return err
	}

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.CreateWalletResponse, error) {
		return s.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: w.Wallet, Currency: w.Currency, Policy: p, Limits: w.Limit, OfCustomer: w.OfCustomer})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		name := res.GetWallet().GetWallet()
		if res.Replayed { // print no balances: a replayed response has those from the time of creation
			c.Hintf("wallet %s created\nalready done; \"coffer wallet get %s\" shows its current balance\n", name, name)
			return
		}
		c.Printf("wallet %s created\n\n", name)
		walletTable(c, res.Wallet)
	})
}

type walletGrant struct {
	Wallet             string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	cli.RequiredAmount `embed:""`
	Currency           string `help:"Currency; must match the wallet's (default: the wallet's)." placeholder:"CREDIT"`
	Order              string `help:"Order whose debt for a return the grant pays, as store credit." placeholder:"ID"`
	rewardFlags        `embed:""`
	priceFlags         `embed:""`
	grantTerms         `embed:""`
	billingFlags       `embed:""`
	cli.KeyFlag        `embed:""`
	cli.DryRunFlag     `embed:""`
}

func (walletGrant) Help() string {
	return `Repeating the command with the same --key grants the credits only once.

With --free, an expiry, a priority or a job kind, the credits form a separate grant. It is spent
before the wallet's other credits, refunds return to it, and any remainder at expiry is
booked as BREAKAGE.

With --campaign, that campaign pays for the credits in the same transaction. To take them back,
refund the order that the command prints.

Examples:
  coffer wallet grant acme --amount 500 --price 5.00 --price-currency USD --key invoice-2026-05
  coffer wallet grant acme --amount 100 --key welcome --expires-in 720h --priority 10 --for gpu
  coffer wallet grant acme --amount 2000 --key june --expires-in 840h --replaces may --carry 1000
  coffer wallet grant acme --amount 100000 --price 1000.00 --price-currency USD --key may-overage --overage
  coffer wallet grant c-17 --of-customer --currency USD --amount 5.00 --campaign BACK --key cashback-o-1`
}

// Check rejects an empty order, such as an unset shell variable, with which the customer would be paid twice.
func (w *walletGrant) Check(given map[string]bool) error {
	if given["order"] && w.Order == "" {
		return errors.New("--order is empty")
	}
	return cmp.Or(w.rewardFlags.check(given), w.RequiredAmount.Check(given))
}

func (w *walletGrant) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		if w.Currency == "" {
			got, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: w.Wallet})
			if err != nil {
				return s.ExplainUnsent("the currency of wallet "+w.Wallet, err)
			}
			w.Currency = got.GetWallet().GetCurrency()
		}
		s.KnownCurrency = w.Currency
		amount, err := w.MinorUnits(w.Currency)
		if err != nil {
			return err
		}
		req := w.applyTo(&cofferv1.GrantRequest{
			Wallet: w.Wallet, AmountMinor: amount, Currency: w.Currency, IdempotencyKey: w.IdempotencyKey(), OrderId: w.Order,
		})
		req.PriceCurrency = w.PriceCurrency
		if req.PriceMinor, err = w.minorPrice(w.Currency); err != nil {
			return err
		}

		if err := w.addBilling(req); err != nil {
			return err
		}
		if err := w.address(ctx, s, req, w.DryRun); err != nil {
			return err
		}

		if w.DryRun {
			return display.Preview(ctx, c, s, req)
		}
		res, err := s.Grant(ctx, req)
		showWarning(c, res.GetWarning())
		w.WarnIfNoKey(c, err)
		if err != nil {
			return w.WithKeyHint(s.ExplainError(err))
		}
		return c.Show(res, func() {
			if res.Replayed {
				c.Printf("already done; this is the original response\n")
			}
			if order := res.GetOrderId(); order != "" {
				c.Printf("campaign %s paid with order %s\n", w.Campaign, order)
			}
			c.Printf("%s\n\n", grantHeading(req, res))
			walletTable(c, withAvailability(ctx, s, res.Wallet))
			if !w.Starts.IsZero() {
				planTable(c, res.Wallet)
			}
		})
	})
}

// withAvailability adds the availability, which the response to a change lacks. The change is done, so a failure to read
// it is no error.
func withAvailability(ctx context.Context, s *cli.Server, w *cofferv1.Wallet) *cofferv1.Wallet {
	if res, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: w.GetWallet()}); err == nil {
		w.Availability = res.GetWallet().GetAvailability()
	}
	return w
}

type walletList struct {
	cli.PageFlags `embed:""`
}

func (walletList) Help() string { return "Example:\n  coffer wallet list --json" }

func (w *walletList) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.ListWalletsResponse, error) {
		return s.ListWallets(ctx, &cofferv1.ListWalletsRequest{PageSize: w.Rows, PageToken: w.Page})
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.Wallets) == 0 && res.NextPageToken == "" {
			c.Hintf("%s has no wallets; create one with: coffer wallet create NAME --currency CREDIT\n", c.TenantName())
			return
		}
		walletTable(c, res.Wallets...)
		c.PrintNextPage(res.NextPageToken)
	})
}

type walletGet struct {
	Wallet        string `arg:"" help:"Name of the wallet, or a customer's ID."`
	Currency      string `help:"Currency of the customer's wallet (default: that of the first)." placeholder:"EUR"`
	cli.WatchFlag `embed:""`
}

func (walletGet) Help() string { return "Example:\n  coffer wallet get acme" }

func (w *walletGet) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Wallet, error) {
		got, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: w.Wallet, Currency: w.Currency})
		return got.GetWallet(), err
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		printWallet(c, res)
		if expiring, cur := res.GetExpiringMinor(), res.GetCurrency(); expiring > 0 {
			c.Printf("\npermanent %s, expiring %s", terminal.Money(res.GetPermanentMinor(), cur), terminal.Money(expiring, cur))
		}
		if free, cur := res.GetFreeMinor(), res.GetCurrency(); free > 0 {
			c.Printf("\nbought %s, free %s", terminal.Money(res.GetBoughtMinor(), cur), terminal.Money(free, cur))
		}
		if into := res.GetMergedInto(); into != "" {
			c.Printf("\nmerged into %s", into)
		}
		c.Printf("\n%s\n", walletPolicyText(res))
		if res.GetTopUpDue() {
			c.Printf("a top-up is due\n")
		}
	})
}

// printWallet prints a wallet's balances, grants and plans.
func printWallet(c *cli.Context, w *cofferv1.Wallet) {
	walletTable(c, w)
	if len(w.GetGrants()) > 0 {
		c.Printf("\n")
		grantTable(c, w)
	}
	planTable(c, w)
}

func walletTable(c *cli.Context, wallets ...*cofferv1.Wallet) {
	t := c.Table([]string{"wallet", "state", "balance", "debt", "spendable", "held", "spent", "granted", "currency"},
		"balance", "debt", "spendable", "held", "spent", "granted")
	for _, w := range wallets {
		cur, debt := w.GetCurrency(), ""
		if w.GetDebtMinor() > 0 {
			debt = terminal.Major(w.GetDebtMinor(), cur)
		}
		state := display.State(w.GetAvailability(), terminal.Enum(w.GetState(), "BUDGET_STATE_"))
		t.Row(w.GetWallet(), state, terminal.Major(w.GetBalanceMinor(), cur), debt, terminal.Major(w.GetSpendableMinor(), cur),
			terminal.Major(w.GetHeldMinor(), cur), terminal.Major(w.GetSpentMinor(), cur), terminal.Major(w.GetGrantedMinor(), cur), cur)
	}
	t.Print()
}
