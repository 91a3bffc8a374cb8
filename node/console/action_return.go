package console

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/money"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	returnPath = "return"

	returnPart       = "Part of the order"
	returnEverything = "Everything, with shipping"

	wholeOrder = "The whole order"

	unitsField = "units"

	cardsTakenBack = "Take their value back"
	cardsNotIssued = "No other card was issued"
	cardsOverride  = "Accept the return even if they are spent"
)

// keyedField names a field after an ID rather than a position, so that a form keeps its meaning if the order is edited.
func keyedField(prefix, id string) string { return prefix + "_" + hex.EncodeToString([]byte(id)) }

// Returnable reports whether the order has paid lines that can come back.
func (s orderSummary) Returnable() bool {
	return len(s.GetLines()) > 0 && s.GetPaidRevision() > 0 && !s.GetArchived()
}

// Shares describes what the benefits have paid for a line.
func (s orderSummary) Shares(l *cofferv1.PricedLineShares) string {
	var parts []string
	for _, b := range s.GetOrder().GetBenefits() {
		if share := l.GetSharesMinor()[b.GetBenefitKey()]; share > 0 {
			parts = append(parts, money.Text(share, b.GetCurrency())+" of "+benefitName(s.BenefitRows, b.GetBenefitKey()))
		}
	}
	return strings.Join(parts, ", ")
}

// orderWithLines returns the summary of an ID that must be an order.
func (v *visit) orderWithLines(id string) (orderSummary, error) {
	s, err := v.orderSummary(id)
	if err == nil && !s.IsOrder() {
		return s, notFoundError("This ID has no order with priced lines.")
	}
	return s, err
}

func (v *visit) confirmReturn() (*confirmation, error) {
	id := v.arg("id")
	s, err := v.orderWithLines(id)
	if err != nil {
		return nil, err
	}

	v.clearWholeOrder()
	form := &confirmation{
		Title: "Return for order " + id, Area: "Orders", Button: "Confirm return", Back: v.To("order", "id", id),
		Text: "Each discount, gift card and wallet gets its share back at once. The order then owes the rest, " +
			"until you refund that at the payment provider or give store credit.",
		Fields: append(returnFields(s), reasonField(v, "Recorded with the return")),
	}
	if s.AwaitsMoney() {
		form.Text = "Each discount, gift card and wallet gets its share back at once. The rest lowers what is to collect, " +
			"so the order never owes money that you have not collected. For a refused parcel, return everything."
	}

	v.restoreValues(form.Fields)
	return v.withRefundPreview(form, s, v.returnRequest), nil
}

// withRefundPreview is like withPreview for a return or a payout, and also shows what it changes of the order s.
func (v *visit) withRefundPreview(form *confirmation, s orderSummary, build func(orderSummary) (*cofferv1.RefundOrderRequest, error)) *confirmation {
	form.order = s.GetOrder()

	return v.withPreview(form, nil, func() (*cofferv1.PreviewRequest, error) {
		m, err := build(s)
		return orderPreview(&cofferv1.Command{Command: &cofferv1.Command_RefundOrder{RefundOrder: m}}), err
	})
}

// orderChanges returns the preview rows of an order's own figures. before may be nil.
func orderChanges(before, after *cofferv1.Order) (changes []change) {
	if before == nil {
		return nil
	}

	text := func(amount int64) string { return money.Text(amount, after.GetCurrency()) }
	changes = []change{
		{"Owed to the customer", text(before.GetOwedMinor()), text(after.GetOwedMinor())},
		{"The order's total", text(before.GetTotalMinor()), text(after.GetTotalMinor())},
	}

	if before.GetToCollectMinor() != after.GetToCollectMinor() {
		changes = append(changes, toCollectChange(before, after))
	}

	onlyToCollect := before.GetDueMinor() == before.GetToCollectMinor() && after.GetDueMinor() == after.GetToCollectMinor()
	if before.GetDueMinor() != after.GetDueMinor() && !onlyToCollect {
		changes = append(changes, change{"Due from the customer", text(before.GetDueMinor()), text(after.GetDueMinor())})
	}
	return changes
}

func returnFields(s orderSummary) []field {
	currency := s.GetOrder().GetCurrency()
	fields := []field{{Name: "extent", Label: "Return", Options: []string{returnPart, returnEverything}}}

	ids := []string{wholeOrder}
	for _, shares := range s.GetLines() {
		l := shares.GetLine()
		ids = append(ids, l.GetLineId())
		fields = append(fields, field{
			Name: keyedField(unitsField, l.GetLineId()), Label: "Units of " + l.GetLineId(), Kind: "number", Optional: true,
			Hint: fmt.Sprintf("Up to %d, for %s", l.GetQuantity(), money.Text(l.GetPriceMinor(), currency)),
		})
	}

	fee := field{Name: "fee", Label: "Fee in " + currency, Optional: true, Max: 30, Hint: "What the shop keeps of the price"}
	goodwill := folded("Goodwill instead, if the customer keeps the goods",
		field{Name: "goodwill", Label: "Goodwill in " + currency, Optional: true, Max: 30},
		field{Name: "line", Label: "Goodwill for", Options: ids},
	)
	return slices.Concat(fields, giftCardFields(s), []field{fee}, goodwill)
}

// giftCardFields asks for the gift cards that an order has sold, if any.
func giftCardFields(s orderSummary) []field {
	isCard := func(l *cofferv1.PricedLineShares) bool { return l.GetLine().GetGiftCard() }
	if !slices.ContainsFunc(s.GetLines(), isCard) {
		return nil
	}

	return []field{
		{Name: "cards", Label: "Wallets of the gift cards that come back", Optional: true, Max: 2000, Hint: "As on each card's page, separated by commas"},
		{Name: "card_rule", Label: "Gift cards", Options: []string{cardsTakenBack, cardsNotIssued, cardsOverride}},
	}
}

// returnedCards returns the wallets that the form names.
func (v *visit) returnedCards() (wallets []string) {
	for name := range strings.SplitSeq(v.arg("cards"), ",") {
		if name = strings.TrimSpace(name); name != "" {
			wallets = append(wallets, name)
		}
	}
	return wallets
}

func (v *visit) returnRequest(s orderSummary) (*cofferv1.RefundOrderRequest, error) {
	currency := s.GetOrder().GetCurrency()

	lines, badUnits := v.returnedUnits()
	fee, badFee := parseAmount("The fee", v.argOr("fee", "0"), currency)
	goodwill, badGoodwill := parseAmount("The goodwill", v.argOr("goodwill", "0"), currency)
	if err := cmp.Or(badUnits, badFee, badGoodwill); err != nil {
		return nil, err
	}

	everything := v.arg("extent") == returnEverything
	hasGoods := everything || len(lines) > 0
	switch {
	case goodwill != 0 && (hasGoods || fee != 0):
		return nil, formError("Enter goodwill by itself, without units or a fee.")
	case goodwill == 0 && v.arg("line") != "":
		return nil, formError("Enter the goodwill for that line, or choose the whole order.")
	case goodwill == 0 && !hasGoods, everything && len(lines) > 0:
		return nil, formError("Either enter units or goodwill, or choose Everything.")
	}

	reason, err := v.attributedReason()
	return &cofferv1.RefundOrderRequest{
		OrderId: v.arg("id"), RefundId: "console-" + v.key, CorrelationId: reason, Provisional: true,
		Lines: lines, Everything: everything, FeeMinor: fee, GoodwillMinor: goodwill, GoodwillLineId: v.arg("line"),
		GiftCardWallets: v.returnedCards(), GiftCardNotIssued: v.arg("card_rule") == cardsNotIssued, GiftCardOverride: v.arg("card_rule") == cardsOverride,
	}, err
}

// returnedUnits reads the lines from the form alone. A form that is submitted again thus sends the same request, although
// the order no longer has those lines.
func (v *visit) returnedUnits() (lines []*cofferv1.RefundLine, _ error) {
	for _, name := range slices.Sorted(maps.Keys(v.r.Form)) {
		encoded, isUnits := strings.CutPrefix(name, keyedField(unitsField, ""))
		id, err := hex.DecodeString(encoded)
		if !isUnits || err != nil {
			continue
		}

		text := v.argOr(name, "0")
		units, err := strconv.ParseInt(text, 10, 64)
		if err != nil || units < 0 {
			return nil, formError(fmt.Sprintf("The units of %.40q are %.40q (allowed: a whole number from 0).", id, text))
		}
		if units > 0 {
			lines = append(lines, &cofferv1.RefundLine{LineId: string(id), Quantity: units})
		}
	}
	return lines, nil
}

// clearWholeOrder makes the first choice of the goodwill's line name no line.
func (v *visit) clearWholeOrder() {
	if v.arg("line") == wholeOrder {
		v.r.Form.Del("line")
	}
}

func (v *visit) enterReturn() (string, error) {
	v.clearWholeOrder()
	return v.sendRefund(v.returnRequest)
}

func (v *visit) sendRefund(build func(orderSummary) (*cofferv1.RefundOrderRequest, error)) (string, error) {
	s := v.subject.order
	m, err := build(s)
	if err != nil {
		return "", err
	}

	m.ExpectedOwedMinor = new(s.GetOrder().GetOwedMinor())
	_, err = v.reservations.RefundOrder(v.ctx, m)
	if err == nil && m.GetGoodwillMinor() > 0 {
		return v.To("order", "id", m.GetOrderId(), "done", gaveGoodwill), nil
	}
	return v.successURL(err, "order", "id", m.GetOrderId())
}
