package lots

import (
	"slices"
)

// MergedName is the name of the links from a wallet to those that were merged into it. No grant has that name.
const MergedName = ""

// Link leads from a wallet and the name of a grant to a lot that the wallet's row may lack.
type Link struct {
	Wallet, Name string
	ID           ID
}

// link lets Named find a lot, both where it is and where its credits arrived.
func (t *Tx) link(l *Lot) {
	if l.Grant == MergedName {
		return
	}

	t.links = append(t.links, Link{l.ID.Wallet, l.Grant, l.ID})
	if l.Root.Wallet != l.ID.Wallet {
		t.links = append(t.links, Link{l.Root.Wallet, l.Grant, l.ID})
	}

	// The next renewal must find the credits that have carried over into this one, even once they are spent.
	if l.Carried {
		t.links = append(t.links, Link{l.ID.Wallet, l.Listing.Name, l.ID})
	}
}

// Find returns a lot, or nil if it does not exist.
func (t *Tx) Find(id ID) *Lot {
	w := t.owner(id.Wallet)
	if row, ok := t.stored[id]; ok {
		return row.working
	}
	for _, l := range w.lots {
		if l.ID == id {
			return l
		}
	}
	if !w.HasRows {
		return nil
	}

	l, read := t.source.Lot(w.name, id)
	t.require(read)
	if l != nil {
		t.admit(w, l)
	}
	return l
}

// lot is like Find for a lot that must exist. It never returns nil.
func (t *Tx) lot(id ID) *Lot {
	if l := t.Find(id); l != nil {
		return l
	}

	t.damaged("lot %v is missing", id)
	return &Lot{ID: id, Listing: Listing{Wallet: t.Owner(id.Wallet)}}
}

// admit adds a lot that was read from its row to its owner's working copy.
func (t *Tx) admit(w *account, l *Lot) {
	if _, known := t.stored[l.ID]; known {
		return
	}
	if t.stored == nil {
		t.stored = map[ID]storedLot{}
	}
	t.stored[l.ID] = storedLot{working: l, value: l.clone(), owner: w.name}
	t.changes = append(t.changes, change{l, l.standing()})
	w.lots = append(w.lots, l)

	if l.Unspent > 0 {
		w.dequeue(l)
		return
	}

	// Neither an expiry nor a merge rewrites the row of a spent lot.
	l.Ended = l.Ended || l.overdue(t.now)
	l.listIn(w)
}

func (l *Lot) listIn(w *account) {
	if l.Listing.Wallet != w.name {
		l.Listing.Wallet, l.Listing.Entry = w.name, 0
	}
}

func (t *Tx) readQueue(w *account) {
	if len(w.Queue) == 0 {
		return
	}

	queued, read := t.source.Queued(w.name)
	t.require(read)
	for i := range queued {
		t.admit(w, &queued[i])
	}

	if len(w.Queue) > 0 {
		t.damaged("wallet %s lacks some of its queued lots", w.name)
		w.Queue = nil
	}
}

// Named returns the lots of the grants with the given name that a wallet holds, and those that have left it.
func (t *Tx) Named(wallet, name string) (found []*Lot) {
	w := t.owner(wallet)
	if w.HasRows {
		for _, id := range t.linked(wallet, name) {
			if l := t.lot(id); l.Listing.Wallet != w.name {
				found = append(found, l)
			}
		}
	}

	for _, l := range w.lots {
		if l.Grant == name {
			found = append(found, l)
		}
	}
	slices.SortFunc(found, inSpendingOrder)
	return found
}

// Names returns the names of the grants that a wallet has received itself, and whose lots are in its row. It reads nothing.
func (t *Tx) Names(wallet string) (names []string) {
	for _, l := range t.account(wallet).lots {
		if l.Root.Wallet == wallet {
			names = append(names, l.Grant)
		}
	}
	return names
}

// ListedAs returns the lots that a wallet has under a name and that have not ended, in spending order.
func (t *Tx) ListedAs(wallet, name string) []*Lot {
	w := t.owner(wallet)
	t.readQueue(w) // a rollover or a merge lists lots without a link

	// A spent lot keeps its link in the wallet that created it.
	for _, creator := range t.creators(w) {
		for _, id := range t.linked(creator, name) {
			t.lot(id)
		}
	}
	return w.sorted(func(l *Lot) bool { return l.Listing.Name == name && !l.Ended })
}

// All returns every lot that a wallet has ever had, including those of the wallets that were merged into it.
func (t *Tx) All(wallet string) []*Lot {
	w := t.owner(wallet)
	t.readQueue(w)

	for _, creator := range t.creators(w) {
		spent, read := t.source.Spent(creator)
		t.require(read)
		for i := range spent {
			t.admit(w, &spent[i])
		}
	}
	return w.sorted(func(*Lot) bool { return true })
}

// creators returns the wallets whose rows may hold lots of w: itself, and those that were merged into it.
func (t *Tx) creators(w *account) []string {
	if !w.HasRows {
		return nil
	}

	creators := []string{w.name}
	for i := 0; i < len(creators); i++ {
		for _, id := range t.linked(creators[i], MergedName) {
			if !slices.Contains(creators, id.Wallet) {
				creators = append(creators, id.Wallet)
			}
		}
	}
	return creators
}

// linked returns where the links of a wallet and a name lead.
func (t *Tx) linked(wallet, name string) []ID {
	ids, read := t.source.Named(wallet, name)
	t.require(read)
	return ids
}

// sorted returns the selected lots of the working copy in spending order.
func (w *account) sorted(selected func(*Lot) bool) (found []*Lot) {
	for _, l := range w.lots {
		if selected(l) {
			found = append(found, l)
		}
	}
	slices.SortFunc(found, inSpendingOrder)
	return found
}

// next returns the lots that are spent next, as many as it takes to cover an amount. eligible selects them by their kinds.
func (t *Tx) next(w *account, amount int64, eligible func(kinds []string) bool) []*Lot {
	if amount == 0 {
		return nil
	}

	found := w.sorted(func(l *Lot) bool {
		// Renewals repay debts before Expire runs, and a pooled lot may have expired before the debt arose.
		stale := l.Pooled && l.overdue(t.now)
		return l.Unspent > 0 && !stale && eligible(l.Kinds)
	})
	needed, missing := 0, amount
	for ; needed < len(found) && missing > 0; needed++ {
		missing -= found[needed].Unspent
	}

	comesFirst := func(g Group) bool {
		return eligible(g.Kinds) && (missing > 0 || g.First.compare(found[needed-1].rank()) <= 0)
	}
	if slices.ContainsFunc(w.Queue, comesFirst) {
		t.readQueue(w)
		return t.next(w, amount, eligible)
	}
	return found[:needed]
}

func anyKinds([]string) bool { return true }

func unrestricted(kinds []string) bool { return len(kinds) == 0 }

func paysFor(kind string) func(kinds []string) bool {
	return func(kinds []string) bool { return unrestricted(kinds) || slices.Contains(kinds, kind) }
}
