package codecmd

import (
	"cmp"
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// discountFlags holds the terms in which a code's discount differs from that of its campaign.
type discountFlags struct {
	Percent      *float64 `help:"Percentage off the goods, instead of what the campaign gives." placeholder:"12.5" range:"0 to 100" xor:"percent" percent:""`
	AmountOff    string   `help:"Fixed amount off the goods, instead of what the campaign gives." type:"decimal" placeholder:"10.00" range:"more than 0" xor:"amount-off"`
	FreeShipping bool     `help:"Pay for the shipping, alone or beside --percent or --amount-off." xor:"free-shipping"`
	Minimum      string   `help:"The least that the goods must cost, or 0 for no minimum (default: the campaign's)." type:"decimal" placeholder:"50.00" range:"0 or more" xor:"minimum"`
	Cap          string   `help:"The most that the discount takes off, or 0 for no cap (default: the campaign's)." type:"decimal" placeholder:"30.00" range:"0 or more" xor:"cap"`
}

func (f *discountFlags) isGiven() bool { return *f != discountFlags{} }

// amend returns the payload of a discount d with the terms that the flags name. Its amounts are in the currency of budget.
func (f *discountFlags) amend(c *cli.Context, d coupon.Discount, budget string) (string, error) {
	currency, err := f.currencyOf(c, budget)
	if err != nil {
		return "", err
	}

	minor := func(flag, major string) int64 {
		amount, invalid := terminal.ParseMajor(flag, cmp.Or(major, "0"), currency)
		err = cmp.Or(err, invalid)
		return amount
	}

	if f.Percent != nil || f.AmountOff != "" || f.FreeShipping {
		d.Percent, d.Amount, d.FreeShipping = *cmp.Or(f.Percent, new(0.0)), 0, f.FreeShipping
		if f.AmountOff != "" {
			d.Amount, d.Cap = minor("--amount-off", f.AmountOff), 0 // it loses the cap of the percentage that it replaces
		}
		if !d.HasBenefit() {
			err = cmp.Or(err, coupon.ErrNoBenefit)
		}
	}
	if f.Minimum != "" {
		d.SetMinimum(minor("--minimum", f.Minimum))
	}
	if f.Cap != "" {
		d.SetCap(minor("--cap", f.Cap))
	}

	payload, invalid := launch.Payload(d)
	if err = cmp.Or(err, invalid); err != nil {
		return "", cli.Usagef("%v", err)
	}
	return payload, nil
}

// currencyOf returns the currency of a campaign, or "" if the flags have no amount.
func (f *discountFlags) currencyOf(c *cli.Context, budget string) (string, error) {
	switch hasAmount := cmp.Or(f.AmountOff, f.Minimum, f.Cap) != ""; {
	case !hasAmount:
		return "", nil
	case budget == "":
		return "", cli.Usagef("--amount-off, --minimum and --cap need the campaign's currency; name the budget before the file")
	}

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetBudgetResponse, error) {
		return s.GetBudget(ctx, budget)
	})
	return res.GetBudget().GetCurrency(), err
}

// amendStored returns the payload that a code has, and what the flags make of it. It keeps the terms that they do not name.
func (f *discountFlags) amendStored(c *cli.Context, code codeArg) (stored, amended string, _ error) {
	req := &cofferv1.GetCodeRequest{}
	req.CodeId, req.Code = code.idOrText()

	res, err := cli.OnServer(c, func(ctx context.Context, s *cli.Server) (*cofferv1.GetCodeResponse, error) {
		return s.GetCode(ctx, req)
	})
	if err != nil {
		return "", "", err
	}

	stored = launch.OwnPayload(res.GetCoupon().GetTerms())
	d, err := coupon.ParseDiscount(stored)
	if err != nil && stored != "" {
		return "", "", errors.New(`the code's payload is not a discount, and would be lost; first remove it with --payload ""`)
	}

	amended, err = f.amend(c, d, res.GetCoupon().GetBudget())
	return stored, amended, err
}
