package lots

// Flow is a movement of deferred revenue. The values are stored.
type Flow int

// The first four flows raise the deferred revenue, and the next four lower it.
const (
	Sold Flow = iota
	Imported
	Issued // as store credit for returns
	Transferred
	TakenBack
	Revenue
	Redeemed
	Breakage
	// Discount is by how much the face value of redeemed credits exceeds their price.
	Discount
	// PricedUsage counts the credits with a price that were spent, in the wallet's own unit.
	PricedUsage

	NumFlows = iota
)

// Flows holds an amount for each [Flow].
type Flows [NumFlows]int64

// Net returns by how much the flows change the deferred revenue.
func (f *Flows) Net() int64 {
	return f.Arrived() + f[Transferred] - f[TakenBack] - f[Revenue] - f[Redeemed] - f[Breakage]
}

// Arrived returns the price of new credits.
func (f *Flows) Arrived() int64 { return f[Sold] + f[Imported] + f[Issued] }

// Books is a wallet in money.
type Books struct {
	// Currency is that of the wallet's prices. It is empty until the books are opened.
	Currency string
	// Opening is the face value of the bought credits that were unspent then, and Earlier all credits received until then.
	Opening, Earlier int64

	Totals Flows
	// Granted counts the credits that have arrived since.
	Granted int64
	// Priced is the deferred revenue of the lots that have a price.
	Priced int64
	// OrderDebt is the part of the wallet's debt that is for orders.
	OrderDebt int64
}

// Deferred returns the wallet's deferred revenue.
func (b *Books) Deferred() int64 { return b.Opening + b.Totals.Net() }

// passTo gives the deferred revenue of a merged wallet to its successor.
func (b *Books) passTo(successor *Books) {
	amount := b.Deferred()
	b.Totals[Transferred] -= amount
	successor.Totals[Transferred] += amount

	successor.Priced += b.Priced
	successor.OrderDebt += b.OrderDebt
	b.Priced, b.OrderDebt = 0, 0
}

// change is a lot with its standing when the transaction first saw it.
type change struct {
	lot    *Lot
	before standing
}

// transit is priced credits that have been sold or have left a lot, and have not reached theirs yet.
type transit struct{ money, credits int64 }

// OpenBooks starts the books of a wallet that has none.
func (t *Tx) OpenBooks(wallet string, b Books) {
	if w := t.account(wallet); w.Books.Currency == "" {
		w.Books = b
	}
}

// Sell books the credits that [Tx.Add] has just given to a lot. price is nil if none is stated.
func (t *Tx) Sell(l *Lot, credits int64, price *int64, as Flow) {
	w := t.account(l.Listing.Wallet)
	if w.Books.Currency == "" || credits == 0 {
		return
	}

	money := credits * w.faceValue(l)
	if price != nil {
		money = *price
		t.startPrice(w, l, Price{Amount: money, Credits: credits})
	}
	if l.Price != nil {
		t.send(l, money, credits)
	}

	w.Books.Granted += credits
	w.Books.Totals[as] += money
	w.Books.Totals[Transferred] -= money // book counts all that reaches a lot as transferred
}

// startPrice gives a lot a price, unless it has one. The credits that are already in a pool keep their value.
func (t *Tx) startPrice(w *account, l *Lot, rate Price) {
	if l.Price != nil {
		return
	}

	l.Price = &rate
	for i, credits := range t.before(l).pricedParts() {
		l.Price.Booked[i] = credits * w.faceValue(l)
	}
	w.Books.Priced += l.Price.Booked[deferred]
}

// faceValue returns what one credit of a lot without a price is worth.
func (w *account) faceValue(l *Lot) int64 {
	if w.InMoney && !l.Free && !l.Pardon {
		return 1
	}
	return 0
}

func (t *Tx) send(l *Lot, money, credits int64) {
	if t.transits == nil {
		t.transits = map[ID]transit{}
	}

	sum := t.transits[l.Root]
	t.transits[l.Root] = transit{sum.money + money, sum.credits + credits}
}

// before returns the standing that a lot's changes are measured from.
func (t *Tx) before(l *Lot) *standing {
	for i := range t.changes {
		if t.changes[i].lot == l {
			return &t.changes[i].before
		}
	}
	return &standing{} // the lot is yet to be read
}

// CorrectImport makes the transaction's voids lower what was imported, because no money goes back for them.
func (t *Tx) CorrectImport() { t.correctsImport = true }

// book adds the transaction to the books of its wallets. It looks only at how each lot has changed, so no other rule needs
// to know of prices.
func (t *Tx) book() {
	changed := t.changes[:0]
	for _, c := range t.changes {
		if c.lot.standing() != c.before && t.account(c.lot.Listing.Wallet).Books.Currency != "" {
			changed = append(changed, c)
		}
	}
	if len(changed) == 0 || t.incomplete {
		return
	}

	for _, w := range t.accounts {
		passOrders(w.payers(changed))
	}

	// Credits must have left one lot with their price before they can reach another.
	for _, growing := range [...]bool{false, true} {
		for _, c := range changed {
			if grows := c.lot.standing().own > c.before.own; grows == growing {
				t.bookLot(c.lot, c.before)
			}
		}
	}
}

func (w *account) payers(changed []change) []payer {
	payers := append(make([]payer, 0, 4), payer{w.Debt(), &w.Books.OrderDebt, w.chargeDebtBefore})
	for _, c := range changed {
		if l := c.lot; l.Listing.Wallet == w.name {
			payers = append(payers, payer{l.standing().paying, &l.Orders, c.before.paying - c.before.Orders})
		}
	}
	return payers
}

func (t *Tx) bookLot(l *Lot, before standing) {
	w, after := t.account(l.Listing.Wallet), l.standing()
	totals := &w.Books.Totals

	var money Parts
	from, to := before.parts(), after.parts()
	for i := range money {
		money[i] = (to[i] - from[i]) * w.faceValue(l)
	}

	if l.Price != nil {
		from, to = before.pricedParts(), after.pricedParts()
		money = t.reprice(l, from, to)
		w.Books.Priced += money[deferred]
		totals[PricedUsage] += (after.paying - after.Held) - (before.paying - before.Held)
	}

	totals[Transferred] += money.sum()
	totals[Revenue] += money[earned]
	totals[Redeemed] += money[redeemed]
	totals[Breakage] += money[writtenOff]
	t.dateBreakage(l, before, money[writtenOff], to[writtenOff]-from[writtenOff])

	if t.correctsImport {
		totals[Imported] -= money[takenBack]
		w.Books.Granted -= to[takenBack] - from[takenBack]
	} else {
		totals[TakenBack] += money[takenBack]
	}

	// A card of 100.00 that sold for 80.00 pays 60.00 of an order. The shop has had 48.00 for that, and has given 12.00.
	if w.InMoney {
		totals[Discount] += to[redeemed] - from[redeemed] - money[redeemed]
	}
}

// reprice lets a lot's price follow its credits, and returns by how much each part of it has changed.
func (t *Tx) reprice(l *Lot, from, to Parts) (difference Parts) {
	p, growth := *l.Price, to.sum()-from.sum()
	if growth > 0 {
		waiting := t.transits[l.Root]
		money := Prorate(waiting.money, growth, waiting.credits)
		t.send(l, -money, -growth)

		from[deferred] += growth
		p.Booked[deferred] += money
	}

	// A pool has 50 credits left that are worth 1.00, and gets 100 for 5.00. From now on, 150 cost 6.00.
	if isChild := p.Credits == 0; growth > 0 && (isChild || l.Pooled) {
		p.Amount, p.Credits = p.Booked[deferred], from[deferred]
	}

	p, left := p.move(from, to, l.Pooled)
	if growth < 0 {
		t.send(l, left, -growth)
	}

	for i := range difference {
		difference[i] = p.Booked[i] - l.Price.Booked[i]
	}
	l.Price = &p
	return difference
}
