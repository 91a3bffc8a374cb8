package lots

import (
	"fmt"
	"slices"
)

// A Tally proves that lots, debts and charges agree, in any order of reading. It is called with a positive amount for
// each reference to a source, and with a negative one for what the source itself records. Over a wallet and those merged
// with it, each source must add up to zero.
type Tally func(source ID, isDebt bool, amount int64)

// expiredCredits is the source under which the lots' expired credits meet their wallet's sum of them.
var expiredCredits ID

// deferredPrices is the same for the deferred revenue of priced lots.
var deferredPrices = ID{Number: 1}

// Allocations tallies the allocations of a charge.
func (add Tally) Allocations(list []Allocation) {
	for _, a := range list {
		add(a.Source, a.IsDebt, a.Amount)
	}
}

// Lot tallies a lot.
func (add Tally) Lot(l *Lot) {
	add(l.ID, false, -l.Allocated)
	add(expiredCredits, false, l.Expired)
	add.Allocations(l.Voided)
	if l.Price != nil {
		add(deferredPrices, false, l.Price.Booked[deferred])
	}
}

// Wallet tallies a wallet's row, except for its lots.
func (add Tally) Wallet(name string, w *Wallet) {
	add(expiredCredits, false, -w.Expired)
	add(deferredPrices, false, -w.Books.Priced)
	for level, nodes := range w.Debts {
		add.nodes(name, nodes, level, w.first(level))
	}
}

// Page tallies a page of debts, whose open amounts refer to the node above them.
func (add Tally) Page(id PageID, page []*Debt) {
	add.nodes(id.Wallet, page, id.Level-1, id.Index*PageSize)
	for _, d := range page {
		add(nodeID(id.Wallet, id.Level, id.Index), true, d.Open)
	}
}

func (add Tally) nodes(wallet string, nodes []*Debt, level int, first uint64) {
	for i, d := range nodes {
		add(nodeID(wallet, level, first+uint64(i)), true, -d.Open-Sum(d.Paid))
		add.Allocations(d.Paid)
	}
}

func nodeID(wallet string, level int, index uint64) ID {
	return ID{Wallet: wallet, Number: index, Period: uint32(level)}
}

// Check returns an error unless every unit of the lot is in exactly one place.
func (l *Lot) Check() error {
	negative := min(l.Unspent, l.Allocated, l.Expired, l.Removed, l.Moved) < 0
	if negative || l.Amount != l.Unspent+l.Allocated+l.Expired+l.Removed+l.Moved {
		return fmt.Errorf("lot %d (%s) of %d has %d unspent, %d allocated, %d expired, %d removed and %d moved",
			l.ID.Number, l.Grant, l.Amount, l.Unspent, l.Allocated, l.Expired, l.Removed, l.Moved)
	}
	if l.Ended && l.Unspent > 0 {
		return fmt.Errorf("lot %d (%s) has ended, but has %d unspent", l.ID.Number, l.Grant, l.Unspent)
	}
	return nil
}

// CheckQueue returns an error unless the wallet's groups describe its queued lots.
func (w *Wallet) CheckQueue(queued []Lot) error {
	rest := slices.Clone(w.Queue)
	for i := range queued {
		l := &queued[i]
		j := slices.IndexFunc(rest, func(g Group) bool { return g.matches(l) })
		if j < 0 || !rest[j].bounds(l) {
			return fmt.Errorf("queued lot %d (%s) is not in the wallet's sums", l.ID.Number, l.Grant)
		}

		rest[j].Count--
		rest[j].Unspent -= l.Unspent
	}

	for _, g := range rest {
		if g.Count != 0 || g.Unspent != 0 {
			return fmt.Errorf("its sums exceed its queue by %d lots and %d credits", g.Count, g.Unspent)
		}
	}
	return nil
}

func (g *Group) bounds(l *Lot) bool {
	return g.First.compare(l.rank()) <= 0 && !l.due().Before(g.Soonest) && !l.Expires.After(g.Latest)
}
