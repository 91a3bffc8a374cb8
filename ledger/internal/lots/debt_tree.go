package lots

import (
	"iter"
	"maps"
	"slices"
)

// A wallet with an overdraft can have a debt for each of a million charges, and one grant may repay them all. So debts
// are numbered from 0, and form a tree. Older debts leave the wallet in pages, each of which is replaced by one node on
// the next level that owes their sum; older nodes leave in the same way.
//
// A repayment changes only the nodes in the wallet's row. A node passes its Paid on to its children, the oldest first,
// when one of them is needed. The pages above a debt follow from its number, so they are read in one round trip.

const (
	// PageSize is the number of nodes in a page.
	PageSize = 1 << pageBits
	pageBits = 5
	// keptDebts is the number of nodes that stay on a level when a page leaves it, since recent charges change most.
	keptDebts = 8
	// maxPaid is the number of lots in a node's Paid at which they move out, which keeps rows small.
	maxPaid = 32
)

// PageID identifies the children of the node with a level and an index. Debts are on level 0.
type PageID struct {
	Wallet string
	Level  int
	Index  uint64
}

// debts returns the wallet's nodes for modification.
func (w *account) debts() [][]*Debt {
	if w.ownsDebts {
		return w.Debts
	}

	levels := make([][]*Debt, max(1, len(w.Debts)))
	for i, level := range w.Debts {
		for _, d := range level {
			node := *d
			node.Paid = slices.Clone(d.Paid)
			levels[i] = append(levels[i], &node)
		}
	}
	w.Debts, w.ownsDebts, w.pages = levels, true, map[PageID][]*Debt{}
	return levels
}

// first returns the index of the first node that the wallet holds on a level.
func (w *Wallet) first(level int) (index uint64) {
	for _, above := range slices.Backward(w.Debts[level+1:]) {
		index = (index + uint64(len(above))) * PageSize
	}
	return index
}

func (w *account) addDebt(d *Debt) ID {
	levels := w.debts()
	id := ID{Wallet: w.name, Number: w.first(0) + uint64(len(levels[0]))}
	levels[0] = append(levels[0], d)
	return id
}

// cover widens the node's range of repayments.
func (d *Debt) cover(order uint64) {
	if order != 0 && (d.Oldest == 0 || order < d.Oldest) {
		d.Oldest = order
	}
	d.Newest = max(d.Newest, order)
}

// children returns the page below a node, and passes the node's repayments on to it.
func (t *Tx) children(w *account, node *Debt, level int, index uint64) []*Debt {
	id := PageID{w.name, level, index}
	page := w.pages[id]
	if page == nil {
		var read bool
		page, read = t.source.Page(id)
		t.require(read)
		for len(page) < PageSize {
			t.damaged("page %v of debts is missing", id)
			page = append(page, &Debt{})
		}
		w.pages[id] = page
	}

	for _, a := range node.Paid {
		pay(page, a)
	}
	node.Paid = nil
	return page
}

// pathTo returns the nodes above a debt, and then the debt.
func (t *Tx) pathTo(id ID) []*Debt {
	w := t.account(id.Wallet)
	levels := w.debts()
	indexOn := func(level int) uint64 { return id.Number >> (pageBits * level) }

	level := 0
	for indexOn(level) < w.first(level) {
		level++
	}
	position := indexOn(level) - w.first(level)
	if position >= uint64(len(levels[level])) {
		t.damaged("debt %v is missing", id)
		return []*Debt{{}}
	}

	path := []*Debt{levels[level][position]}
	for ; level > 0; level-- {
		page := t.children(w, path[len(path)-1], level, indexOn(level))
		path = append(path, page[indexOn(level-1)%PageSize])
	}
	return path
}

func (t *Tx) debt(id ID) *Debt {
	path := t.pathTo(id)
	return path[len(path)-1]
}

// walk yields a wallet's debts, the newest first. It skips the nodes that are not wanted, with all below them.
func (t *Tx) walk(w *account, wanted func(*Debt) bool) iter.Seq2[ID, *Debt] {
	return func(yield func(ID, *Debt) bool) {
		var visit func(nodes []*Debt, level int, first uint64) bool
		visit = func(nodes []*Debt, level int, first uint64) bool {
			for i, node := range slices.Backward(nodes) {
				index, more := first+uint64(i), true
				switch {
				case !wanted(node):
				case level == 0:
					more = yield(ID{Wallet: w.name, Number: index}, node)
				default:
					more = visit(t.children(w, node, level, index), level-1, index*PageSize)
				}
				if !more {
					return false
				}
			}
			return true
		}

		for level, nodes := range w.debts() {
			if !visit(nodes, level, w.first(level)) {
				return
			}
		}
	}
}

// repaidBetween yields the debts that may have a repayment with an Order in (since, until].
func (t *Tx) repaidBetween(w *account, since, until uint64) iter.Seq2[ID, *Debt] {
	return t.walk(w, func(d *Debt) bool { return d.Newest > since && d.Oldest <= until })
}

// packDebts moves a wallet's older nodes and long lists of repayments to pages, and adds its pages to c.
func (t *Tx) packDebts(w *account, c *Changes) {
	if !w.ownsDebts {
		return
	}

	for level, nodes := range w.Debts {
		t.shorten(w, nodes, level, w.first(level))
	}
	for level := 0; level < len(w.Debts); level++ {
		for len(w.Debts[level]) >= PageSize+keptDebts {
			w.packPage(level)
		}
	}

	if c.Pages == nil {
		c.Pages = w.pages
		return
	}
	maps.Copy(c.Pages, w.pages)
}

// shorten shortens the long lists of repayments in some nodes of a level, and in the pages below them that were read.
func (t *Tx) shorten(w *account, nodes []*Debt, level int, first uint64) {
	for i, node := range nodes {
		index, long := first+uint64(i), len(node.Paid) >= maxPaid
		switch {
		case level == 0 && long:
			w.bundle(node)
		case level > 0 && (long || w.pages[PageID{w.name, level, index}] != nil):
			t.shorten(w, t.children(w, node, level, index), level-1, index*PageSize)
		}
	}
}

// bundle replaces each run of lots that have repaid a debt by a new debt that they have repaid.
func (w *account) bundle(d *Debt) {
	const runLength = maxPaid - 1 // so that a bundle is not bundled again

	var kept, run []Allocation
	for _, a := range d.Paid {
		run = append(run, a)
		switch {
		case a.IsDebt:
			kept, run = append(kept, run...), nil
		case len(run) == runLength:
			id := w.addDebt(&Debt{Paid: run, Oldest: run[0].Order, Newest: a.Order})
			kept, run = append(kept, Allocation{Source: id, IsDebt: true, Order: a.Order, Amount: Sum(run)}), nil
		}
	}
	d.Paid = append(kept, run...)
}

// packPage replaces the oldest nodes of a level by one on the next level.
func (w *account) packPage(level int) {
	page, parent := slices.Clip(w.Debts[level][:PageSize]), &Debt{}
	for _, d := range page {
		parent.Open += d.Open
		parent.cover(d.Oldest)
		parent.cover(d.Newest)
	}
	w.pages[PageID{w.name, level + 1, w.first(level) / PageSize}] = page

	if level+1 == len(w.Debts) {
		w.Debts = append(w.Debts, nil)
	}
	w.Debts[level] = w.Debts[level][PageSize:]
	w.Debts[level+1] = append(w.Debts[level+1], parent)
}
