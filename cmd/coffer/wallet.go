package main

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type walletCmd struct {
	serverFlags `embed:""`

	Create    walletCreate    `cmd:"" help:"Create an empty wallet."`
	Grant     walletGrant     `cmd:"" help:"Add credits to a wallet."`
	List      walletList      `cmd:"" help:"List the tenant's wallets."`
	Get       walletGet       `cmd:"" help:"Show one wallet."`
	Grants    walletGrants    `cmd:"" help:"List a wallet's grants and their expiry."`
	Statement walletStatement `cmd:"" help:"Show a wallet's statement up to a cutoff."`
}

type walletCreate struct {
	Wallet      string        `arg:"" help:"Name: KEY or FUNDER/KEY."`
	Currency    string        `help:"ISO 4217 code, or a custom unit such as CREDIT." required:"" placeholder:"CREDIT"`
	Overdraft   string        `help:"How far below zero charges, holds and settlements may go, in major units (default: 0)." type:"decimal" placeholder:"10" range:"0 or more"`
	DebtCap     string        `help:"How far below zero the cost of delivered work may go, in major units (default: 0)." type:"decimal" placeholder:"100" range:"0 or more"`
	OverPercent int32         `help:"Percent by which a settlement may exceed its hold (default: 0)." placeholder:"10" range:"0 to 1000"`
	OverAmount  string        `help:"Amount by which a settlement may exceed its hold, in major units (default: 0)." type:"decimal" placeholder:"5" range:"0 or more"`
	LateSettle  string        `help:"How to handle a settlement after the hold expires: reject, reclaim (take the credits again if available) or case (open a case for manual review)." enum:"reject,reclaim,case" default:"reclaim"`
	Limit       []string      `help:"Limit that applies to the wallet's spending; repeatable (see: coffer limit)." placeholder:"NAME"`
	MaxLifetime time.Duration `help:"Maximum lifetime of a hold, including extensions (default 7 days)." placeholder:"168h" range:"1s to 9600h"`
	RefundGrace time.Duration `help:"How long credits refunded to an expired grant remain spendable (default: they expire immediately)." placeholder:"72h" range:"0s to 9600h"`
}

// Help returns the extended help text.
func (walletCreate) Help() string {
	return `Creating a wallet again with the same definition does nothing.

Example:
  coffer wallet create acme --currency CREDIT --debt-cap 100`
}

// Run executes "coffer wallet create".
func (w *walletCreate) Run(c *cli) error {
	p := &cofferv1.WalletPolicy{LateSettle: cofferv1.LateCommit(cofferv1.LateCommit_value["LATE_COMMIT_"+enumName(w.LateSettle)])}
	over := &cofferv1.OverCommit{Percent: w.OverPercent}
	for _, f := range []struct {
		flag, text string
		to         *int64
	}{{"--overdraft", w.Overdraft, &p.OverdraftMinor}, {"--debt-cap", w.DebtCap, &p.DebtCapMinor}, {"--over-amount", w.OverAmount, &over.AmountMinor}} {
		if f.text == "" {
			continue
		}
		v, err := terminal.ParseMajor(f.flag, f.text, w.Currency)
		if err != nil {
			return usageError{err}
		}
		*f.to = v
	}
	if over.Percent != 0 || over.AmountMinor != 0 {
		p.OverCommit = over
	}
	if w.MaxLifetime != 0 {
		p.MaxLifetime = durationpb.New(w.MaxLifetime)
	}
	if w.RefundGrace != 0 {
		p.RefundGrace = durationpb.New(w.RefundGrace)
	}
	res, err := onServer(c, func(ctx context.Context, s *server) (*cofferv1.CreateWalletResponse, error) {
		return s.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: w.Wallet, Currency: w.Currency, Policy: p, Limits: w.Limit})
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintMessage(res)
	}
	if res.Replayed { // the replayed response shows an empty wallet
		c.Sayf("wallet %s created\nalready done; \"coffer wallet get %s\" shows what it has now\n", w.Wallet, w.Wallet)
		return nil
	}
	c.Printf("wallet %s created\n\n", w.Wallet)
	c.walletTable(res.Wallet)
	return nil
}

type walletGrant struct {
	Wallet         string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	requiredAmount `embed:""`
	Currency       string `help:"Currency; must match the wallet's (default: the wallet's)." placeholder:"CREDIT"`
	grantTerms     `embed:""`
	keyFlag        `embed:""`
}

// Help returns the extended help text.
func (walletGrant) Help() string {
	return `Repeating the command with the same --key grants the credits only once.

With an expiry, a priority or a job kind, the credits form a separate grant. It is spent
before the wallet's other credits, refunds return to it, and any remainder at expiry is
booked as BREAKAGE.

Examples:
  coffer wallet grant acme --amount 500 --key invoice-2026-05
  coffer wallet grant acme --amount 100 --key welcome --expires-in 720h --priority 10 --for gpu`
}

// Run executes "coffer wallet grant".
func (w *walletGrant) Run(c *cli) error {
	return c.withServer(func(ctx context.Context, s *server) error {
		if w.Currency == "" {
			got, err := s.GetWallet(ctx, w.Wallet)
			if err != nil {
				return s.explainUnsent("the currency of wallet "+w.Wallet, err)
			}
			w.Currency = got.GetCurrency()
		}
		s.knownCurrency = w.Currency
		amount, err := w.minor(w.Currency)
		if err != nil {
			return err
		}
		res, err := s.Grant(ctx, w.applyTo(&cofferv1.GrantRequest{Wallet: w.Wallet, AmountMinor: amount, Currency: w.Currency, IdempotencyKey: w.get()}))
		w.warn(c, err)
		if err != nil {
			return w.hint(s.explain(err))
		}
		if c.JSON {
			return c.PrintMessage(res)
		}
		if res.Replayed {
			c.Printf("already done; this is the original response\n")
		}
		c.Printf("wallet %s granted %s\n\n", w.Wallet, terminal.Money(amount, w.Currency))
		c.walletTable(res.Wallet)
		return nil
	})
}

type walletList struct {
	pageFlags `embed:""`
}

// Help returns the extended help text.
func (walletList) Help() string { return "Example:\n  coffer wallet list --json" }

// Run executes "coffer wallet list".
func (w *walletList) Run(c *cli) error {
	res, err := onServer(c, func(ctx context.Context, s *server) (*cofferv1.ListWalletsResponse, error) {
		return s.ListWallets(ctx, &cofferv1.ListWalletsRequest{PageSize: w.Rows, PageToken: w.Page})
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintMessage(res)
	}
	if len(res.Wallets) == 0 && res.NextPageToken == "" {
		c.Sayf("%s has no wallets; make one with: coffer wallet create NAME --currency CREDIT\n", c.tenantName())
		return nil
	}
	c.walletTable(res.Wallets...)
	c.printNextPage(res.NextPageToken)
	return nil
}

type walletGet struct {
	Wallet    string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	watchFlag `embed:""`
}

// Help returns the extended help text.
func (walletGet) Help() string { return "Example:\n  coffer wallet get acme" }

// Run executes "coffer wallet get".
func (w *walletGet) Run(c *cli) error {
	res, err := onServer(c, func(ctx context.Context, s *server) (*cofferv1.Wallet, error) {
		return s.GetWallet(ctx, w.Wallet)
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintMessage(res)
	}
	c.walletTable(res)
	if len(res.GetGrants()) > 0 {
		c.Printf("\n")
		c.grantTable(res)
	}
	p, cur := res.GetPolicy(), res.GetCurrency()
	c.Printf("\noverdraft %s, debt cap %s, late settle %s, maximum hold lifetime %s\n", terminal.Money(p.GetOverdraftMinor(), cur), terminal.Money(p.GetDebtCapMinor(), cur),
		terminal.Enum(p.GetLateSettle(), "LATE_COMMIT_"), terminal.Span(p.GetMaxLifetime().AsDuration()))
	if grace := p.GetRefundGrace().AsDuration(); grace > 0 {
		c.Printf("refunds to expired grants last %s\n", terminal.Span(grace))
	}
	return nil
}

func (c *cli) walletTable(wallets ...*cofferv1.Wallet) {
	t := c.Table([]string{"wallet", "state", "balance", "debt", "spendable", "held", "spent", "granted", "currency"},
		"balance", "debt", "spendable", "held", "spent", "granted")
	for _, w := range wallets {
		cur, debt := w.GetCurrency(), ""
		if w.GetDebtMinor() > 0 {
			debt = terminal.Major(w.GetDebtMinor(), cur)
		}
		t.Row(w.GetWallet(), terminal.Enum(w.GetState(), "BUDGET_STATE_"), terminal.Major(w.GetBalanceMinor(), cur), debt, terminal.Major(w.GetSpendableMinor(), cur),
			terminal.Major(w.GetHeldMinor(), cur), terminal.Major(w.GetSpentMinor(), cur), terminal.Major(w.GetGrantedMinor(), cur), cur)
	}
	t.Print()
}

type walletStatement struct {
	Wallet    string    `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	From      time.Time `help:"Start of the period, RFC 3339 (default: the beginning)." placeholder:"TIME"`
	Cutoff    time.Time `help:"End of the period, RFC 3339 (default: now)." placeholder:"TIME"`
	pageFlags `embed:""`
}

// Help returns the extended help text.
func (walletStatement) Help() string {
	return `Shows the opening balance, each change with the running balance, and the closing balance at
the cutoff. A statement with a cutoff is final and never changes. Without --cutoff, it is a
current snapshot.

Examples:
  coffer wallet statement acme
  coffer wallet statement acme --from 2026-05-01T00:00:00Z --cutoff 2026-05-31T23:59:59.999Z`
}

// Run executes "coffer wallet statement".
func (w *walletStatement) Run(c *cli) error {
	req := &cofferv1.StatementRequest{Wallet: w.Wallet, FromTime: optionalTime(w.From), CutoffTime: optionalTime(w.Cutoff), PageSize: w.Rows, PageToken: w.Page}
	res, err := onServer(c, func(ctx context.Context, s *server) (*cofferv1.StatementResponse, error) {
		return s.Statement(ctx, req)
	})
	if err != nil {
		return err
	}
	if c.JSON {
		return c.PrintMessage(res)
	}
	cur := res.GetCurrency()
	t := c.Table([]string{"time", "what", "job", "amount", "balance", "entry", "cause", "grants"}, "amount", "balance", "entry")
	t.Row(terminal.Clock(res.GetFromTime()), "opening balance", "", "", terminal.Major(res.GetOpeningBalanceMinor(), cur), "", "", "")
	for _, r := range res.GetRows() {
		sign := ""
		if r.GetAmountMinor() > 0 {
			sign = "+"
		}
		t.Row(terminal.Clock(r.GetTime()), terminal.Enum(r.GetType(), "ENTRY_TYPE_"), r.GetJobId(), sign+terminal.Major(r.GetAmountMinor(), cur),
			terminal.Major(r.GetBalanceMinor(), cur), r.GetEntrySeq(), r.GetCause(), sharesText(r.GetGrants(), cur))
	}
	if res.GetNextPageToken() == "" {
		closing := "closing balance"
		if res.GetSnapshot() {
			closing += " (snapshot)"
		}
		t.Row(terminal.Clock(res.GetCutoffTime()), closing, "", "", terminal.Major(res.GetClosingBalanceMinor(), cur), "", "", "")
	}
	c.Printf("wallet %s, %s\n\n", res.GetWallet(), cur)
	t.Print()
	c.printNextPage(res.GetNextPageToken())
	return nil
}

// optionalTime converts a time flag to a timestamp, or returns nil if the flag was not set.
func optionalTime(t time.Time) *timestamppb.Timestamp {
	if t.IsZero() {
		return nil
	}
	return timestamppb.New(t)
}
