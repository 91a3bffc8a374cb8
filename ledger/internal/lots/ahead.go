package lots

// SellAhead is rule 12: it books the price of a grant that starts later, and has no lot until then.
func (t *Tx) SellAhead(wallet string, price int64, as Flow) {
	t.account(wallet).Books.Totals[as] += price
}

// StartSold follows [Tx.Sell] for the lot of such a grant, so that its start books nothing.
func (t *Tx) StartSold(l *Lot, price int64, as Flow) {
	t.SellAhead(l.Listing.Wallet, -price, as)
	t.soldAhead = append(t.soldAhead, l)
}

// VoidAhead takes the price of such a grant back before its start. A negative price undoes that.
func (t *Tx) VoidAhead(wallet string, price int64) {
	totals := &t.account(wallet).Books.Totals
	if t.correctsImport {
		totals[Imported] -= price
	} else {
		totals[TakenBack] += price
	}
}
