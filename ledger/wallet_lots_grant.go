package ledger

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

func (v *BudgetView) beginWallet(c *Command) *walletTx {
	w := beginWallet(v.Wallets, v.Budget, v.Buckets[0], v.Now)
	w.correlation = c.Correlation
	return w
}

// decision completes a budget command that leaves the wallet's definition as it is.
func (w *walletTx) decision(v *BudgetView, c *Command) BudgetDecision {
	changes, r := w.finish()
	if r != nil {
		return BudgetDecision{Rejection: r}
	}

	after := *v
	after.Buckets = []*Bucket{&w.home.Bucket}
	d := BudgetDecision{Lots: changes, Entries: changes.Entries, Wallet: w.home.Wallet}
	d.finish(&after, c, v.Budget, w.home.Balances)
	return d
}

// addCredits adds the credits g, which start now.
func addCredits(v *BudgetView, c *Command, g Grant) BudgetDecision {
	w, arrival := v.beginWallet(c), arrivalOf(g)
	arrival.Plain, arrival.Notice = !c.hasGrantTerms(), c.terms().Notice
	w.openBooks(w.home, c.Price.Currency) // before any entry, because the books open with the balances until now

	var staying []*lots.Lot
	var effects GrantEffects
	if c.Renewal() != nil {
		staying, effects = w.endReplaced(c.Renewal())
	}

	l := w.lots.Add(w.home.name, arrival)
	w.sell(l, arrival.Amount, c.Price, flowOf(c.ID, c.terms().Order))
	w.book(EntryFund, c.ID)
	w.markStoreCredit(v, c)
	w.carryInto(l, staying, c.ID)

	var carriedLate int64
	if c.Payment() != "" {
		carriedLate = w.endLate(v.Late, c.ID)
	}

	d := w.decision(v, c)
	d.CarriedLate = carriedLate

	switch {
	case !arrival.Plain && w.home.Lots.Full():
		return walletFull("wallet", v.Budget)
	case c.Renewal() != nil:
		return d.withEffects(effects)
	}
	return d
}

func arrivalOf(g Grant) lots.Lot {
	return lots.Lot{
		Grant: g.Key, Free: g.Free, Amount: g.Amount,
		Terms: lots.Terms{Priority: g.Priority, Expires: g.Expires, Kinds: g.Kinds},
	}
}

func walletFull(field string, wallet *Budget) BudgetDecision {
	return BudgetDecision{Rejection: &Rejection{
		Code: GrantLimit, Field: field, Value: wallet.ID.String(), Message: "has the maximum number of unspent grants",
		Limit: fmt.Sprintf("%d grants at once, with about %d different lists of kinds", MaxUnspentGrants, lots.MaxGroups),
	}}
}

// defundCredits takes unspent credits out of a wallet.
func defundCredits(v *BudgetView, c *Command) BudgetDecision {
	w := v.beginWallet(c)
	w.lots.Defund(w.home.name, c.Amount, c.terms().Forfeit)
	w.book(EntryDefund, c.ID)
	return w.decision(v, c)
}

// expireCredits renews the plans that are due, and writes off expired credits.
func expireCredits(v *BudgetView, c *Command) BudgetDecision {
	if !v.Buckets[0].RefreshDue(v.Now) {
		return nothingDue(v)
	}

	w := v.beginWallet(c)
	w.refresh()
	d := w.decision(v, c)
	d.Receipt = nil // a retry finds nothing to do
	return d
}

// extendGrant changes the expiry of one grant.
func extendGrant(v *BudgetView, c *Command) BudgetDecision {
	w, name := v.beginWallet(c), c.Terms.Name
	if i := findPlan(w.home.Plans(), name, false); i >= 0 {
		p := &w.home.state().Plans[i]
		if r := p.reschedule(c); r != nil {
			return BudgetDecision{Rejection: r}
		}
		return w.extension(v, c, p.Current.Seq, p.Amount)
	}

	g := w.findGrant(v, name)
	listed := w.lots.ListedAs(w.home.name, name)

	// A member's grant of 40 has the key pro/2030-01-01. Ending it early must not end the 30 from a team's period of that
	// name. The member's own periods cannot be extended, so without such a grant the name can only mean those 30.
	if g.receipt != nil {
		listed = g.withoutNamesakes(listed)
	}

	extended := slices.DeleteFunc(listed, func(l *lots.Lot) bool { return l.Plain })
	ofOwnPlan := func(l *lots.Lot) bool { return l.OfPlan && l.ID.Wallet == w.home.name }
	switch {
	case len(extended) == 0:
		return BudgetDecision{Rejection: noValidGrant(v.Budget, name)}
	case slices.ContainsFunc(extended, ofOwnPlan):
		return BudgetDecision{Rejection: endsWithPlan(name)}
	}
	return w.extendLots(v, c, extended, extended[0].Listing.Entry)
}

// extendAllLots changes the expiry of all of a wallet's grants, which restores those that have expired.
func extendAllLots(v *BudgetView, c *Command) BudgetDecision {
	w := v.beginWallet(c)
	fixed := func(l *lots.Lot) bool { return l.Plain || l.Void || l.OfPlan || l.Grant == "" }
	grants := slices.DeleteFunc(w.lots.All(w.home.name), fixed)

	// An extension takes nothing away. A card of 50 ends on day 90, and its top-up of 20 on day 10. An extension to day 30
	// moves only the 20.
	outlasts := func(l *lots.Lot) bool {
		return !c.Terms.Ends.IsZero() && (l.Expires.IsZero() || l.Expires.After(c.Terms.Ends))
	}
	extended := slices.DeleteFunc(slices.Clone(grants), outlasts)

	switch {
	case len(extended) > 0:
	case v.hasPermanentBalance(c):
		return generalCannotExpire(v)
	case len(grants) == 0:
		return nothingToExtend(v)
	default:
		return refuseExtension(v, "lasts longer than that already, and an extension never shortens a card", "choose a later end, or "+extendSingly)
	}

	for _, l := range extended {
		w.lots.Restore(l)
	}
	return w.extendLots(v, c, extended, 0)
}

func (w *walletTx) extendLots(v *BudgetView, c *Command, extended []*lots.Lot, grantSeq uint64) BudgetDecision {
	var unspent, allocated int64
	for _, l := range extended {
		unspent += l.Unspent
		allocated += l.Allocated
	}

	w.lots.Extend(w.home.name, extended, c.Terms.Ends)
	w.book(EntryRollover, c.ID) // restored credits may pass to the general balance, to repay debt

	d := w.extension(v, c, grantSeq, unspent)
	d.prolonged = unspent + allocated
	return d
}

// extension completes the change of an expiry. It reports the amount, so that an approval rule can compare it.
func (w *walletTx) extension(v *BudgetView, c *Command, grantSeq uint64, amount int64) BudgetDecision {
	w.appendFunds(w.home, Entry{Type: EntrySchedule, RefersTo: grantSeq, Cause: c.ID}, 0, false)
	d := w.decision(v, c)
	d.Result.Outcome.Amount = amount
	return d
}

// mergeLots completes the decision d that closes a wallet, by passing its lots to the successor.
func mergeLots(v *BudgetView, c *Command, d BudgetDecision) BudgetDecision {
	w := v.beginWallet(c)
	into := w.include(v.Into, v.IntoBucket)
	w.appendEntry(w.home, &d.Entries[0].Entry)

	w.openBooks(into, w.home.books.Currency)
	w.lots.Merge(w.home.name, into.name)
	w.home.state().MergedInto = into.name
	w.beginBooking("").end()

	changes, r := w.finish()
	switch {
	case r != nil:
		return BudgetDecision{Rejection: r}
	case into.Lots.Full():
		return walletFull("into", v.Into)
	}

	d.Lots, d.Entries = changes, changes.Entries
	return d
}
