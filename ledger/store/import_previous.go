package store

import (
	"math"
	"math/big"
	"slices"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// awaitPrevious sets w.previous from the read of its row.
func (w *balanceImport) awaitPrevious(read kv.Value) error {
	raw, ok, err := read.Wait()
	switch {
	case err != nil:
	case ok:
		w.previous, err = schema.DecodeOpening(raw)
	default:
		w.previous = w.inferPrevious()
		w.inferred = w.previous != nil
	}
	return err
}

// inferPrevious reconstructs a record from before format 5, from its grant and its code. It returns nil if it left neither.
func (w *balanceImport) inferPrevious() *schema.Opening {
	hasCard := w.code != nil && w.code.old != nil
	if w.last == nil && !hasCard {
		return nil
	}

	// It may have frozen the wallet, which hasFrozen finds out.
	p := &schema.Opening{Priority: ledger.MaxPriority, Frozen: true}
	if w.last != nil {
		fund := w.last.Opening()
		p.Starts, p.Expires, p.Free = fund.Terms.Starts, fund.Terms.Ends, fund.Terms.Free
		p.Priority, p.Kinds = fund.Priority, fund.Kinds
	}

	hasGrant := w.last != nil && !w.last.Voided
	if hasGrant || !hasCard {
		return p
	}

	card := w.code.old
	p.Disabled = card.State == coupon.Revoked
	p.Expired = card.State == coupon.Expired && (card.Ends.IsZero() || card.Ends.After(card.Created))
	if !card.Ends.IsZero() {
		p.Expires, p.Priority = card.Ends, defaultPriority(card.Ends)
	}
	return p
}

// defaultPriority makes a wallet spend the credits that expire first.
func defaultPriority(expires time.Time) uint16 {
	if expires.IsZero() {
		return ledger.MaxPriority
	}
	return 0
}

// keepTerms completes w with the fields that it keeps of the previous record.
func (m *importer) keepTerms(w *balanceImport, out *Imported) error {
	if w.previous == nil {
		return nil
	}

	p := *w.previous
	if err := m.loadCurrent(w); err != nil {
		return err
	}
	if w.endChanged {
		p.Expires = w.current.Terms.Ends
	}

	for _, field := range []struct {
		name    string
		differs bool
		keep    func()
	}{
		{"starts", !w.Starts.Equal(p.Starts), func() { w.Starts = p.Starts }},
		{"ends", !w.Expires.Equal(p.Expires), func() { w.Expires = p.Expires }},
		{"kinds", !slices.Equal(w.Kinds, p.Kinds), func() { w.Kinds = p.Kinds }},
		{"free", w.Free != p.Free, func() { w.Free = p.Free }},
		{"state", p.Disabled && !w.Disabled, func() { w.Disabled = true }},
		{"expired", p.Expired && !w.Expired, func() { w.Expired = true }},
	} {
		if field.differs && m.keeps(field.name) {
			field.keep()
			out.noteKept(field.name)
		}
	}

	// Release 0.4.0 revoked an inactive card, and gave it no funds. A revoked code cannot be resumed, so they would be owed to nobody.
	staysRevoked := w.code != nil && w.code.old != nil && w.code.old.State == coupon.Revoked && w.code.stated.Paused
	if staysRevoked && p.Disabled && !w.Disabled {
		w.Disabled = true
		out.warn("the card was imported without funds and its code is revoked, so it stays empty")
	}

	// A default priority follows the end that the record states.
	wasChosen := p.Priority != defaultPriority(w.previous.Expires)
	if m.keeps("priority") && (wasChosen || m.keeps("ends")) {
		w.Priority = p.Priority
	}
	if m.keeps("priority") && wasChosen {
		out.noteKept("priority")
	}

	if w.fund == nil {
		return nil
	}
	*w.fund = m.newFund(w)
	if rej := w.fund.Validate(); rej != nil {
		return rej
	}
	return nil
}

// loadCurrent sets w.current and w.endChanged.
func (m *importer) loadCurrent(w *balanceImport) error {
	if w.last == nil {
		return nil
	}

	w.current, w.endChanged = new(w.last.Opening()), w.previous.EndChanged
	if w.endChanged {
		w.current.Terms.Ends = w.previous.Expires
	}

	bucket, err := m.books.Bucket(ledger.BucketID{Budget: w.Wallet})
	if err != nil {
		return err
	}
	for _, g := range bucket.Value.Grants {
		if g.Key == w.void.Terms.Name && bucket.Value.Extended(&g) {
			w.current.Terms.Ends, w.endChanged = g.Expires, true
		}
	}
	return nil
}

// storedCard returns the code of w as a record would state it, or nil if it is new. The stored code leaves its end to the grant.
func (w *balanceImport) storedCard() *coupon.Code {
	if w.code.old == nil {
		return nil
	}

	card := *w.code.old
	if card.Ends.IsZero() {
		card.Ends = w.Expires
	}
	return &card
}

// repeatsOldFreeze reports whether w is store credit that has ended, which release 0.4.0 granted and froze. Only an update
// removes those funds.
func (m *importer) repeatsOldFreeze(w *balanceImport) (bool, error) {
	hasEnded := w.Disabled || w.Expired
	isOldStoreCredit := w.inferred && w.code == nil
	if m.req.Update || !isOldStoreCredit || !hasEnded || w.last.Voided {
		return false, nil
	}

	wallet, err := m.books.Budget(w.Wallet) // prefetched when the record was planned
	if err != nil || wallet == nil {
		return false, err
	}
	return wallet.Currency == w.Currency && w.hasFrozen(wallet), nil
}

// freezeKey returns the idempotency key of the wallet's present or next freeze.
func (w *balanceImport) freezeKey() string {
	step := "freeze"
	if w.previous != nil && w.previous.Thaws > 0 {
		step += strconv.FormatUint(w.previous.Thaws, 10)
	}
	return ledger.OpeningKey(w.Wallet, "", step)
}

// liftsFreeze reports whether a record that is not frozen undoes the freeze of the previous one. One of several balances
// does not, because another may still be inactive.
func (m *importer) liftsFreeze(w *balanceImport) bool {
	wasFrozen := w.previous != nil && w.previous.Frozen
	return wasFrozen && w.Grant == "" && m.req.Update && !m.keeps("state")
}

// hasFrozen reports whether a wallet is frozen by a record, and not by an operator or the integrity scanner.
func (w *balanceImport) hasFrozen(wallet *ledger.Budget) bool {
	return wallet.State == ledger.BudgetFrozen && wallet.Changed == w.freezeKey()
}

// putRecord stores w for the next import, once its commands have run.
func (m *importer) putRecord(w *balanceImport, out *Imported) error {
	wallet, err := m.books.Budget(w.Wallet)
	if err != nil || wallet == nil {
		return err
	}

	isFrozen := wallet.State == ledger.BudgetFrozen
	if isFrozen != w.Frozen {
		out.noteKept("state")
	}
	if w.endChanged && w.void == nil && !w.Expires.Equal(w.current.Terms.Ends) {
		out.noteKept("ends")
	}

	next := &schema.Opening{
		Starts: w.Starts, Expires: w.Expires, Priority: w.Priority, Kinds: w.Kinds, Free: w.Free,
		Disabled: w.Disabled, Expired: w.Expired, Frozen: w.Frozen, EndChanged: w.endChanged && m.keeps("ends"),
	}
	if w.previous != nil {
		next.Thaws = w.previous.Thaws
		next.Frozen = w.Frozen || w.previous.Frozen && isFrozen
		if w.previous.Frozen && !next.Frozen {
			next.Thaws++
		}
	}

	m.tx.Set(m.s.keys.Opening(w.Wallet, w.Grant), schema.EncodeOpening(next))
	return nil
}

// price returns the stated price, or else that of the latest version. If 100 credits were imported for 80.00, an update to 50
// has the price 40.00.
func (w *balanceImport) price() ledger.Price {
	if w.Price.Stated() || w.last == nil || w.Free {
		return w.Price
	}

	last := w.last.Opening()
	scaled := big.NewInt(last.Price.Amount)
	scaled.Mul(scaled, big.NewInt(w.Amount))
	scaled.Quo(scaled, big.NewInt(max(1, last.Amount)))

	last.Price.Amount = math.MaxInt64 // which the grant rejects
	if scaled.IsInt64() {
		last.Price.Amount = scaled.Int64()
	}
	return last.Price
}
