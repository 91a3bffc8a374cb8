package fundscmd

import (
	"context"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// grantTerms holds the flags for a grant's expiry, priority and job kinds.
type grantTerms struct {
	ExpiresIn time.Duration `help:"How long the credits can be spent (default: no expiry)." placeholder:"720h" range:"1ms to 87840h" xor:"expiry"`
	Expires   time.Time     `help:"When the credits expire, RFC 3339." placeholder:"TIME" xor:"expiry"`
	Notice    time.Duration `help:"Publish the note grant.expiring this long before the credits expire." placeholder:"720h" range:"1ms to 87840h"`
	Starts    time.Time     `help:"When the credits become spendable, RFC 3339 (default: now)." placeholder:"TIME"`
	Priority  uint32        `help:"Spending order. Lower values are spent first, and all grants before the wallet's general credits." placeholder:"10" range:"0 to 1000"`
	For       []string      `help:"Only for charges of this kind; repeatable." placeholder:"KIND"`
	Free      bool          `help:"Count the credits as free, such as goodwill, rather than as bought."`
}

// applyTo copies the terms into m and returns m.
func (t *grantTerms) applyTo(m *cofferv1.GrantRequest) *cofferv1.GrantRequest {
	if t.ExpiresIn != 0 {
		m.ExpiresIn = durationpb.New(t.ExpiresIn)
	}
	if t.Notice != 0 {
		m.Notice = durationpb.New(t.Notice)
	}
	m.Priority, m.Kinds, m.StartTime, m.ExpireTime = t.Priority, t.For, cli.OptionalTime(t.Starts), cli.OptionalTime(t.Expires)
	m.Free = t.Free
	return m
}

type walletGrants struct {
	Wallet string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
}

func (walletGrants) Help() string {
	return `Grants are listed in spending order. A charge specifies its job kind with --attribute
kind=KIND.

Example:
  coffer wallet grants acme`
}

func (w *walletGrants) Run(c *cli.Context) error {
	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.Wallet, error) {
		got, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: w.Wallet})
		return got.GetWallet(), err
	})
	if err != nil {
		return err
	}
	return c.Show(res, func() {
		if len(res.GetGrants())+len(res.GetPacks()) == 0 {
			c.Printf("wallet %s has no grants; its %s are general credits\n", w.Wallet, terminal.Money(res.GetBalanceMinor(), res.GetCurrency()))
		} else {
			grantTable(c, res)
		}
		packTable(c, res)
		planTable(c, res)
	})
}

// packTable prints what a wallet's unspent grants have sold for.
func packTable(c *cli.Context, w *cofferv1.Wallet) {
	if len(w.GetPacks()) == 0 {
		return
	}

	unit := w.GetCurrency()
	t := c.Table([]string{"pack", "credits", "price", "left"}, "credits", "price", "left")
	for _, p := range w.GetPacks() {
		price := terminal.Money(p.GetPriceMinor(), p.GetPriceCurrency())
		t.Row(p.GetGrant(), terminal.Major(p.GetAmountMinor(), unit), price, terminal.Major(p.GetLeftMinor(), unit))
	}

	c.Printf("\n")
	t.Print()
}

// grantTable prints a wallet's grants and the part of its balance that belongs to no grant.
func grantTable(c *cli.Context, w *cofferv1.Wallet) {
	cur, general := w.GetCurrency(), w.GetBalanceMinor()
	t := c.Table([]string{"grant", "left", "priority", "expires", "for jobs of kind", "entry"}, "left", "priority", "entry")
	for _, g := range w.GetGrants() {
		general -= g.GetLeftMinor()
		t.Row(g.GetGrant(), terminal.Major(g.GetLeftMinor(), cur), g.GetPriority(), terminal.Timestamp(g.GetExpireTime()), strings.Join(g.GetKinds(), ", "), g.GetEntrySeq())
	}
	rest := "(general)"
	if w.GetMoreGrants() {
		rest = "(other grants and general)"
	}
	t.Row(rest, terminal.Major(general, cur), "", "", "", "")
	t.Print()
}

// sharesText formats each grant's name and its share of an amount, as in "welcome -30, invoice-7 -40".
func sharesText(shares []*cofferv1.GrantShare, currency string) string {
	words := make([]string, len(shares))
	for i, s := range shares {
		words[i] = s.GetGrant() + " " + terminal.Major(s.GetAmountMinor(), currency)
	}
	return strings.Join(words, ", ")
}
