package pricing

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

const (
	defaultTTL = 15 * time.Minute
	// maxPrice bounds a line, so that a cart adds up with its tax.
	maxPrice = 1 << 53
	// maxKeyName is the length up to which a budget's name is part of a benefit key.
	maxKeyName = 100
	// usualBenefits is the room with which a cart begins.
	usualBenefits = 4
)

// Cart is the request of a PriceCart or a HoldCart, with what is known of its benefits.
type Cart struct {
	// Attributes includes the customer and the address.
	Attributes map[string]string
	// Codes lists the distinct codes that are well formed. Each needs [Benefit.Refuse] or [Cart.Identify].
	Codes []*Benefit

	request *cofferv1.HoldCartRequest
	// lines has those of the request, and those that a trial adds.
	lines []*cofferv1.CartLine
	// taxRates has the tax of each line in millionths, and highestTax the highest of them.
	taxRates   []int64
	highestTax int64
	// benefits has the shop's own discounts, the codes, and then the wallet and the automatic campaigns.
	benefits []*Benefit

	// undiscounted is empty, except in the trial of a near miss.
	undiscounted undiscounted

	// indexed and foldedTags are the caches of [Cart.index] and [Cart.fold].
	indexed    *lineIndex
	foldedTags map[string]string
	// drafted is the cache of [Cart.currentDraft].
	drafted *draft
	// listing is the result of [Cart.List], or nil.
	listing *Listing
}

// Benefit is a discount, a code or a wallet that a cart asks for, or an automatic campaign.
type Benefit struct {
	// Code is the text as it was typed, or empty.
	Code string

	kind      cofferv1.BenefitKind
	codeIndex *uint32
	label     string
	shared    bool
	automatic bool
	// personal is set if the code is known to be the customer's own.
	personal bool
	// refusal is set once the benefit is left out of every later price. cause is its last rejection, or nil.
	refusal cofferv1.RefusalReason
	cause   *ledger.Rejection
	// ceiling, if not 0, is the least amount of a promotion that its campaign has rejected.
	ceiling int64
	// key is the benefit's first key. usedKeys counts the keys that its order cannot hold again.
	key      string
	usedKeys int

	budget string
	// amount is that of the shop's own discount, or the most that a gift card or wallet can pay.
	amount  int64
	lineIDs []string
	// exclusive is set if the shop's own discount keeps campaigns off its lines.
	exclusive bool
	// heldElsewhere is what other orders hold of a gift card.
	heldElsewhere int64
	// terms is set for a promotion, which is a coupon or an automatic campaign.
	terms *cofferv1.Discount
	// knownTiers is the cache of [Benefit.tiersOfTerms].
	knownTiers lazy[[]*cofferv1.DiscountTier]
	// assumed has the [ledger.CodeTerms] that terms came from, if no check has confirmed them.
	assumed string
}

// New checks what the HoldOrder of a request would not.
func New(m *cofferv1.HoldCartRequest) (*Cart, *ledger.Rejection) {
	c := &Cart{request: m, lines: m.GetLines(), Attributes: map[string]string{}, foldedTags: map[string]string{}}
	c.benefits = make([]*Benefit, 0, usualBenefits)
	maps.Copy(c.Attributes, m.GetAttributes())

	r := cmp.Or(
		c.addAttribute(ledger.CustomerAttribute, m.GetCustomer()), c.addAttribute("address", m.GetAddress()),
		c.readLines(), checkListing(m), discount.CheckTagSizes("tags", m.GetTags()), c.addDiscounts(),
	)
	if r != nil {
		return nil, r
	}

	c.addCodes()
	return c, nil
}

func (c *Cart) addAttribute(name, value string) *ledger.Rejection {
	if value == "" {
		return nil
	}
	if other, stated := c.Attributes[name]; stated && other != value {
		return ledger.Invalid("attributes."+name, ledger.Excerpt(other), "none", "differs from the field "+name)
	}

	c.Attributes[name] = value
	return nil
}

func (c *Cart) readLines() *ledger.Rejection {
	if len(c.lines) > ledger.MaxQuoteLines {
		return ledger.Invalid("lines", fmt.Sprint(len(c.lines)), fmt.Sprint(ledger.MaxQuoteLines), "exceeds the maximum count")
	}

	c.taxRates = make([]int64, len(c.lines))
	for i, l := range c.lines {
		if price := l.GetPriceMinor(); price < 0 || price > maxPrice {
			return ledger.Invalid(fmt.Sprintf("lines[%d].price_minor", i), fmt.Sprint(price), fmt.Sprint("0 to ", int64(maxPrice)), "is out of range")
		}

		rate, valid := coupon.PartsPerMillion(l.GetTaxPercent())
		if !valid {
			return ledger.Invalid(fmt.Sprintf("lines[%d].tax_percent", i), fmt.Sprint(l.GetTaxPercent()), "0 to 100, with up to four decimals", "is out of range")
		}
		c.taxRates[i], c.highestTax = rate, max(c.highestTax, rate)

		if r := discount.CheckTagSizes("tags", l.GetTags()); r != nil {
			r.Field = fmt.Sprintf("lines[%d].tags", i)
			return r
		}
	}
	return nil
}

func (c *Cart) addDiscounts() *ledger.Rejection {
	for i, d := range c.request.GetDiscounts() {
		for _, id := range d.GetLineIds() {
			if !slices.ContainsFunc(c.lines, func(l *cofferv1.CartLine) bool { return l.GetLineId() == id }) {
				return ledger.Invalid(fmt.Sprintf("discounts[%d].line_ids", i), ledger.Excerpt(id), "the ID of one of the cart's lines", "is unknown")
			}
		}

		c.benefits = append(c.benefits, &Benefit{
			kind: cofferv1.BenefitKind_BENEFIT_KIND_DISCOUNT, key: c.unusedKey(keyOf("discount", d.GetCampaign())), label: d.GetCampaign(),
			budget: d.GetCampaign(), amount: d.GetAmountMinor(), lineIDs: d.GetLineIds(), exclusive: d.GetExclusive(),
		})
	}
	return nil
}

func (c *Cart) addCodes() {
	seen := map[string]bool{}
	for i, text := range c.request.GetCodes() {
		canonical, malformed := coupon.Canonical("codes", text)
		if seen[cmp.Or(canonical, text)] {
			continue
		}
		seen[cmp.Or(canonical, text)] = true

		b := &Benefit{Code: text, codeIndex: new(uint32(i)), label: coupon.Mask(canonical)}
		c.benefits = append(c.benefits, b)
		if malformed != nil {
			b.refusal = cofferv1.RefusalReason_REFUSAL_REASON_INVALID
		} else {
			c.Codes = append(c.Codes, b)
		}
	}
}

// Checked is what the check of a valid code has found.
type Checked struct {
	Code *coupon.Code
	// Currency and Discount are those of the code's budget. Available is what that budget has for this order.
	Currency, Discount string
	Available          int64
	// Held is what other orders hold of a gift card.
	Held int64

	// parsed is set by [Checked.Parsed].
	parsed *parsedTerms
}

// parsedTerms are the terms of a code as pricing needs them, and as a hold states them. They never change.
type parsedTerms struct {
	// terms is nil if the code cannot be priced.
	terms  *cofferv1.Discount
	stated string
}

// Parsed returns c with its terms parsed, once for all the carts that will assume them. Those carts may be concurrent. Code
// and Discount must not change afterwards.
func (c Checked) Parsed() Checked {
	if c.parsed == nil {
		c.parsed = &parsedTerms{discount.OfCode(c.Code.Payload, c.Discount), ledger.CodeTerms(c.Code.Payload, c.Discount)}
	}
	return c
}

// Identify records that b is a valid code.
func (c *Cart) Identify(b *Benefit, checked Checked) {
	code := checked.Code
	b.budget, b.shared = code.Budget.String(), code.Kind == coupon.Shared
	b.personal = code.Holder != "" // the check has refused everyone else

	// A shop may have named a wallet after its card, and a benefit key must not repeat that secret.
	name := b.budget
	if b.shared {
		b.label = b.Code
	} else if containsCode(name, b.Code) {
		name = code.ID
	}

	if checked.Currency != c.request.GetCurrency() {
		b.refusal = cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE
		return
	}

	if code.Kind == coupon.GiftCard {
		b.kind, b.key, b.amount = cofferv1.BenefitKind_BENEFIT_KIND_GIFT_CARD, c.unusedKey(keyOf("card", name)), checked.Available
		b.heldElsewhere = checked.Held
		if b.isAllHeldElsewhere() {
			b.Refuse(&ledger.Rejection{Code: ledger.InsufficientBudget, Field: "code", Message: "has no funds available, because other orders hold them"})
		}
		return
	}

	// A campaign applies once, so its coupons can share a key.
	b.kind, b.key = cofferv1.BenefitKind_BENEFIT_KIND_COUPON, keyOf("coupon", name)
	b.terms, b.knownTiers = checked.Parsed().parsed.terms, lazy[[]*cofferv1.DiscountTier]{}
	if b.terms == nil {
		b.refusal = cofferv1.RefusalReason_REFUSAL_REASON_UNKNOWN_TERMS
	}
}

// Assume is like Identify for the cart's only code, with the terms that it had in an earlier cart. It reports whether the
// code then lowers the price. If not, the hold would leave the code out, and so could not confirm the terms.
func (c *Cart) Assume(checked Checked) (applies bool) {
	b, checked := c.Codes[0], checked.Parsed()
	c.Identify(b, checked)
	b.assumed = checked.parsed.stated

	chosen, _ := c.currentDraft().chooseWithinRoom()
	return chosen.layerOf(b) != nil
}

// Admits reports whether the cart's tags let a discount apply, whatever the cart's prices are.
func (c *Cart) Admits(terms *cofferv1.Discount) bool {
	return c.matches(terms, c.selectionOf(terms))
}

// Offer is an automatic campaign.
type Offer struct {
	Campaign string
	// Name is the campaign's display name, or empty.
	Name  string
	Terms *cofferv1.Discount
	// Shortage is what the campaign has just rejected in another cart, or zero.
	Shortage Shortage
}

// Shortage says that a campaign rejects an amount, or more, in every cart.
type Shortage struct {
	Ceiling int64
	// Cause says nothing of the shopper who has met it.
	Cause *ledger.Rejection
}

// AddAutomatic adds a campaign of the cart's currency.
func (c *Cart) AddAutomatic(o Offer) {
	// The shop's own 12.50 from SALE replace the 20 % that SALE would give.
	pricedByShop := slices.ContainsFunc(c.request.GetDiscounts(), func(d *cofferv1.CartDiscount) bool { return d.GetCampaign() == o.Campaign })
	if pricedByShop {
		return
	}

	c.benefits = append(c.benefits, &Benefit{
		kind: cofferv1.BenefitKind_BENEFIT_KIND_DISCOUNT, key: c.unusedKey(keyOf("discount", o.Campaign)), label: cmp.Or(o.Name, o.Campaign),
		automatic: true, budget: o.Campaign, terms: o.Terms, ceiling: o.Shortage.Ceiling, cause: o.Shortage.Cause,
	})
}

// IsRefused reports whether the check or the hold of b has been rejected, or its code is of no use in any cart of the currency.
func (b *Benefit) IsRefused() bool { return b.refusal != 0 || b.cause != nil }

// tiersOfTerms returns the same tiers in each draft and trial.
func (b *Benefit) tiersOfTerms() []*cofferv1.DiscountTier {
	return b.knownTiers.get(func() []*cofferv1.DiscountTier { return discount.Tiers(b.terms) })
}

func (b *Benefit) isAllHeldElsewhere() bool { return b.amount == 0 && b.heldElsewhere > 0 }

func containsCode(name, code string) bool {
	canonicalName, tooLong := coupon.Canonical("", name)
	canonicalCode, _ := coupon.Canonical("", code)
	return tooLong != nil || strings.Contains(canonicalName, canonicalCode)
}

// AddWallet lets the customer's wallet pay up to an amount.
func (c *Cart) AddWallet(name, currency string, most int64) {
	b := &Benefit{kind: cofferv1.BenefitKind_BENEFIT_KIND_WALLET, key: "wallet", label: "store credit", budget: name, amount: most}
	if currency != c.request.GetCurrency() {
		b.refusal = cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE
	}
	c.benefits = append(c.benefits, b)
}

// keyOf returns a benefit key. It follows from the budget and not from a position, so a hold stays when another code goes.
func keyOf(kind, budget string) string {
	if len(budget) > maxKeyName {
		budget = fmt.Sprintf("%016x", ledger.Hash64(0, budget))
	}
	return kind + ":" + budget
}

// unusedKey tells apart two benefits of one budget.
func (c *Cart) unusedKey(first string) string {
	key := first
	for n := 2; slices.ContainsFunc(c.benefits, func(b *Benefit) bool { return b.key == key }); n++ {
		key = fmt.Sprint(first, ":", n)
	}
	return key
}

func (b *Benefit) currentKey() string {
	if b.usedKeys == 0 {
		return b.key
	}
	return fmt.Sprint(b.key, "#", b.usedKeys+1)
}

// message returns b as a benefit of a HoldOrder. A code names the budget that it was priced for, in case its text is reused.
func (b *Benefit) message(amount int64) *cofferv1.CartBenefit {
	m := &cofferv1.CartBenefit{BenefitKey: b.currentKey(), Code: b.Code, AmountMinor: amount}

	switch b.kind {
	case cofferv1.BenefitKind_BENEFIT_KIND_GIFT_CARD, cofferv1.BenefitKind_BENEFIT_KIND_WALLET:
		m.Wallet = b.budget
	default:
		m.Budget = b.budget
	}
	return m
}

func (c *Cart) emptyHold() *cofferv1.HoldOrderRequest {
	m := c.request
	return &cofferv1.HoldOrderRequest{
		OrderId: m.GetOrderId(), Currency: m.GetCurrency(), TotalMinor: new(int64), Attributes: c.Attributes, CorrelationId: m.GetCorrelationId(),
		Ttl: cmp.Or(m.GetTtl(), durationpb.New(defaultTTL)), MinimumChargeMinor: m.GetMinimumChargeMinor(), FromCart: true,
	}
}
