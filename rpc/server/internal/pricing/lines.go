package pricing

import (
	"iter"
	"math/bits"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file has the sets of a cart's lines, and the amounts that belong to them.

const (
	// maxCodes is the bound that the schema sets.
	maxCodes = 5
	// maxLines is the size of the largest cart with the two lines that a trial adds, and one that each promotion cuts off.
	// The draft of a what_if is a promotion too.
	maxLines = ledger.MaxQuoteLines + 2 + ledger.MaxAutomatic + maxCodes + 1
)

// lineSet has positions of lines.
type lineSet [(maxLines + 63) / 64]uint64

func (s *lineSet) add(line int) { s[line/64] |= 1 << (line % 64) }

func (s *lineSet) remove(line int) { s[line/64] &^= 1 << (line % 64) }

func (s lineSet) has(line int) bool { return s[line/64]&(1<<(line%64)) != 0 }

func (s lineSet) isEmpty() bool { return s == lineSet{} }

func (s lineSet) size() (n int) {
	for _, word := range s {
		n += bits.OnesCount64(word)
	}
	return n
}

// rank returns the number of the set's lines that come before a line.
func (s lineSet) rank(line int) (n int) {
	for _, word := range s[:line/64] {
		n += bits.OnesCount64(word)
	}
	return n + bits.OnesCount64(s[line/64]&(1<<(line%64)-1))
}

func (s lineSet) union(other lineSet) lineSet {
	for i := range s {
		s[i] |= other[i]
	}
	return s
}

func (s lineSet) without(other lineSet) lineSet {
	for i := range s {
		s[i] &^= other[i]
	}
	return s
}

func (s lineSet) within(other lineSet) lineSet { return s.without(s.without(other)) }

func (s lineSet) overlaps(other lineSet) bool {
	for i := range s {
		if s[i]&other[i] != 0 {
			return true
		}
	}
	return false
}

// all yields the positions in ascending order.
func (s lineSet) all() iter.Seq[int] {
	return func(yield func(int) bool) {
		for i, word := range s {
			for ; word != 0; word &= word - 1 {
				if !yield(i*64 + bits.TrailingZeros64(word)) {
					return
				}
			}
		}
	}
}

// shares is an amount for each of some lines, in the order of the lines.
type shares struct {
	lines   lineSet
	amounts []int64
}

// sharesOf picks some lines from a list that has an amount for each line of the cart.
func sharesOf(lines lineSet, amounts []int64) shares {
	return shares{lines, appendPicked(make([]int64, 0, lines.size()), lines, amounts)}
}

func appendPicked(picked []int64, lines lineSet, amounts []int64) []int64 {
	for line := range lines.all() {
		picked = append(picked, amounts[line])
	}
	return picked
}

// divideOver divides an amount over some lines, in proportion to what is open of each line of the cart.
func divideOver(amount int64, lines lineSet, open []int64) shares {
	if lines.isEmpty() {
		return shares{}
	}

	var weights [maxLines]int64
	return shares{lines, ledger.Apportion(amount, appendPicked(weights[:0], lines, open))}
}

// sumOf is the total of sharesOf.
func sumOf(lines lineSet, amounts []int64) (total int64) {
	for line := range lines.all() {
		total += amounts[line]
	}
	return total
}

func (s shares) total() int64 { return sum(s.amounts) }

// all yields each line with its amount.
func (s shares) all() iter.Seq2[int, int64] {
	return func(yield func(int, int64) bool) {
		i := 0
		for line := range s.lines.all() {
			if !yield(line, s.amounts[i]) {
				return
			}
			i++
		}
	}
}

// lineIndex lists the lines of a cart that take discounts.
type lineIndex struct {
	goods, shipping lineSet
	// tagged has the lines of each folded tag, except for those that smaller has. places has the positions in that list.
	tagged []lineSet
	places map[string]int
	// smaller is the index to which a trial has added lines, or nil.
	smaller *lineIndex
}

// index reads the tags of the lines at its first call, so a cart without promotions never reads them.
func (c *Cart) index() *lineIndex {
	if c.indexed == nil {
		c.indexed = &lineIndex{}
		c.addToIndex(0)
	}
	return c.indexed
}

// addToIndex lists the lines from a position on.
func (c *Cart) addToIndex(first int) {
	x := c.indexed
	for i := first; i < len(c.lines); i++ {
		l := c.lines[i]

		switch {
		case !takesDiscounts(l):
		case isGoods(l):
			x.goods.add(i)
		default:
			x.shipping.add(i)
		}

		for _, tag := range l.GetTags() {
			x.linesOf(c.fold(tag), len(c.lines)-first).add(i)
		}
	}
}

// linesOf returns the lines of a folded tag, for the caller to add to. Each of the cart's lines may well have a tag of its own.
func (x *lineIndex) linesOf(folded string, lines int) *lineSet {
	if x.places == nil {
		room := lines + lines/2
		x.tagged, x.places = make([]lineSet, 0, room), make(map[string]int, room)
	}

	place, isKnown := x.places[folded]
	if !isKnown {
		place = len(x.tagged)
		x.tagged, x.places[folded] = append(x.tagged, lineSet{}), place
	}
	return &x.tagged[place]
}

// taggedAny returns the lines that have one of the tags.
func (c *Cart) taggedAny(tags []string) (lines lineSet) {
	for _, tag := range tags {
		folded := c.fold(tag)
		for x := c.index(); x != nil; x = x.smaller {
			if place, isKnown := x.places[folded]; isKnown {
				lines = lines.union(x.tagged[place])
			}
		}
	}
	return lines
}

// fold is [discount.FoldTag] with a cache for the tags that are slow to fold, because many lines and campaigns have the same.
func (c *Cart) fold(tag string) string {
	if discount.IsASCII(tag) {
		return discount.FoldTag(tag)
	}

	folded, known := c.foldedTags[tag]
	if !known {
		folded = discount.FoldTag(tag)
		c.foldedTags[tag] = folded
	}
	return folded
}

func isGoods(l *cofferv1.CartLine) bool { return !l.GetShipping() }

func takesDiscounts(l *cofferv1.CartLine) bool { return !l.GetNoDiscount() && !l.GetGiftCard() }

// unitsOf returns the quantity of a line. The hold rejects one that is too large.
func unitsOf(l *cofferv1.CartLine) int64 { return min(max(1, l.GetQuantity()), ledger.MaxQuantity) }
