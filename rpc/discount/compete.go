package discount

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// CompeteForGoods reports whether two discounts are for some of the same goods, and a line can get only one of them. Goods
// of different tags count as different, although a shop may give a line both tags.
func CompeteForGoods(a, b *cofferv1.Discount) bool {
	neitherCombines := !a.GetCombines() && !b.GetCombines()
	bothAreBundles := IsBundle(a) && IsBundle(b)
	oneIsExclusive := a.GetExclusive() || b.GetExclusive()
	exclude := neitherCombines || bothAreBundles || oneIsExclusive

	return exclude && LowersGoods(a) && LowersGoods(b) && shareGoods(a, b)
}

func shareGoods(a, b *cofferv1.Discount) bool {
	tags := slices.Concat(loweredTags(a), loweredTags(b))
	return len(tags) == 0 || slices.ContainsFunc(tags, func(tag string) bool { return lowers(a, tag) && lowers(b, tag) })
}

// loweredTags returns the tags of the goods that a discount lowers, or none if it lowers all.
func loweredTags(d *cofferv1.Discount) []string {
	if IsGift(d) {
		return d.GetGiftTags()
	}
	return d.GetOnly()
}

// lowers reports whether a discount is for goods that have only that tag.
func lowers(d *cofferv1.Discount, tag string) bool {
	isSelected := len(loweredTags(d)) == 0 || hasTag(loweredTags(d), tag)
	return isSelected && !hasTag(d.GetExcept(), tag)
}

func hasTag(tags []string, tag string) bool {
	return slices.ContainsFunc(tags, func(other string) bool { return FoldTag(other) == FoldTag(tag) })
}
