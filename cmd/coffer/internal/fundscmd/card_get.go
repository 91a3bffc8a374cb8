package fundscmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/display"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

type cardGet struct {
	Card          string `arg:"" help:"The card's code, the code's ID, the name of its wallet, or the key of its sale."`
	cli.WatchFlag `embed:""`
}

func (cardGet) Help() string {
	return `Shows the card's balance and end, and its codes, also those that were replaced. With --json,
the output is its wallet. "coffer wallet statement" lists what the card has paid.

Examples:
  coffer card get card-1
  coffer card get ABCD-EFGH-JKLM-NPQR`
}

func (k *cardGet) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		w, entered, err := k.find(ctx, s)
		if err != nil {
			return err
		}

		codes, err := s.ListCodes(ctx, &cofferv1.ListCodesRequest{Budget: w.GetWallet()})
		if err != nil {
			return s.ExplainError(err)
		}
		if len(codes.GetCoupons()) == 0 {
			return fmt.Errorf("wallet %s has no code, so it is not a gift card (coffer wallet get %[1]s)", w.GetWallet())
		}

		whole, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: w.GetWallet(), IncludeLifetime: true})
		if err != nil {
			showWarning(c, "the card's totals cannot be read: "+err.Error())
		}

		return c.Show(w, func() {
			if entered.GetState() == cofferv1.CodeState_CODE_STATE_REVOKED {
				c.Printf("this code is revoked, and pays nothing\n")
			}
			printCard(c, w, whole.GetLifetime(), codes.GetCoupons())
		})
	})
}

// find returns the card's wallet, and the code if the argument is one.
func (k *cardGet) find(ctx context.Context, s *cli.Server) (*cofferv1.Wallet, *cofferv1.Coupon, error) {
	w, err := s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: k.Card})
	if !namesNothing(err) {
		return w.GetWallet(), nil, s.ExplainError(err)
	}

	res, err := s.GetCode(ctx, &cofferv1.GetCodeRequest{Code: k.Card})
	if namesNothing(err) {
		res, err = s.GetCode(ctx, &cofferv1.GetCodeRequest{CodeId: k.Card})
	}
	if namesNothing(err) {
		sold, _ := s.FindGiftCards(ctx, &cofferv1.FindGiftCardsRequest{SaleKey: k.Card}) // not every role may search
		if codes := sold.GetCoupons(); len(codes) > 0 {
			w, err = s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: codes[0].GetBudget()})
			return w.GetWallet(), nil, s.ExplainError(err)
		}
	}

	code := res.GetCoupon()
	switch {
	case namesNothing(err):
		return nil, nil, cli.Reworded(err, "no gift card has this code, ID or wallet, or was sold under this key; to search by the end of a code, use \"coffer order find\"")
	case err != nil:
		return nil, nil, s.ExplainError(err)
	case code.GetKind() != cofferv1.CodeKind_CODE_KIND_GIFT_CARD:
		return nil, nil, errors.New("this is a coupon code, not a gift card (coffer code get)")
	}

	w, err = s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: code.GetBudget()})
	return w.GetWallet(), code, s.ExplainError(err)
}

// namesNothing reports whether a lookup has failed because its argument is something else.
func namesNothing(err error) bool {
	if e, failed := errors.AsType[*client.Error](err); failed && e.Region() != "" {
		return false
	}

	switch client.ReasonOf(err) {
	case ledger.BudgetNotFound, ledger.BudgetKindMismatch, ledger.CodeNotFound, ledger.InvalidArgument:
		return true
	default:
		return false
	}
}

func printCard(c *cli.Context, w *cofferv1.Wallet, life *cofferv1.WalletLifetime, codes []*cofferv1.Coupon) {
	cur := w.GetCurrency()
	c.Printf("%s in wallet %s, %s\n", terminal.Money(w.GetBalanceMinor(), cur), w.GetWallet(), cardEnd(w))
	c.Printf("%s held, %s spent\n", terminal.Money(w.GetHeldMinor(), cur), terminal.Money(w.GetSpentMinor(), cur))
	if life != nil {
		printLifetime(c, life, cur)
	}
	switch {
	case w.GetMergedInto() != "":
		c.Printf("merged into %s\n", w.GetMergedInto())
	case w.GetState() != cofferv1.BudgetState_BUDGET_STATE_OPEN:
		c.Printf("the wallet is %s\n", terminal.Enum(w.GetState(), "BUDGET_STATE_"))
	}
	c.Printf("\n")

	t := c.Table([]string{"code", "state", "customer", "created", "id", "reason"})
	for _, code := range codes {
		t.Row(code.GetCode(), display.CodeState(code), code.GetCustomer(), terminal.Timestamp(code.GetCreateTime()), code.GetCodeId(), code.GetReason())
	}
	t.Print()
}

// printLifetime prints the figures that lead from a card's face value to its balance and holds.
func printLifetime(c *cli.Context, life *cofferv1.WalletLifetime, cur string) {
	major := func(amount int64) string { return terminal.Major(amount, cur) }

	c.Printf("face value %s%s: %s charged, %s refunded, %s expired, %s voided or transferred\n",
		terminal.Money(life.GetFaceValueMinor(), cur), priceText(life.GetPriceMinor(), life.GetPriceCurrency()),
		major(life.GetSpentMinor()), major(life.GetRefundedMinor()), major(life.GetExpiredMinor()), major(life.GetRemovedMinor()))
}
