package ledger

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// A wallet keeps books in money: from its next change if its unit is a currency, and otherwise from its first price.
// Its blocks record how they change.

// CauseRevenueMoved is the cause of the NOTE entry of a wallet whose books have changed while its balance has not, as when a
// hold is committed after a merge. No command writes it, so it has no receipt.
const CauseRevenueMoved = KeyNote + "revenue.moved"

var noBooks lots.Books

// Books returns the books of a wallet, which are zero if it has none. The caller must not modify them.
func (b *Bucket) Books() *lots.Books {
	if b.Lots == nil {
		return &noBooks
	}
	return &b.Lots.Books
}

// CheckDeferred returns an error unless the flows in the books of a wallet in a custom unit leave what its lots and its
// scheduled grants defer. A wallet in a currency also defers credits without a price, at face value.
func (b *Bucket) CheckDeferred(unit string) error {
	books := b.Books()

	deferred := books.Priced
	for _, p := range b.Plans() {
		if p.Sold {
			deferred += p.Price.Amount
		}
	}

	if IsCurrency(unit) || books.Deferred() == deferred {
		return nil
	}
	return fmt.Errorf("its sales less its revenue, breakage and voids leave %d, but its grants defer %d", books.Deferred(), deferred)
}

// hasBooks reports whether the command's wallet has books, or is about to open them.
func (v *View) hasBooks() bool {
	return v.Wallets != nil && (IsCurrency(v.Budget.Currency) || v.payer().Books().Currency != "")
}

// booksAtStart returns the books with which a wallet enters a decision.
func (w *walletTx) booksAtStart(o *openWallet) lots.Books {
	if w.Wallets == nil { // a projection books nothing
		return *o.Books()
	}
	return o.BooksAtNextChange(o.budget)
}

// BooksAtNextChange returns the books of a wallet with lots, or those that it would open now.
func (b *Bucket) BooksAtNextChange(budget *Budget) lots.Books {
	if b.Books().Currency != "" || !IsCurrency(budget.Currency) {
		return *b.Books()
	}

	books := b.newBooks(budget.Currency)
	books.Opening = b.totals().Bought(b.Balances)
	return books
}

func (b *Bucket) newBooks(currency string) lots.Books {
	return lots.Books{Currency: currency, Earlier: b.Funded + b.Lots.Expired}
}

// openBooks opens a wallet's books for prices in a currency, which may be empty.
func (w *walletTx) openBooks(o *openWallet, currency string) {
	if currency != "" {
		w.lots.OpenBooks(o.name, o.newBooks(currency))
	}
}

// sell books credits that have just arrived in a lot.
func (w *walletTx) sell(l *lots.Lot, credits int64, p Price, as lots.Flow) {
	var price *int64
	if p.Stated() {
		w.openBooks(w.home, p.Currency)
		price = new(min(p.Amount, w.home.roomForPrices())) // a renewal cannot be rejected
	}
	w.lots.Sell(l, credits, price, as)
}

// flowOf returns how the credits of a grant arrive. order is that of store credit.
func flowOf(grant, order string) lots.Flow {
	switch {
	case order != "":
		return lots.Issued
	case IsOpeningKey(grant):
		return lots.Imported
	default:
		return lots.Sold
	}
}

// usage describes an attempt, which may be nil.
func (a *Attempt) usage(key OrderKey) lots.Usage {
	if a == nil {
		return lots.Usage{}
	}

	u := lots.Usage{BeforeLots: a.BeforeLots, Taken: a.Leg.taken(), Held: a.Leg.Held, IsOrder: !key.IsCharge()}
	if a.Charge != nil {
		u.Allocations = a.Charge.Allocations
	}
	return u
}

// recordBooks makes sure that a wallet's books change only together with a block.
func (w *walletTx) recordBooks(o *openWallet, next *lots.Books) {
	hasEntry := slices.ContainsFunc(w.entries, func(e BucketEntry) bool { return e.Bucket == o.ID })

	switch {
	case hasEntry:
	case *next == o.books:
		*next = *o.Books()
	case next.Totals != o.books.Totals, next.Currency != o.Books().Currency:
		w.appendEntry(o, &Entry{Type: EntryNote, Cause: CauseRevenueMoved})
	}
}

// packsOf returns what each plain lot has paid, with Seq 0, if any of them has a price. The others are named too, because a
// receipt's order tells which credits return first.
func packsOf(moves []lots.Move) (packs []Grant) {
	isPack := func(m lots.Move) bool { return m.Kind == lots.Use && m.Lot != nil && m.Lot.Plain }
	if !slices.ContainsFunc(moves, func(m lots.Move) bool { return isPack(m) && m.Lot.Price != nil }) {
		return nil
	}

	index := map[*lots.Lot]int{}
	for _, m := range moves {
		if !isPack(m) {
			continue
		}

		if _, listed := index[m.Lot]; !listed {
			index[m.Lot] = len(packs)
			packs = append(packs, Grant{Key: m.Lot.Grant})
		}
		packs[index[m.Lot]].Amount -= m.Amount
	}
	return slices.DeleteFunc(packs, func(g Grant) bool { return g.Amount == 0 })
}
