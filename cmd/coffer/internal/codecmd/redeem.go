package codecmd

import (
	"context"
	"maps"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type codeRedeem struct {
	Code               string `arg:"" help:"The code, in any spelling."`
	Wallet             string `help:"Wallet that receives the credits." required:"" placeholder:"NAME"`
	cli.RequiredAmount `embed:""`
	Customer           string            `help:"Customer who redeems the code." placeholder:"ID"`
	Attribute          map[string]string `help:"Other attribute that limits count by; repeatable." placeholder:"NAME=VALUE" mapsep:"none"`
	ExpiresIn          time.Duration     `help:"How long the credits can be spent (default: no expiry)." placeholder:"720h" range:"1ms to 87840h"`
	Notice             time.Duration     `help:"Publish the note grant.expiring this long before they expire." placeholder:"168h" range:"1ms to 87840h"`
	For                []string          `help:"Only for charges of this kind; repeatable." placeholder:"KIND"`
	cli.KeyFlag        `embed:""`
}

func (codeRedeem) Help() string {
	return `In one transaction, the code is used once, its budget spends the amount, and the wallet gets
it as a free grant named after --key. A refusal is final for that key.

If the grant needs approval, the budget pays at once and the credits follow with the approval.
If the request is denied or expires, the money and the use return.

To take a redemption back, refund its order. That takes back as many credits.

Example:
  coffer code redeem MEETUP20 --wallet acme --customer c-17 --amount 20 --key meetup-c-17`
}

func (r *codeRedeem) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		wallet, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: r.Wallet})
		if err != nil {
			return s.ExplainUnsent("the currency of wallet "+r.Wallet, err)
		}
		currency := wallet.GetWallet().GetCurrency()
		s.KnownCurrency = currency
		amount, err := r.MinorUnits(currency)
		if err != nil {
			return err
		}

		res, err := s.RedeemCode(ctx, &cofferv1.RedeemCodeRequest{
			Code: r.Code, Wallet: r.Wallet, IdempotencyKey: r.IdempotencyKey(), AmountMinor: amount, Currency: currency,
			Attributes: withCustomer(r.Attribute, r.Customer), ExpiresIn: durationpb.New(r.ExpiresIn), Notice: durationpb.New(r.Notice), Kinds: r.For,
		})
		r.WarnIfNoKey(c, err)
		if err != nil {
			return r.WithKeyHint(s.ExplainError(err))
		}

		return c.Show(res, func() {
			if res.GetReplayed() {
				c.Printf("already done\n")
			}
			c.Printf("budget %s paid %s with order %s\n", res.GetBudget(), terminal.Money(amount, currency), res.GetOrderId())
			c.Printf("wallet %s has %s\n", r.Wallet, terminal.Money(res.GetWallet().GetBalanceMinor(), currency))
		})
	})
}

// withCustomer returns the attributes of the flags --attribute and --customer.
func withCustomer(others map[string]string, customer string) map[string]string {
	attributes := map[string]string{}
	maps.Copy(attributes, others)
	if customer != "" {
		attributes[ledger.CustomerAttribute] = customer
	}
	return attributes
}
