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

// walletData is a wallet with its statement.
type walletData struct {
	*cofferv1.Wallet
	From, To  string // dates as entered in the form
	Statement *cofferv1.StatementResponse
	TotalBy   string // the attribute by which the statement is totalled, if any
	Next      string // URL of the statement's next page; empty on the last
	Limits    []limitRow
	Codes     []*cofferv1.Coupon // the wallet's gift card codes, up to topCodes
}

func (v *visit) wallet() (*page, error) {
	id := v.arg("id")
	res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: id})
	if detailOf(err).GetReason() == "BUDGET_KIND" {
		seeOther(v.w, v.To("budget", "id", id))
		return nil, nil //nolint:nilnil // already redirected
	}
	if err != nil {
		return nil, err
	}

	id = res.GetWallet().GetWallet() // a customer's ID may stand for it
	codes, err := v.coupons.ListCodes(v.ctx, &cofferv1.ListCodesRequest{Budget: id, PageSize: topCodes})
	if err != nil {
		return nil, err
	}
	d := &walletData{Wallet: res.GetWallet(), Codes: codes.GetCoupons(), From: v.arg("from"), To: v.arg("to")}
	req := &cofferv1.StatementRequest{Wallet: id, PageSize: pageSize, PageToken: v.arg("page")}
	d.TotalBy = v.arg("total_by")
	if d.TotalBy != "" {
		req = &cofferv1.StatementRequest{Wallet: id, TotalBy: d.TotalBy}
	}
	if d.From != "" {
		from, err := v.parseDay(d.From)
		if err != nil {
			return nil, err
		}
		req.FromTime = timestamppb.New(from)
	}
	if d.To != "" {
		to, err := v.parseDay(d.To)
		if err != nil {
			return nil, err
		}
		// Set a cutoff only for a day that is over. Without a cutoff, the statement runs up to the present.
		if end := to.AddDate(0, 0, 1).Add(-time.Millisecond); end.Before(v.now.Add(-time.Minute)) {
			req.CutoffTime = timestamppb.New(end)
		}
	}
	if d.Limits, err = v.limitRows(d.GetLimits()); err != nil {
		return nil, err
	}
	if d.Statement, err = v.credits.Statement(v.ctx, req); err != nil {
		return nil, err
	}
	if next := d.Statement.GetNextPageToken(); next != "" {
		d.Next = v.WithParam("page", next)
	}
	return &page{Title: id, Area: "Wallets", Name: "wallet", Data: d, CLI: "coffer wallet statement " + shellQuote(id)}, nil
}

// parseDay parses a date in the user's time zone.
func (v *visit) parseDay(s string) (time.Time, error) {
	t, err := time.ParseInLocation(time.DateOnly, s, v.zone)
	if err != nil {
		return t, formError("The day is " + s + " (allowed: year, month and day, such as 2026-11-29).")
	}
	return t, nil
}
