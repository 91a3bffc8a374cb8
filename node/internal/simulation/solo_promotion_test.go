package simulation

import (
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// promotionSale is a sale whose campaigns have funds for only some of its shoppers.
type promotionSale struct {
	*solo
	// funds is by campaign, and campaigns by benefit key.
	funds     map[string]int64
	campaigns map[string]string
	// combines is set if all campaigns do. Otherwise a reload may swap a discount for a better one.
	combines bool
	// socks is the quantity of that line, and more has the lines that only this sale's carts have.
	socks int64
	more  []*cofferv1.CartLine

	// changes is odd while some node may have the old terms and another the new ones. final is set after the last change.
	changes int
	final   bool
}

func newPromotionSale(s *solo, combines bool) *promotionSale {
	sale := &promotionSale{solo: s, funds: map[string]int64{}, campaigns: map[string]string{}, combines: combines, socks: 1}

	ten := sale.launch("coupon", "ten", 300, &cofferv1.Discount{Percent: 10, Except: []string{"sale"}})
	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: ten, Code: "TEN-" + s.topic})
	return sale
}

// launch creates a campaign for the carts of this sale, which have its topic as a tag.
func (sale *promotionSale) launch(kind, suffix string, funds int64, d *cofferv1.Discount) string {
	d.Combines, d.Requires, d.Automatic = sale.combines, []string{sale.topic}, kind == "discount"
	name := sale.ownBudget(suffix, funds, &cofferv1.CreateBudgetRequest{Discount: d, Buckets: pick[uint32](sale.agent, 1, 3)})
	sale.funds[name], sale.campaigns[kind+":"+name] = funds, name
	return name
}

// discountChange gives an automatic campaign other terms.
type discountChange struct {
	campaign string
	to       *cofferv1.Discount
}

// sellOutPromotions lets two automatic campaigns and a code that all combine run out, while marketing lowers and raises a
// percentage.
func sellOutPromotions(s *solo) {
	sale := newPromotionSale(s, true)
	sitewide := sale.launch("discount", "sitewide", 700, &cofferv1.Discount{Percent: 20})
	sale.launch("discount", "shipping", 120, &cofferv1.Discount{FreeShipping: true})

	sale.run(discountChange{sitewide, &cofferv1.Discount{Percent: 10}}, discountChange{sitewide, &cofferv1.Discount{Percent: 25}})
}

// sellOutSeason lets a sale for shoes, tiers, an amount for each sock, a gift and free shipping compete and run out, while
// marketing changes the tiers and the gift.
func sellOutSeason(s *solo) {
	tiers := func(second int64) *cofferv1.Discount {
		return &cofferv1.Discount{AmountMinor: 90, MinimumMinor: 700, Tiers: []*cofferv1.DiscountTier{{MinimumMinor: 1000, AmountMinor: second}}}
	}
	gift := func(percent float64) *cofferv1.Discount {
		return &cofferv1.Discount{Get: 1, GiftTags: []string{"mug"}, MinimumMinor: 750, Percent: percent}
	}

	sale := newPromotionSale(s, false)
	sale.more = []*cofferv1.CartLine{{LineId: "mug", PriceMinor: new(int64(100)), Tags: []string{"mug"}}}

	sale.launch("discount", "shoes", 350, &cofferv1.Discount{Percent: 20, Only: []string{"shoes"}})
	sale.launch("discount", "socks", 100, &cofferv1.Discount{AmountMinor: 30, PerUnit: true, Only: []string{"sale"}})
	sale.launch("discount", "shipping", 120, &cofferv1.Discount{FreeShipping: true, MinimumMinor: 500})
	steps, mug := sale.launch("discount", "tiers", 300, tiers(150)), sale.launch("discount", "gift", 250, gift(0))

	sale.run(discountChange{steps, tiers(210)}, discountChange{mug, gift(50)})
}

// sellOutOffers lets an exclusive sale, a price for two socks, a percentage on one unit and free shipping after discounts
// compete and run out, while marketing changes their terms and their funders.
func sellOutOffers(s *solo) {
	funders := func(brand int64) []*cofferv1.QuoteFunder {
		return []*cofferv1.QuoteFunder{{FunderId: "brand", Weight: brand}, {FunderId: "shop", Weight: 100 - brand}}
	}
	pair := func(price, brand int64) *cofferv1.Discount {
		return &cofferv1.Discount{Buy: 2, PriceMinor: price, Only: []string{"sale"}, Funders: funders(brand)}
	}
	oneCap := func(units int64) *cofferv1.Discount {
		return &cofferv1.Discount{Percent: 40, MaxUnits: 1, MinimumUnits: units, Only: []string{"caps"}, Funders: funders(50)}
	}

	sale := newPromotionSale(s, false)
	sale.socks, sale.more = 2, []*cofferv1.CartLine{{LineId: "caps", Quantity: 3, PriceMinor: new(int64(301)), Tags: []string{"caps"}}}

	sale.launch("discount", "shoes", 350, &cofferv1.Discount{Percent: 20, Only: []string{"shoes"}, Exclusive: true})
	sale.launch("discount", "shipping", 120, &cofferv1.Discount{FreeShipping: true, MinimumMinor: 900, AfterDiscounts: true})
	socks, caps := sale.launch("discount", "socks", 250, pair(150, 70)), sale.launch("discount", "caps", 130, oneCap(2))

	sale.run(discountChange{socks, pair(140, 20)}, discountChange{caps, oneCap(3)})
}

// run lets shoppers reload their carts during the changes. They then pay, and some return their socks.
func (sale *promotionSale) run(changes ...discountChange) {
	const shoppers = 6

	done := 0
	for i := range shoppers {
		shopper := sale.another(fmt.Sprint("shopper", i))
		sale.spawn(shopper.id, sale.home, roleShop, func(a *agent) {
			shopper.agent = a
			sale.checkOut(shopper, sale.browse(shopper))
			done++
		})
	}

	for i, change := range changes {
		sale.pause(4*time.Second, 8*time.Second)
		change.to.Combines, change.to.Automatic, change.to.Requires = sale.combines, true, []string{sale.topic}

		sale.changes++
		approved(sale.operator, (*api).UpdateBudget, &cofferv1.UpdateBudgetRequest{
			Budget: change.campaign, IdempotencyKey: sale.key(fmt.Sprint("change", i)), Discount: change.to,
		})
		sale.sleep(2 * time.Second)
		sale.changes++
	}
	sale.final = true

	sale.until("all shoppers", func() bool { return done == shoppers })
	for name, funds := range sale.funds {
		if b := sale.balances(name); b.GetAvailableMinor() < 0 || b.GetCommittedMinor()-b.GetReversedMinor() > funds || b.GetCommittedMinor() == 0 {
			sale.abort("%s has %v, want that it has paid some of its %d", name, b, funds)
		}
	}
}

// browse reloads a cart until the terms are final, and returns its last page.
func (sale *promotionSale) browse(s *solo) (page *cofferv1.HoldCartResponse) {
	cart := &cofferv1.HoldCartRequest{
		OrderId: s.id, Customer: s.id, Currency: currency, Automatic: new(true), Tags: []string{sale.topic}, Ttl: durationpb.New(longHold),
		Codes: []string{"TEN-" + sale.topic},
		Lines: []*cofferv1.CartLine{
			{LineId: "shoes", PriceMinor: new(int64(800)), Tags: []string{"shoes"}},
			{LineId: "socks", Quantity: sale.socks, PriceMinor: new(int64(200)), Tags: []string{"sale"}},
			{LineId: "post", PriceMinor: new(int64(50)), Shipping: true},
		},
	}
	cart.Lines = append(cart.Lines, sale.more...)

	for last, pricedAt := false, 0; !last; s.pause(0, 3*time.Second) {
		last = sale.final
		earlier, began := page, sale.changes
		page, _ = sendOnce(s.agent, (*api).HoldCart, cart)

		sameTerms := pricedAt == sale.changes && pricedAt%2 == 0
		if lost := missingBenefit(earlier, page); sameTerms && sale.combines && lost != "" {
			s.abort("a reload has lost %s: %v became %v", lost, earlier.GetApplied(), page.GetApplied())
		}
		if costsMore := earlier != nil && page.GetDueMinor() > earlier.GetDueMinor(); sameTerms && !sale.combines && costsMore {
			s.abort("a reload has raised the price: %v became %v", earlier.GetApplied(), page.GetApplied())
		}
		pricedAt = began
	}
	return page
}

// missingBenefit returns the key of a benefit that a page has and the next one lacks, or "".
func missingBenefit(page, next *cofferv1.HoldCartResponse) string {
	kept := map[string]bool{}
	for _, b := range next.GetApplied() {
		kept[b.GetBenefitKey()] = true
	}

	for _, b := range page.GetApplied() {
		if !kept[b.GetBenefitKey()] {
			return b.GetBenefitKey()
		}
	}
	return ""
}

// checkFunders compares the funders of a paid benefit with those that its cart has held.
func (sale *promotionSale) checkFunders(s *solo, held *cofferv1.CartBenefit) {
	funders := held.GetQuote().GetFunders()
	if len(funders) == 0 {
		return
	}

	var lines []*cofferv1.AllocationLine
	for _, r := range read(s.agent, explainOrder, s.id).GetReservations() {
		if r.GetBenefitKey() == held.GetBenefitKey() && r.GetCommittedMinor() > 0 {
			lines = append(lines, r.GetAllocation().GetLines()...)
		}
	}

	var total int64
	for _, line := range lines {
		for i, share := range line.GetFunders() {
			if share.GetFunderId() != funders[i].GetFunderId() || share.GetWeight() != funders[i].GetWeight() {
				s.abort("%s is paid by %v, want %v", held.GetBenefitKey(), line.GetFunders(), funders)
			}
			total += share.GetPaidMinor()
		}
	}
	if total != held.GetAmountMinor() {
		s.abort("the funders of %s have paid %d, want %d", held.GetBenefitKey(), total, held.GetAmountMinor())
	}
}

// checkOut pays for a page, and sometimes returns the socks.
func (sale *promotionSale) checkOut(s *solo, page *cofferv1.HoldCartResponse) {
	if order := must(s.agent, (*api).CommitOrder, paymentOf(page)); order.GetVerdict() != cofferv1.OrderVerdict_ORDER_VERDICT_SHIP {
		s.abort("the order is %v, want that it ships", order)
	}

	for _, b := range page.GetHold().GetBenefits() {
		sale.checkFunders(s, b)
	}

	returnsSocks, owed := s.chance(50), int64(200)
	for _, b := range page.GetHold().GetBenefits() {
		for _, share := range b.GetQuote().GetLines() {
			if returnsSocks && share.GetLineId() == "socks" {
				owed -= share.GetAmountMinor()
			} else {
				s.received[sale.campaigns[b.GetBenefitKey()]] += share.GetAmountMinor()
			}
		}
	}
	if !returnsSocks {
		return
	}

	socks := []*cofferv1.RefundLine{{LineId: "socks", Quantity: sale.socks}}
	approved(s.agent, (*api).RefundOrder, &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "socks", Lines: socks})
	s.expectOwed(owed)

	payout := &cofferv1.RefundOrderRequest{OrderId: s.id, RefundId: "payout", PaymentId: s.id, PaymentAmountMinor: &owed}
	approved(s.agent, (*api).RefundOrder, payout)
	s.expectOwed(0)
}
