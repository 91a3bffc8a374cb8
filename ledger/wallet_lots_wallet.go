package ledger

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// Package lots decides which credits pay for what. The files wallet_lots_*.go check commands, call its rules, and write
// their effect as entries. The files prelots_*.go explain what a wallet has stored before it had lots.

// Bounds of a wallet's grants.
const (
	// MaxUnspentGrants is the maximum number of grants with unspent credits in a wallet.
	MaxUnspentGrants = lots.MaxLive
	// MaxGrantsPerCharge is the maximum number of grants that one charge or hold draws on.
	MaxGrantsPerCharge = lots.MaxPerCharge
)

// Wallets gives decisions the wallets of a tenant, and the rows of their lots. A decision for which a method has
// reported false is meaningless: the store reads what was asked for, and decides again.
type Wallets interface {
	lots.Rows
	// Wallet returns a wallet to which [RefreshWallet] has been applied, or false if it is yet to be read.
	Wallet(name string) (*Budget, *Bucket, bool)
}

// WalletChanges is the effect of a decision on wallets that have lots.
type WalletChanges struct {
	// Entries holds all entries of the decision, in order.
	Entries []BucketEntry
	// Buckets holds the new Grants, Lapsed, Wallet and Lots of each wallet. Some may have no entry.
	Buckets []*Bucket
	Rows    lots.Changes
}

// SpentOutside returns what the decision has spent in other wallets than the given one.
func (c *WalletChanges) SpentOutside(wallet BucketID) (spent int64) {
	for i := range c.Entries {
		if en := &c.Entries[i]; en.Bucket != wallet {
			spent += en.Entry.Delta.spent()
		}
	}
	return spent
}

// SetLots replaces the wallet's lots, and derives its Grants from them. The lots of a plan's period are one grant for
// each origin. Queued lots appear only as sums, with Seq 0.
func (b *Bucket) SetLots(w *lots.Wallet) {
	grants := make([]Grant, 0, len(b.Grants))
	hadGrants := b.Grants != nil
	for i := range w.Lots {
		l := &w.Lots[i]
		hadGrants = hadGrants || !l.Plain
		if l.Listed() {
			grants = append(grants, grantOf(l, l.Unspent))
		}
	}

	slices.SortStableFunc(grants, compareGrants)
	grants = joinGrants(grants)
	for _, g := range w.Queue {
		if !g.Plain {
			grants = append(grants, Grant{Priority: MaxPriority, Expires: g.Latest, Kinds: g.Kinds, Free: g.Free, Amount: g.Unspent})
		}
	}

	b.Lots = w
	if hadGrants {
		b.Grants = grants
	}
}

// HasQueuedGrants reports whether some of the wallet's Grants are only sums.
func (b *Bucket) HasQueuedGrants() bool {
	return slices.ContainsFunc(b.Grants, func(g Grant) bool { return g.Seq == 0 })
}

// ExpiringTotal returns what the wallet's current grants that expire have brought, spent or not, less what was voided
// or transferred away.
func (b *Bucket) ExpiringTotal() (total int64) {
	if b.Lots == nil {
		return 0
	}

	for i := range b.Lots.Lots {
		l := &b.Lots.Lots[i]
		rolledOver := l.OfPlan && l.Period != l.ID.Period
		if !l.Listed() || l.Expires.IsZero() || rolledOver {
			continue
		}
		total += l.Unspent + max(0, l.Allocated-lots.Sum(l.Voided))

		// A lot that rolled over also counts what earlier periods spent of it, so the plan says what this one got.
		began := slices.IndexFunc(b.Plans(), func(p Plan) bool { return l.Current && p.Current.Seq == l.Listing.Entry })
		if began >= 0 {
			total += b.Plans()[began].Current.Amount - l.Amount
		}
	}

	for _, g := range b.Lots.Queue {
		if !g.Latest.IsZero() {
			total += g.Unspent
		}
	}
	return total
}

func grantOf(l *lots.Lot, amount int64) Grant {
	return Grant{
		Seq: l.Listing.Entry, Key: l.Listing.Name, Priority: l.Priority, Expires: l.Expires, Kinds: l.Kinds,
		Free: l.Free, Amount: amount,
	}
}

// joinGrants adds up the elements of a sorted list that differ only in their amounts.
func joinGrants(grants []Grant) []Grant {
	joined, run := grants[:0], 0 // joined[run:] have the same place in the spending order
	for _, g := range grants {
		if len(joined) > 0 && compareGrants(joined[run], g) != 0 {
			run = len(joined)
		}

		i := slices.IndexFunc(joined[run:], func(o Grant) bool { return o.Key == g.Key && o.Free == g.Free })
		if i < 0 {
			joined = append(joined, g)
			continue
		}
		joined[run+i].Amount += g.Amount
	}
	return joined
}

// CauseGrantExpiring is the cause of the NOTE entry that announces a grant's expiry. No command writes it, so it has no
// receipt. Its correlation is the grant's name.
const CauseGrantExpiring = KeyNote + "grant.expiring"

// lotsDue returns the due times that the wallet's Grants do not show: notices, and those of queued lots.
func (b *Bucket) lotsDue() (due []Due) {
	const queued = 1 // the entry that creates the wallet, and no grant
	if b.Lots == nil {
		return nil
	}

	for i := range b.Lots.Lots {
		l := &b.Lots.Lots[i]
		if at := l.NoticeDue(); !at.IsZero() {
			due = append(due, Due{Seq: l.Listing.Entry, At: at})
		}
	}
	for _, g := range b.Lots.Queue {
		if !g.Soonest.IsZero() {
			due = append(due, Due{Seq: queued, At: g.Soonest})
		}
	}
	return due
}

// RefreshDue reports whether [RefreshWallet] has something to do.
func (b *Bucket) RefreshDue(now time.Time) bool {
	return b.RenewalDue(now) || b.Lots != nil && b.Lots.Overdue(now)
}

// RefreshWallet renews a wallet's plans, writes off its expired credits and gives its notices. The store applies it
// before it decides any command on the wallet, so no rule meets credits that have expired but are still in the balance.
func RefreshWallet(source Wallets, budget *Budget, b *Bucket, now time.Time) (*WalletChanges, *Rejection) {
	w := beginWallet(source, budget, b, now)
	w.refresh()
	return w.finish()
}

func (w *walletTx) refresh() {
	w.renew()

	empty := w.lots.Expire(w.home.name)
	w.book(EntryBreakage, "")
	for _, l := range empty { // so that every grant's end has an event
		w.appendFunds(w.home, Entry{Type: EntryBreakage, RefersTo: l.Listing.Entry, Cause: l.Listing.Name}, 0, l.Free)
	}

	for _, l := range w.lots.GiveNotices(w.home.name) {
		w.appendEntry(w.home, &Entry{Type: EntryNote, RefersTo: l.Listing.Entry, Cause: CauseGrantExpiring, Correlation: l.Listing.Name})
	}
}

// walletTx is a decision in progress on one wallet, its home, and on the other wallets that its lots lead to.
type walletTx struct {
	Wallets
	lots *lots.Tx
	now  time.Time
	home *openWallet
	open []*openWallet

	correlation string
	// mayExceedDebt is set if the command may leave the home wallet with more debt than its policy allows.
	mayExceedDebt bool

	entries   []BucketEntry
	rejection *Rejection
}

// openWallet is the working copy of a wallet. Its Lots and Grants stay as they were until the decision is finished.
type openWallet struct {
	Bucket
	name   string
	budget *Budget
	// ownsState is set once Wallet is a copy.
	ownsState bool
	// books are the wallet's at the start of the decision.
	books lots.Books
}

func beginWallet(source Wallets, budget *Budget, b *Bucket, now time.Time) *walletTx {
	w := &walletTx{Wallets: source, now: now}
	w.lots = lots.Begin(w, now)
	w.home = w.include(budget, b)
	return w
}

func (w *walletTx) include(budget *Budget, b *Bucket) *openWallet {
	o := &openWallet{Bucket: *b, name: b.ID.Budget.String(), budget: budget}
	if b.Lots == nil {
		o.openLots()
	}
	o.books = w.booksAtStart(o)
	w.open = append(w.open, o)
	return o
}

// openLots gives a wallet its lots, at the first change of its credits.
func (o *openWallet) openLots() {
	o.state().Conversion = Conversion{Seq: o.Seq}
	o.Lots = &lots.Wallet{Clock: o.Seq}
}

// unread stands for the definition of a wallet that is yet to be read.
var unread = &Budget{}

func (w *walletTx) wallet(name string) *openWallet {
	for _, o := range w.open {
		if o.name == name {
			return o
		}
	}

	budget, b, read := w.Wallet(name)
	if !read {
		budget, b = unread, &Bucket{ID: BucketID{Budget: ParseBudget(w.home.ID.Budget.Tenant, name)}}
	}
	return w.include(budget, b)
}

// Account implements lots.Source.
func (w *walletTx) Account(name string) (lots.Account, bool) {
	o := w.wallet(name)
	account := lots.Account{Wallet: *o.Lots, Successor: o.Wallet.MergedInto, Grace: o.budget.Policy.RefundGrace}
	account.Books, account.InMoney = o.books, IsCurrency(o.budget.Currency)
	return account, o.budget != unread
}

// state returns the wallet's state for modification.
func (o *openWallet) state() *WalletState {
	if !o.ownsState {
		o.Wallet, o.ownsState = o.Wallet.clone(), true
	}
	return o.Wallet
}

func (w *walletTx) finish() (*WalletChanges, *Rejection) {
	changes := &WalletChanges{Rows: w.lots.Finish()}
	if err := w.lots.Damage(); err != nil {
		return nil, w.home.corrupt(err)
	}
	if w.rejection != nil {
		return nil, w.rejection
	}

	for _, o := range w.open {
		next := w.lots.Wallet(o.name)
		w.recordBooks(o, &next.Books)

		o.SetLots(next)
		if o.Lots.Unspent()-o.Lots.Debt() != o.Available {
			return nil, o.corrupt(nil)
		}
		changes.Buckets = append(changes.Buckets, &o.Bucket)
	}

	changes.Entries = w.entries
	return changes, nil
}

func (o *openWallet) corrupt(cause error) *Rejection {
	return &Rejection{Code: Corrupt, Message: "the lots of wallet " + o.name + " do not explain its balance", Cause: cause}
}
