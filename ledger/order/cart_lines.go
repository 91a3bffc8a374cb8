package order

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/basket"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
)

// wholeOrderLine is the only line of an order that states a total alone, and of the quote that a benefit of an order keeps.
const wholeOrderLine = "order"

// checkQuotes rejects a quote that divides a total alone. Validation has compared all others with the cart's lines.
func (c cart) checkQuotes() *ledger.Rejection {
	if !c.hasOnlyTotal() {
		return nil
	}

	divides := func(l ledger.QuoteLine) bool { return l.ID != wholeOrderLine || l.Quantity != 1 }
	for i, b := range c.benefits() {
		if b.Quote != nil && slices.ContainsFunc(b.Quote.Lines, divides) {
			r := ledger.Invalid(fmt.Sprintf("benefits[%d].quote.lines", i), "given", "none", "cannot divide a total that has no lines")
			r.Instead = "send the lines of the order with their prices (coffer order hold --item)"
			return r
		}
	}
	return nil
}

func (c cart) hasOnlyTotal() bool {
	lines := c.Command.Order.Lines
	return len(lines) == 1 && lines[0].ID == wholeOrderLine && lines[0].Quantity == 1
}

// takeQuotedLines moves the lines of the cart's quotes into the change. The order's table is the only record of lines, so a
// benefit keeps a quote only for its ID and its funders.
func (c cart) takeQuotedLines() {
	request := *c.Command.Order // the original belongs to the caller
	request.Benefits = slices.Clone(request.Benefits)
	c.Command.Order = &request
	c.Quoted = make([][]ledger.QuoteLine, len(request.Benefits))

	for i := range request.Benefits {
		b := &request.Benefits[i]
		if b.Quote == nil {
			continue
		}

		q := *b.Quote
		c.Quoted[i], b.Quote = q.Lines, nil
		if q.ID != "" || len(q.Funders) > 0 {
			q.Lines = []ledger.QuoteLine{{ID: wholeOrderLine, Quantity: 1, Amount: b.Amount}}
			b.Quote = &q
		}
	}
}

func (c cart) hasLines() bool { return len(c.Command.Order.Lines) > 0 }

// paidLines returns the priced lines that the order has paid for, or nil.
func (o *Order) paidLines() *revision.Lines {
	if !o.History.HasLines() {
		return nil
	}
	return o.standing().Lines()
}

// fees returns what earlier returns have kept. It stays in the total, although the cart has no line for it.
func (c cart) fees() int64 {
	if paid := c.order.paidLines(); paid != nil {
		return paid.Fees()
	}
	return 0
}

// checkLines rejects a cart whose priced lines do not fit the order, or its benefits.
func (c cart) checkLines() *ledger.Rejection {
	h := c.order.History
	paid := h.Funding().Paid
	_, isEdit := h.Payments.LastPurchase()

	switch {
	case h.IsOrder() && !c.hasLines() && !c.order.onTrial:
		return ledger.Invalid("lines", "unset", "the lines that the customer keeps or adds", "is required, because the ID belongs to an order")
	case !c.hasLines():
		return nil
	case isEdit && !h.HasLines():
		r := ledger.Invalid("lines", "given", "none", "cannot be added to an ID that was paid without priced lines")
		r.Instead = "hold the order under a new ID"
		return r

	// The total of 120 would exchange shoes and socks for one line, and their shares could not return any more.
	case isEdit && c.hasOnlyTotal() && paid.Basket.Line(wholeOrderLine) == nil:
		return ledger.Invalid("lines", "unset", "the lines that the customer keeps or adds", "is required, because the order was paid with priced lines")
	case isEdit && c.Command.Order.Currency != paid.Price.Currency:
		return revision.OtherCurrency(c.Command.Order.Currency, paid.Price)
	}
	return cmp.Or(c.checkCardsKept(), c.checkDivision())
}

// requestedPayers returns the benefits that pay for lines, before the cart is held. Unless added has its key, a benefit that
// its lines cap adds nothing, and any other takes its whole amount. Less only leaves more room.
func (c cart) requestedPayers(added additions) []basket.Benefit {
	return c.payers(func(res *ledger.Reservation) (int64, basket.Kind) {
		if b := c.requested(res.Key.Benefit); b != nil {
			amount := c.gross(b)
			if more, ok := added[b.Key]; ok || c.isCappedByLines(b) {
				amount = c.continued(b).Committed + more
			}
			return amount - c.continued(b).Reversed, c.kindOf(b.Currency, b.Wallet)
		}
		if a := revision.Active(res); a != nil {
			return revision.NetSpent(a), c.kindOf(a.Leg.Currency, a.Charge != nil)
		}
		return 0, 0
	})
}

// checkDivision rejects a cart that is too large, or whose lines lack the room for what its benefits take in any case.
func (c cart) checkDivision() *ledger.Rejection {
	most := additions{}
	for _, b := range c.benefits() {
		most[b.Key] = c.gross(&b) - c.continued(&b).Committed
	}
	if r := c.Command.Order.CheckSize(len(c.requestedPayers(most))); r != nil {
		return r
	}

	benefits := c.requestedPayers(nil)
	if !slices.ContainsFunc(benefits, func(b basket.Benefit) bool { return b.IsRestricted() }) {
		return nil
	}

	_, unfit := c.divide(benefits)
	if len(unfit) == 0 {
		return nil
	}

	r := ledger.Invalid("benefits", ledger.Excerpt(unfit[0]), "", "exceeds what the other benefits leave of the lines that it names")
	r.Instead = "lower its amount, name more lines, or state each line's amount in the quotes"
	return r
}

// basket returns the priced lines of the cart's revision r, or nil.
func (c cart) basket(r *revision.Revision) *revision.Basket {
	if !c.hasLines() {
		return nil
	}

	table, _ := c.divide(c.payers(func(res *ledger.Reservation) (int64, basket.Kind) {
		cost := r.Cost(res.Key.Benefit)
		if cost == nil {
			return 0, 0
		}

		a := revision.Active(res)
		return cost.Amount - cost.Refunded, c.kindOf(a.Leg.Currency, a.Charge != nil)
	}))
	return &revision.Basket{Table: *table, Taxes: c.taxes()}
}

// taxes returns the tax of each line, or nil if none has any. A line of an edit that states none may keep what was paid.
func (c cart) taxes() []int64 {
	request, paid := c.Command.Order, c.editedLines()
	if paid == nil && !request.StatesTax() {
		return nil
	}

	taxes := make([]int64, len(request.Lines))
	if paid != nil {
		taxes = paid.KeptTaxes(request.Lines)
	}
	for i, l := range request.Lines {
		taxes[i] = cmp.Or(l.Tax, taxes[i])
	}

	if slices.Max(taxes) == 0 {
		return nil
	}
	return taxes
}

func (c cart) kindOf(currency string, isWallet bool) basket.Kind {
	switch {
	case !c.paysTotal(currency):
		return basket.Points
	case isWallet:
		return basket.Wallet
	default:
		return basket.Discount
	}
}

// payers returns the benefits that pay for lines, given what each costs. Those that the cart omits come first, and then
// the others in its order.
func (c cart) payers(cost func(*ledger.Reservation) (int64, basket.Kind)) (benefits []basket.Benefit) {
	paid := c.order.paidLines()

	add := func(b basket.Benefit, res *ledger.Reservation) {
		b.Benefit = res.Key.Benefit
		b.Amount, b.Kind = cost(res)
		if paid != nil {
			b.Amount -= paid.FeesOf(b.Benefit)
		}
		if b.Amount > 0 {
			benefits = append(benefits, b)
		}
	}

	for _, res := range c.order.benefits() {
		if c.requested(res.Key.Benefit) == nil {
			add(basket.Benefit{}, res)
		}
	}
	for i, b := range c.benefits() {
		add(basket.Benefit{Stated: c.Quoted[i], Named: b.Scope.IDs()}, c.order.benefit(b.Key))
	}
	return benefits
}

func (c cart) divide(benefits []basket.Benefit) (_ *basket.Table, unfit []string) {
	return basket.Divide(c.Command.Order.Lines, benefits, c.paidTable())
}

// editedLines returns the paid lines that the cart edits, or nil. HoldCart makes no edit: once the 60 for a have gone back,
// a gift card of 50 pays 30 of a and 20 of b.
func (c cart) editedLines() *revision.Lines {
	if c.Command.Order.FromCart {
		return nil
	}
	return c.order.paidLines()
}

// paidTable returns the division that an edit keeps.
func (c cart) paidTable() *basket.Table {
	if paid := c.editedLines(); paid != nil {
		return paid.Table()
	}
	return &basket.Table{}
}
