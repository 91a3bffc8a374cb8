package fundscmd

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type walletVoid struct {
	Wallet      string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	Grant       string `arg:"" help:"The grant's --key, or its name in: coffer wallet grants."`
	KeepSpent   bool   `help:"Remove only the unspent credits." xor:"spent"`
	Amount      string `help:"Take back only this much of the unspent credits, in major units." type:"decimal" placeholder:"30" range:"more than 0" xor:"amount"`
	Total       string `help:"How much of the grant shall be gone in all, with earlier voids, in major units. Spent credits become a debt, unless --forgive is set." type:"decimal" placeholder:"500" range:"more than 0" xor:"amount"`
	Forgive     bool   `help:"Reach what --into-debt does, but let the customer owe nothing for spent credits, as for a refund." xor:"spent"`
	IntoDebt    bool   `help:"Let --amount reach expired and forfeited credits too, and then spent ones, which become a debt." xor:"spent"`
	UpTo        bool   `help:"With --into-debt or --forgive, take what is left if that is less than --amount."`
	changeFlags `embed:""`
}

// Check requires an amount for --into-debt, and a void of spent credits for --up-to.
func (walletVoid) Check(given map[string]bool) error {
	if given["into-debt"] && !given["amount"] && !given["total"] {
		return errors.New("--into-debt requires --amount")
	}
	if given["up-to"] && !given["into-debt"] && !given["forgive"] {
		return errors.New("--up-to requires --into-debt or --forgive")
	}
	return nil
}

func (walletVoid) Help() string {
	return `The spent part of the grant is taken from the wallet's other credits; any shortfall becomes
debt, even beyond the debt cap. What had expired no longer counts as expired in this month's
report. "coffer wallet undo-void" reverses a void.

A void reaches a plan's earlier periods, and credits that have rolled over or moved to another
wallet.
--keep-spent requires a grant that is free or has an expiry, a start, a priority or kinds.

Examples:
  coffer wallet void acme invoice-2026-05
  coffer wallet void acme invoice-2026-05 --total 30 --forgive --key refund-7
  coffer wallet void acme invoice-2026-05 --amount 50 --into-debt --key dispute-2
  coffer wallet void acme welcome --keep-spent`
}

func (w *walletVoid) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		amount, err := partOfGrant(ctx, s, w.Wallet, "--amount", w.Amount)
		if err != nil {
			return err
		}
		total, err := partOfGrant(ctx, s, w.Wallet, "--total", w.Total)
		if err != nil {
			return err
		}

		done := " voided, "
		if amount != nil || total != nil {
			done = " reduced, "
		}

		req := &cofferv1.VoidGrantRequest{
			Wallet: w.Wallet, IdempotencyKey: w.IdempotencyKey(), Grant: w.Grant, KeepSpent: w.KeepSpent,
			AmountMinor: amount, IntoDebt: w.IntoDebt, UpTo: w.UpTo, Forgive: w.Forgive, TotalMinor: total,
		}
		return sendChange(ctx, c, s, &w.changeFlags, s.VoidGrant, req, func(res *cofferv1.VoidGrantResponse) string {
			currency := res.GetWallet().GetCurrency()
			heading := "grant " + w.Grant + done + balanceChange(res.GetRemovedMinor(), currency, "removed")
			if expired := res.GetExpiredMinor(); expired != 0 {
				heading += "; " + terminal.Money(expired, currency) + " of expired or forfeited credits voided"
			}
			if forgiven := res.GetForgivenMinor(); forgiven != 0 {
				heading += "; " + terminal.Money(forgiven, currency) + " forgiven"
			}
			return heading
		})
	})
}

// balanceChange describes what a void or its undo has moved. A grant that has not started is in no balance yet.
func balanceChange(amount int64, currency, verb string) string {
	if amount == 0 {
		return "the balance is unchanged"
	}
	return terminal.Money(amount, currency) + " " + verb
}

// partOfGrant parses a flag in the wallet's currency. It returns nil, the whole grant, only if the flag is not set.
func partOfGrant(ctx context.Context, s *cli.Server, wallet, flag, text string) (*int64, error) {
	if text == "" {
		return nil, nil
	}

	current, err := currentWallet(ctx, s, wallet)
	if err != nil {
		return nil, err
	}

	amount, err := terminal.ParseMajor(flag, text, current.GetCurrency())
	switch {
	case err != nil:
		return nil, cli.Usage(err)
	case amount == 0:
		return nil, cli.Usagef("%s is 0 (allowed: more than 0)", flag)
	}
	return &amount, nil
}

type walletUndoVoid struct {
	Wallet      string `arg:"" help:"Name of the wallet: KEY or FUNDER/KEY."`
	Grant       string `arg:"" help:"The grant that was voided."`
	Amount      string `help:"Give back this much of what partial voids have taken, in major units." type:"decimal" placeholder:"30" range:"more than 0"`
	UpTo        bool   `help:"Give back what they have taken if that is less than --amount."`
	IntoDebt    bool   `help:"Undo the void that caused a debt, if another one forgave spent credits."`
	Forgive     bool   `help:"Undo the void that forgave spent credits, if another one caused a debt."`
	changeFlags `embed:""`
}

// Check requires --amount for --up-to.
func (walletUndoVoid) Check(given map[string]bool) error {
	if given["up-to"] && !given["amount"] {
		return errors.New("--up-to requires --amount")
	}
	return nil
}

func (walletUndoVoid) Help() string {
	return `Name the same grant and amount as in the void. The credits return with their terms, in every
wallet that had them. The void's debt is cancelled, and credits that have repaid it return
too. What would have expired in the meantime expires at once.

Examples:
  coffer wallet undo-void acme invoice-2026-05
  coffer wallet undo-void acme invoice-2026-05 --amount 50 --key dispute-2-won`
}

func (w *walletUndoVoid) Run(c *cli.Context) error {
	return c.WithServer(func(ctx context.Context, s *cli.Server) error {
		amount, err := partOfGrant(ctx, s, w.Wallet, "--amount", w.Amount)
		if err != nil {
			return err
		}

		req := &cofferv1.UndoVoidRequest{
			Wallet: w.Wallet, IdempotencyKey: w.IdempotencyKey(), Grant: w.Grant, AmountMinor: amount,
			UpTo: w.UpTo, IntoDebt: w.IntoDebt, Forgive: w.Forgive,
		}
		return sendChange(ctx, c, s, &w.changeFlags, s.UndoVoid, req, func(res *cofferv1.UndoVoidResponse) string {
			currency := res.GetWallet().GetCurrency()
			heading := "void of grant " + w.Grant + " undone, " + balanceChange(res.GetRestoredMinor(), currency, "restored")
			if expired := res.GetExpiredMinor(); expired != 0 {
				heading += "; " + terminal.Money(expired, currency) + " more have expired or were forfeited"
			}
			return heading
		})
	})
}
