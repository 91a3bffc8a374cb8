package ledger

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// voidGrant takes back a grant, or a part of it.
func voidGrant(v *BudgetView, c *Command) BudgetDecision {
	w := v.beginWallet(c)
	w.mayExceedDebt = true
	target := w.findGrant(v, c.Terms.Name)

	// An import keeps its own record of the balances that it has voided, which an undo would contradict.
	target.undoable = !c.Terms.Replaced && !IsOpeningKey(c.ID)
	if IsOpeningKey(c.ID) {
		w.lots.CorrectImport()
	}

	if c.Terms.Spent == ForgiveSpent {
		w.lots.Forgive()
	}

	onlyUnspent := c.Amount != 0 && !c.Terms.Spent.reachesSpent()
	take := w.voidWhole
	switch {
	case onlyUnspent:
		take = w.voidUnspent
	case c.Amount != 0:
		take = w.voidPart
	case c.Terms.Size == InTotal:
		take = w.voidToTotal
	}
	if r := take(&target, c); r != nil {
		return BudgetDecision{Rejection: r}
	}

	w.book(EntryVoid, c.ID)
	if !onlyUnspent {
		w.markOrigin(&target)
	}
	w.markStoreCredit(v, c)

	moved, expired := -w.sumEntries(EntryVoid), int64(0)
	if target.undoable {
		expired = w.sumEntries(EntryBreakage)
	}
	if moved == 0 {
		w.appendFunds(w.home, Entry{Type: EntryVoid, RefersTo: target.seq, Cause: c.ID}, 0, false)
	}

	d := w.voidDecision(v, c, &target, moved, expired)
	if forgiven := w.lots.Forgiven(); forgiven > 0 || target.unstarted > 0 {
		return d.withEffects(GrantEffects{Forgiven: forgiven, Unstarted: target.unstarted})
	}
	return d
}

// voidDecision completes a void or its undo, whose own entries add up to moved. expired is the part of that which changes
// the breakage and no balance.
func (w *walletTx) voidDecision(v *BudgetView, c *Command, g *namedGrant, moved, expired int64) BudgetDecision {
	w.recordWholeVoid(g)

	forfeited := w.lots.Forfeited()
	if c.Op != OpUndoVoid {
		forfeited = -forfeited
	}

	d := w.decision(v, c)
	if d.Rejection == nil {
		d.Grant, d.Receipt.Removed, d.Receipt.Expired = g.receipt, moved, expired
		d.Receipt.Forfeited = forfeited
		d.Result.Outcome = d.Receipt.outcome()
	}
	return d
}

// recordWholeVoid updates [GrantVoids.Whole], which also grows if a partial void is undone while the grant is void.
func (w *walletTx) recordWholeVoid(g *namedGrant) {
	if g.receipt == nil || g.root == nil {
		return
	}

	g.receipt.Voids.Whole = 0
	for _, l := range w.lots.Named(g.wallet.name, g.name) {
		if l.Root == g.root.ID {
			g.receipt.Voids.Whole += l.Claims().Whole.Amount
		}
	}
}

// outcome returns by how much a void, its undo or a merge has changed balances, and how much more was breakage.
func (r *BudgetReceipt) outcome() Outcome {
	return Outcome{Amount: r.Removed - r.Expired, Expired: max(0, r.Expired) + r.Forfeited}
}

// sumEntries returns by how much the entries of one type have changed the funds of all wallets so far.
func (w *walletTx) sumEntries(t EntryType) (sum int64) {
	for i := range w.entries {
		if en := &w.entries[i].Entry; en.Type == t {
			sum += en.Delta.Funded
		}
	}
	return sum
}

// markOrigin gives the entries of a void or its undo the origin of the grant, whichever credits pay for the spent part
// instead. The journal then changes the account that the grant was booked to. Credits that expire keep their own origin.
func (w *walletTx) markOrigin(g *namedGrant) {
	correlation := fundsCorrelation(w.correlation, w.isFree(g))
	for i := range w.entries {
		if en := &w.entries[i].Entry; en.Type != EntryBreakage {
			en.Correlation = correlation
		}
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
	// undoable is set for a void that records what it takes.
	undoable bool
	// unstarted counts the credits of a payment's month that the command takes before their start, or gives back.
	unstarted int64
}

// kind returns the given kind of void, or lots.Final if the void cannot be undone.
func (g *namedGrant) kind(recorded lots.VoidKind) lots.VoidKind {
	if !g.undoable {
		return lots.Final
	}
	return recorded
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

// withoutNamesakes removes the lots that come from another wallet's grant of the same name, unless the wallet has no such
// grant itself.
//
// A team gives the 30 of its period pro/2030-01-01 to a member, who has 40 under that name too. The team's period is
// refunded and voided. An undo for the member's period must not bring those 30 back.
func (g *namedGrant) withoutNamesakes(named []*lots.Lot) []*lots.Lot {
	if g.root == nil {
		return named
	}

	return slices.DeleteFunc(named, func(l *lots.Lot) bool {
		carriedIntoIt := l.Carried && l.Grant != g.name
		return l.Root.Wallet != g.wallet.name && !carriedIntoIt
	})
}

func (g *namedGrant) isVoid() bool {
	return g.root != nil && g.root.Void || g.receipt != nil && g.receipt.Voided
}

// voidWhole takes back a grant, at any age and wherever its credits are. The debt may exceed the debt cap.
func (w *walletTx) voidWhole(g *namedGrant, c *Command) (r *Rejection) {
	scheduled, kind := findPlan(w.home.Plans(), g.name, false), g.kind(lots.Whole)
	switch {
	case g.isVoid() && c.Terms.Spent == ForgiveSpent && w.keptSpent(g):
		return w.voidPart(g, c.takingUpTo(MaxSum))
	case g.isVoid():
		return alreadyVoid(g.name)
	case scheduled >= 0:
		w.unschedule(g, scheduled)
	case g.root == nil:
		r = w.voidPooled(g, c)
	case c.Terms.Spent == KeepSpent && g.root.Plain: // what returns would have to expire, which the general balance cannot
		return plainCannotEnd(g.name)
	case c.Terms.Spent == KeepSpent:
		w.lots.Void(g.family, true, kind)
	default:
		family, given := w.prepareReplacement(g.family, c)
		w.lots.VoidUnspent(family, kind)
		w.book(EntryVoid, c.ID) // the unspent part has its own entry
		w.lots.Void(family, false, kind)
		w.lots.VoidPart([]lots.Stake{g.root.Share(given)}, given, kind)
	}

	if g.receipt != nil {
		g.receipt.Voided = true
	}
	return r
}

// unschedule cancels a grant that has not started.
func (w *walletTx) unschedule(g *namedGrant, index int) {
	state := w.home.state()
	cancelled := state.Plans[index]
	state.Plans = slices.Delete(state.Plans, index, index+1)

	if cancelled.Sold {
		w.lots.VoidAhead(w.home.name, cancelled.Price.Amount)
	}

	g.seq = cancelled.Current.Seq
	if g.undoable && g.receipt != nil {
		g.receipt.Voids.Scheduled = &cancelled
	}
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
