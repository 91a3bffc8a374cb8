package lots

import (
	"fmt"
	"slices"
	"time"
)

// maxMerges bounds the successive merges that a lot follows, which only a damaged row could make endless.
const maxMerges = 64

// Rows holds what does not fit into a [Wallet]. Each method reports false if its rows are yet to be read, and returns
// values that the caller may keep.
type Rows interface {
	// Lot returns a lot that is spent or in its owner's queue, or nil.
	Lot(owner string, id ID) (*Lot, bool)
	// Queued returns the lots in a wallet's queue, and Spent the stored lots without credits that it has created.
	Queued(wallet string) ([]Lot, bool)
	Spent(wallet string) ([]Lot, bool)
	// Named returns the IDs of the links with a wallet and a name.
	Named(wallet, name string) ([]ID, bool)
	// Page returns a page of the tree of debts.
	Page(id PageID) ([]*Debt, bool)
}

// Source is the state that a [Tx] reads.
type Source interface {
	Rows
	// Account returns a wallet, or false if it is yet to be read.
	Account(wallet string) (Account, bool)
}

// Account is a wallet with the settings that the rules need.
type Account struct {
	Wallet
	// Successor is the wallet that this one was merged into, or empty.
	Successor string
	// Grace is how long credits that return to an expired lot stay valid.
	Grace time.Duration
	// InMoney is set if the wallet's unit is a currency.
	InMoney bool
}

// account is the working copy of a wallet.
type account struct {
	Account
	name string
	// lots replaces Wallet.Lots, and includes the rows that were read.
	lots []*Lot
	// ownsDebts is set once Wallet.Debts is a copy.
	ownsDebts bool
	pages     map[PageID][]*Debt
	// chargeDebtBefore is what the wallet owed for charges when the transaction began.
	chargeDebtBefore int64
}

func (w *account) tick() uint64 {
	w.Clock++
	return w.Clock
}

// Tx applies the rules to copies of a tenant's wallets. The lots that it returns are those copies.
type Tx struct {
	// BackupEnd, if set, lets [Tx.Spend] take the credits of lots that have expired after it.
	BackupEnd time.Time

	source   Source
	now      time.Time
	accounts []*account
	// stored holds the rows of lots as they were read.
	stored map[ID]storedLot
	links  []Link
	moves  []Move

	incomplete bool
	damage     error
	repayFirst []*Lot // see RepayFirst

	// changes has every lot of the transaction, and transits is by their Root.
	changes        []change
	transits       map[ID]transit
	correctsImport bool

	forgives bool // see Forgive
	forgiven int64

	soldAhead []*Lot // see StartSold
	lapses    map[*Lot][]lapsed
	ended     Endings
}

type storedLot struct {
	working *Lot
	value   Lot
	owner   string
}

// Begin starts a transaction at the given time.
func Begin(source Source, now time.Time) *Tx { return &Tx{source: source, now: now} }

// Damage returns the first contradiction that was found in the stored rows, or nil.
func (t *Tx) Damage() error { return t.damage }

func (t *Tx) damaged(format string, args ...any) {
	if t.damage == nil && !t.incomplete {
		t.damage = fmt.Errorf(format, args...)
	}
}

func (t *Tx) require(read bool) { t.incomplete = t.incomplete || !read }

func (t *Tx) account(name string) *account {
	for _, w := range t.accounts {
		if w.name == name {
			return w
		}
	}

	stored, read := t.source.Account(name)
	t.require(read)

	w := &account{Account: stored, name: name, lots: make([]*Lot, len(stored.Lots))}
	w.Queue, w.Lots = slices.Clone(stored.Queue), slices.Clone(stored.Lots)
	w.chargeDebtBefore = w.Debt() - w.Books.OrderDebt
	t.changes = slices.Grow(t.changes, len(w.Lots))
	for i := range w.Lots {
		w.lots[i] = &w.Lots[i]
		t.changes = append(t.changes, change{w.lots[i], w.lots[i].standing()})
		w.lots[i].Voided = slices.Clone(w.lots[i].Voided)
	}
	t.accounts = append(t.accounts, w)
	return w
}

// owner returns the wallet that has the lots and debts of the named one.
func (t *Tx) owner(name string) *account {
	w := t.account(name)
	for range maxMerges {
		if w.Successor == "" {
			return w
		}

		successor := t.account(w.Successor)
		if len(w.lots) > 0 || w.Debt() > 0 {
			t.handOver(w, successor)
		}
		w = successor
	}

	t.damaged("the merges of wallet %s lead to no wallet", name)
	w.Successor = ""
	return w
}

// Owner returns the wallet that has the lots and debts of the named one: itself, or its last successor.
func (t *Tx) Owner(wallet string) string { return t.owner(wallet).name }

// Debt returns what a wallet itself owes.
func (t *Tx) Debt(wallet string) int64 { return t.account(wallet).Debt() }

// MoveKind says why a wallet's balance changes.
type MoveKind uint8

// Kinds of moves.
const (
	Use      MoveKind = iota // the command adds or takes credits, or changes a debt
	Expiry                   // credits expire, or are restored if the amount is positive
	Crossing                 // credits come from another wallet
)

// Move is a change of a wallet's balance.
type Move struct {
	Kind   MoveKind
	Amount int64
	// Lot is nil if a debt changes. Listing and Expires are the lot's at the time, and Listing always names the wallet.
	Lot     *Lot
	Listing Listing
	Expires time.Time
	// From is where a Crossing starts.
	From Listing
}

// Moves returns the moves since the last call.
func (t *Tx) Moves() []Move {
	moves := t.moves
	t.moves = nil
	return moves
}

func (t *Tx) record(kind MoveKind, l *Lot, amount int64) {
	t.moves = append(t.moves, Move{Kind: kind, Amount: amount, Lot: l, Listing: l.Listing, Expires: l.Expires})
}

// recordDebt records that a wallet's debt has grown by amount.
func (t *Tx) recordDebt(w *account, amount int64) {
	t.moves = append(t.moves, Move{Amount: -amount, Listing: Listing{Wallet: w.name}})
}

// credit adds unspent credits to a lot, or takes them if amount is negative.
func (t *Tx) credit(l *Lot, amount int64) {
	if amount != 0 {
		l.Unspent += amount
		t.record(Use, l, amount)
	}
}

// writeOff makes unspent credits expire, or restores them if amount is negative.
func (t *Tx) writeOff(l *Lot, amount int64) {
	if amount != 0 {
		l.Unspent -= amount
		l.Expired += amount
		t.account(l.Listing.Wallet).Expired += amount
		t.record(Expiry, l, -amount)
	}
}
