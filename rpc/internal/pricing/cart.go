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
)

const (
	defaultTTL = 15 * time.Minute
	// maxPrice bounds a line, so that a cart adds up with its tax.
	maxPrice = 1 << 53
	// maxKeyName is the length up to which a budget's name is part of a benefit key.
	maxKeyName = 100
)

// Cart is the request of a HoldCart, with what is known of its benefits.
type Cart struct {
	// Attributes includes the customer and the address.
	Attributes map[string]string
	// Codes lists the distinct codes that are well formed. Each needs [Benefit.Refuse] or [Cart.Identify].
	Codes []*Benefit

	request *cofferv1.HoldCartRequest
	// benefits has the shop's own discounts, the codes and the wallet, in that order.
	benefits []*Benefit
}

// Benefit is a discount, a code or a wallet that a cart asks for.
type Benefit struct {
	// Code is the text as it was typed, or empty.
	Code string

	kind      cofferv1.BenefitKind
	codeIndex *uint32
	label     string
	refusal   cofferv1.RefusalReason
	// key is the benefit's first key. usedKeys counts the keys that its order cannot hold again.
	key      string
	usedKeys int

	budget string
	// amount is that of the shop's own discount, or the most that a gift card or wallet can pay.
	amount  int64
	lineIDs []string
	terms   coupon.Discount
	// assumed is the payload that terms came from, if no check has confirmed it.
	assumed string
}

// New checks what the HoldOrder of a request would not.
func New(m *cofferv1.HoldCartRequest) (*Cart, *ledger.Rejection) {
	c := &Cart{request: m, Attributes: map[string]string{}}
	maps.Copy(c.Attributes, m.GetAttributes())

	r := cmp.Or(c.addAttribute(ledger.CustomerAttribute, m.GetCustomer()), c.addAttribute("address", m.GetAddress()), c.checkLines(), c.addDiscounts())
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

func (c *Cart) checkLines() *ledger.Rejection {
	for i, l := range c.request.GetLines() {
		if price := l.GetPriceMinor(); price < 0 || price > maxPrice {
			return ledger.Invalid(fmt.Sprintf("lines[%d].price_minor", i), fmt.Sprint(price), fmt.Sprint("0 to ", int64(maxPrice)), "is out of range")
		}
		if _, valid := coupon.PartsPerMillion(l.GetTaxPercent()); !valid {
			return ledger.Invalid(fmt.Sprintf("lines[%d].tax_percent", i), fmt.Sprint(l.GetTaxPercent()), "0 to 100, with up to four decimals", "is out of range")
		}
	}
	return nil
}

func (c *Cart) addDiscounts() *ledger.Rejection {
	for i, d := range c.request.GetDiscounts() {
		for _, id := range d.GetLineIds() {
			if !slices.ContainsFunc(c.request.GetLines(), func(l *cofferv1.CartLine) bool { return l.GetLineId() == id }) {
				return ledger.Invalid(fmt.Sprintf("discounts[%d].line_ids", i), ledger.Excerpt(id), "the ID of one of the cart's lines", "is unknown")
			}
		}

		c.benefits = append(c.benefits, &Benefit{
			kind: cofferv1.BenefitKind_BENEFIT_KIND_DISCOUNT, key: c.unusedKey(keyOf("discount", d.GetCampaign())), label: d.GetCampaign(),
			budget: d.GetCampaign(), amount: d.GetAmountMinor(), lineIDs: d.GetLineIds(),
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

// Identify records that b is a valid code. available is what its budget has for this order.
func (c *Cart) Identify(b *Benefit, code *coupon.Code, currency string, available int64) {
	// A shop may have named a wallet after its card, and a benefit key must not repeat that secret.
	name := code.Budget.String()
	if code.Kind == coupon.Shared {
		b.label = b.Code
	} else if containsCode(name, b.Code) {
		name = code.ID
	}

	if currency != c.request.GetCurrency() {
		b.refusal = cofferv1.RefusalReason_REFUSAL_REASON_NOT_APPLICABLE
		return
	}

	b.budget = code.Budget.String()
	if code.Kind == coupon.GiftCard {
		b.kind, b.key, b.amount = cofferv1.BenefitKind_BENEFIT_KIND_GIFT_CARD, c.unusedKey(keyOf("card", name)), available
		return
	}

	// Only one coupon applies, so those of one campaign can share a key.
	terms, err := coupon.ParseDiscount(code.Payload)
	b.kind, b.key, b.terms = cofferv1.BenefitKind_BENEFIT_KIND_COUPON, keyOf("coupon", name), terms
	if err != nil {
		b.refusal = cofferv1.RefusalReason_REFUSAL_REASON_UNKNOWN_TERMS
	}
}

// Assume is like Identify for the cart's only code, with the terms that it had in an earlier cart. It reports whether the
// code then lowers the price. If not, the hold would leave the code out, and so could not confirm the terms.
func (c *Cart) Assume(code *coupon.Code, currency string) (applies bool) {
	b := c.Codes[0]
	c.Identify(b, code, currency, 0)
	b.assumed = code.Payload

	return slices.Contains(c.Price().applied, b)
}

// IsRefused reports whether the check or the hold of b has been rejected, or its code is of no use in any cart of the currency.
func (b *Benefit) IsRefused() bool { return b.refusal != 0 }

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
