package ledger

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// voidUnspent takes back some of the unspent credits that the wallet has of a grant. A later void does not take them again.
func (w *walletTx) voidUnspent(g *namedGrant, c *Command) *Rejection {
	owner := w.lots.Owner(w.home.name)
	from := g.withoutNamesakes(w.lots.ListedAs(g.wallet.name, g.name))
	if len(from) == 0 { // they may have rolled over
		from = slices.DeleteFunc(g.family, func(l *lots.Lot) bool { return l.Listing.Wallet != owner || l.Ended })
	}

	var stakes []lots.Stake
	for _, l := range slices.Backward(from) {
		stakes = append(stakes, lots.Stake{Lot: l, Unspent: l.Unspent})
	}

	switch {
	case len(from) > 0:
		return w.takePart(g, c, stakes, false)
	case g.isVoid():
		return alreadyVoid(g.name)
	case g.root == nil && g.receipt == nil:
		return grantMissing(w.home.budget, g.name)
	}

	pool := w.poolOf(g)
	if pool == nil {
		return exceedsGrant(c, 0)
	}
	left := g.wallet.fundedGrant(g.receipt, g.name).Amount
	return w.takePart(g, c, []lots.Stake{{Lot: pool, Unspent: pool.Share(left).Unspent}}, true)
}

// voidPart takes back an amount of all that a whole void would take, or that one has left as spent. The debt may exceed
// the debt cap.
func (w *walletTx) voidPart(g *namedGrant, c *Command) *Rejection {
	nothingLeft := g.isVoid() && !w.keptSpent(g)

	switch {
	case nothingLeft && c.Terms.UpTo:
		return nil
	case nothingLeft:
		return alreadyVoid(g.name)
	case findPlan(w.home.Plans(), g.name, false) >= 0:
		return grantStateRejection(g.name, "has not started", "void it as a whole, and grant the rest again")
	case g.root == nil:
		stakes, r := w.pooledStakes(g)
		if r != nil {
			return r
		}
		return w.takePart(g, c, stakes, stakes[0].Lot.Plain)
	}

	var stakes []lots.Stake
	for _, l := range w.homeFirst(g.family) {
		stakes = append(stakes, l.Stake())
	}
	return w.takePart(g, c, stakes, false)
}

// keptSpent reports whether the whole void of a grant has left what was spent of it. A void of a grant of 10.00 that has
// paid 3.00 takes 7.00 then, and a later one may take the 3.00.
func (w *walletTx) keptSpent(g *namedGrant) bool {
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
	if taken < c.Amount && !c.Terms.UpTo {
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
