package pricing

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file prices each line of a request as a cart of its own, for a list of products.

// checkListing rejects what belongs to a whole cart.
func checkListing(m *cofferv1.HoldCartRequest) *ledger.Rejection {
	switch {
	case !m.GetEachLine():
	case len(m.GetCodes()) > 0:
		return NotInListing("codes")
	case len(m.GetDiscounts()) > 0:
		return NotInListing("discounts")
	case m.GetUseWallet():
		return NotInListing("use_wallet")
	}
	return nil
}

// NotInListing rejects a field beside each_line.
func NotInListing(field string) *ledger.Rejection {
	return ledger.Invalid(field, "set", "none", "cannot be combined with each_line")
}

// Listing has the price of each line of a cart, if that line were alone. Only an order can tell whether the campaigns have
// the funds, so each needs a trial.
type Listing struct {
	cart *Cart
	// campaigns has those that can lower a product's price, and prices an outcome for each line. One without a campaign is zero.
	campaigns []listed
	prices    []outcome
}

// listed is a campaign of a listing.
type listed struct {
	*Benefit
	goods lineSet
	// accepted is the amount that has passed its trial.
	accepted int64
}

// Trial is the hold of the largest amount that a campaign gives on one line.
type Trial struct {
	Hold *cofferv1.HoldOrderRequest

	campaign *listed
	amount   int64
}

// List prices each line with the cart's automatic campaigns. [Cart.Payers] then returns those of the listing.
func (c *Cart) List() *Listing {
	l := &Listing{cart: c, prices: make([]outcome, len(c.lines))}
	c.listing = l

	var lines lineSet
	for _, b := range c.benefits {
		if s := c.selectionOf(b.terms); lowersProducts(b.terms) && c.matches(b.terms, s) {
			b.ceiling = 0 // its trial decides for all lines
			l.campaigns, lines = append(l.campaigns, listed{Benefit: b, goods: s.goods}), lines.union(s.goods)
		}
	}

	l.price(lines)
	return l
}

// lowersProducts reports whether a discount belongs into the price of a product. A cart gets 10.00 off the order only once,
// so a page must not show them on each of its products.
func lowersProducts(terms *cofferv1.Discount) bool {
	isOffOrder := terms.GetAmountMinor() > 0 && !terms.GetPerUnit()
	return discount.LowersGoods(terms) && !isOffOrder && !discount.IsGift(terms)
}

func (l *Listing) price(lines lineSet) {
	c := l.cart
	for i := range lines.all() {
		alone := &Cart{request: c.request, lines: c.lines[i : i+1], taxRates: c.taxRates[i : i+1], highestTax: c.taxRates[i], foldedTags: c.foldedTags}
		for _, campaign := range l.campaigns {
			if campaign.refusal == 0 && campaign.goods.has(i) {
				alone.benefits = append(alone.benefits, campaign.Benefit)
			}
		}
		l.prices[i], _ = alone.currentDraft().chooseWithinRoom()
	}
}

// largest returns the most that a campaign gives on one line, and that line.
func (l *Listing) largest(campaign *listed) (amount int64, line int) {
	for i := range campaign.goods.all() {
		if layer := l.prices[i].layerOf(campaign.Benefit); layer != nil && layer.amount() > amount {
			amount, line = layer.amount(), i
		}
	}
	return amount, line
}

// payers returns the campaigns that lower a line.
func (l *Listing) payers() (payers []Payer) {
	for i := range l.campaigns {
		if amount, _ := l.largest(&l.campaigns[i]); amount > 0 {
			payers = append(payers, Payer{Campaign: l.campaigns[i].budget})
		}
	}
	return payers
}

// NextTrial returns nil once every amount is accepted. A campaign is tried again only if it gives more in the place of a
// rejected one. Each trial needs [Listing.Accept] or [Listing.Reject].
func (l *Listing) NextTrial() *Trial {
	for i := range l.campaigns {
		campaign := &l.campaigns[i]
		amount, line := l.largest(campaign)
		if amount <= campaign.accepted {
			continue
		}

		// Two campaigns may share a limit of one use, and each can still lower its products. So a hold has only one.
		hold, product := l.cart.emptyHold(), l.cart.lines[line]
		hold.TotalMinor, hold.MinimumChargeMinor = product.PriceMinor, 0
		hold.Lines = []*cofferv1.PricedLine{{LineId: product.GetLineId(), Quantity: product.GetQuantity(), PriceMinor: product.PriceMinor}}
		hold.Benefits = []*cofferv1.CartBenefit{campaign.message(amount)}
		return &Trial{hold, campaign, amount}
	}
	return nil
}

// Accept records that a trial has passed.
func (l *Listing) Accept(t *Trial) { t.campaign.accepted = t.amount }

// Reject prices the lines without the campaign of a trial. It returns false if the whole call must fail instead.
func (l *Listing) Reject(t *Trial, r *ledger.Rejection) bool {
	if len(r.Refusals) == 0 || !t.campaign.Refuse(r.Refusals[0].Rejection) {
		return false
	}

	l.price(t.campaign.goods)
	return true
}

// Response has the price of each line, and their sums.
func (l *Listing) Response() *cofferv1.HoldCartResponse {
	c := l.cart
	res := &cofferv1.HoldCartResponse{Currency: c.request.GetCurrency(), Lines: newMessages[cofferv1.CartLinePrice](len(c.lines))}

	for i, line := range c.lines {
		price := res.Lines[i]
		for n := range l.prices[i].layers {
			layer := &l.prices[i].layers[n]
			price.DiscountMinor += layer.amount()
			price.Labels = append(price.Labels, layer.label)
		}
		price.LineId, price.TaxMinor = line.GetLineId(), c.taxOn(line.GetPriceMinor()-price.DiscountMinor, i)

		res.TotalMinor += line.GetPriceMinor() + price.TaxMinor
		res.DiscountMinor += price.DiscountMinor
		res.TaxMinor += price.TaxMinor
	}

	res.DueMinor = res.TotalMinor - res.DiscountMinor
	return res
}
