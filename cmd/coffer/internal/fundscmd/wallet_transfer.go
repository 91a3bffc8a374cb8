package fundscmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type walletTransfer struct {
	Wallet             string `arg:"" help:"Name of the wallet that gives the credits."`
	Into               string `arg:"" help:"Name of the wallet that receives them."`
	cli.RequiredAmount `embed:""`
	Grant              string `help:"Take the credits only from this grant (default: in spending order)." placeholder:"KEY"`
	changeFlags        `embed:""`
}

func (walletTransfer) Help() string {
	return `Both wallets must be open and have the same currency, and the first must have no debt. The
credits keep their name, terms and origin, but those of a plan no longer roll over. Voiding
their grant takes them back from the other wallet too.

Example:
  coffer wallet transfer acme acme-research --amount 300 --key share-1`
}

func (w *walletTransfer) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		current, err := currentWallet(ctx, s, w.Wallet)
		if err != nil {
			return err
		}
		amount, err := w.MinorUnits(current.GetCurrency())
		if err != nil {
			return err
		}

		req := &cofferv1.TransferCreditsRequest{
			Wallet: w.Wallet, Into: w.Into, Grant: w.Grant, IdempotencyKey: w.IdempotencyKey(),
			AmountMinor: amount, Currency: current.GetCurrency(),
		}
		return sendChange(ctx, c, s, &w.changeFlags, s.TransferCredits, req, func(*cofferv1.TransferCreditsResponse) string {
			return terminal.Money(amount, req.GetCurrency()) + " transferred to wallet " + w.Into
		})
	})
}
