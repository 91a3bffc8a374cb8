package fundscmd

import (
	"cmp"
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// changeFlags holds the flags of every command that changes a wallet.
type changeFlags struct {
	cli.KeyFlag    `embed:""`
	cli.DryRunFlag `embed:""`
}

// walletResponse is implemented by the responses of commands that change a wallet.
type walletResponse interface {
	proto.Message
	GetWallet() *cofferv1.Wallet
	GetReplayed() bool
}

// sendChange sends req and prints a heading followed by the updated wallet. With --dry-run, it prints a preview instead.
func sendChange[Req proto.Message, Res walletResponse](ctx context.Context, c *cli.Context, s *cli.Server, f *changeFlags, send func(context.Context, Req) (Res, error), req Req, heading func(Res) string) error {
	if f.DryRun {
		return display.Preview(ctx, c, s, req)
	}
	res, err := send(ctx, req)
	if err != nil {
		return f.WithKeyHint(s.ExplainError(err))
	}
	return c.Show(res, func() {
		if res.GetReplayed() {
			c.Printf("already done; this is the original response\n")
		}
		c.Printf("%s\n\n", heading(res))
		printWallet(c, res.GetWallet())
	})
}

// currentWallet fetches a wallet, so that amounts can be parsed in its currency.
func currentWallet(ctx context.Context, s *cli.Server, name string) (*cofferv1.Wallet, error) {
	res, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: name})
	if err != nil {
		return nil, s.ExplainUnsent("wallet "+name, err)
	}
	s.KnownCurrency = res.GetWallet().GetCurrency()
	return res.GetWallet(), nil
}

// optionalAmount parses a flag in major units. It returns nil if the flag is not set.
func optionalAmount(flag, text, currency string) (*int64, error) {
	if text == "" {
		return nil, nil
	}
	v, err := terminal.ParseMajor(flag, text, currency)
	if err != nil {
		return nil, cli.Usage(err)
	}
	return &v, nil
}

type walletMerge struct {
	Wallet      string `arg:"" help:"Name of the wallet to close."`
	Into        string `arg:"" help:"Name of the wallet that receives its credits."`
	changeFlags `embed:""`
}

func (walletMerge) Help() string {
	return `Both wallets must be open and have the same currency. The first must have no debt, running
plan or scheduled grant. A merge cannot be undone, and expired credits stay expired, so
extend an ended gift card first.

Grants keep their names and terms. Orders stay in the closed wallet's statement: their
refunds and releases are passed on, and an undone refund or a late success is collected from
the other wallet. The closed wallet's codes stop working.

Example:
  coffer wallet merge guest-481 c-17`
}

func (w *walletMerge) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.MergeWalletsRequest{Wallet: w.Wallet, Into: w.Into, IdempotencyKey: w.IdempotencyKey()}
		return sendChange(ctx, c, s, &w.changeFlags, s.MergeWallets, req, func(res *cofferv1.MergeWalletsResponse) string {
			return "wallet " + w.Wallet + " merged, " + terminal.Money(res.GetMovedMinor(), res.GetWallet().GetCurrency()) + " moved"
		})
	})
}

type walletExtend struct {
	Wallet      string    `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	Grant       string    `arg:"" help:"The grant's --key."`
	Expires     time.Time `help:"New expiry, RFC 3339. It may be earlier than the current one." placeholder:"TIME" xor:"expiry"`
	Forever     bool      `help:"Remove the expiry." xor:"expiry"`
	changeFlags `embed:""`
}

// Check requires --expires or --forever.
func (walletExtend) Check(given map[string]bool) error {
	if !given["expires"] && !given["forever"] {
		return errors.New("--expires or --forever is required")
	}
	return nil
}

func (walletExtend) Help() string {
	return `The grant must not have expired. For a gift card, use "coffer card extend".

Example:
  coffer wallet extend acme welcome --expires 2030-01-01T00:00:00Z`
}

func (w *walletExtend) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.UpdateGrantRequest{Wallet: w.Wallet, IdempotencyKey: w.IdempotencyKey(), Grant: w.Grant, ExpireTime: cli.OptionalTime(w.Expires), NeverExpires: w.Forever}
		return sendChange(ctx, c, s, &w.changeFlags, s.UpdateGrant, req, func(*cofferv1.UpdateGrantResponse) string { return "grant " + w.Grant + " updated" })
	})
}

type walletUpdate struct {
	Wallet         string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	Overdraft      string `help:"How far below zero new charges and holds may go, in major units." type:"decimal" placeholder:"10" range:"0 or more"`
	DebtCap        string `help:"How far below zero the cost of finished work may go, in major units." type:"decimal" placeholder:"100" range:"0 or more" xor:"cap"`
	OverPercent    *int32 `help:"Percent by which a settlement may exceed its hold." placeholder:"10" range:"0 to 1000" percent:""`
	OverAmount     string `help:"Amount by which a settlement may exceed its hold, in major units." type:"decimal" placeholder:"5" range:"0 or more"`
	LateSettle     string `help:"How to handle a settlement after the hold expires: reject, reclaim or case." enum:",reject,reclaim,case" default:"" placeholder:"POLICY"`
	limitListFlags `embed:""`
	MaxLifetime    time.Duration  `help:"Maximum lifetime of a hold, including extensions." placeholder:"168h" range:"1s to 9600h"`
	RefundGrace    *time.Duration `help:"How long credits refunded to an expired grant remain spendable." placeholder:"72h" range:"0s to 9600h"`
	AlertBelow     []string       `help:"Emit an event when spending leaves the balance below this amount, in major units. Repeatable, up to 4 times, and replaces the current amounts; 0 for none." sep:"none" placeholder:"20" range:"0 or more"`

	ClearDebtCap   bool  `help:"Restore the default debt cap: the overdraft in a currency, and none in a custom unit." xor:"cap"`
	SettleIntoDebt *bool `help:"Let a settlement above its hold go down to the debt cap. With --settle-into-debt=false, it must fit the overdraft." placeholder:"false"`

	changeFlags `embed:""`

	hasKey bool
}

// Check rejects flags that contradict each other.
func (w *walletUpdate) Check(given map[string]bool) error {
	w.hasKey = given["key"]
	return w.checkLimits()
}

func (walletUpdate) Help() string {
	return `Only the specified settings change. A lower overdraft or debt cap does not affect existing
debt.

Example:
  coffer wallet update acme --overdraft 20 --debt-cap 200`
}

func (w *walletUpdate) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		current, err := currentWallet(ctx, s, w.Wallet)
		if err != nil {
			return err
		}
		req, err := w.request(current)
		if err != nil {
			return err
		}
		return sendChange(ctx, c, s, &w.changeFlags, s.UpdateWallet, req, func(res *cofferv1.UpdateWalletResponse) string {
			heading := "wallet " + w.Wallet + " updated: " + walletPolicyText(res.GetWallet())
			if w.changesLimits() {
				heading += "\n" + limitsText(res.GetWallet().GetLimits())
			}
			return heading
		})
	})
}

func (w *walletUpdate) request(current *cofferv1.Wallet) (req *cofferv1.UpdateWalletRequest, err error) {
	req = &cofferv1.UpdateWalletRequest{
		Wallet: w.Wallet, IdempotencyKey: w.IdempotencyKey(), LateSettle: cofferv1.LateCommit(cofferv1.LateCommit_value["LATE_COMMIT_"+cli.EnumName(w.LateSettle)]),
		SettleIntoDebt: w.SettleIntoDebt, ClearDebtCap: w.ClearDebtCap,
	}

	currency := current.GetCurrency()
	var badOverdraft, badCap, badBound, badLimits error
	req.OverdraftMinor, badOverdraft = optionalAmount("--overdraft", w.Overdraft, currency)
	req.DebtCapMinor, badCap = optionalAmount("--debt-cap", w.DebtCap, currency)
	req.OverCommit, badBound = overCommitOf(current.GetPolicy().GetOverCommit(), w.OverPercent, w.OverAmount, currency)
	lowest, more, badAlert := thresholdsOf(w.AlertBelow, currency)
	req.Limits, badLimits = w.limitsFrom(current.GetLimits(), w.hasKey)
	if err := cmp.Or(badOverdraft, badCap, badBound, badAlert, badLimits); err != nil {
		return nil, err
	}

	if len(w.AlertBelow) > 0 {
		req.AlertBelowMinor, req.MoreAlerts = &lowest, &cofferv1.WalletAlerts{BelowMinor: more}
	}
	if w.MaxLifetime != 0 {
		req.MaxLifetime = durationpb.New(w.MaxLifetime)
	}
	if w.RefundGrace != nil {
		req.RefundGrace = durationpb.New(*w.RefundGrace)
	}
	return req, nil
}
