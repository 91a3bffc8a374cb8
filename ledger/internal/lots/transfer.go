package lots

// Transfer is rule 7 for a transfer: up to amount of a wallet's credits, in spending order, become child lots in another
// wallet, with their terms and origin. A grant that is not empty limits it to the lots listed under that name. It returns
// how much has moved.
func (t *Tx) Transfer(from, to, grant string, amount int64) (moved int64) {
	source, target := t.owner(from), t.owner(to)
	source.HasRows = true

	var giving []*Lot
	if grant == "" {
		giving = t.next(source, amount, anyKinds)
	} else {
		giving = t.ListedAs(from, grant)
	}

	for _, l := range giving {
		part := min(amount-moved, l.Unspent)
		if part == 0 {
			continue
		}

		child := t.addChild(target, l, part)
		l.Unspent -= part
		child.Unspent = part
		t.recordCrossing(l.Listing, child)
		moved += part
	}

	t.repay(target)
	return moved
}

// addChild adds a lot for an amount that leaves its parent. The caller moves the units.
func (t *Tx) addChild(w *account, parent *Lot, amount int64) *Lot {
	parent.Moved += amount
	child := t.insert(w, Lot{
		Root: parent.Root, Grant: parent.Grant, Free: parent.Free, Graced: parent.Graced, Carried: parent.Carried,
		Created: t.now, Terms: parent.Terms, Listing: parent.Listing, Amount: amount,
	})

	if parent.Price != nil {
		child.Price = &Price{} // book fills it in
	}
	if child.Root.Wallet != w.name { // a void starts from the root's wallet
		t.link(child)
	}
	return child
}

// Merge is rule 7 for a merge: a wallet's lots get another owner, spent ones too, so that later refunds follow.
func (t *Tx) Merge(from, into string) {
	source, target := t.account(from), t.account(into)
	source.Successor = into
	t.handOver(source, target)
}

// handOver gives a wallet's lots and debt to its successor.
func (t *Tx) handOver(source, target *account) {
	t.readQueue(source)
	t.links = append(t.links, Link{target.name, MergedName, ID{Wallet: source.name}})

	target.Clock = max(target.Clock, source.Clock)
	target.HasRows = target.HasRows || source.HasRows
	target.Expired += source.Expired
	source.Books.passTo(&target.Books)
	if source.LastEnd.After(target.LastEnd) {
		target.LastEnd = source.LastEnd
	}

	for _, l := range source.sorted(func(*Lot) bool { return true }) {
		from := l.Listing
		l.listIn(target)
		target.lots = append(target.lots, l)
		t.recordCrossing(from, l)
	}
	source.lots, source.Expired = nil, 0

	if owed := source.Debt(); owed > 0 {
		t.payOldest(source, t.borrow(target, owed))
	}
	t.repay(target)
}

func (t *Tx) recordCrossing(from Listing, l *Lot) {
	if l.Unspent > 0 {
		t.record(Crossing, l, l.Unspent)
		t.moves[len(t.moves)-1].From = from
	}
}
