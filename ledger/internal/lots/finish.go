package lots

import (
	"cmp"
	"reflect"
	"slices"
)

const (
	// keptLots is the number of unspent and listed lots that a wallet's row holds.
	keptLots = 64
	// keptSpent is the number of other lots that it holds, so that most refunds find theirs without a read.
	keptSpent = 8
)

// Place is the row of a lot.
type Place struct {
	ID ID
	// Queue is the wallet in whose queue the lot is, or empty for a lot without credits.
	Queue string
}

func placeOf(l *Lot, owner string) Place {
	if l.Unspent == 0 {
		return Place{ID: l.ID}
	}
	return Place{ID: l.ID, Queue: owner}
}

// Changes is what a transaction writes to [Rows].
type Changes struct {
	// Lots maps a row to its new value, or to nil if it is deleted.
	Lots  map[Place]*Lot
	Pages map[PageID][]*Debt
	Links []Link
	// Ended dates the breakage of [Tx.Expire] and [Tx.EndPeriod], for the block of their wallet.
	Ended Endings
}

func (c *Changes) setLot(p Place, l *Lot) {
	if c.Lots == nil {
		c.Lots = map[Place]*Lot{}
	}
	c.Lots[p] = l
}

// Finish moves what no longer fits into the wallets to rows, and returns the changes of those. It may leave the
// transaction incomplete.
func (t *Tx) Finish() (c Changes) {
	t.book()

	for _, w := range t.accounts {
		w.tick()
		t.packDebts(w, &c)

		// A command that brings no lot into the row evicts none, so an ordinary charge writes only the wallet.
		if len(w.lots) > len(w.Lots) {
			t.evict(w, &c)
		}
		for _, l := range w.lots {
			if row, ok := t.stored[l.ID]; ok {
				c.setLot(placeOf(&row.value, row.owner), nil)
			}
		}
	}

	c.Links, c.Ended = t.links, t.ended
	return c
}

// Wallet returns a wallet as the transaction leaves it. Before Finish, it includes every lot that was read.
func (t *Tx) Wallet(name string) *Wallet {
	w := t.account(name)
	result := w.Wallet

	inPlace := len(w.lots) == len(w.Lots)
	for i := 0; inPlace && i < len(w.lots); i++ {
		inPlace = w.lots[i] == &w.Lots[i]
	}
	if inPlace {
		return &result
	}

	result.Lots = make([]Lot, len(w.lots))
	for i, l := range w.lots {
		result.Lots[i] = *l
	}
	return &result
}

// evict moves the lots that are least likely to be needed from a wallet to rows of their own.
func (t *Tx) evict(w *account, c *Changes) {
	var current, unspent, listed, spent []*Lot
	for _, l := range w.lots {
		switch {
		case l.Current:
			current = append(current, l)
		case l.Unspent > 0:
			unspent = append(unspent, l)
		case l.Listed():
			listed = append(listed, l)
		default:
			spent = append(spent, l)
		}
	}

	var evicted []*Lot
	if len(unspent)+len(listed) > keptLots {
		evicted, listed = listed, nil
	}
	if len(unspent) > keptLots {
		sortByNeed(unspent)
		evicted, unspent = append(evicted, unspent[keptLots:]...), unspent[:keptLots]
	}
	if excess := len(spent) - keptSpent; excess > 0 {
		evicted, spent = append(evicted, spent[:excess]...), spent[excess:]
	}

	for _, l := range evicted {
		t.store(w, l, c)
	}
	w.lots = slices.Concat(spent, listed, current, unspent)
}

// sortByNeed puts the first lot of each group first, then the second of each, and so on. Many lots for one kind of work
// thus cannot push out those that other charges need.
func sortByNeed(unspent []*Lot) {
	slices.SortFunc(unspent, inSpendingOrder)

	var groups []Group
	position := make(map[*Lot]int, len(unspent))
	for _, l := range unspent {
		var i int
		groups, i = Summarize(groups, l)
		position[l] = groups[i].Count
	}
	slices.SortStableFunc(unspent, func(a, b *Lot) int { return cmp.Compare(position[a], position[b]) })
}

// store gives a lot its row, unless it has it already.
func (t *Tx) store(w *account, l *Lot, c *Changes) {
	w.HasRows = true
	if l.Unspent > 0 {
		w.Queue, _ = Summarize(w.Queue, l)
	}

	row, hadRow := t.stored[l.ID]
	switch {
	case !hadRow:
		t.link(l)
	case reflect.DeepEqual(&row.value, l):
		return
	default:
		c.setLot(placeOf(&row.value, row.owner), nil)
	}
	c.setLot(placeOf(l, w.name), l)
}
