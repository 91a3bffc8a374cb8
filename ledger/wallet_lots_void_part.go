package ledger

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// voidUnspent takes back some of the unspent credits that the wallet has of a grant. A later void does not take them again.
func (w *walletTx) voidUnspent(g *namedGrant, c *Command) *Rejection {
	stakes, ofPool := w.unspentStakes(g)

	switch {
	case len(stakes) > 0:
		return w.takePart(g, c, stakes, ofPool)
	case g.isVoid():
		return alreadyVoid(g.name)
	case g.root == nil && g.receipt == nil:
		return grantMissing(w.home.budget, g.name)
	default:
		return exceedsGrant(c, 0)
	}
}

// unspentStakes returns the unspent credits that the wallet has of a grant, and whether they are a part of its pool.
func (w *walletTx) unspentStakes(g *namedGrant) (stakes []lots.Stake, ofPool bool) {
	owner := w.lots.Owner(w.home.name)
	from := g.withoutNamesakes(w.lots.ListedAs(g.wallet.name, g.name))

	// A period's own credits may have rolled over. A renewal also lists what it has carried over, which is not its own.
	hasOwnLots := g.root != nil && !g.root.OfPlan
	if len(from) == 0 || hasOwnLots {
		from = slices.DeleteFunc(slices.Clone(g.family), func(l *lots.Lot) bool { return l.Listing.Wallet != owner || l.Ended })
	}

	for _, l := range slices.Backward(from) {
		stakes = append(stakes, lots.Stake{Lot: l, Unspent: l.Unspent})
	}
	if len(stakes) > 0 || g.isVoid() {
		return stakes, false
	}

	pool := w.poolOf(g)
	if pool == nil {
		return nil, false
	}
	left := g.wallet.fundedGrant(g.receipt, g.name).Amount
	return []lots.Stake{{Lot: pool, Unspent: pool.Share(left).Unspent}}, true
}

// voidPart takes back an amount of all that a whole void would take, or that one has left as spent. The debt may exceed
// the debt cap.
func (w *walletTx) voidPart(g *namedGrant, c *Command) *Rejection {
	nothingLeft := g.isVoid() && !w.keptSpent(g)

	switch {
	case nothingLeft && c.Terms.Size == UpTo:
		return nil
	case nothingLeft:
		return alreadyVoid(g.name)
	case findPlan(w.home.Plans(), g.name, false) >= 0:
		return notStarted(g.name)
	}

	stakes, r := w.stakesOf(g)
	if r != nil {
		return r
	}
	return w.takePart(g, c, stakes, g.root == nil && stakes[0].Lot.Plain)
}

// stakesOf returns all that a void can take of a grant.
func (w *walletTx) stakesOf(g *namedGrant) (stakes []lots.Stake, _ *Rejection) {
	if g.root == nil {
		return w.pooledStakes(g)
	}

	for _, l := range w.homeFirst(g.family) {
		stakes = append(stakes, l.Stake())
	}
	return stakes, nil
}

// voidToTotal takes what it needs for a total of the grant to be gone.
//
// A payment provider says that 7.00 of 10.00 have been refunded so far, and says it twice. If an earlier void has taken
// 200 of the 1,000 credits, the first command takes 500, and the second nothing.
func (w *walletTx) voidToTotal(g *namedGrant, c *Command) *Rejection {
	total, scheduled := c.Terms.Total, findPlan(w.home.Plans(), g.name, false)
	stated, _ := g.amounts()

	switch {
	case stated > 0 && total > stated:
		return Invalid("total_minor", itoa(total), "1 to "+itoa(stated), "exceeds the amount of grant "+Excerpt(g.name))
	case g.isVoid() && !w.keptSpent(g):
		return nil
	case scheduled >= 0 && g.receipt.IsOfPayment():
		w.voidAhead(g, c, scheduled)
		return nil
	case scheduled >= 0 && total < stated:
		return notStarted(g.name)
	case scheduled >= 0:
		r := w.voidWhole(g, c)
		g.recordReduction(total, false) // so that the undo of that amount finds it
		return r
	}

	gone, r := w.goneOf(g)
	if r != nil {
		return r
	}

	// What the refunds of a redemption have taken now stays gone, up to the total, if those refunds are undone.
	if g.receipt != nil {
		g.receipt.Refunds.Taken = min(g.receipt.Refunds.Taken, max(0, gone-total))
	}
	return w.voidPart(g, c.takingUpTo(max(0, total-gone)))
}

// goneOf returns how much no void can take any more of a grant that has started.
func (w *walletTx) goneOf(g *namedGrant) (int64, *Rejection) {
	stakes, r := w.stakesOf(g)

	_, gone := g.amounts()
	for _, s := range stakes {
		gone -= s.Sum()
	}
	return gone, r
}

// amounts returns the amount that a grant was requested with, and the one that it has granted. They differ for an overage,
// and are 0 for an unknown grant. What a payment's month has lost before its start counts as granted.
func (g *namedGrant) amounts() (stated, granted int64) {
	if g.receipt != nil {
		stated, _ = g.receipt.Amount()
	}
	if g.root == nil || g.receipt.IsOfPayment() {
		return stated, stated
	}
	return max(stated, g.root.Amount), g.root.Amount
}

// takingUpTo returns a copy of a void that takes as much of an amount as is left.
func (c *Command) takingUpTo(amount int64) *Command {
	part, terms := *c, *c.Terms
	part.Amount, part.Terms, terms.Size = amount, &terms, UpTo
	return &part
}

// keptSpent reports whether the whole void of a grant has left what was spent of it. A void of a grant of 10.00 that has
// paid 3.00 takes 7.00 then, and a later one may take the 3.00.
func (w *walletTx) keptSpent(g *namedGrant) bool {
	if g.cancelled() != nil {
		return false
	}

	main := g.root
	if main == nil { // the grant precedes the wallet's lots
		funded := g.wallet.fundedGrant(g.receipt, g.name)
		amended := g.wallet.Amendment(funded.Seq)

		// The pool does not know its grants, and no lot has counted what a void took before the conversion.
		if funded.Seq == 0 || amended != nil && amended.Voided {
			return false
		}
		main = w.inheritedLot(g.wallet, funded)
	}
	return main.Void && !main.Collected
}

func (w *walletTx) takePart(g *namedGrant, c *Command, stakes []lots.Stake, ofPool bool) *Rejection {
	taken := w.lots.VoidPart(stakes, c.Amount, g.kind(lots.Partial))
	if taken < c.Amount && c.Terms.Size != UpTo {
		return exceedsGrant(c, taken)
	}

	g.recordReduction(taken, ofPool)
	return nil
}

// recordReduction notes in the grant's receipt that a partial void has taken an amount, or an undo a negative one.
func (g *namedGrant) recordReduction(amount int64, ofPool bool) {
	if g.receipt == nil {
		return
	}

	if ofPool { // which does not know its grants
		g.receipt.Removed += amount
	}
	if g.undoable || amount < 0 {
		g.receipt.Voids.Reduced = max(0, g.receipt.Voids.Reduced+amount)
	}
}

// cancelled returns a grant that was voided before its start, or nil.
func (g *namedGrant) cancelled() *Plan {
	if g.receipt == nil {
		return nil
	}
	return g.receipt.Voids.Scheduled
}

// poolOf returns the pool that has the plain credits of a grant without a lot of its own, or nil for any other grant.
func (w *walletTx) poolOf(g *namedGrant) *lots.Lot {
	if g.root != nil || g.receipt == nil {
		return nil
	}

	funded := g.wallet.fundedGrant(g.receipt, g.name)
	if funded.Seq != 0 {
		return nil
	}
	return w.inheritedLot(g.wallet, funded)
}

// homeFirst returns the lots of a grant as a partial void meets them: those of the command's wallet before those that it
// has given away, and among each those that would be spent last.
func (w *walletTx) homeFirst(family []*lots.Lot) []*lots.Lot {
	owner := w.lots.Owner(w.home.name)

	var own, given []*lots.Lot
	for _, l := range slices.Backward(family) {
		if l.Listing.Wallet == owner {
			own = append(own, l)
		} else {
			given = append(given, l)
		}
	}
	return append(own, given...)
}
