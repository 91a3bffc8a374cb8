package ledger

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

func (lotRules) void(v *BudgetView, c *Command) BudgetDecision {
	w := v.beginWallet(c)
	w.mayExceedDebt = true
	target := w.findGrant(v, c.Terms.Name)

	take := w.voidWhole
	if c.Amount != 0 {
		take = w.voidAmount
	}
	if r := take(&target, c); r != nil {
		return BudgetDecision{Rejection: r}
	}
	w.book(EntryVoid, c.ID)
	if c.Amount == 0 {
		w.markVoided(&target)
	}

	removed := int64(0)
	for i := range w.entries {
		if en := &w.entries[i].Entry; en.Type == EntryVoid {
			removed -= en.Delta.Funded
		}
	}
	if removed == 0 {
		w.appendFunds(w.home, Entry{Type: EntryVoid, RefersTo: target.seq, Cause: c.ID}, 0, false)
	}

	d := w.decision(v, c)
	if d.Rejection == nil {
		d.Grant, d.Receipt.Removed, d.Result.Outcome.Amount = target.receipt, removed, removed
	}
	return d
}

// markVoided gives a void's entries the origin of its grant, whichever credits pay for the spent part instead. The journal
// then reverses the account that the grant was booked to.
func (w *walletTx) markVoided(g *namedGrant) {
	correlation := fundsCorrelation(w.correlation, w.isFree(g))
	for i := range w.entries {
		w.entries[i].Entry.Correlation = correlation
	}
}

func (w *walletTx) isFree(g *namedGrant) bool {
	switch {
	case g.root != nil:
		return g.root.Free
	case g.receipt != nil:
		return requestField(OpFund, g.receipt.Request, "free") != ""
	}
	return slices.ContainsFunc(w.lots.Named(g.wallet.name, g.name), func(l *lots.Lot) bool { return l.Free })
}

// namedGrant is what a wallet knows of the grant that a command names.
type namedGrant struct {
	name string
	// wallet received the grant. It is the command's wallet, or was merged with it.
	wallet *openWallet
	// receipt is a copy of the receipt of the grant's FUND, or nil for a plan's grant.
	receipt *BudgetReceipt
	// root is the grant's own lot, or nil if it has none. family is that lot and its descendants.
	root   *lots.Lot
	family []*lots.Lot
	seq    uint64
}

func (w *walletTx) findGrant(v *BudgetView, name string) namedGrant {
	g := namedGrant{name: name, wallet: w.home}
	if rc := v.Grant; rc != nil && rc.Op == OpFund && w.sharesLotsWith(rc.Budget) {
		g.wallet, g.receipt = w.wallet(rc.Budget.String()), new(*rc)
	}

	// A plan that is changed at once grants twice under one name, which then means the later grant.
	named := w.lots.Named(g.wallet.name, name)
	for _, l := range named {
		isRoot := l.ID == l.Root && l.ID.Wallet == g.wallet.name && !l.Pooled
		if isRoot && (g.root == nil || l.ID.After(g.root.ID)) {
			g.root = l
		}
	}
	if g.root == nil {
		return g
	}

	g.family = slices.DeleteFunc(named, func(l *lots.Lot) bool { return l.Root != g.root.ID })
	if g.root.Listing.Wallet == w.home.name {
		g.seq = g.root.Listing.Entry
	}
	return g
}

// sharesLotsWith reports whether a budget is the home wallet, or has been merged with it.
func (w *walletTx) sharesLotsWith(id BudgetID) bool {
	if id == w.home.ID.Budget {
		return true
	}

	other, _, read := w.Wallet(id.String())
	return read && other.Kind == KindWallet && w.lots.Owner(id.String()) == w.lots.Owner(w.home.name)
}

func (g *namedGrant) isVoid() bool {
	return g.root != nil && g.root.Void || g.receipt != nil && g.receipt.Voided
}

// voidWhole takes back a grant, at any age and wherever its credits are. The debt may exceed the debt cap.
func (w *walletTx) voidWhole(g *namedGrant, c *Command) (r *Rejection) {
	scheduled := findPlan(w.home.Plans(), g.name, false)
	switch {
	case g.isVoid():
		return alreadyVoid(g.name)
	case scheduled >= 0:
		state := w.home.state()
		g.seq = state.Plans[scheduled].Current.Seq
		state.Plans = slices.Delete(state.Plans, scheduled, scheduled+1)
	case g.root == nil:
		r = w.voidPooled(g, c)
	case c.Terms.KeepSpent && g.root.Plain: // what returns would have to expire, which the general balance cannot
		return plainCannotEnd(g.name)
	case c.Terms.KeepSpent:
		w.lots.Void(g.family, true)
	default:
		family, given := w.prepareReplacement(g.family, c)
		w.lots.Remove(family, MaxSum)
		w.book(EntryVoid, c.ID) // the unspent part has its own entry
		w.lots.Void(family, false)
		w.lots.VoidShare(g.root, given, false)
	}

	if g.receipt != nil {
		g.receipt.Voided = true
	}
	return r
}

// prepareReplacement returns the lots that a void takes back. If a new grant is to stand for all of this one, their
// expired credits are restored first. Other wallets then keep what they were given, which counts as spent.
func (w *walletTx) prepareReplacement(family []*lots.Lot, c *Command) (voided []*lots.Lot, given int64) {
	if !c.Terms.Replaced {
		return family, 0
	}
	if c.Terms.Successor != "" {
		w.lots.RepayFirst(w.lots.Named(w.home.name, c.Terms.Successor))
	}

	for _, l := range family {
		if l.Listing.Wallet != w.lots.Owner(w.home.name) {
			given += l.Amount - l.Moved - l.Removed
			continue
		}
		w.lots.Restore(l)
		voided = append(voided, l)
	}
	return voided, given
}

// voidAmount takes back some of the unspent credits that the wallet has of a grant. A later void does not take them again.
func (w *walletTx) voidAmount(g *namedGrant, c *Command) *Rejection {
	owner := w.lots.Owner(w.home.name)
	from := w.lots.ListedAs(g.wallet.name, g.name)
	if len(from) == 0 { // they may have rolled over
		from = slices.DeleteFunc(g.family, func(l *lots.Lot) bool { return l.Listing.Wallet != owner || l.Ended })
	}

	limit := c.Amount
	switch {
	case len(from) > 0:
	case g.isVoid():
		return alreadyVoid(g.name)
	case g.root == nil && g.receipt == nil:
		return grantMissing(w.home.budget, g.name)
	case g.root == nil:
		// The pool does not know its grants, so the receipt records what was taken.
		if funded := g.wallet.fundedGrant(g.receipt, g.name); funded.Seq == 0 {
			from, limit = []*lots.Lot{w.inheritedLot(g.wallet, funded)}, min(limit, funded.Amount)
			g.receipt.Removed += c.Amount
		}
	}

	if removed := w.lots.Remove(from, limit); removed < c.Amount {
		return exceedsGrant(c, removed)
	}
	return nil
}
