package store

import (
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// termsOfFormat11 has the keys that the text of a discount has gained with format 11. No tag can look like one, because
// JSON escapes its quotes.
var termsOfFormat11 = []string{`"minimum_units":`, `"max_units":`, `"price_minor":`, `"after_discounts":`, `"exclusive":`, `"funders":`}

// checkDiscountFormat rejects a discount that a node of the last release cannot parse. The same cart would cost 90.00 on
// one node, and 100.00 on that one.
func (b *batch) checkDiscountFormat(c *ledger.Command) error {
	isUsed := func(key string) bool { return strings.Contains(c.Policy.Discount, key) }
	if !c.ChangesDiscount() || !slices.ContainsFunc(termsOfFormat11, isUsed) {
		return nil
	}

	const feature = "a discount with minimum_units, max_units, price_minor, after_discounts, exclusive or funders"
	return b.s.db.Require(b.tx, schema.Format11, feature)
}
