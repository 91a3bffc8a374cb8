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
	if arrival.Plain && w.plainLots() >= MaxPlain {
		l = t.Pool(wallet)
	} else {
		arrival.Created = t.now
		l = w.insert(arrival)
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
	return w.insert(l)
}

// DeclareExpired adds credits to a lot that expired before lots were recorded.
func (t *Tx) DeclareExpired(l *Lot, amount int64) {
	l.Amount += amount
	l.Expired += amount
	t.owner(l.ID.Wallet).Expired += amount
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
func (w *account) insert(l Lot) *Lot {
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

	for _, l := range w.sorted(func(l *Lot) bool { return l.overdue(t.now) }) {
		if l.Unspent == 0 && l.Listed() {
			empty = append(empty, l)
		}

		t.writeOff(l, l.Unspent)
		t.end(w, l)
	}
	return empty
}

// GiveNotices returns the lots whose notice is due, once for each expiry. It must follow [Tx.Expire].
func (t *Tx) GiveNotices(wallet string) []*Lot {
	expiring := t.account(wallet).sorted(func(l *Lot) bool { return passed(l.NoticeDue(), t.now) })
	for _, l := range expiring {
		l.Noticed = true
	}
	return expiring
}

func (t *Tx) end(w *account, l *Lot) {
	l.Ended, l.Current = true, false
	if passed(l.Expires, t.now) && l.Expires.After(w.LastEnd) {
		w.LastEnd = l.Expires
	}
}

// Remove takes up to amount of the unspent credits of some lots, the last lot first, and returns how much that was.
func (t *Tx) Remove(from []*Lot, amount int64) (removed int64) {
	for _, l := range slices.Backward(from) {
		part := min(amount-removed, l.Unspent)
		t.credit(l, -part)
		l.Removed += part
		removed += part
	}
	return removed
}

// Defund is [Tx.Remove] for all lots of a wallet, so it takes the credits that would be spent last.
func (t *Tx) Defund(wallet string, amount int64) {
	w := t.owner(wallet)
	t.readQueue(w)
	t.Remove(w.sorted(func(l *Lot) bool { return l.Unspent > 0 }), amount)
}

// Void is rule 6: it takes back the lots of a grant, in whichever wallets they are. Unless keepSpent is set, what they
// have paid becomes a debt there. What has expired or was removed is not taken again.
func (t *Tx) Void(family []*Lot, keepSpent bool) {
	for _, l := range family {
		t.takeAway(l, l.Unspent+l.Allocated-Sum(l.Voided), keepSpent)
		l.Void, l.Ended, l.Collected = true, true, !keepSpent
		if l.Current {
			t.endSpentOf(l)
		}
	}

	// Only now, or one lot of the grant would repay the debt of another.
	for _, l := range family {
		t.repay(t.owner(l.ID.Wallet))
	}
}

// VoidShare is like [Tx.Void] for one grant's share of a pooled lot, which counts as spent last. The lot stays valid.
func (t *Tx) VoidShare(l *Lot, share int64, keepSpent bool) {
	t.takeAway(l, share, keepSpent)
	t.repay(t.owner(l.ID.Wallet))
}

func (t *Tx) takeAway(l *Lot, amount int64, keepSpent bool) {
	w, unspent := t.owner(l.ID.Wallet), t.Remove([]*Lot{l}, max(0, amount))

	switch {
	case keepSpent:
		// Such a void is an early expiry, so rule 5 still finds these credits. Work that the grant has paid for thus stays
		// paid, even if a failure was reported before the void and its success only after.
		l.Removed -= unspent
		l.Expired += unspent
		w.Expired += unspent
	case amount > unspent:
		l.Voided = append(l.Voided, t.borrow(w, amount-unspent))
	}
}

// Restore makes a lot's expired credits unspent again. It must be followed by [Tx.Extend] or [Tx.Void].
func (t *Tx) Restore(l *Lot) { t.writeOff(l, -l.Expired) }

// Extend is rule 8: it changes the expiry of some lots of a wallet, spent or not. Allocations copy no terms, so credits
// that return later have the new expiry too.
func (t *Tx) Extend(wallet string, extended []*Lot, expires time.Time) {
	for _, l := range extended {
		l.Expires, l.Extended = expires, true
		l.Ended, l.Noticed = false, false
	}
	t.repay(t.owner(wallet))
}
