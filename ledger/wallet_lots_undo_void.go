package ledger

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// GrantVoids is what the receipt of a FUND records of its grant's voids.
type GrantVoids struct {
	// Reduced is what partial voids have taken, less what undos have given back.
	Reduced int64
	// Whole is what the whole void has taken of the grant's lots, while it stands.
	Whole int64
	// Pooled is what the whole void has taken, if the grant has no lot of its own.
	Pooled int64
	// Scheduled is the grant, if the void has cancelled it before its start.
	Scheduled *Plan
}

// undoVoid gives back what a grant's whole void took, or an amount of what its partial voids took.
func undoVoid(v *BudgetView, c *Command) BudgetDecision {
	if r := checkStillPaid(v, c); r != nil {
		return BudgetDecision{Rejection: r}
	}

	w := v.beginWallet(c)
	target := w.findGrant(v, c.Terms.Name)
	if c.Terms.Spent == ForgiveSpent {
		w.lots.Forgive()
	}

	var value int64
	var r *Rejection
	switch {
	case c.Amount != 0 && w.voidedAhead(&target) > 0:
		value, r = w.undoAhead(v, &target, c)
	case c.Amount == 0 || target.isCancelledTotal(c):
		value, r = w.undoWhole(v, &target, c)
	default:
		value, r = w.undoAmount(&target, c)
	}
	if r != nil {
		return BudgetDecision{Rejection: r}
	}

	w.book(EntryUndoVoid, c.ID)
	w.markOrigin(&target)
	moved, expired := w.sumEntries(EntryUndoVoid), -w.sumEntries(EntryBreakage)
	if moved == 0 {
		w.appendFunds(w.home, Entry{Type: EntryUndoVoid, RefersTo: target.seq, Cause: c.ID}, 0, false)
	}

	// A scheduled grant may have missed its start, and a payment's month also its end.
	w.correlation = ""
	w.renew()
	if target.unstarted > 0 {
		w.refresh()
	}

	d := w.voidDecision(v, c, &target, moved, expired)
	d.prolonged = value
	if d.Rejection == nil && w.home.Lots.Full() {
		return walletFull("wallet", v.Budget)
	}
	return d
}

// isCancelledTotal reports whether an undo is for the total with which a void has cancelled the grant before its start.
func (g *namedGrant) isCancelledTotal(c *Command) bool {
	if g.cancelled() == nil || g.receipt.Voids.Reduced == 0 {
		return false
	}

	total := g.receipt.Voids.Reduced
	return c.Amount == total || c.Amount > total && c.Terms.Size == UpTo
}

// undoWhole returns by how much the undo can raise what customers spend.
func (w *walletTx) undoWhole(v *BudgetView, g *namedGrant, c *Command) (value int64, r *Rejection) {
	if !g.isVoid() {
		return 0, w.notVoid(g)
	}

	var recorded GrantVoids
	if g.receipt != nil {
		recorded = g.receipt.Voids
		g.receipt.Voided, g.receipt.Voids = false, GrantVoids{Reduced: recorded.Reduced}
	}

	switch {
	case recorded.Scheduled != nil:
		g.receipt.Voids.Reduced = 0
		return recorded.Scheduled.Amount, w.scheduleAgain(v, g, *recorded.Scheduled)
	case recorded.Pooled > 0:
		return w.undoPart([]*lots.Lot{w.poolOf(g)}, recorded.Pooled, c)
	}

	family := g.family
	if g.root == nil {
		family = w.lots.Named(g.wallet.name, g.name)
	}
	family = slices.DeleteFunc(family, func(l *lots.Lot) bool { return l.Claims().VoidedAt == 0 })
	if len(family) == 0 {
		return 0, grantStateRejection(c.Terms.Name, "was voided by an import or under an older release, which cannot be undone", grantAgainAdvice)
	}

	for _, l := range family {
		value += l.Claims().Whole.Amount + l.Expired
		if !l.Collected { // the spent credits can return to a valid lot again
			value += l.Allocated
		}
	}
	w.lots.UndoVoid(family)
	return value, nil
}

const grantAgainAdvice = "grant the amount again (coffer wallet grant)"

func (w *walletTx) notVoid(g *namedGrant) *Rejection {
	named := w.lots.Named(g.wallet.name, g.name)
	if len(named) == 0 && g.receipt == nil {
		return grantMissing(w.home.budget, g.name)
	}
	return grantStateRejection(g.name, "is not void", "to undo a partial void, give its amount (coffer wallet undo-void --amount)")
}

func (w *walletTx) scheduleAgain(v *BudgetView, g *namedGrant, p Plan) *Rejection {
	switch {
	case w.home.budget.State == BudgetClosed:
		return refuseWallet(w.home.budget, " is CLOSED", grantAgainAdvice)
	case g.wallet != w.home:
		return grantStateRejection(g.name, "was scheduled in a wallet that has been merged", grantAgainAdvice)
	case !p.Ends.IsZero() && !p.Ends.After(w.now):
		return grantStateRejection(g.name, "was voided before its start, and would have expired by now", grantAgainAdvice)
	}

	if r := w.home.admitPrice(p.Price); r != nil {
		return r
	}

	if p.Sold {
		w.lots.VoidAhead(w.home.name, -p.Price.Amount)
	}

	g.seq = p.Current.Seq
	w.home.state()
	return w.home.addPlan(p)
}

// undoAmount gives back an amount of what partial voids have taken of a grant.
func (w *walletTx) undoAmount(g *namedGrant, c *Command) (value int64, r *Rejection) {
	if g.cancelled() != nil && g.receipt.Voids.Reduced > 0 {
		return 0, grantStateRejection(g.name, "was voided before its start, and returns only as a whole", "undo the void without an amount")
	}

	named := g.withoutNamesakes(w.lots.Named(g.wallet.name, g.name))
	reduced, limit := w.homeFirst(named), c.Amount
	if len(reduced) == 0 && g.receipt == nil {
		return 0, grantMissing(w.home.budget, g.name)
	}

	pool, unrecorded := w.poolOf(g), w.unrecordedLoss(g)
	if pool != nil {
		reduced, limit = []*lots.Lot{pool}, min(limit, g.receipt.Voids.Reduced)
	}
	reduced = slices.DeleteFunc(reduced, func(l *lots.Lot) bool { return l.Claims().Partial.Amount+l.ForfeitsVoided == 0 })

	// A pool is never void itself, so the receipt passes the amount on to the grant's whole void.
	given, passesOn := limit, pool != nil && g.isVoid()
	if passesOn {
		g.receipt.Voids.Pooled += given
	} else if given, r = w.undoPart(reduced, limit, c); r != nil {
		return 0, r
	}

	if given < c.Amount && c.Terms.Size != UpTo {
		return 0, exceedsVoids(c, given, unrecorded)
	}
	g.recordReduction(-given, pool != nil)
	return given, nil
}

// undoPart gives back up to an amount of what voids have taken of some lots, unless the command must say which void it means.
func (w *walletTx) undoPart(reduced []*lots.Lot, amount int64, c *Command) (int64, *Rejection) {
	namesVoid := c.Terms.Spent.reachesSpent()
	if !namesVoid && w.lots.UndoIsAmbiguous(reduced, amount) {
		return 0, grantStateRejection(c.Terms.Name, "has one void that caused a debt, and another that forgave spent credits",
			"say which void to undo, with into_debt or forgive")
	}
	return w.lots.UndoPart(reduced, amount), nil
}

// unrecordedLoss returns what a grant has lost that no undo can give back.
func (w *walletTx) unrecordedLoss(g *namedGrant) (lost int64) {
	if g.root == nil && g.receipt != nil {
		return max(0, g.receipt.Removed-g.receipt.Voids.Reduced)
	}

	for _, l := range g.withoutNamesakes(w.lots.Named(g.wallet.name, g.name)) {
		claims := l.Claims()
		lost += max(0, l.Removed+lots.Sum(l.Voided)-claims.Partial.Amount-claims.Whole.Amount-l.ForfeitsVoided)
	}
	return lost
}

// exceedsVoids rejects the undo of an amount of which only the given part can return.
func exceedsVoids(c *Command, given, unrecorded int64) *Rejection {
	if c.Amount-given <= unrecorded {
		return grantStateRejection(c.Terms.Name, "lost that amount to a defund, or to a void under an older release, which cannot be undone", grantAgainAdvice)
	}

	return &Rejection{
		Code: InsufficientBudget, Field: "amount_minor", Value: itoa(c.Amount), Limit: itoa(given), Requested: c.Amount, Available: given,
		Message: "exceeds what partial voids have taken of grant " + Excerpt(c.Terms.Name), Instead: "give back less, or no amount to undo a whole void",
	}
}
