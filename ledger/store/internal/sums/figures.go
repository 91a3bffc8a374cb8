package sums

import (
	"encoding/binary"
	"errors"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// The figures of a group. Their order is stored.
const (
	// additions counts what was added, so that figures that cancel out still change the row.
	additions = iota
	// magnitude bounds the other figures, in units of 1<<magnitudeShift.
	magnitude
	spent
	refunded

	funded
	reserved

	expired
	imported

	// The remaining figures depend on a wallet's earlier blocks.
	debt
	// occupied and emptied count wallets; see [presence].
	occupied
	emptied
	freeSpent
	freeRefunded
	freeOutstanding
	overdraftSpent
	overdraftRefunded
	overdraftHeld

	// firstFlow begins the [lots.Flows] of the groups that have books.
	firstFlow
	numFigures = firstFlow + lots.NumFlows
)

const (
	magnitudeShift = 20
	// maxMagnitude leaves room for the amounts that are too small to count.
	maxMagnitude = 1 << (62 - magnitudeShift)
)

// figures are the totals of a group, or a change to them.
type figures [numFigures]int64

func (f *figures) add(g *figures, sign int64) {
	for i := range f {
		f[i] += sign * g[i]
	}
}

func (f *figures) balance() int64 { return f[funded] - f[spent] + f[refunded] }

func (f *figures) money() *lots.Flows { return (*lots.Flows)(f[firstFlow:]) }

// count records one addition of the given amounts.
func (f *figures) count(amounts ...int64) {
	f[additions]++
	for _, amount := range amounts {
		f[magnitude] += max(amount, -amount) >> magnitudeShift
	}
}

// encode returns the first n figures as the digits of one little-endian integer in base 1<<64, so that one atomic add
// changes them all. A negative digit borrows from the next.
func (f *figures) encode(n int) []byte {
	value, borrow := make([]byte, 0, 8*n), int64(0)
	for _, figure := range f[:n] {
		digit := figure + borrow
		value = binary.LittleEndian.AppendUint64(value, uint64(digit))
		borrow = digit >> 63
	}
	return value
}

var errLength = errors.New("the value has the wrong length")

func decodeFigures(value []byte, n int) (f figures, err error) {
	if len(value) != 8*n {
		return f, errLength
	}

	borrow := int64(0)
	for i := range n {
		digit := int64(binary.LittleEndian.Uint64(value[8*i:]))
		f[i] = digit - borrow
		borrow = digit >> 63
	}
	return f, nil
}

// class says what a group sums. Its values are stored.
type class uint8

const (
	campaigns class = iota
	wallets
	giftCards
	campaignShares
	walletShares
	// campaignSales has the orders of a campaign as additions, and their totals as spent.
	campaignSales
	// sharedSales is the part of campaignSales that another campaign has counted first.
	sharedSales
)

// width returns the number of figures that the class uses.
func (c class) width() int {
	switch c {
	case campaigns:
		return reserved + 1
	case wallets, giftCards:
		return firstFlow
	default:
		return refunded + 1
	}
}

// group identifies what a row sums, within a tenant.
type group struct {
	class class
	// funder and key name a campaign. Wallets have no key, except for endedKey.
	funder, key string
	currency    string
	// payer is the funder whose share this is or, for wallets with books, the currency of their prices.
	payer string
}

func (g *group) ofWallets() bool { return g.class == wallets || g.class == giftCards }

func (g *group) hasBooks() bool { return g.ofWallets() && g.payer != "" }

// withoutBooks returns the group that has the same wallets before they open their books.
func (g group) withoutBooks() group {
	if g.ofWallets() {
		g.payer = ""
	}
	return g
}

// width returns the number of figures that the group uses.
func (g *group) width() int {
	if g.hasBooks() {
		return numFigures
	}
	return g.class.width()
}

// A change is what one block adds to one group. Times are in Unix milliseconds.
type change struct {
	group
	figures
	at int64
	// since, unless zero, restricts the change to the periods that also contain that earlier time. Such a change has only
	// the figure emptied.
	since int64
}
