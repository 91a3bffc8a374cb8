package console

import (
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (v *visit) walletList() (*page, error) {
	res, err := v.credits.ListWallets(v.ctx, &cofferv1.ListWalletsRequest{PageSize: pageSize, PageToken: v.arg("page")})
	if err != nil {
		return nil, err
	}

	return &page{Title: "Wallets", Area: "Wallets", Name: "wallets", Data: newListPage(v, res.GetWallets(), res.GetNextPageToken()), CLI: "coffer wallet list"}, nil
}

// WalletLabel is like Label for a wallet that has been read.
func (*visit) WalletLabel(w *cofferv1.Wallet) string {
	if card := w.GetCard(); card != nil {
		return "Gift card " + card.GetMaskedCode()
	}
	return walletLabel(w.GetWallet())
}

// walletCustomer returns the holder of a gift card, or a wallet's name if a customer with that ID has ordered, or "".
func (v *visit) walletCustomer(wallet string) (string, error) {
	if card := v.Card(wallet); card != nil {
		return card.GetCustomer(), nil
	}

	res, err := v.reservations.FindReservations(v.ctx, &cofferv1.FindReservationsRequest{Attribute: customerAttribute, Id: wallet, PageSize: 1})
	if len(res.GetReservations())+len(res.GetJobs())+len(res.GetOrderIds()) == 0 {
		return "", ignoreFailedLookup(err)
	}
	return wallet, nil
}

// shownGrants is the number of grants that a wallet's page lists unless the user asks for all.
const shownGrants = 8

// walletData is a wallet with its usage and its statement.
type walletData struct {
	*cofferv1.Wallet
	Lifetime *cofferv1.WalletLifetime // nil if it is not known yet
	Limits   []limitRow
	Codes    []*cofferv1.Coupon // the wallet's gift card codes, up to topCodes
	Customer string
	// NextGrants are the grants that the page lists. AllGrants is the URL that lists the others too, if there are any.
	NextGrants []*cofferv1.WalletGrant
	AllGrants  string
	// NextPacks and AllPacks are the same for the grants with a price.
	NextPacks []*cofferv1.WalletPack
	AllPacks  string

	From, To string // dates as entered in the form
	Usage    *walletUsage
	walletStatement
}

// Pays reports whether a new order or charge can spend the balance.
func (d *walletData) Pays() bool {
	return d.GetAvailability() == cofferv1.Availability_AVAILABILITY_OPEN || d.GetAvailability() == cofferv1.Availability_AVAILABILITY_ACTIVE
}

// firstGrants returns the grants that the page lists and, if there are more, the URL that lists all.
func firstGrants[T any](v *visit, grants []T) (first []T, all string) {
	if len(grants) > shownGrants && v.arg("grants") == "" {
		return grants[:shownGrants], v.WithParam("grants", "all")
	}
	return grants, ""
}

func (v *visit) wallet() (*page, error) {
	id := v.arg("id")
	res, err := v.walletWithLifetime(id)
	if detailOf(err).GetReason() == "BUDGET_KIND" {
		seeOther(v.w, v.To("budget", "id", id))
		return nil, nil // already redirected
	}
	if err != nil {
		return nil, err
	}

	id = res.GetWallet().GetWallet() // a customer's ID may stand for it
	codes, err := v.coupons.ListCodes(v.ctx, &cofferv1.ListCodesRequest{Budget: id, PageSize: topCodes})
	if err != nil {
		return nil, err
	}

	d := &walletData{Wallet: res.GetWallet(), Lifetime: res.GetLifetime(), Codes: codes.GetCoupons(), From: v.arg("from"), To: v.arg("to")}
	d.NextGrants, d.AllGrants = firstGrants(v, d.GetGrants())
	d.NextPacks, d.AllPacks = firstGrants(v, d.GetPacks())
	if d.Limits, err = v.limitRows(d.GetLimits()); err != nil {
		return nil, err
	}

	if d.Customer, err = v.walletCustomer(id); err != nil {
		return nil, err
	}

	period, err := v.statementPeriod(d)
	if err != nil {
		return nil, err
	}
	if d.Usage, err = v.walletUsage(period); err != nil {
		return nil, err
	}
	if d.walletStatement, err = v.walletStatement(period); err != nil {
		return nil, err
	}
	return &page{Title: v.Label(id), Area: "Wallets", Name: "wallet", Data: d, CLI: "coffer wallet statement " + shellQuote(id) + " --by-job --newest"}, nil
}

// walletWithLifetime returns a wallet, with its totals if they can be read.
func (v *visit) walletWithLifetime(id string) (*cofferv1.GetWalletResponse, error) {
	res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: id, IncludeLifetime: true})
	if isArchiveUnreadable(err) {
		res, err = v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: id})
	}
	return res, err
}

func isArchiveUnreadable(err error) bool { return detailOf(err).GetReason() == "GONE" }

// statementPeriod returns a request with the wallet and the days that the user has entered.
func (v *visit) statementPeriod(d *walletData) (*cofferv1.StatementRequest, error) {
	req := &cofferv1.StatementRequest{Wallet: d.GetWallet()}
	if d.From != "" {
		from, err := v.parseDay(d.From)
		if err != nil {
			return nil, err
		}
		req.FromTime = timestamppb.New(from)
	}
	if d.To == "" {
		return req, nil
	}

	to, err := v.parseDay(d.To)
	if err != nil {
		return nil, err
	}
	// Set a cutoff only for a day that is over. Without a cutoff, the statement runs up to the present.
	if end := to.AddDate(0, 0, 1).Add(-time.Millisecond); end.Before(v.now.Add(-time.Minute)) {
		req.CutoffTime = timestamppb.New(end)
	}
	return req, nil
}

// parseDay parses a date in the user's time zone.
func (v *visit) parseDay(s string) (time.Time, error) {
	t, err := time.ParseInLocation(time.DateOnly, s, v.zone)
	if err != nil {
		return t, formError("The day is " + s + " (allowed: year, month and day, such as 2026-11-29).")
	}
	return t, nil
}
