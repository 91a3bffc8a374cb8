package fundscmd

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Card is the command "coffer card".
type Card struct {
	cli.ServerFlags `embed:""`

	Sell    cardSell    `cmd:"" help:"Create a gift card: its wallet, its balance and its code."`
	Get     cardGet     `cmd:"" help:"Show a gift card by its code or its wallet."`
	Extend  cardExtend  `cmd:"" help:"Give a gift card a later end, also after it has ended."`
	Replace cardReplace `cmd:"" help:"Give a lost gift card a new code."`
}

type cardSell struct {
	cli.RequiredAmount `embed:""`
	Currency           string `help:"ISO 4217 code, or a custom unit." required:"" placeholder:"EUR"`
	priceFlags         `embed:""`
	ExpiresIn          time.Duration `help:"How long the card is valid (default: for ever)." placeholder:"8760h" range:"1ms to 87840h" xor:"expiry"`
	Expires            time.Time     `help:"When the card ends, RFC 3339." placeholder:"TIME" xor:"expiry"`
	Notice             time.Duration `help:"Publish the note grant.expiring this long before the card ends." placeholder:"720h" range:"1ms to 87840h"`
	Wallet             string        `help:"Name of the card's new wallet (default: derived from --key)." placeholder:"NAME"`
	Code               string        `help:"Text of a printed card (default: generated)." placeholder:"CODE"`
	Customer           string        `help:"The only customer who can pay with the card (default: anyone)." placeholder:"ID"`
	Order              string        `help:"Paid order that has bought the card. If its payment is reversed, the card is frozen." placeholder:"ID"`
	Free               bool          `help:"Count the credits as free, such as goodwill, rather than as bought."`
	cli.KeyFlag        `embed:""`
}

func (cardSell) Help() string {
	return `Repeating the command with the same --key shows the same card, but only to the same person.
If the amount needs approval, repeat it afterwards to get the code. The key also names the
card's grant, so "coffer wallet void" can cancel the sale.

With --order, that order must have the verdict "ship" with nothing to collect, and its gift card
lines must cover the prices of its cards.

Example:
  coffer card sell --amount 50.00 --currency EUR --expires-in 8760h --order o-1042 --key o-1042-gift`
}

func (k *cardSell) Run(c *cli.Context) error {
	amount, err := k.MinorUnits(k.Currency)
	if err != nil {
		return err
	}
	req := &cofferv1.SellGiftCardRequest{
		Wallet: k.Wallet, IdempotencyKey: k.IdempotencyKey(), AmountMinor: amount, Currency: k.Currency,
		ExpireTime: cli.OptionalTime(k.Expires), Code: k.Code, Customer: k.Customer, Free: k.Free, OrderId: k.Order,
	}
	req.PriceCurrency = k.PriceCurrency
	if req.PriceMinor, err = k.minorPrice(k.Currency); err != nil {
		return err
	}

	if k.Notice != 0 {
		req.Notice = durationpb.New(k.Notice)
	}
	if k.ExpiresIn != 0 {
		req.ExpiresIn = durationpb.New(k.ExpiresIn)
	}
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.SellGiftCard(ctx, req)
		showWarning(c, res.GetWarning())
		k.WarnIfNoKey(c, err)
		if err != nil {
			return k.WithKeyHint(s.ExplainError(err))
		}
		return showCard(ctx, c, s, res)
	})
}

// cardResponse is the response to a sale or a replacement.
type cardResponse interface {
	walletResponse
	GetCode() string
	GetCodeId() string
}

func showCard(ctx context.Context, c *cli.Context, s *cli.Server, res cardResponse) error {
	code := res.GetCode()
	if res.GetReplayed() {
		current, err := s.GetCode(ctx, &cofferv1.GetCodeRequest{CodeId: res.GetCodeId()})
		if err != nil {
			return s.ExplainError(err)
		}
		if current.GetCoupon().GetState() == cofferv1.CodeState_CODE_STATE_REVOKED {
			code += ", which has since been revoked"
		}
	}
	return c.Show(res, func() {
		if res.GetReplayed() {
			c.Printf("already done\n")
		}
		w := res.GetWallet()
		c.Printf("gift card %s\n", code)
		c.Printf("%s in wallet %s, %s\n", terminal.Money(w.GetBalanceMinor(), w.GetCurrency()), w.GetWallet(), cardEnd(w))
	})
}

func cardEnd(w *cofferv1.Wallet) string {
	if w.GetExpireTime() == nil {
		return "valid for ever"
	}
	return "valid until " + w.GetExpireTime().AsTime().Format(time.RFC3339)
}

type cardExtend struct {
	Wallet      string    `arg:"" help:"Name of the card's wallet."`
	Expires     time.Time `help:"New end, RFC 3339." placeholder:"TIME" xor:"expiry"`
	Forever     bool      `help:"Remove the end." xor:"expiry"`
	changeFlags `embed:""`
}

// Check requires --expires or --forever.
func (cardExtend) Check(given map[string]bool) error { return walletExtend{}.Check(given) }

func (cardExtend) Help() string {
	return `The card's grants get the new end, except those that last longer. If all of them last longer,
the command is refused; "coffer wallet extend" shortens a single grant. A top-up has its own
expiry or none, and the card ends when its last credits expire.

Expired credits return, and reduce what this month's report shows as expired. That excludes a
card that was imported after its end; grant its amount again.

Example:
  coffer card extend card-1 --expires 2030-01-01T00:00:00Z`
}

func (k *cardExtend) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		req := &cofferv1.ExtendGiftCardRequest{
			Wallet: k.Wallet, IdempotencyKey: k.IdempotencyKey(), ExpireTime: cli.OptionalTime(k.Expires), NeverExpires: k.Forever,
		}
		return sendChange(ctx, c, s, &k.changeFlags, s.ExtendGiftCard, req, func(res *cofferv1.ExtendGiftCardResponse) string {
			return "the card is " + cardEnd(res.GetWallet())
		})
	})
}

type cardReplace struct {
	Wallet      string `arg:"" help:"Name of the card's wallet."`
	Code        string `help:"Text of the new printed card (default: generated)." placeholder:"CODE"`
	Reason      string `help:"Why the card is replaced." placeholder:"TEXT"`
	cli.KeyFlag `embed:""`
}

func (cardReplace) Help() string {
	return `The old code stops working at once, and its holds end. The balance and the end stay, and refunds
of earlier orders reach the new card. A card that was revoked, or whose customer was erased,
pays again.

Example:
  coffer card replace card-1 --reason lost --key ticket-77`
}

func (k *cardReplace) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		res, err := s.ReplaceGiftCard(ctx, &cofferv1.ReplaceGiftCardRequest{
			Wallet: k.Wallet, IdempotencyKey: k.IdempotencyKey(), Code: k.Code, Reason: k.Reason,
		})
		if err != nil {
			return k.WithKeyHint(s.ExplainError(err))
		}
		return showCard(ctx, c, s, res)
	})
}
