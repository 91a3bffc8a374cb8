package pricing

import (
	"slices"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
)

// This file hands out the lines of a cart. A line goes to at most one discount that does not combine, and to at most one
// bundle. The line of an exclusive discount goes to no other.

// manner says with which others a discount shares no line.
type manner struct {
	// isSole is set if the promotion does not combine, and isBundle for the goods of a bundle. An exclusive one is sole too.
	isSole, isBundle, isExclusive bool
}

func mannerOf(terms *cofferv1.Discount, isShipping bool) manner {
	return manner{isSole: !terms.GetCombines(), isBundle: !isShipping && discount.IsBundle(terms), isExclusive: terms.GetExclusive()}
}

// excludes reports whether a line can get only one of two discounts.
func (m manner) excludes(other manner) bool {
	return m.isSole && other.isSole || m.isBundle && other.isBundle || m.isExclusive || other.isExclusive
}

// taken has the lines that the discounts of each manner have.
type taken struct{ sole, bundled, exclusive lineSet }

func (t *taken) add(m manner, lines lineSet) {
	if m.isSole {
		t.sole = t.sole.union(lines)
	}
	if m.isBundle {
		t.bundled = t.bundled.union(lines)
	}
	if m.isExclusive {
		t.exclusive = t.exclusive.union(lines)
	}
}

// from returns the lines that a further discount cannot get.
func (t *taken) from(m manner) lineSet {
	lines := t.exclusive
	if m.isSole {
		lines = lines.union(t.sole)
	}
	if m.isBundle || m.isExclusive {
		lines = lines.union(t.bundled)
	}
	return lines
}

// part is the goods of a promotion, or its free shipping. The code BOTH gives 15 % and free shipping. It may lose the shoes
// to a sale of 20 %, and still ship them.
type part struct {
	of         *promotion
	isShipping bool
	manner
	// lines is what the part takes if it is alone, and rate is what it then gives of their price.
	lines lineSet
	rate  ratio
	// lastRest is the cache of [draft.takenBy]. Most plans of a draft leave a part the same lines.
	lastRest rest
}

// rest is what a part takes and gives if only some of its promotion's lines are free.
type rest struct {
	free, lines lineSet
	amount      int64
}

func newPart(of *promotion, isShipping bool, lines lineSet) part {
	return part{of: of, isShipping: isShipping, manner: mannerOf(of.terms, isShipping), lines: lines}
}

// addParts gives a promotion those of its parts that give something.
func (d *draft) addParts(p *promotion) {
	if !p.isEarned() {
		return
	}

	add := func(isShipping bool, r reduction) {
		if r.amount > 0 {
			t := newPart(p, isShipping, r.lines)
			t.rate = ratio{r.amount, sumOf(r.lines, d.own.open)}
			p.parts = append(p.parts, &t)
		}
	}

	if p.given == 0 {
		add(false, d.offGoods(p, p.lowered, d.own.open))
	}
	add(true, d.offShipping(p, p.shipping.without(d.closedTo(p, true)), d.own.open))
}

// competes reports whether a part keeps its lines from others.
func (t *part) competes() bool { return t.isSole || t.isBundle }

func (p *promotion) competes() bool { return slices.ContainsFunc(p.parts, (*part).competes) }

// competingParts returns the parts that a plan must order, the highest rate first.
func competingParts(promotions []*promotion) []*part {
	parts := make([]*part, 0, len(promotions))
	for _, p := range promotions {
		for _, t := range p.parts {
			if t.competes() {
				parts = append(parts, t)
			}
		}
	}

	slices.SortStableFunc(parts, func(a, b *part) int {
		if byRate := b.rate.compare(a.rate); byRate != 0 {
			return byRate
		}
		return compareInTie(a.of, b.of)
	})
	return parts
}

// order is a sequence of parts. If front is set, the parts of that promotion come before all others.
type order struct {
	parts []*part
	front *promotion
}

func (o order) all(yield func(*part) bool) {
	for _, isFront := range [...]bool{true, false} {
		for _, t := range o.parts {
			if (t.of == o.front) == isFront && !yield(t) {
				return
			}
		}
	}
}

// claim has the lines that a plan gives to a promotion.
type claim struct {
	by              *promotion
	goods, shipping lineSet
	// most is what the promotion gives on them, unless another has lowered them first.
	most int64
}

func (c *claim) isEmpty() bool { return c.goods.isEmpty() && c.shipping.isEmpty() }

func (c *claim) linesOf(t *part) *lineSet {
	if t.isShipping {
		return &c.shipping
	}
	return &c.goods
}

func (c *claim) take(t *part, lines lineSet, amount int64) {
	*c.linesOf(t) = lines
	c.most += amount
}

// excludes reports whether a claim has taken lines from the part of another promotion.
func (c *claim) excludes(t *part) bool {
	return mannerOf(c.by.terms, t.isShipping).excludes(t.manner) && c.linesOf(t).overlaps(t.lines)
}

// plan has a claim for each promotion, in the order in which they apply.
type plan []claim

// size counts the claims that have lines.
func (p plan) size() (n int) {
	for i := range p {
		if !p[i].isEmpty() {
			n++
		}
	}
	return n
}

// claimOf returns nil if the plan leaves a promotion out. p is the last plan of its draft.
func (p plan) claimOf(by *promotion) *claim {
	if by.place < len(p) && p[by.place].by == by {
		return &p[by.place]
	}
	return nil
}

// satisfies reports whether a promotion has all the lines that it would take alone.
func (p plan) satisfies(by *promotion) bool {
	c := p.claimOf(by)
	lacksLines := func(t *part) bool { return *c.linesOf(t) != t.lines }
	return c != nil && !slices.ContainsFunc(by.parts, lacksLines)
}

// makePlan gives each part of an order those of its lines that are still free. A part that competes, and is not in the
// order, gets none. The next plan overwrites the result.
func (d *draft) makePlan(promotions []*promotion, o order) plan {
	if cap(d.lastPlan) < len(promotions) {
		d.lastPlan = make(plan, max(len(promotions), len(d.promotions)))
	}

	claims := d.lastPlan[:len(promotions)]
	for i, p := range promotions {
		claims[i], p.place = claim{by: p}, i
	}

	var taken taken
	for t := range o.all {
		c := claims.claimOf(t.of)
		if c == nil {
			continue
		}

		if lines, amount := d.takenBy(t, taken.from(t.manner)); amount > 0 {
			c.take(t, lines, amount)
			taken.add(t.manner, lines)
		}
	}

	// Boots have an exclusive 50 %. A code that combines gets only the scarf, and counts only the scarf for its minimum.
	for i, p := range promotions {
		for _, t := range p.parts {
			if !t.competes() {
				lines, amount := d.takenBy(t, taken.exclusive)
				claims[i].take(t, lines, amount)
			}
		}
	}
	return claims
}

// takenBy returns the lines that a part takes beside those that are taken, and what it gives on them. It takes none if it
// would give nothing: a coat of 90.00 stays free for other discounts than "10.00 off from 100.00".
func (d *draft) takenBy(t *part, taken lineSet) (lineSet, int64) {
	if !t.lines.overlaps(taken) {
		return t.lines, t.rate.numerator
	}

	free := t.lines.without(taken)
	if free.isEmpty() {
		return lineSet{}, 0
	}
	if free != t.lastRest.free {
		t.lastRest = d.restOf(t, free)
	}
	return t.lastRest.lines, t.lastRest.amount
}

func (d *draft) restOf(t *part, free lineSet) rest {
	var r reduction
	if t.isShipping {
		r = d.offShipping(t.of, free, d.own.open)
	} else {
		r = d.offGoods(t.of, free, d.own.open)
	}

	if r.amount == 0 {
		return rest{free: free}
	}
	return rest{free, r.lines, r.amount}
}
