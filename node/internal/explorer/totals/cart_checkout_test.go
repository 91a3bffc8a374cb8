//go:build long

package totals

import "slices"

// page is a payment page: what the shop was told of a revision. An edit's page lists no benefits.
type page struct {
	revision, due int
	wares         wares
	benefits      amounts
	// own is the part of the campaign's amount that has no code, and credit that of the wallet's.
	own, credit int
	// discounts and taxes have an amount for each line of the catalog.
	discounts, taxes perLine
}

type perLine [len(catalog)]int

func (l perLine) sum() (sum int) {
	for _, amount := range l {
		sum += amount
	}
	return sum
}

func (p page) total() int { return p.wares.price() + p.taxes.sum() }

// hasOnlyCodes reports whether each budget has at most the benefit of its code.
func (p page) hasOnlyCodes() bool { return p.own+p.credit == 0 }

// isPlain reports whether each benefit pays the same part of each line. The search for priced lines returns and edits others.
func (p page) isPlain() bool { return p.wares&^plainWares == 0 && p.hasOnlyCodes() }

func (p page) isEdit() bool { return p.wares&brush != 0 }

// checkout is what a shop knows that sells with HoldCart.
type checkout struct {
	// pages has the latest first.
	pages [walkEvents]page
	// charged is what stands of each payment.
	charged  [maxPayment + 1]int
	payments int
	drained  amounts
	// returnedAt is the latest page's revision when the laces came back, or 0.
	returnedAt int
}

func (c *checkout) pageOf(revision int) page {
	i := slices.IndexFunc(c.pages[:], func(p page) bool { return p.revision == revision })
	if i < 0 {
		return page{}
	}
	return c.pages[i]
}

// kept returns the goods that the customer has of a revision.
func (c *checkout) kept(revision int) wares {
	if revision <= c.returnedAt {
		return c.pageOf(revision).wares &^ laces
	}
	return c.pageOf(revision).wares
}

func (c *checkout) money() (sum int) {
	for _, amount := range c.charged {
		sum += amount
	}
	return sum
}

// complete fills in what the shop knows, and reports whether the event is possible.
func (c *checkout) complete(e event, at *position) (_ event, possible bool) {
	v := at.seen
	switch e.kind {
	case pays, commits:
		p := c.pages[e.visit.back]
		e.payment, e.revision, e.amount = c.payments+1, p.revision, p.due

		isCareless := p.due > 0 && !p.isEdit() && !c.pageOf(v.revision).isEdit()
		return e, p.revision != 0 && e.payment <= maxPayment && (e.kind == pays || isCareless)

	case reverses:
		e.payment, e.refund = c.payments, c.payments
		return e, c.charged[e.payment] > 0

	case holds:
		e.visit.wares = c.kept(v.paid) | brush
		return e, v.verdict == ship && !c.pageOf(v.paid).isEdit() && c.pageOf(v.paid).isPlain()

	case returns:
		return e, v.verdict == ship && c.returnedAt == 0 && c.kept(v.paid)&laces != 0 && c.pageOf(v.paid).isPlain()

	case drains:
		k := slices.Index(e.visit.uses[:], true)
		e.benefits[k] = cartFunds[k] - v.spent[k] - v.held[k]
		return e, e.benefits[k] > 0 && c.drained[k] == 0

	case releases:
		return e, v.verdict == unpaid && c.payments == 0 && c.pages[0].revision != 0

	case restores:
		return e, at.backup(e.visit.back) != nil

	default:
		return e, true
	}
}

// record takes an accepted event.
func (c *checkout) record(e event, shown page) {
	switch e.kind {
	case shows, holds:
		if !e.visit.unanswered && shown != c.pages[0] {
			copy(c.pages[1:], c.pages[:])
			c.pages[0] = shown
		}
	case pays:
		c.payments, c.charged[e.payment] = e.payment, e.amount
	case reverses:
		c.charged[e.payment] = 0
	case returns:
		c.returnedAt = c.pages[0].revision
	case drains:
		c.drained = c.drained.plus(e.benefits)
	}
}
