package store

import (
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

// An opening balance is a grant, and each update replaces it with the next version. The void of the old one recovers what
// was spent here, so the wallet changes by the difference. Only the receipts tell which version is in effect, because an
// approved command runs without the import.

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
	// A balance that is Disabled or Expired gets no funds.
	Disabled, Expired bool
	// OfCard states that a balance without a code is that of its wallet's gift card.
	OfCard bool
	// Price is the deferred revenue of Amount. An update without one keeps the price of each credit.
	Price ledger.Price
}

// balanceImport is a balance with the commands that it may need.
type balanceImport struct {
	OpeningBalance
	code *codeImport // nil for store credit
	// last is the receipt of the latest version's grant, or nil. void removes that grant, and fund adds the next.
	last                                 *ledger.BudgetReceipt
	create, freeze, unfreeze, void, fund *ledger.Command
	// voidKey and fundKey remain when their commands are not needed.
	voidKey, fundKey string
	// current is the FUND that would grant the latest version as it now stands, or nil.
	current *ledger.Command
	// endChanged is set if that version was given its end here.
	endChanged bool
	// previous is the last record, or nil.
	previous *schema.Opening
	// inferred is set if that record is from before format 5.
	inferred bool
	// namesake is nil unless the record might confuse a card with store credit of the same name.
	namesake *namesake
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
			w.Wallet = w.code.wallet(m.req.Tenant)
		}
		w.code.Budget = w.Wallet
		m.cards[w.Wallet] = true
		w.Disabled = w.Disabled || record.State == coupon.Revoked
		w.Expired = w.Expired || record.State == coupon.Expired
	}
	if w.Amount < 0 || w.Amount > ledger.MaxSum {
		allowed := "0 to " + strconv.FormatInt(ledger.MaxSum, 10)
		return nil, ledger.Invalid("balance_minor", strconv.FormatInt(w.Amount, 10), allowed, "is out of range")
	}
	if err := m.once("wallet", w.key(0)); err != nil {
		return nil, err
	}

	previous := r.Get(m.s.keys.Opening(w.Wallet, w.Grant))
	version, err := m.readLastVersion(r, w)
	if err != nil {
		return nil, err
	}
	if err := w.awaitPrevious(previous); err != nil {
		return nil, err
	}

	if w.mayHaveNamesake(version) {
		if w.namesake, err = m.readNamesake(r, w.Wallet); err != nil {
			return nil, err
		}
	}

	if rej := m.planCommands(w, version); rej != nil {
		return nil, rej
	}
	m.books.PrefetchAll(w.Wallet)
	return func(out *Imported) error { return m.importBalance(w, out) }, nil
}

// cardPrefix begins the name that is derived for the wallet of a card.
const cardPrefix = "card-"

// wallet returns the wallet of a card whose record names none.
func (c *codeImport) wallet(tenant string) ledger.BudgetID {
	if c.old != nil && c.old.Kind == coupon.GiftCard {
		return c.old.Budget
	}
	return ledger.BudgetID{Tenant: tenant, Key: cardPrefix + strings.Split(c.id, "_")[1]}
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
		w.freeze = plan(ledger.Command{Op: ledger.OpFreeze, ID: w.freezeKey()})
	} else if m.liftsFreeze(w) {
		w.unfreeze = plan(ledger.Command{Op: ledger.OpUnfreeze, ID: w.freezeKey() + ":undo"})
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
	w.fund = plan(m.newFund(w))
	return rej
}

func (m *importer) newFund(w *balanceImport) ledger.Command {
	fund := ledger.Command{
		Op: ledger.OpFund, Budget: w.Wallet, By: m.req.By, ID: w.fundKey, Amount: w.Amount, Currency: w.Currency,
		Priority: w.Priority, Kinds: w.Kinds, Price: w.price(),
	}
	if !w.Starts.IsZero() || !w.Expires.IsZero() || w.Free {
		fund.Terms = &ledger.Terms{Starts: w.Starts, Ends: w.Expires, Free: w.Free}
	} else if len(w.Kinds) == 0 {
		fund.Priority = max(fund.Priority, 1) // a FUND without any term would create no grant
	}
	return fund.Normalize()
}

func (m *importer) importBalance(w *balanceImport, out *Imported) error {
	out.Wallet, out.RecordID = w.Wallet, ledger.OpeningKey(w.Wallet, w.Grant, "")

	isRepeat, err := m.repeatsOldFreeze(w)
	if err != nil {
		return err
	}
	if isRepeat {
		out.warn("an earlier import has frozen this balance; import it as an update (--update) to remove its funds")
		return nil
	}

	if err := m.decideBalance(w, out); err != nil {
		return err
	}

	before, err := m.balanceOf(w.Wallet)
	if err != nil {
		return err
	}
	m.issuesCard = w.code != nil
	last, err := m.runCommands(w, out)
	if err != nil {
		return err
	}
	if last.Err != nil && !awaitsApproval(last.Err) {
		return last.Err
	}
	after, err := m.balanceOf(w.Wallet)
	if err != nil {
		return err
	}

	out.Change = max(0, after.Available+after.Reserved) - max(0, before.Available+before.Reserved)
	out.Replaced = out.Changed && w.previous != nil
	if w.void != nil {
		out.Debt = max(0, -after.Available)
	}

	// Release 0.4.0 created only the wallet for a balance that had ended.
	mayHaveEnded := w.create == nil && w.previous == nil && w.code == nil && before == ledger.Balances{}
	if mayHaveEnded && out.Change > 0 && m.req.Update && m.keeps("ends") {
		out.warn("no terms are known of this empty wallet; if an import before release 0.5.0 found it expired, state its end or state again")
	}

	m.putCard(w, out)
	if err := m.putRecord(w, out); err != nil {
		return err
	}

	if w.create == nil && last.Err == nil {
		return m.endRequests(w)
	}
	return last.Err
}

// decideBalance settles the terms, the code and the commands of w. It writes nothing.
func (m *importer) decideBalance(w *balanceImport, out *Imported) error {
	wallet, err := m.books.Budget(w.Wallet)
	if err != nil {
		return err
	}
	if wallet == nil {
		wallet = &ledger.Budget{ID: w.Wallet, Kind: ledger.KindWallet, Currency: w.Currency, State: ledger.BudgetOpen}
		out.Likeness = likeness(m.secret, m.req.Tenant, w.name())
	} else {
		w.create = nil
	}

	if err := m.keepTerms(w, out); err != nil {
		return err
	}
	if w.code != nil {
		if err := m.keepCodeFields(w.code, w.storedCard()); err != nil {
			return err
		}
		if err := m.decideCode(w.code, wallet); err != nil {
			return err
		}
	}

	out.Ended = m.dropNeedlessCommands(w, wallet, out)
	return m.checkWallet(w, wallet)
}

// name returns what the other system calls the balance.
func (w *balanceImport) name() string {
	if w.code != nil {
		return canonicalText(w.code.Text)
	}
	return w.Wallet.String()
}

// balanceOf returns the balances of a wallet without its expired credits, or zero if it does not exist.
func (m *importer) balanceOf(wallet ledger.BudgetID) (ledger.Balances, error) {
	definition, err := m.books.Budget(wallet)
	if err != nil || definition == nil {
		return ledger.Balances{}, err
	}
	bucket, err := m.books.Bucket(ledger.BucketID{Budget: wallet})
	if err != nil {
		return ledger.Balances{}, err
	}

	balances := bucket.Value.Balances
	balances.Available -= bucket.Value.ExpiredCredits(m.now)
	return balances, nil
}

// putCard writes the code of a gift card, if w has one.
func (m *importer) putCard(w *balanceImport, out *Imported) {
	if w.code == nil {
		return
	}

	if c := w.code.next; c != w.code.old && !out.Ended && c.Notice == 0 && c.Ends.Equal(w.Expires) {
		c.Ends = time.Time{} // the card ends with its grant
	}
	m.putCode(w.code, out)
	if w.create == nil {
		m.countNewCard(w.code)
	}

	if w.code.stated.Paused && w.code.next.State == coupon.Revoked && !out.Ended {
		out.warn("the card's code is revoked, and a code that replaces it is not paused; freeze wallet " + w.Wallet.String())
	}

	isEnd := func(field string) bool { return field == "ends" }
	out.noteKept(slices.DeleteFunc(m.keptOfCode(w.code), isEnd)...)
}

// checkExtension rejects an update that would take back an extension that was given here.
func (w *balanceImport) checkExtension() error {
	if w.void == nil || !w.endChanged || w.Expires.IsZero() || w.Disabled || hasPassed(w.current.Terms.Ends, w.Expires) {
		return nil
	}

	return &ledger.Rejection{
		Code: ledger.GrantIllegalState, Field: "wallet", Value: w.Wallet.String(),
		Message: "was extended here, beyond the end in this record", Instead: "give the record the new end",
	}
}

// checkWallet rejects a balance that does not fit its wallet, or that might give the same money twice.
func (m *importer) checkWallet(w *balanceImport, wallet *ledger.Budget) error {
	name := w.Wallet.String()
	reject := func(code ledger.Code, message string) error {
		return &ledger.Rejection{Code: code, Field: "wallet", Value: name, Message: message}
	}
	joinsCard := w.namesake != nil && w.code == nil && (w.namesake.isCard(wallet) || m.cards[w.Wallet])
	replacesCredit := w.namesake != nil && w.code != nil && len(w.namesake.codes) == 0

	switch {
	case wallet.Kind != ledger.KindWallet:
		return reject(ledger.BudgetKindMismatch, "is a promotion budget")
	case wallet.Currency != w.Currency:
		return reject(ledger.CurrencyMismatch, "is in "+wallet.Currency+", not "+w.Currency)
	case replacesCredit: // a card of 50 would take the place of the customer's 20
		return &ledger.Rejection{
			Code: ledger.BudgetKindMismatch, Field: "wallet", Value: name, Message: "was imported as store credit, and this record has a code",
			Instead: "give the card another wallet name; if the wallet is this card, import its code first, as a code of that wallet",
		}
	case w.create != nil && !joinsCard, w.void == nil && w.fund == nil:
		return nil
	case wallet.State == ledger.BudgetClosed:
		return &ledger.Rejection{
			Code: ledger.BudgetClosedCode, Field: "wallet", Value: name, Message: "is closed",
			Instead: "remove the record; if the wallet was merged, void or grant the difference in its successor",
		}
	case joinsCard: // whoever has the card's code could spend the customer's credit, and a card of 50 could shrink to it
		return &ledger.Rejection{
			Code: ledger.BudgetKindMismatch, Field: "wallet", Value: name, Message: "is a gift card, and this record has no code",
			Instead: "give store credit another wallet name; if the balance belongs to the card, add its code to the record",
		}
	case m.req.Update:
		return w.checkExtension()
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
		rej := needsUpdate("wallet", name, "already has funds, to which the balance would be added")
		rej.Instead = "if it should have both, import the record as an update (--update); otherwise remove the record"
		return rej
	}
	return nil
}
