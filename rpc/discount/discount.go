// Package discount checks, stores and describes what a campaign or a code takes off a cart. It is pure, and package
// rpc/server/internal/pricing applies the result.
//
// A discount has three forms. The API has a message. A campaign stores the message as text. A code may have a payload,
// which amends the benefit, the minimum and the cap of its campaign's discount.
package discount

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// maxTagBytes bounds a tag. The schema bounds their number.
const maxTagBytes = 64

// stored is the text of a discount. Receipts keep it, so the names and their order must not change.
type stored struct {
	Percent      float64  `json:"percent,omitempty"`
	Amount       int64    `json:"amount_minor,omitempty"`
	FreeShipping bool     `json:"free_shipping,omitempty"`
	Minimum      int64    `json:"minimum_minor,omitempty"`
	Cap          int64    `json:"cap_minor,omitempty"`
	Buy          uint32   `json:"buy,omitempty"`
	Get          uint32   `json:"get,omitempty"`
	Only         []string `json:"only,omitempty"`
	Except       []string `json:"except,omitempty"`
	Requires     []string `json:"requires,omitempty"`
	Combines     bool     `json:"combines,omitempty"`

	Tiers    []storedTier `json:"tiers,omitempty"`
	GiftTags []string     `json:"gift_tags,omitempty"`
	PerUnit  bool         `json:"per_unit,omitempty"`

	// The store accepts these, and the units of a tier, only from format 11.
	MinimumUnits   int64          `json:"minimum_units,omitempty"`
	MaxUnits       int64          `json:"max_units,omitempty"`
	Price          int64          `json:"price_minor,omitempty"`
	AfterDiscounts bool           `json:"after_discounts,omitempty"`
	Exclusive      bool           `json:"exclusive,omitempty"`
	Funders        []storedFunder `json:"funders,omitempty"`
}

type storedTier struct {
	Minimum int64   `json:"minimum_minor"`
	Percent float64 `json:"percent,omitempty"`
	Amount  int64   `json:"amount_minor,omitempty"`
	Units   int64   `json:"minimum_units,omitempty"`
}

type storedFunder struct {
	ID     string `json:"funder_id"`
	Weight int64  `json:"weight"`
}

// IsEmpty reports whether d is nil, or sets no field.
func IsEmpty(d *cofferv1.Discount) bool { return proto.Size(d) == 0 }

// IsBundle reports whether d gives units away, or sells them for a fixed price.
func IsBundle(d *cofferv1.Discount) bool { return d.GetBuy() > 0 || d.GetGet() > 0 || HasPrice(d) }

// HasPrice reports whether d is a bundle with a fixed price.
func HasPrice(d *cofferv1.Discount) bool { return d.GetPriceMinor() != 0 }

// HasUnitPrice reports whether the fixed price of d is that of each unit, and not that of a group.
func HasUnitPrice(d *cofferv1.Discount) bool { return HasPrice(d) && d.GetBuy() <= 1 }

// IsFreeGift reports whether d is a gift without a percentage.
func IsFreeGift(d *cofferv1.Discount) bool { return IsGift(d) && d.GetPercent() == 0 }

// IsGift reports whether d is a bundle that lowers other goods than those which earn it.
func IsGift(d *cofferv1.Discount) bool { return len(d.GetGiftTags()) > 0 }

// Tiers returns the steps of a discount, of which its own terms are the first.
func Tiers(d *cofferv1.Discount) []*cofferv1.DiscountTier {
	first := &cofferv1.DiscountTier{
		MinimumMinor: d.GetMinimumMinor(), MinimumUnits: d.GetMinimumUnits(), Percent: d.GetPercent(), AmountMinor: d.GetAmountMinor(),
	}
	return append([]*cofferv1.DiscountTier{first}, d.GetTiers()...)
}

// LowersGoods reports whether d is more than free shipping.
func LowersGoods(d *cofferv1.Discount) bool { return hasPercentOrAmount(d) || IsBundle(d) }

func hasPercentOrAmount(d *cofferv1.Discount) bool {
	return d.GetPercent() != 0 || d.GetAmountMinor() != 0
}

// HasBenefit reports whether d takes anything off.
func HasBenefit(d *cofferv1.Discount) bool { return LowersGoods(d) || d.GetFreeShipping() }

// CountsAllGoods reports whether the minimums of d count all its selected goods, and not only those that it gets to lower.
// That is so if it picks some units, or lowers none.
func CountsAllGoods(d *cofferv1.Discount) bool {
	picks := IsGift(d) || d.GetMaxUnits() > 0 || HasUnitPrice(d)
	return picks || !LowersGoods(d)
}

// CleanTags returns tags as a person has typed them, without surrounding spaces and without the empty ones.
func CleanTags(typed []string) (tags []string) {
	for _, tag := range typed {
		if tag = strings.TrimSpace(tag); tag != "" {
			tags = append(tags, tag)
		}
	}
	return tags
}

// CheckTagSizes rejects a tag that is too long.
func CheckTagSizes(field string, tags []string) *ledger.Rejection {
	for _, tag := range tags {
		if len(tag) > maxTagBytes {
			return ledger.Invalid(field, ledger.Excerpt(tag), fmt.Sprint(maxTagBytes, " bytes"), "is too long")
		}
	}
	return nil
}

// FoldTag returns the form in which tags are compared, which ignores their case and Unicode form. A shop that splits
// "shoes, sale" at the comma still excludes its sale goods, so surrounding spaces are ignored too.
//
// Turkish pairs İ with i and I with ı, and other languages pair I with i. A tag has no language, so all four are one letter.
func FoldTag(tag string) string {
	if IsASCII(tag) { // a cart has up to 3,200 tags
		return strings.TrimSpace(strings.ToLower(tag))
	}

	folded := cases.Fold().String(norm.NFKD.String(tag))
	return strings.TrimSpace(norm.NFKC.String(turkishI.Replace(folded)))
}

// turkishI maps the folded İ, which is an i with a combining dot, and the dotless ı to a plain i.
var turkishI = strings.NewReplacer("i\u0307", "i", "ı", "i")

// IsASCII reports whether a tag is quick to fold.
func IsASCII(tag string) bool {
	for i := range len(tag) {
		if tag[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// Text returns a discount that has passed Check as the value of [ledger.Policy.Discount].
func Text(d *cofferv1.Discount) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)

	s := stored{
		Percent: d.GetPercent(), Amount: d.GetAmountMinor(), FreeShipping: d.GetFreeShipping(), Minimum: d.GetMinimumMinor(), Cap: d.GetCapMinor(),
		Buy: d.GetBuy(), Get: d.GetGet(), Only: d.GetOnly(), Except: d.GetExcept(), Requires: d.GetRequires(), Combines: d.GetCombines(),
		GiftTags: d.GetGiftTags(), PerUnit: d.GetPerUnit(),
		MinimumUnits: d.GetMinimumUnits(), MaxUnits: d.GetMaxUnits(), Price: d.GetPriceMinor(), AfterDiscounts: d.GetAfterDiscounts(), Exclusive: d.GetExclusive(),
	}
	for _, t := range d.GetTiers() {
		s.Tiers = append(s.Tiers, storedTier{t.GetMinimumMinor(), t.GetPercent(), t.GetAmountMinor(), t.GetMinimumUnits()})
	}
	for _, f := range d.GetFunders() {
		s.Funders = append(s.Funders, storedFunder{f.GetFunderId(), f.GetWeight()})
	}

	_ = encoder.Encode(s) // Check has rejected the numbers that JSON lacks
	return strings.TrimSuffix(text.String(), "\n")
}

// Parse is the inverse of Text. It returns nil for any other text, such as an empty one.
func Parse(text string) *cofferv1.Discount {
	if text == "" {
		return nil
	}

	var s stored
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.DisallowUnknownFields()
	if decoder.Decode(&s) != nil {
		return nil
	}

	d := &cofferv1.Discount{
		Percent: s.Percent, AmountMinor: s.Amount, FreeShipping: s.FreeShipping, MinimumMinor: s.Minimum, CapMinor: s.Cap,
		Buy: s.Buy, Get: s.Get, Only: s.Only, Except: s.Except, Requires: s.Requires, Combines: s.Combines,
		GiftTags: s.GiftTags, PerUnit: s.PerUnit,
		MinimumUnits: s.MinimumUnits, MaxUnits: s.MaxUnits, PriceMinor: s.Price, AfterDiscounts: s.AfterDiscounts, Exclusive: s.Exclusive,
	}
	for _, t := range s.Tiers {
		d.Tiers = append(d.Tiers, &cofferv1.DiscountTier{MinimumMinor: t.Minimum, Percent: t.Percent, AmountMinor: t.Amount, MinimumUnits: t.Units})
	}
	for _, f := range s.Funders {
		d.Funders = append(d.Funders, &cofferv1.QuoteFunder{FunderId: f.ID, Weight: f.Weight})
	}

	// A stored discount may have two spellings of one tag in only and except. It still applies to its other goods.
	if checkTerms(d) != nil {
		return nil
	}
	return d
}

// OfCampaign returns the discount of a campaign, or nil.
func OfCampaign(p *ledger.Policy) *cofferv1.Discount {
	d := Parse(p.Discount)
	if d != nil {
		d.Automatic = p.Automatic
	}
	return d
}
