package fundscmd

import (
	"context"
	"errors"
	"maps"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// rewardFlags say which customer gets a grant, and which campaign pays for it.
type rewardFlags struct {
	OfCustomer bool              `help:"Take the name for a customer's ID, and grant to that customer's wallet in --currency, which is created if needed."`
	Campaign   string            `help:"Campaign that pays for the credits, as for cashback or a referral." placeholder:"NAME"`
	Customer   string            `help:"Customer by whom the campaign's limits count (default: that of --of-customer)." placeholder:"ID"`
	Attribute  map[string]string `help:"Other attribute that the campaign's limits count by; repeatable." placeholder:"NAME=VALUE" mapsep:"none"`
}

// check also rejects an empty campaign, such as an unset shell variable, with which nobody would pay for the credits.
func (f *rewardFlags) check(given map[string]bool) error {
	switch {
	case given["campaign"] && f.Campaign == "":
		return errors.New("--campaign is empty")
	case f.Campaign == "" && (given["customer"] || given["attribute"]):
		return errors.New("--customer and --attribute require --campaign")
	case f.OfCustomer && !given["currency"]:
		return errors.New("--of-customer requires --currency")
	}
	return nil
}

// address adds the campaign to a grant, and replaces a customer's ID with the name of their wallet. A dry run creates none.
func (f *rewardFlags) address(ctx context.Context, s *cli.Server, m *cofferv1.GrantRequest, dryRun bool) error {
	if f.Campaign != "" {
		m.Campaign, m.Attributes = f.Campaign, f.attributes(m.GetWallet())
	}

	var wallet interface{ GetWallet() *cofferv1.Wallet }
	var err error
	switch {
	case !f.OfCustomer:
		return nil
	case dryRun:
		wallet, err = s.GetWallet(ctx, &cofferv1.GetWalletRequest{Wallet: m.GetWallet(), Currency: m.GetCurrency(), OfCustomer: true})
	default:
		wallet, err = s.CreateWallet(ctx, &cofferv1.CreateWalletRequest{Wallet: m.GetWallet(), Currency: m.GetCurrency(), OfCustomer: true})
	}
	if err != nil {
		return s.ExplainUnsent("the wallet of customer "+m.GetWallet(), err)
	}

	m.Wallet = wallet.GetWallet().GetWallet()
	return nil
}

// attributes returns the attributes for the campaign's limits. name is the command's argument.
func (f *rewardFlags) attributes(name string) map[string]string {
	all := map[string]string{}
	if f.OfCustomer {
		all[ledger.CustomerAttribute] = name
	}

	maps.Copy(all, f.Attribute)
	if f.Customer != "" {
		all[ledger.CustomerAttribute] = f.Customer
	}
	return all
}
