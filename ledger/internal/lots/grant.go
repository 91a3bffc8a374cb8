package lots

import (
	"slices"
	"time"
)

// Add adds a lot with the Grant, origin, Terms and Amount of an arrival, and repays debts with it.
func (t *Tx) Add(wallet string, arrival Lot) *Lot {
	w, amount := t.owner(wallet), arrival.Amount
	arrival.Amount = 0

	var l *Lot
	if arrival.Plain && amount > 0 && w.plainLots() >= MaxPlain {
		l = t.Pool(wallet)
	} else {
		arrival.Created = t.now
		l = t.insert(w, arrival)
	}

	l.Amount += amount
	t.credit(l, amount)
	t.repay(w)
	return l
}

// Declare adds a lot that has its ID and no unspent credits, for credits that were spent before lots were recorded.
func (t *Tx) Declare(l Lot) *Lot {
	w := t.owner(l.ID.Wallet)
	l.Ended = l.Ended || l.overdue(t.now)
	return t.insert(w, l)
}

// DeclareExpired adds credits to a lot that expired before lots were recorded.
func (t *Tx) DeclareExpired(l *Lot, amount int64) {
	l.Amount += amount
	l.Expired += amount
	t.owner(l.ID.Wallet).Expired += amount

	before := t.before(l)
	before.own += amount
	before.expired += amount
}

// DeclareAllocated adds credits to a lot that were held or spent before lots were recorded.
func (t *Tx) DeclareAllocated(l *Lot, amount int64) {
	l.Amount += amount
	l.Allocated += amount

	before := t.before(l)
	before.own += amount
	before.paying += amount
}

// Pool returns the lot that holds a wallet's plain credits that have no lot of their own. Its Number is 0.
func (t *Tx) Pool(wallet string) *Lot {
	id := ID{Wallet: wallet}
	if l := t.Find(id); l != nil {
		return l
	}
	return t.Declare(Lot{ID: id, Terms: Terms{Plain: true}, Pooled: true})
}

// insert adds a lot, and gives it an ID and a listing unless it has them.
func (t *Tx) insert(w *account, l Lot) *Lot {
	if l.ID == (ID{}) {
		l.ID = ID{Wallet: w.name, Number: w.tick()}
	}
	if l.Root == (ID{}) {
		l.Root = l.ID
	}
	if l.Listing.Name == "" {
		l.Listing.Name = l.Grant
	}
	l.listIn(w)

	w.lots = append(w.lots, &l)
	t.changes = append(t.changes, change{lot: &l})
	return &l
}

func (w *account) plainLots() (n int) {
	for _, l := range w.lots {
		if l.Plain && l.Unspent > 0 {
			n++
		}
	}
	for _, g := range w.Queue {
		if g.Plain {
			n += g.Count
		}
	}
	return n
}

// Expire ends a wallet's lots that are past their expiry, and returns the listed ones among them that had nothing left.
// The other rules rely on it having run, after the periods that are due have ended.
func (t *Tx) Expire(wallet string) (empty []*Lot) {
	w := t.account(wallet)
	if w.QueueOverdue(t.now) {
		t.readQueue(w)
	}

	overdue := w.sorted(func(l *Lot) bool { return l.overdue(t.now) })
	for _, l := range overdue {
		if l.Unspent > 0 || !l.Listed() {
			continue
		}

		// A renewal and the credits that it has carried over are one grant, with one end.
		hasCredits := func(other *Lot) bool { return other.Unspent > 0 && l.sharesEnd(other) }
		if !slices.ContainsFunc(overdue, hasCredits) && !slices.ContainsFunc(empty, l.sharesEnd) {
			empty = append(empty, l)
		}
	}

	for _, l := range overdue {
		t.lapse(l, l.Unspent)
		t.end(w, l)
	}
	return empty
}

// GiveNotices returns the lots whose notice is due, one for each grant and expiry. It must follow [Tx.Expire].
func (t *Tx) GiveNotices(wallet string) (announced []*Lot) {
	for _, l := range t.account(wallet).sorted(func(l *Lot) bool { return passed(l.NoticeDue(), t.now) }) {
		if !t.siblingNoticed(wallet, l) {
			announced = append(announced, l)
		}
		l.Noticed = true
	}
	return announced
}

// siblingNoticed reports whether another lot of the same grant has told a wallet of the same expiry.
func (t *Tx) siblingNoticed(wallet string, l *Lot) bool {
	toldByRenewal := func(other *Lot) bool { return other.Noticed && l.sharesEnd(other) }
	if slices.ContainsFunc(t.account(wallet).lots, toldByRenewal) {
		return true
	}

	alone := l.ID == l.Root && l.Moved == 0
	if alone {
		return false
	}

	return slices.ContainsFunc(t.Named(wallet, l.Grant), func(other *Lot) bool {
		return other.Noticed && other.Root == l.Root && other.Listing.Wallet == wallet && other.Expires.Equal(l.Expires)
	})
}

func (t *Tx) end(w *account, l *Lot) {
	l.Ended, l.Current = true, false
	if passed(l.Expires, t.now) && l.Expires.After(w.LastEnd) {
		w.LastEnd = l.Expires
	}
}

// remove takes unspent credits out of a lot.
func (t *Tx) remove(l *Lot, amount int64) {
	t.credit(l, -amount)
	l.Removed += amount
}

// Defund takes up to amount of a wallet's unspent credits, those that would be spent last. Credits that the customer
// forfeits are breakage, and others are taken back.
func (t *Tx) Defund(wallet string, amount int64, forfeit bool) {
	w := t.owner(wallet)
	t.readQueue(w)

	for _, l := range slices.Backward(w.sorted(func(l *Lot) bool { return l.Unspent > 0 })) {
		part := min(amount, l.Unspent)
		t.remove(l, part)
		amount -= part

		if forfeit {
			l.Forfeited += part
		}
	}
}

// Restore makes a lot's expired credits unspent again. It must be followed by [Tx.Extend] or [Tx.Void].
func (t *Tx) Restore(l *Lot) { t.writeOff(l, -l.Expired) }

// Extend is rule 8: it changes the expiry of some lots of a wallet, spent or not. Allocations copy no terms, so credits
// that return later have the new expiry too.
func (t *Tx) Extend(wallet string, extended []*Lot, expires time.Time) {
	for _, l := range extended {
		l.Noticed = l.Noticed && l.Expires.Equal(expires)
		l.Expires, l.Extended, l.Ended = expires, true, false
	}
	t.repay(t.owner(wallet))
}
