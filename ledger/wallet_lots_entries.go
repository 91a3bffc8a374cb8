package ledger

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// Entries speak of grants and of the general balance, which is the plain lots less the debt. A command's own entries are
// all in its home wallet, where its receipt explains them. What it changes in another wallet passes through the home
// wallet, as a DEFUND and a FUND that name each other's bucket as their peer.

// grantShare is the net change of one grant, or of a wallet's general balance.
type grantShare struct {
	shareKey
	wallet *openWallet
	// lot is one of the grant's lots, or nil for the general balance.
	lot    *lots.Lot
	amount int64
}

type shareKey struct {
	kind    lots.MoveKind
	listing lots.Listing
	expires int64
	free    bool
	// unlisted tells lots apart that have no entry yet.
	unlisted *lots.Lot
}

// seq returns the number by which entries refer to the share's grant. A new grant gets that of the next entry.
func (s *grantShare) seq() uint64 {
	if s.lot == nil || s.listing.Entry != 0 {
		return s.listing.Entry
	}

	s.listing.Entry = s.wallet.Seq + 1
	if listing := &s.lot.Listing; listing.Wallet == s.wallet.name {
		listing.Entry = cmp.Or(listing.Entry, s.listing.Entry)
		s.listing.Entry = listing.Entry
	}
	return s.listing.Entry
}

// booking turns the moves of lots into entries.
type booking struct {
	*walletTx
	moves  []lots.Move
	shares []*grantShare
	byKey  map[shareKey]*grantShare // once there are many
	// moveCause is the cause of the entries that move credits between wallets.
	moveCause string
}

// beginBooking writes the entries that bring credits to the home wallet: those that cross between wallets, that are
// restored, or that the command takes from another wallet.
func (w *walletTx) beginBooking(moveCause string) *booking {
	moves := w.lots.Moves()
	b := &booking{walletTx: w, moves: moves, moveCause: moveCause}
	for i := range moves {
		if m := &moves[i]; m.Kind != lots.Crossing {
			b.shareOf(m.Kind, m, m.Listing).amount += m.Amount
		}
	}

	for i := range moves {
		if moves[i].Kind == lots.Crossing {
			b.cross(&moves[i])
		}
	}
	b.writeExpiries(1)
	for _, s := range b.shares {
		if s.kind == lots.Use && s.wallet != w.home && s.amount < 0 {
			b.move(s, b.general(w.home), -s.amount)
		}
	}
	return b
}

// end writes the entries that take credits from the home wallet: to another wallet, or because they have expired.
func (b *booking) end() {
	for _, s := range b.shares {
		if s.kind == lots.Use && s.wallet != b.home && s.amount > 0 {
			b.move(b.general(b.home), s, s.amount)
		}
	}
	b.writeExpiries(-1)
}

func (b *booking) shareOf(kind lots.MoveKind, m *lots.Move, listing lots.Listing) *grantShare {
	if m.Lot == nil || m.Lot.Plain {
		return b.general(b.wallet(listing.Wallet))
	}

	key := shareKey{kind: kind, listing: listing, expires: m.Expires.UnixMilli(), free: m.Lot.Free}
	if listing.Entry == 0 {
		key.unlisted = m.Lot
	}
	return b.find(key, m.Lot)
}

func (b *booking) general(o *openWallet) *grantShare {
	return b.find(shareKey{listing: lots.Listing{Wallet: o.name}}, nil)
}

func (b *booking) find(key shareKey, l *lots.Lot) *grantShare {
	const few = 8
	for _, s := range b.shares[:min(few, len(b.shares))] {
		if s.shareKey == key {
			return s
		}
	}
	if s := b.byKey[key]; s != nil {
		return s
	}

	s := &grantShare{shareKey: key, wallet: b.wallet(key.listing.Wallet), lot: l}
	if len(b.shares) == few {
		b.byKey = map[shareKey]*grantShare{}
	}
	if b.byKey != nil {
		b.byKey[key] = s
	}
	b.shares = append(b.shares, s)
	return s
}

// cross writes the entries of credits that change their wallet. Those that repay debt there go to its general balance.
func (b *booking) cross(m *lots.Move) {
	from, to := b.shareOf(lots.Use, m, m.From), b.shareOf(lots.Use, m, m.Listing)
	general := b.general(to.wallet)

	repaid := max(0, min(m.Amount, -to.amount, general.amount))
	to.amount += repaid
	general.amount -= repaid

	b.move(from, general, repaid)
	b.move(from, to, m.Amount-repaid)
}

func (b *booking) move(from, to *grantShare, amount int64) {
	if amount == 0 {
		return
	}

	free := from.free || to.free
	cause := cmp.Or(b.moveCause, Truncate("merge:"+from.wallet.name, MaxIDBytes))
	b.appendFunds(from.wallet, Entry{Type: EntryDefund, RefersTo: from.seq(), Cause: cause, Peer: &to.wallet.ID}, -amount, free)
	b.appendFunds(to.wallet, Entry{Type: EntryFund, RefersTo: to.seq(), Cause: cause, Peer: &from.wallet.ID}, amount, free)
}

// writeExpiries writes the credits that are restored if sign is 1, and those that expire if it is -1.
func (b *booking) writeExpiries(sign int64) {
	for _, s := range b.shares {
		if s.kind == lots.Expiry && sign*s.amount > 0 {
			b.appendFunds(s.wallet, Entry{Type: EntryBreakage, RefersTo: s.seq(), Cause: s.listing.Name}, s.amount, s.free)
		}
	}
}

// book writes what the rules have done since the last booking, with one entry of the given type for each grant and one
// for the general balance.
func (w *walletTx) book(t EntryType, cause string) {
	b := w.beginBooking(Truncate(strings.ToLower(t.String())+":"+cause, MaxIDBytes))

	var grants []*grantShare
	general := int64(0)
	for _, s := range b.shares {
		switch {
		case s.kind != lots.Use:
		case s.lot == nil:
			general += s.amount
		default:
			grants = append(grants, s)
		}
	}

	// The general balance is repaid and defunded first, but a void and its undo turn to it last.
	generalLast := t == EntryVoid || t == EntryUndoVoid
	if general != 0 && !generalLast {
		w.bookGeneral(Entry{Type: t, Cause: cause}, general, grants)
	}
	for _, s := range grants {
		if s.amount == 0 {
			continue
		}

		en := Entry{Type: t, Cause: cause}
		if s.wallet == w.home {
			en.RefersTo = s.seq()
		}
		w.appendFunds(w.home, en, s.amount, s.free)
	}
	if general != 0 && generalLast {
		w.appendFunds(w.home, Entry{Type: t, Cause: cause}, general, false)
	}
	b.end()
}

// bookGeneral writes a change of the general balance. Credits of the grants that repay debt there keep their origin.
func (w *walletTx) bookGeneral(en Entry, amount int64, grants []*grantShare) {
	free := int64(0)
	for _, s := range grants {
		switch {
		case !s.free || amount < 0:
		case en.Type == EntryRollover: // what the grants have lost
			free -= s.amount
		default: // the one grant that has arrived
			free = amount
		}
	}

	if free != 0 {
		w.appendFunds(w.home, en, free, true)
	}
	if free != amount {
		w.appendFunds(w.home, en, amount-free, false)
	}
}

// paid returns what each grant has paid, for the receipt of a command on a charge.
func (b *booking) paid() (grants []Grant) {
	for _, s := range b.shares {
		if s.kind == lots.Use && s.lot != nil && s.amount != 0 {
			g := grantOf(s.lot, -s.amount)
			g.Seq, g.Key = s.seq(), s.listing.Name
			grants = append(grants, g)
		}
	}
	return abridge(append(grants, packsOf(b.moves)...))
}

// abridge keeps a receipt small: beyond MaxGrants, it lists only a sum for each origin, with Seq 0.
func abridge(grants []Grant) []Grant {
	if len(grants) <= MaxGrants {
		return grants
	}

	var rest []Grant
	for _, g := range grants[MaxGrants:] {
		if !g.IsOverdraft() {
			g = Grant{Free: g.Free, Amount: g.Amount}
		}
		rest = append(rest, g)
	}
	return slices.Concat(grants[:MaxGrants], sumGrants(rest))
}

// appendFunds appends an entry that changes a wallet's funds by amount.
func (w *walletTx) appendFunds(o *openWallet, en Entry, amount int64, free bool) {
	en.Delta = Balances{Funded: amount, Available: amount}
	en.Correlation = fundsCorrelation(w.correlation, free)
	w.appendEntry(o, &en)
}

// appendEntry gives an entry its Seq and balances, and appends it to a wallet.
func (w *walletTx) appendEntry(o *openWallet, en *Entry) {
	floor := o.budget.Policy.Floor()
	if w.mayExceedDebt || o != w.home {
		if debt := max(w.lots.Debt(o.name), o.Lots.Debt()); debt > -o.Floor(floor) {
			o.state().MaxDebt = debt
		}
	}

	after, r := apply(&o.Bucket, en.Delta, floor)
	w.rejection = cmp.Or(w.rejection, r)
	en.Seq, en.After = o.Seq+1, after
	o.Seq, o.Balances = en.Seq, after
	w.entries = append(w.entries, BucketEntry{Bucket: o.ID, Entry: *en})
}
