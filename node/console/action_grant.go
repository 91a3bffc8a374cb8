package console

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

func (v *visit) confirmGrant() (*confirmation, error) {
	id := v.arg("id")
	res, err := v.credits.GetWallet(v.ctx, &cofferv1.GetWalletRequest{Wallet: id})
	if err != nil {
		return nil, err
	}
	return v.withFundPreview(&confirmation{
		Title: "Grant credits to " + v.NameOf(id), Area: "Wallets", Button: "Grant", Back: v.To("wallet", "id", id),
		Fields: []field{
			originField(v),
			priceField(v),
			{Name: "days", Label: "Valid for, in days", Hint: "Empty: no expiry", Value: v.arg("days"), Kind: "number", Optional: true},
			noticeField(v),
			{Name: "kinds", Label: "Only for these kinds of charges", Hint: "Up to 4, separated by commas. Empty: all charges", Value: v.arg("kinds"), Optional: true},
			{Name: "priority", Label: "Priority", Hint: "0 to 1000; grants with lower numbers are spent first", Value: v.arg("priority"), Kind: "number", Optional: true},
			reasonField(v, "Shown in the wallet's statement"),
		},
	}, res.GetWallet().GetCurrency(), func(fund *cofferv1.FundBudgetRequest) (*cofferv1.PreviewRequest, error) {
		m, err := v.grantRequest(fund)
		return &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_Grant{Grant: m}}, err
	}), nil
}

// grantRequest builds a grant from the wallet and amount in fund, and from the form's expiry, priority and kinds.
func (v *visit) grantRequest(fund *cofferv1.FundBudgetRequest) (*cofferv1.GrantRequest, error) {
	g := &cofferv1.GrantRequest{Wallet: fund.GetBudget(), AmountMinor: fund.GetAmountMinor(), Currency: fund.GetCurrency(), IdempotencyKey: fund.GetIdempotencyKey()}
	var badDays, badNotice error
	g.ExpiresIn, badDays = v.optionalDays("days", "validity")
	g.Notice, badNotice = v.optionalDays("notice", "notice")
	if err := cmp.Or(badDays, badNotice); err != nil {
		return nil, err
	}
	if s := v.arg("priority"); s != "" {
		n, err := strconv.ParseUint(s, 10, 32)
		if err != nil || n > 1000 {
			return nil, formError(fmt.Sprintf("The priority is %q (allowed: 0 to 1000).", s))
		}
		g.Priority = uint32(n)
	}
	g.Kinds, g.Free = splitList(v.arg("kinds")), v.arg("origin") == freeOrigin
	return g, v.addPrice(g)
}

func noticeField(v *visit) field {
	return field{
		Name: "notice", Label: "Notice, in days before the end", Hint: "Publishes an event, for a reminder. Empty: none",
		Value: v.arg("notice"), Kind: "number", Optional: true,
	}
}

// optionalDays reads a number of days, or returns nil if its field is empty. meaning names it in the error.
func (v *visit) optionalDays(name, meaning string) (*durationpb.Duration, error) {
	s := v.arg(name)
	if s == "" {
		return nil, nil
	}

	days, err := strconv.ParseUint(s, 10, 16)
	if err != nil || days == 0 { // the API would treat 0 as unset
		return nil, formError(fmt.Sprintf("The %s is %q days (allowed: 1 or more, or empty).", meaning, s))
	}
	return durationpb.New(time.Duration(days) * 24 * time.Hour), nil
}

func (v *visit) grant() (string, error) {
	m, err := v.fundRequest()
	if err != nil {
		return "", err
	}
	g, err := v.grantRequest(m)
	if err != nil {
		return "", err
	}
	_, err = v.credits.Grant(v.ctx, g)
	return v.successURL(err, "wallet", "id", m.GetBudget())
}
