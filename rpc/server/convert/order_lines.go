package convert

import (
	"cmp"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/order"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// addLines gives a HoldOrder its priced lines, whose sum is the default of its total.
func addLines(c *ledger.OrderCommand, m *cofferv1.HoldOrderRequest) {
	c.Lines = slices.Grow(c.Lines, len(m.GetLines()))

	var sum int64
	for _, l := range m.GetLines() {
		c.Lines = append(c.Lines, ledger.PricedLine{
			ID: l.GetLineId(), Quantity: cmp.Or(l.GetQuantity(), 1), Price: l.GetPriceMinor(),
			Shipping: l.GetShipping(), GiftCard: l.GetGiftCard(), Tax: l.GetTaxMinor(), Replaces: ledger.ScopeOf(l.GetReplaces()),
		})
		sum += l.GetPriceMinor() // validation rejects prices that can overflow
	}

	if len(c.Lines) > 0 && c.Total == nil {
		c.Total, c.Currency = new(sum), m.GetCurrency()
	}
}

func pricedLineMessage(l ledger.PricedLine) *cofferv1.PricedLine {
	return &cofferv1.PricedLine{
		LineId: l.ID, Quantity: l.Quantity, PriceMinor: new(l.Price), Shipping: l.Shipping, GiftCard: l.GiftCard, TaxMinor: l.Tax,
		Replaces: l.Replaces.IDs(),
	}
}

// returnMessage converts a return, which may be nil.
func returnMessage(r *ledger.OrderReturn) *cofferv1.OrderReturn {
	if r == nil {
		return nil
	}
	return &cofferv1.OrderReturn{
		Lines: refundLineMessages(r.Lines), PriceMinor: r.Price, FeeMinor: r.Fee, OwedMinor: r.Owed, GoodwillLineId: r.GoodwillLine,
		GiftCardsTakenMinor: r.CardsTaken, PaidMinor: r.Paid,
	}
}

// readReturn is the inverse of returnMessage.
func readReturn(m *cofferv1.OrderReturn) *ledger.OrderReturn {
	if m == nil {
		return nil
	}
	return &ledger.OrderReturn{
		Lines: refundLinesOf(m.GetLines()), Price: m.GetPriceMinor(), Fee: m.GetFeeMinor(), Owed: m.GetOwedMinor(),
		GoodwillLine: m.GetGoodwillLineId(), CardsTaken: m.GetGiftCardsTakenMinor(), Paid: m.GetPaidMinor(),
	}
}

// summarizeLines adds an order's priced lines, fees and store credit to its summary.
func summarizeLines(m *cofferv1.GetOrderResponse, s *order.Summary) {
	m.FeesMinor, m.WaivedMinor = s.Fees, s.Waived

	for _, l := range s.Lines {
		m.Lines = append(m.Lines, &cofferv1.PricedLineShares{
			Line: pricedLineMessage(l.PricedLine), SharesMinor: l.Shares, MoneyMinor: l.Money,
			ListedPriceMinor: l.ListedPrice, ListedTaxMinor: l.ListedTax,
		})
	}
	for _, c := range s.Credits {
		m.StoreCredits = append(m.StoreCredits, &cofferv1.StoreCredit{Wallet: c.Wallet, Grant: c.Grant, AmountMinor: c.Amount})
	}
}
