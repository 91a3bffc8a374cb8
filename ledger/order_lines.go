package ledger

import (
	"cmp"
	"fmt"
	"slices"
)

// PricedLine is a line of a cart.
type PricedLine struct {
	ID string
	// Price is that of all units together, before the cart's benefits.
	Quantity, Price int64
	Shipping        bool
	// GiftCard marks a gift card that is being bought.
	GiftCard bool
	// Tax is the part of Price that is tax, for receipts.
	Tax int64
	// Replaces names the paid lines whose units this line of an edit takes the place of. It is nil for none.
	Replaces *LineScope
}

// LineScope lists priced lines by ID. CartBenefit and PricedLine hold it by pointer, and so stay comparable.
type LineScope []string

// ScopeOf returns the scope with these lines, or nil if there are none.
func ScopeOf(ids []string) *LineScope {
	if len(ids) == 0 {
		return nil
	}
	return new(LineScope(ids))
}

// IDs returns the lines of a scope, which may be nil.
func (s *LineScope) IDs() []string {
	if s == nil {
		return nil
	}
	return *s
}

// OrderReturn is what a return or goodwill is worth on an order with priced lines.
type OrderReturn struct {
	Lines      []RefundLine
	Price, Fee int64
	// Owed is what it has added to the order's debt.
	Owed int64
	// GoodwillLine is that of the request.
	GoodwillLine string
	// CardsTaken is the part of Price for which gift cards were taken back.
	CardsTaken int64
	// Paid is what the customer had given for the lines, after discounts. Only an order's summary has it.
	Paid int64
}

// SellsGiftCard reports whether one of the cart's lines is a gift card. c may be nil.
func (c *OrderCommand) SellsGiftCard() bool {
	return c != nil && slices.ContainsFunc(c.Lines, func(l PricedLine) bool { return l.GiftCard })
}

// StatesTax reports whether one of the cart's lines states its tax. c may be nil.
func (c *OrderCommand) StatesTax() bool {
	return c != nil && slices.ContainsFunc(c.Lines, func(l PricedLine) bool { return l.Tax != 0 })
}

// checkLines checks the priced lines of a HoldOrder.
func (c *OrderCommand) checkLines() *Rejection {
	if len(c.Lines) == 0 {
		return nil
	}
	if len(c.Lines) > MaxQuoteLines {
		return Invalid("lines", fmt.Sprint(len(c.Lines)), fmt.Sprintf("up to %d lines", MaxQuoteLines), "exceeds the maximum count")
	}

	var sum int64
	ids := make(map[string]bool, len(c.Lines))
	for i, l := range c.Lines {
		if r := l.check(ids); r != nil {
			r.Field = fmt.Sprintf("lines[%d].%s", i, r.Field)
			return r
		}
		sum += l.Price
	}

	if c.Total == nil || *c.Total != sum {
		return Invalid("total_minor", optionalValue(c.Total), itoa(sum), "is not the sum of the lines' prices")
	}
	return cmp.Or(c.checkReplaces(), c.CheckSize(len(c.Benefits)))
}

func (l PricedLine) check(seen map[string]bool) *Rejection {
	if l.Quantity < 1 || l.Quantity > MaxQuantity {
		return Invalid("quantity", itoa(l.Quantity), fmt.Sprintf("1 to %d", MaxQuantity), "is out of range")
	}
	if l.Tax < 0 || l.Tax > max(0, l.Price) {
		return Invalid("tax_minor", itoa(l.Tax), "0 to "+itoa(l.Price), "is no part of the line's price")
	}
	return cmp.Or(checkUniqueID("line_id", l.ID, seen), checkPrice("price_minor", &l.Price))
}

// CheckSize rejects a cart whose priced lines are too large to be stored with the shares of so many benefits.
func (c *OrderCommand) CheckSize(benefits int) *Rejection {
	size := 0
	for _, l := range c.Lines {
		size += PricedLineBytes(l.ID, benefits)
		for _, id := range l.Replaces.IDs() {
			size += len(id)
		}
	}
	for _, b := range c.Benefits {
		size += b.Quote.size()
		for _, id := range b.Scope.IDs() {
			size += len(id)
		}
	}
	if size <= MaxCartQuoteBytes {
		return nil
	}

	r := Invalid("lines", fmt.Sprintf("%d bytes", size), fmt.Sprintf("%d bytes", MaxCartQuoteBytes), "exceeds the maximum size")
	r.Instead = "use shorter line IDs, or fewer lines, benefits or quotes"
	return r
}

// PricedLineBytes returns what a priced line counts towards MaxCartQuoteBytes, in a cart with that many benefits.
func PricedLineBytes(id string, benefits int) int {
	const shareBytes = 8
	return QuoteLineBytes(id) + benefits*shareBytes
}

// QuoteLineBytes returns what a line of a quote counts towards MaxCartQuoteBytes.
func QuoteLineBytes(id string) int { return len(id) + 16 }

// checkNamedLines checks the priced lines that a benefit refers to.
func (c *OrderCommand) checkNamedLines(b *CartBenefit, units map[string]int64) *Rejection {
	var quoted []QuoteLine
	if b.Quote != nil && len(c.Lines) > 0 {
		quoted = b.Quote.Lines
	}
	if len(quoted) > 0 && len(b.Scope.IDs()) > 0 {
		return Invalid("line_ids", "given", "none", "cannot be combined with quote.lines")
	}

	seen := map[string]bool{}
	for _, id := range b.Scope.IDs() {
		if units[id] == 0 {
			return Invalid("line_ids", Excerpt(id), "the ID of one of the cart's lines", "is not a priced line")
		}
		if r := checkUniqueID("line_ids", id, seen); r != nil {
			return r
		}
	}

	for _, l := range quoted {
		if units[l.ID] != l.Quantity {
			return Invalid("quote.lines", Excerpt(l.ID), "the ID and the quantity of one of the cart's lines", "is not a priced line")
		}
	}
	return nil
}

// unitsByLine returns the quantity of each priced line, or nil if no benefit could name one.
func (c *OrderCommand) unitsByLine() map[string]int64 {
	if len(c.Benefits) == 0 || len(c.Lines) == 0 {
		return nil
	}

	units := make(map[string]int64, len(c.Lines))
	for _, l := range c.Lines {
		units[l.ID] = l.Quantity
	}
	return units
}

// appendLines appends the priced lines to the input of a digest. It leaves out GiftCard and Tax, so that a hold from before
// store format 9 can be repeated with them.
func (c *OrderCommand) appendLines(b []byte) []byte {
	for _, l := range c.Lines {
		b = appendField(appendField(b, l.ID), flagValue(l.Shipping))
		b = appendInt(appendInt(b, l.Quantity), l.Price)
	}

	for _, benefit := range c.Benefits {
		for _, id := range benefit.Scope.IDs() {
			b = appendField(appendField(b, benefit.Key), id)
		}
	}
	return c.appendReplaces(b)
}

// checkReturn checks the fields of a refund that require priced lines.
func (r *RefundRequest) checkReturn() *Rejection {
	if rejection := cmp.Or(checkPrice("fee_minor", &r.Fee), checkPrice("goodwill_minor", &r.Goodwill)); rejection != nil {
		return rejection
	}

	namesMore := r.Everything || len(r.Lines)+len(r.Amounts) > 0
	switch {
	case r.Goodwill > 0 && namesMore:
		return Invalid("goodwill_minor", itoa(r.Goodwill), "0", "cannot be combined with lines, amounts_minor or everything")
	case r.Fee > 0 && !r.ReturnsLines():
		return Invalid("fee_minor", itoa(r.Fee), "0", "requires lines, or everything without payment_id and keep_wallets")
	case r.GoodwillLine != "" && r.Goodwill == 0:
		return Invalid("goodwill_line_id", Excerpt(r.GoodwillLine), "none", "requires goodwill_minor")
	}
	return checkOptionalID("goodwill_line_id", r.GoodwillLine)
}

// ReturnsLines reports whether the request is a return, if its order has priced lines. A refund of everything that names
// its payment says more: that the money is back too.
func (r *RefundRequest) ReturnsLines() bool {
	allLines := r.Everything && r.Payment == "" && !r.KeepWallets
	return len(r.Lines) > 0 || allLines
}
