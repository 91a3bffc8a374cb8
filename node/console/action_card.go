package console

import (
	"cmp"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const freeOrigin = "Free"

func originField(v *visit) field {
	return field{
		Name: "origin", Label: "Credits are", Hint: "Reports keep the two apart", Value: v.arg("origin"),
		Options: []string{"Bought", freeOrigin},
	}
}

func priceField(v *visit) field {
	return field{
		Name: "price", Label: "Price", Hint: "What the customer pays without tax, such as 80.00 USD. Empty: the amount, if it is in a currency",
		Value: v.arg("price"), Optional: true,
	}
}

// addPrice adds the value of priceField to a grant.
func (v *visit) addPrice(g *cofferv1.GrantRequest) error {
	if v.arg("price") == "" {
		return nil
	}

	amount, code, _ := strings.Cut(v.arg("price"), " ")
	g.PriceCurrency = cmp.Or(strings.ToUpper(strings.TrimSpace(code)), g.GetCurrency())
	if !ledger.IsCurrency(g.PriceCurrency) {
		return formError("Enter the price with its currency, such as 80.00 USD.")
	}

	price, err := parseAmount("The price", amount, g.PriceCurrency)
	g.PriceMinor = &price
	return err
}

func lastDayField(v *visit) field {
	return field{
		Name: "until", Label: "Last valid day", Hint: "In " + v.Zone() + ". Empty: no end", Value: v.arg("until"),
		Kind: "date", Optional: true,
	}
}

func buyingOrderField(v *visit) field {
	return field{
		Name: "order", Label: "Order", Hint: "The paid order that has bought the card. A chargeback then freezes the card",
		Value: v.arg("order"), Optional: true, Max: maxIDBytes,
	}
}

func printedCodeField() field {
	return field{Name: "code", Label: "Code", Hint: "Of a printed card. Empty: generate one", Optional: true, Max: maxIDBytes}
}

// lastDayArg returns the end of the day in lastDayField, or nil.
func (v *visit) lastDayArg() (*timestamppb.Timestamp, error) {
	if v.arg("until") == "" {
		return nil, nil
	}
	day, err := v.parseDay(v.arg("until"))
	end := day.AddDate(0, 0, 1).Add(-time.Millisecond)
	return timestamppb.New(end), err
}

// lastDayInput returns the value of lastDayField for an end, which may be nil.
func (v *visit) lastDayInput(end *timestamppb.Timestamp) string {
	if end == nil {
		return ""
	}
	return end.AsTime().Add(-time.Millisecond).In(v.zone).Format(time.DateOnly)
}

// creditFields returns the fields that newCredits reads, except the notice and the reason.
func creditFields(v *visit, unit field) []field {
	return []field{
		{Name: "amount", Label: "Amount", Hint: "Such as 25.00", Value: v.arg("amount")},
		unit,
		lastDayField(v),
	}
}

// newCredits reads a grant, without its wallet, from a form whose wallet may not exist yet.
func (v *visit) newCredits() (*cofferv1.GrantRequest, error) {
	currency := strings.ToUpper(v.arg("currency"))
	amount, badAmount := v.amountArg(currency)
	end, badEnd := v.lastDayArg()
	notice, badNotice := v.optionalDays("notice", "notice")
	key, badReason := v.attributedReason()
	g := &cofferv1.GrantRequest{AmountMinor: amount, Currency: currency, ExpireTime: end, Notice: notice, IdempotencyKey: key}
	return g, cmp.Or(badAmount, badEnd, badNotice, badReason, v.addPrice(g))
}

func (v *visit) confirmSellCard() (*confirmation, error) {
	form := &confirmation{
		Title: "Sell a gift card", Area: "Wallets", Button: "Create card", Back: v.To("wallets"),
		Text: "Anyone who knows the card's code can spend its balance.",
		Fields: append(creditFields(v, v.blankUnitField("Currency")),
			noticeField(v), originField(v), priceField(v), buyingOrderField(v), reasonField(v, "Recorded in the ledger")),
	}
	v.withTwoSteps(form, func() error {
		g, err := v.newCredits()
		if err != nil {
			return err
		}
		g.Free = v.arg("origin") == freeOrigin
		return v.previewFirstGrant(form, g)
	})
	if !form.NeedsPreview { // the first step would put the code into a URL
		form.Fields = append(form.Fields, printedCodeField())
	}
	return form, nil
}

func (v *visit) sellCard() (string, error) {
	g, err := v.newCredits()
	if err != nil {
		return "", err
	}
	res, err := v.credits.SellGiftCard(v.ctx, &cofferv1.SellGiftCardRequest{
		IdempotencyKey: g.GetIdempotencyKey(), AmountMinor: g.GetAmountMinor(), Currency: g.GetCurrency(),
		ExpireTime: g.GetExpireTime(), Notice: g.GetNotice(), Code: v.takeCode(), Free: v.arg("origin") == freeOrigin,
		PriceMinor: g.PriceMinor, PriceCurrency: g.GetPriceCurrency(), OrderId: v.arg("order"),
	})
	return v.successURL(err, "code", "id", res.GetCodeId())
}

// takeCode removes the value of printedCodeField from the request, so that no link repeats it.
func (v *visit) takeCode() string {
	defer v.r.Form.Del("code")
	return v.arg("code")
}

// codeToReplace returns the ID of the code that the user wants to replace. Links name it, because the browser's Back button
// loads the form anew, which would then be about the new code.
func (v *visit) codeToReplace() string { return v.argOr("replaces", v.subject.card.GetCodeId()) }

func (v *visit) confirmReplaceCard() (*confirmation, error) {
	w, form, err := v.walletForm("Replace "+v.NameOf(v.arg("id")), "Replace card")
	if err != nil {
		return nil, err
	}
	if v.codeToReplace() != v.subject.card.GetCodeId() {
		form.Text, form.Button = "This card is replaced already. To replace its new code too, start from the card's page.", ""
		return form, nil
	}

	form.Text = "The old code stops working at once. The new one has the same end, and the balance of " +
		money.Text(w.GetBalanceMinor(), w.GetCurrency()) + "."
	form.Danger, form.Fields = true, []field{printedCodeField(), reasonField(v, "Recorded with the old code")}
	return form, nil
}

func (v *visit) replaceCard() (string, error) {
	key, err := v.attributedReason()
	if err != nil {
		return "", err
	}
	res, err := v.credits.ReplaceGiftCard(v.ctx, &cofferv1.ReplaceGiftCardRequest{
		Wallet: v.arg("id"), IdempotencyKey: key, Code: v.takeCode(), Reason: displayReason(v.reason().String()),
		ExpectedCodeId: v.codeToReplace(),
	})
	return v.successURL(err, "code", "id", res.GetCodeId())
}

func (v *visit) confirmExtendCard() (*confirmation, error) {
	_, form, err := v.walletForm("Extend "+v.NameOf(v.arg("id")), "Extend")
	if err != nil {
		return nil, err
	}
	form.Text = "If the card has ended, its expired balance returns."
	until := lastDayField(v)
	until.Value = v.lastDayInput(v.Card(v.arg("id")).GetExpireTime())
	form.Fields = []field{until, reasonField(v, "Recorded in the ledger")}
	v.restoreValues(form.Fields)
	return v.withTwoSteps(form, func() error { return v.previewCardEnd(form) }), nil
}

func (v *visit) previewCardEnd(form *confirmation) error {
	m, err := v.extendCardRequest()
	if err != nil {
		return err
	}
	if err := v.preview(form, nil, &cofferv1.PreviewRequest{Of: &cofferv1.PreviewRequest_ExtendGiftCard{ExtendGiftCard: m}}); err != nil {
		return err
	}

	card := v.Card(m.GetWallet())
	if card == nil {
		return formError("The card's present end cannot be read. Open the card, and try again.")
	}

	before, after := card.GetExpireTime(), m.GetExpireTime()
	form.Changes = append(form.Changes, change{"Ends", v.End(before), v.End(after)})
	return nil
}

func (v *visit) extendCardRequest() (*cofferv1.ExtendGiftCardRequest, error) {
	end, badEnd := v.lastDayArg()
	key, badReason := v.attributedReason()
	m := &cofferv1.ExtendGiftCardRequest{Wallet: v.arg("id"), IdempotencyKey: key, ExpireTime: end, NeverExpires: end == nil}
	return m, cmp.Or(badEnd, badReason)
}

func (v *visit) extendCard() (string, error) {
	m, err := v.extendCardRequest()
	if err == nil {
		_, err = v.credits.ExtendGiftCard(v.ctx, m)
	}
	return v.successURL(err, "wallet", "id", v.arg("id"))
}
