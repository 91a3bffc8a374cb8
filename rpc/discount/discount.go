// Package discount checks, stores and describes what a campaign or a code takes off a cart. It is pure, and package
// rpc/server/internal/pricing applies the result.
//
// A discount has three forms. The API has a message. A campaign stores the message as text. A code may have a payload
// instead, which is older, and can express only a percentage, an amount or free shipping, with a minimum and a cap.
package discount

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
	"google.golang.org/protobuf/proto"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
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
}

// IsEmpty reports whether d is nil, or sets no field.
func IsEmpty(d *cofferv1.Discount) bool { return proto.Size(d) == 0 }

// IsBundle reports whether d gives units away.
func IsBundle(d *cofferv1.Discount) bool { return d.GetBuy() > 0 || d.GetGet() > 0 }

// LowersGoods reports whether d is more than free shipping.
func LowersGoods(d *cofferv1.Discount) bool {
	return d.GetPercent() != 0 || d.GetAmountMinor() != 0 || IsBundle(d)
}

// Check rejects terms that a campaign cannot have.
func Check(d *cofferv1.Discount) *ledger.Rejection {
	return cmp.Or(checkTerms(d), checkSelection(d))
}

// checkSelection rejects a tag that both selects and excludes goods.
func checkSelection(d *cofferv1.Discount) *ledger.Rejection {
	for _, tag := range d.GetOnly() {
		isSame := func(excluded string) bool { return FoldTag(excluded) == FoldTag(tag) }
		if slices.ContainsFunc(d.GetExcept(), isSame) {
			return ledger.Invalid("discount.only", ledger.Excerpt(tag), "a tag that is not in except", "would select nothing")
		}
	}
	return nil
}

// checkTerms rejects terms that cannot be priced.
func checkTerms(d *cofferv1.Discount) *ledger.Rejection {
	rate, inRange := coupon.PartsPerMillion(d.GetPercent())
	validPercent := inRange && (rate > 0 || d.GetPercent() == 0)
	hasAmount := d.GetAmountMinor() != 0

	switch {
	case !LowersGoods(d) && !d.GetFreeShipping():
		return ledger.Invalid("discount", "without a benefit", "a percentage, an amount, a bundle or free shipping", "takes nothing off")
	case !validPercent:
		return ledger.Invalid("discount.percent", fmt.Sprint(d.GetPercent()), "0 to 100, with up to four decimals", "is out of range")
	case min(d.GetAmountMinor(), d.GetMinimumMinor(), d.GetCapMinor()) < 0:
		return ledger.Invalid("discount", "negative", "amounts of 0 or more", "has a negative amount")
	case hasAmount && (d.GetPercent() != 0 || IsBundle(d)):
		return ledger.Invalid("discount.amount_minor", fmt.Sprint(d.GetAmountMinor()), "0", "cannot be combined with a percentage or a bundle")
	case hasAmount && d.GetCapMinor() != 0:
		return ledger.Invalid("discount.cap_minor", fmt.Sprint(d.GetCapMinor()), "0", "cannot be combined with a fixed amount")
	case IsBundle(d) && min(d.GetBuy(), d.GetGet()) == 0:
		return ledger.Invalid("discount", fmt.Sprintf("buy %d, get %d", d.GetBuy(), d.GetGet()), "1 or more of each", "is not a bundle")
	}

	return cmp.Or(checkTags("discount.only", d.GetOnly()), checkTags("discount.except", d.GetExcept()), checkTags("discount.requires", d.GetRequires()))
}

// checkTags rejects the tags of a campaign that would look like others, or like none.
func checkTags(field string, tags []string) *ledger.Rejection {
	for _, tag := range tags {
		if tag == "" || tag != strings.TrimSpace(tag) || strings.ContainsFunc(tag, unicode.IsControl) {
			return ledger.Invalid(field, fmt.Sprintf("%.70q", tag), "a word such as sale", "is empty, or has surrounding spaces or control characters")
		}
	}
	return CheckTagSizes(field, tags)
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
func FoldTag(tag string) string {
	folded := cases.Fold().String(norm.NFKD.String(tag))
	return strings.TrimSpace(norm.NFKC.String(folded))
}

// Text returns a discount that has passed Check as the value of [ledger.Policy.Discount].
func Text(d *cofferv1.Discount) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)

	_ = encoder.Encode(stored{ // Check has rejected the numbers that JSON lacks
		Percent: d.GetPercent(), Amount: d.GetAmountMinor(), FreeShipping: d.GetFreeShipping(), Minimum: d.GetMinimumMinor(), Cap: d.GetCapMinor(),
		Buy: d.GetBuy(), Get: d.GetGet(), Only: d.GetOnly(), Except: d.GetExcept(), Requires: d.GetRequires(), Combines: d.GetCombines(),
	})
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

// OfCode returns the discount of a code, given its payload and the text of its campaign's discount. It returns nil if
// HoldCart cannot price the code.
func OfCode(payload, campaign string) *cofferv1.Discount {
	// A payload that is not understood never falls back. {"percent":5,"category":"socks"} must not give the campaign's 20 %.
	if payload == "" {
		return Parse(campaign)
	}

	d, err := coupon.ParseDiscount(payload)
	if err != nil {
		return nil
	}

	// A payload says how much, and the campaign's tags say for what and whom. In a campaign for books, {"percent":40} takes
	// 24.00 off a novel of 60.00, and nothing off a TV of 1,000.00.
	tagged := Parse(campaign)
	return &cofferv1.Discount{
		Percent: d.Percent, AmountMinor: d.Amount, FreeShipping: d.FreeShipping, MinimumMinor: d.Minimum, CapMinor: d.Cap,
		Only: tagged.GetOnly(), Except: tagged.GetExcept(), Requires: tagged.GetRequires(),
	}
}

// Payload returns the payload that gives a code the same discount, or "" if there is none. d may be nil.
func Payload(d *cofferv1.Discount) string {
	payload := Text(d)
	if _, err := coupon.ParseDiscount(payload); err != nil {
		return ""
	}
	return payload
}

// ShownPayload returns what checks, reads and exports show as the payload of a code, and whether that is its campaign's
// discount. The arguments are those of OfCode.
func ShownPayload(payload, campaign string) (shown string, inherited bool) {
	if payload != "" || campaign == "" {
		return payload, false
	}

	shown = Payload(Parse(campaign))
	return shown, shown != ""
}
