//go:build long

package totals

// price is the model of a cart's prices: the shop's own discount, the coupon, the tax, and then the wallet.
func (m *cartModel) price(v visit) page {
	p, reach := page{wares: v.wares}, m.available().plus(m.held)
	isGoods := func(a article) bool { return !a.shipping }

	// Both discounts are given whole or not at all.
	isNamed := isGoods
	if v.named != 0 {
		isNamed = func(a article) bool { return a.wares&v.named != 0 }
	}
	open := p.open(isNamed)
	if v.discounted && ownDiscount <= min(open.sum(), reach[coupon]) {
		p.own = ownDiscount
		p.lower(ownDiscount, open)
	}

	isKeptOff := func(a article) bool { return v.exclusive && p.own > 0 && isNamed(a) }
	open = p.open(func(a article) bool { return isGoods(a) && !isKeptOff(a) })
	if tenth := open.sum() / 10; v.uses[coupon] && p.own+tenth <= reach[coupon] {
		p.lower(tenth, open)
	}

	// Only money buys a gift card.
	payable := 0
	for i, a := range catalog {
		if v.wares&a.wares == 0 {
			continue
		}

		net := a.price - p.discounts[i]
		p.taxes[i] = (net*a.taxPercent + 50) / 100
		if !a.isCard {
			payable += net + p.taxes[i]
		}
	}

	p.due = p.total() - p.benefits[coupon]
	hasCredit := v.useWallet && v.known
	if v.uses[gift] || hasCredit {
		p.payFromWallet(min(reach[gift], payable), v.minimumCharge)
	}
	if hasCredit {
		p.credit = p.benefits[gift]
	}
	return p
}

// open returns what discounts can still take off the selected lines.
func (p *page) open(selected func(article) bool) (open perLine) {
	for i, a := range catalog {
		if p.wares&a.wares != 0 && selected(a) && !a.noDiscount && !a.isCard {
			open[i] = a.price - p.discounts[i]
		}
	}
	return open
}

// lower divides a discount. Each unit goes to the line that is furthest below its exact share.
func (p *page) lower(amount int, open perLine) {
	var given perLine
	lack := func(i int) int { return amount*open[i] - given[i]*open.sum() }

	for range amount {
		neediest := 0
		for i := range open {
			if lack(i) > lack(neediest) {
				neediest = i
			}
		}

		given[neediest]++
		p.discounts[neediest]++
	}
	p.benefits[coupon] += amount
}

// payFromWallet pays up to an amount, and leaves either nothing or the minimum charge.
func (p *page) payFromWallet(amount, minimumCharge int) {
	if amount < p.due {
		amount = max(0, min(amount, p.due-minimumCharge))
	}

	p.benefits[gift] = amount
	p.due -= amount
}
