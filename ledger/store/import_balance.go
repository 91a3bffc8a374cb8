package store

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// An opening balance is a grant, and each update voids it and grants the next version. The void recovers what was
// spent here, so the wallet changes by the difference. It comes first, so that a wallet never has two versions while
// one of the commands waits for approval. The receipts of these commands are the only record of the import, because an
// approved command runs without it.

// OpeningBalance is what a wallet holds in another system.
type OpeningBalance struct {
	// Wallet is derived from the gift card's code if it has no key. Grant distinguishes a wallet's balances.
	Wallet   ledger.BudgetID
	Grant    string
	Amount   int64
	Currency string
	// Starts, Expires, Priority and Kinds are the terms of the grant.
	Starts, Expires time.Time
	Priority        uint16
	Kinds           []string
	Frozen, Free    bool
}

// balanceImport is a balance with the commands that it may need.
type balanceImport struct {
	OpeningBalance
	code *codeImport // nil for store credit
	// last is the receipt of the latest version's grant, or nil. void removes that grant, and fund adds the next.
	last                       *ledger.BudgetReceipt
	create, freeze, void, fund *ledger.Command
	// voidKey and fundKey remain when their commands are not needed.
	voidKey, fundKey string
}

func (o *OpeningBalance) key(version int) string {
	return ledger.OpeningKey(o.Wallet, o.Grant, strconv.Itoa(version))
}

func (m *importer) planBalance(r kv.Reader, o OpeningBalance, card *coupon.Record) (_ importStep, err error) {
	w := &balanceImport{OpeningBalance: o}
	if card != nil {
		record := *card
		record.Budget = ledger.BudgetID{Tenant: m.req.Tenant} // its name may depend on the code
		record.Kind, record.ClaimKey = cmp.Or(record.Kind, coupon.GiftCard), ""
		if w.code, err = m.readCodeRecord(r, record); err != nil {
			return nil, err
		}
		if w.Wallet.IsZero() {
			w.Wallet = ledger.BudgetID{Tenant: m.req.Tenant, Key: "card-" + strings.Split(w.code.id, "_")[1]}
		}
		w.code.Budget = w.Wallet
	}
	if w.Amount < 0 || w.Amount > ledger.MaxSum {
		allowed := "0 to " + strconv.FormatInt(ledger.MaxSum, 10)
		return nil, ledger.Invalid("balance_minor", strconv.FormatInt(w.Amount, 10), allowed, "is out of range")
	}
	if err := m.once("wallet", w.key(0)); err != nil {
		return nil, err
	}
	version, err := m.readLastVersion(r, w)
	if err != nil {
		return nil, err
	}
	if rej := m.planCommands(w, version); rej != nil {
		return nil, rej
	}
	m.books.PrefetchAll(w.Wallet)
	return func(out *Imported) error { return m.importBalance(w, out) }, nil
}

// readLastVersion sets w.last and returns its version, or 0. Each round trip reads eight times as many receipts as the
// one before.
func (m *importer) readLastVersion(r kv.Reader, w *balanceImport) (version int, _ error) {
	for n := 1; ; n *= 8 {
		reads := make([]kv.Value, n)
		for i := range reads {
			reads[i] = r.Get(m.s.keys.Receipt(m.req.Tenant, w.key(version+1+i)))
		}
		for _, read := range reads {
			raw, ok, err := read.Wait()
			if err != nil || !ok {
				return version, err
			}
			if w.last, err = schema.DecodeBudgetReceipt(m.req.Tenant, raw); err != nil {
				return 0, schema.Corrupt("budget receipt", err)
			}
			version++
		}
	}
}

// planCommands builds and validates the commands of w, whose latest version is given.
func (m *importer) planCommands(w *balanceImport, version int) (rej *ledger.Rejection) {
	plan := func(c ledger.Command) *ledger.Command {
		c.Budget, c.By = w.Wallet, m.req.By
		c = c.Normalize()
		rej = cmp.Or(rej, c.Validate())
		if rej == nil {
			m.commands = append(m.commands, &c)
		}
		return &c
	}
	w.create = plan(createWallet(w.Currency))
	if w.Frozen {
		w.freeze = plan(ledger.Command{Op: ledger.OpFreeze, ID: ledger.OpeningKey(w.Wallet, "", "freeze")})
	}
	if key := w.key(version); version > 0 {
		w.voidKey = key + ":void"
		w.void = plan(ledger.Command{Op: ledger.OpVoidGrant, ID: w.voidKey, Terms: &ledger.Terms{Name: key}})
	}
	w.fundKey = w.key(version + 1)
	if w.Amount == 0 {
		m.review.PrefetchRequest(w.withKey(w.fundKey))
		return rej
	}
	fund := ledger.Command{
		Op: ledger.OpFund, ID: w.fundKey, Amount: w.Amount, Currency: w.Currency,
		Priority: w.Priority, Kinds: w.Kinds,
	}
	if !w.Starts.IsZero() || !w.Expires.IsZero() || w.Free {
		fund.Terms = &ledger.Terms{Starts: w.Starts, Ends: w.Expires, Free: w.Free}
	} else if len(w.Kinds) == 0 {
		fund.Priority = max(fund.Priority, 1) // a FUND without any term would create no grant
	}
	w.fund = plan(fund)
	return rej
}

func (m *importer) importBalance(w *balanceImport, out *Imported) error {
	out.Wallet = w.Wallet
	wallet, err := m.books.Budget(w.Wallet)
	if err != nil {
		return err
	}
	if wallet == nil {
		wallet = &ledger.Budget{ID: w.Wallet, Kind: ledger.KindWallet, Currency: w.Currency, State: ledger.BudgetOpen}
	} else {
		w.create = nil
	}
	if w.code != nil {
		if err := m.decideCode(w.code, wallet); err != nil {
			return err
		}
	}
	out.Ended = m.dropNeedlessCommands(w, wallet)
	if err := m.checkWallet(w, wallet); err != nil {
		return err
	}
	if w.void != nil {
		w.void.Terms.Replaced = w.fund != nil
	}
	last, changed, err := m.replaceBalance(w)
	if err == nil && w.create == nil && last.Err == nil {
		err = m.endRequests(w)
	}
	if err != nil {
		return err
	}
	out.Changed, out.Replaced = changed, changed && w.last != nil
	if w.void != nil && last.Err == nil {
		out.Debt = max(0, -last.Result.Totals.Available)
	}
	if w.code != nil && (last.Err == nil || awaitsApproval(last.Err)) {
		if c := w.code.next; c != w.code.old && !out.Ended && c.Notice == 0 && c.Ends.Equal(w.Expires) {
			c.Ends = time.Time{} // the card ends with its grant
		}
		m.putCode(w.code, out)
	}
	return last.Err
}

// withKey returns a command that identifies the approval request for one of w's keys.
func (w *balanceImport) withKey(key string) *ledger.Command {
	return &ledger.Command{Op: ledger.OpFund, Budget: w.Wallet, ID: key}
}

// endRequests closes what an earlier record has left waiting, so that its approval cannot overrule w.
func (m *importer) endRequests(w *balanceImport) error {
	const reason = "a later import has replaced it"
	err := m.review.EndRequest(w.withKey(w.fundKey), reason)
	if err != nil || w.last == nil {
		return err
	}
	return m.review.EndRequest(w.withKey(w.voidKey), reason)
}

// replaceBalance runs the commands of w. The new version needs no approval if it gives back, on the same terms, no more
// than the wallet loses in this transaction. An earlier void excuses nothing: an older file would undo it.
func (m *importer) replaceBalance(w *balanceImport) (last Applied, changed bool, err error) {
	if !w.changesOnlyAmount() {
		return m.runInTurn(w.create, w.freeze, w.void, w.fund)
	}

	before, shortened, err := m.spendable(w)
	if err != nil {
		return last, false, err
	}
	last, changed, err = m.runInTurn(w.freeze, w.void)
	if err != nil || last.Err != nil {
		return last, changed, err
	}
	after, _, err := m.spendable(w)
	if err != nil {
		return last, changed, err
	}

	if !shortened && w.Amount <= before-after {
		m.review.Exempt = w.fund
	}
	last, _, err = m.runInTurn(w.fund)
	return last, changed, err
}

// changesOnlyAmount reports whether w replaces a version that was imported with the same terms.
func (w *balanceImport) changesOnlyAmount() bool {
	if w.void == nil || w.fund == nil {
		return false
	}

	before := *w.fund
	before.Amount, _ = w.last.Amount()
	return bytes.Equal(before.Canonical(), w.last.Request)
}

// spendable returns the balance of w's wallet, and whether the latest version now ends earlier than its record says.
func (m *importer) spendable(w *balanceImport) (balance int64, shortened bool, err error) {
	bucket, err := m.books.Bucket(ledger.BucketID{Budget: w.Wallet})
	if err != nil {
		return 0, false, err
	}

	shortened = slices.ContainsFunc(bucket.Value.Grants, func(g ledger.Grant) bool {
		endsEarlier := !g.Expires.IsZero() && (w.Expires.IsZero() || g.Expires.Before(w.fund.Terms.Ends))
		return g.Key == w.void.Terms.Name && endsEarlier
	})
	return bucket.Value.Available - bucket.Value.ExpiredCredits(m.now), shortened, nil
}

// dropNeedlessCommands clears the commands of w that must not run, and reports whether the balance has ended.
func (m *importer) dropNeedlessCommands(w *balanceImport, wallet *ledger.Budget) (ended bool) {
	if wallet.State != ledger.BudgetOpen {
		w.freeze = nil
	}
	ended = !w.Expires.IsZero() && !w.Expires.After(m.now)
	if w.code != nil && !w.code.State.Live() {
		w.fund, ended = nil, true
	}
	switch {
	case w.last == nil:
	case m.rows.Receipt(m.req.Tenant, w.void.ID).Exists:
		w.void = nil
	case w.last.Voided: // by an operator, whom no import overrules
		w.void, ended = nil, true
	case w.fund != nil && bytes.Equal(w.last.Request, w.fund.Canonical()):
		w.void, w.fund = nil, nil
	}
	if ended {
		w.fund = nil
	}
	return ended
}

// checkExtension rejects an update that would take back an extension that was given here.
func (m *importer) checkExtension(w *balanceImport) error {
	if w.void == nil || w.Expires.IsZero() || w.code != nil && w.code.State == coupon.Revoked {
		return nil
	}
	bucket, err := m.books.Bucket(ledger.BucketID{Budget: w.Wallet})
	if err != nil {
		return err
	}
	for _, g := range bucket.Value.Grants {
		extended := bucket.Value.Extended(&g) && (g.Expires.IsZero() || g.Expires.After(w.Expires))
		if g.Key == w.void.Terms.Name && extended {
			return &ledger.Rejection{
				Code: ledger.GrantIllegalState, Field: "wallet", Value: w.Wallet.String(),
				Message: "was extended here, beyond the end in this record", Instead: "give the record the new end",
			}
		}
	}
	return nil
}

// checkWallet rejects a balance that does not fit its wallet, or that might give the same money twice.
func (m *importer) checkWallet(w *balanceImport, wallet *ledger.Budget) error {
	name := w.Wallet.String()
	reject := func(code ledger.Code, message string) error {
		return &ledger.Rejection{Code: code, Field: "wallet", Value: name, Message: message}
	}
	switch {
	case wallet.Kind != ledger.KindWallet:
		return reject(ledger.BudgetKindMismatch, "is a promotion budget")
	case wallet.Currency != w.Currency:
		return reject(ledger.CurrencyMismatch, "is in "+wallet.Currency+", not "+w.Currency)
	case w.create != nil, w.void == nil && w.fund == nil:
		return nil
	case wallet.State == ledger.BudgetClosed:
		return reject(ledger.BudgetClosedCode, "is closed")
	case m.req.Update:
		return m.checkExtension(w)
	case w.last != nil:
		return needsUpdate("wallet", name, importedBefore)
	}
	buckets, err := m.books.BucketsFor(w.fund, wallet)
	if err != nil {
		return err
	}
	other := buckets[0].Available
	for _, g := range buckets[0].Grants {
		if ledger.IsOpeningKey(g.Key) && g.Key != w.Grant { // an export of this very wallet names its grants
			other -= g.Amount
		}
	}
	if other > 0 {
		return needsUpdate("wallet", name, "already has funds, to which the balance would be added")
	}
	return nil
}
