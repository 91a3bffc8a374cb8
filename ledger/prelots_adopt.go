package ledger

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger/internal/lots"
)

// This file turns what happened before a wallet's conversion into lots and allocations, when a command first needs it.

// holder returns the wallet that had the credits of o when they became lots.
func (w *walletTx) holder(o *openWallet) *openWallet {
	for owner := w.lots.Owner(o.name); o.name != owner && o.Wallet.Conversion.Merged; {
		o = w.wallet(o.Wallet.MergedInto)
	}
	return o
}

// inheritedLot returns the lot of a grant that o had before its conversion, and adds it if the wallet had forgotten the
// grant. Seq 0 stands for the general balance.
func (w *walletTx) inheritedLot(o *openWallet, g Grant) *lots.Lot {
	holder, empty := w.holder(o), o.emptyLot(g)
	if g.Seq == 0 {
		return w.lots.Pool(holder.name)
	}

	if holder != o && !empty.Void {
		for _, l := range slices.Backward(w.lots.Named(holder.name, g.Key)) {
			if l.Pooled && !l.OfPlan && l.ID.Wallet == holder.name {
				return l
			}
		}
	}

	l := w.lots.Find(empty.ID)
	if l != nil && g.Expired(w.now) && inGrace(l, g) {
		empty.ID.Period = lapsedPeriod
		l = w.lots.Find(empty.ID)
	}

	switch {
	case l == nil:
		return w.lots.Declare(empty)
	case l.Grant == "": // only the expiry of its lapsed credits was recorded
		l.Grant, l.Listing.Name, l.Free, l.Priority, l.Kinds = g.Key, g.Key, g.Free, g.Priority, g.Kinds
	}
	return l
}

// inGrace reports whether a converted lot holds only the credits that an earlier refund gave a grace period beyond g.
func inGrace(l *lots.Lot, g Grant) bool {
	return !l.OfPlan && !l.Extended && l.Expires.After(g.Expires)
}

// adoptPayers gives an attempt the allocations that it lacks to return an amount. It traces only that much, because
// tracing uses up room under the rollover caps of earlier periods.
func (w *walletTx) adoptPayers(a *Attempt, amount int64) {
	recorded := lots.Sum(a.Charge.Allocations)
	if amount <= recorded || !w.home.PrecedesLots(a) {
		return
	}

	// Credits roll over as far as the old lists reach, where the lots take over.
	trace := w.home.traceReturn(a, recorded, amount-recorded)
	state := w.home.state()
	state.Periods, state.Repayments = trace.state.Periods, trace.state.Repayments
	owed := min(trace.unpaid, state.Conversion.Debt)
	state.Conversion.Debt -= owed

	var adopted []lots.Allocation
	slices.Reverse(trace.grants)
	for _, g := range append(trace.grants, Grant{Amount: trace.general + trace.unpaid - owed}) {
		if g.Amount > 0 {
			l := w.inheritedLot(w.home, g)
			w.lots.DeclareAllocated(l, g.Amount)
			adopted = append(adopted, lots.Allocation{Source: l.ID, Amount: g.Amount})
		}
	}
	if owed > 0 {
		adopted = append(adopted, lots.Allocation{Source: lots.ID{Wallet: w.home.name}, IsDebt: true, Amount: owed})
	}
	a.Charge.Allocations = append(adopted, a.Charge.Allocations...)
}

// PrecedesLots reports whether an attempt began before the conversion of a wallet that has lots.
func (b *Bucket) PrecedesLots(a *Attempt) bool {
	first := a.firstEntry()
	return first != 0 && first <= b.Wallet.Conversion.Seq
}

// adoptReturn gives an attempt the record of a return that preceded the conversion, for up to amount.
func (w *walletTx) adoptReturn(a *Attempt, cause lots.Cause, amount int64) {
	if a.Charge.Returned(cause) != nil || !w.home.PrecedesLots(a) {
		return
	}

	returned, at := a.returnedToGrants()
	if refund := a.receipt(OpReverse, cause.Refund); refund != nil && !cause.Hold {
		returned, at = (&Attempt{Receipts: []Receipt{*refund}}).returnedToGrants()
		returned = append(returned, Grant{Amount: refund.Outcome.Amount - sumCredits(returned)})
	}

	var record lots.Return
	add := func(l *lots.Lot, most int64) int64 {
		part := lots.Part{Path: []lots.Allocation{{Source: l.ID}}, Amount: min(amount, most)}
		if part.Amount > 0 {
			record.Parts = slices.Insert(record.Parts, 0, part)
			amount -= part.Amount
		}
		return part.Amount
	}

	for _, g := range returned {
		if amended := w.home.Amendment(g.Seq); g.Amount <= 0 || amended != nil && amended.Collected {
			continue
		}

		w.declareUnrecordedLapse(g, g.Expired(at))
		last := g
		for _, last = range w.home.Wallet.lapsesOf(g, at) {
			if l := w.sparedByVoid(last.Seq); l != nil {
				g.Amount -= add(l, min(g.Amount, l.Unspent))
			}
			for _, l := range w.lapsedLots(last) {
				g.Amount -= add(l, min(g.Amount, l.Expired))
			}
		}
		add(w.inheritedLot(w.home, last), g.Amount)
	}
	a.Charge.Remember(cause, record)
}

// sparedByVoid returns the lot of the credits that had rolled over into a period whose own credits were voided, or nil.
//
// They pay before the voided ones. A period has 100 that rolled over and 100 of its own. A charge of 30 is refunded, and
// the period is voided. If the charge then succeeds, the wallet has 70, as it would without the refund.
func (w *walletTx) sparedByVoid(seq uint64) *lots.Lot {
	period := w.home.Wallet.period(seq)
	if period == nil || period.Voided.IsZero() {
		return nil
	}
	return w.lots.Find(lots.ID{Wallet: w.home.name, Number: seq})
}

// lapsedLots returns the ended lots in which credits may be that returned to g before the conversion.
func (w *walletTx) lapsedLots(g Grant) (ended []*lots.Lot) {
	w.inheritedLot(w.home, g) // completes its terms
	for _, period := range []uint32{lapsedPeriod, 0} {
		l := w.lots.Find(lots.ID{Wallet: w.home.name, Number: g.Seq, Period: period})
		if l != nil && l.Ended && (l.Void || !l.Expires.Before(g.Expires)) {
			ended = append(ended, l)
		}
	}
	return ended
}

// declareUnrecordedLapse covers store format 2, which kept no record of expiries. Credits that returned after their grant
// had expired cannot have been spent, so all of them have lapsed.
func (w *walletTx) declareUnrecordedLapse(g Grant, returnedExpired bool) {
	o := w.home
	recorded := len(o.Lapsed) == MaxLapsed || slices.ContainsFunc(o.Lapsed, func(l Grant) bool { return l.Seq == g.Seq })
	if recorded || !returnedExpired {
		return
	}

	if l := w.inheritedLot(o, g); l.Ended && l.Expired < g.Amount {
		w.lots.DeclareExpired(l, g.Amount-l.Expired)
	}
}

// voidPooled voids a grant that has no lot of its own, by the amount in its receipt or in the record of its period.
func (w *walletTx) voidPooled(named *namedGrant, c *Command) *Rejection {
	o, keepSpent := named.wallet, c.Terms.Spent == KeepSpent
	g, r := w.pooledGrant(named)
	if r != nil {
		return r
	}

	main := w.inheritedLot(o, g)
	if g.Seq == 0 {
		if keepSpent {
			return plainCannotEnd(named.name)
		}

		taken := w.lots.VoidPart([]lots.Stake{w.poolShare(o, main, g)}, MaxSum, named.kind(lots.Partial))
		if named.undoable {
			named.receipt.Voids.Pooled = taken
		}
		return nil
	}

	family, given := w.prepareReplacement(w.pooledFamily(o, main), c)
	g.Amount += given
	share := o.convertedShare(g, main, family)
	if keepSpent {
		share.Spent = 0
	}
	if share.Spent > 0 && w.mayHaveLapsed(named, g) {
		return tooOldToVoid(named.name)
	}

	kind := named.kind(lots.Whole)
	if main.OfPlan { // it also holds what had rolled over into its period, so it is never void itself
		family, kind = family[1:], lots.Final
	}
	w.lots.VoidPart([]lots.Stake{share}, MaxSum, kind)
	w.lots.Void(family, keepSpent, kind)
	return nil
}

// pooledStakes returns what a partial void may take of a grant that has no lot of its own.
func (w *walletTx) pooledStakes(named *namedGrant) ([]lots.Stake, *Rejection) {
	o := named.wallet
	if named.receipt == nil {
		if len(w.lots.Named(o.name, named.name)) > 0 {
			return nil, grantStateRejection(named.name, "came from another wallet, or from a plan under an older release", takePartAdvice)
		}
		return nil, grantMissing(w.home.budget, named.name)
	}

	g := o.fundedGrant(named.receipt, named.name)
	main := w.inheritedLot(o, g)
	if g.Seq == 0 {
		return []lots.Stake{w.poolShare(o, main, g)}, nil
	}

	family := w.pooledFamily(o, main)
	stakes := []lots.Stake{o.convertedShare(g, main, family)}
	stakes[0].Expired = main.Expired
	if w.mayHaveLapsed(named, g) {
		stakes[0].Spent = 0
	}

	for _, l := range family[1:] {
		stakes = append(stakes, l.Stake())
	}
	return stakes, nil
}

// poolShare returns the stake of a plain grant in its pool.
func (w *walletTx) poolShare(o *openWallet, pool *lots.Lot, g Grant) lots.Stake {
	// The rest was defunded, not spent.
	used := pool.Moved + max(pool.Allocated, o.returnable())
	if holder := w.holder(o); holder != o {
		used += holder.returnable()
	}
	return pool.Share(min(g.Amount, pool.Unspent+used))
}

// convertedShare returns the unspent and spent credits of a grant's main lot. family begins with that lot.
func (o *openWallet) convertedShare(g Grant, main *lots.Lot, family []*lots.Lot) lots.Stake {
	share := g.Amount - o.defunded(g.Seq) - main.Expired - main.Removed - main.Moved - lots.Sum(main.Voided)
	for _, l := range family[1:] {
		if l.Pooled {
			share -= l.Amount
		}
	}
	return main.Share(share)
}

// mayHaveLapsed reports whether the wallet may have forgotten that some credits of a grant have expired.
func (w *walletTx) mayHaveLapsed(named *namedGrant, g Grant) bool {
	return named.receipt != nil && named.wallet.lapseMayBeEvicted(g.Seq, named.receipt, w.now)
}

// pooledGrant returns the Seq, terms and amount of a grant without a lot of its own. It marks a period as void.
func (w *walletTx) pooledGrant(named *namedGrant) (Grant, *Rejection) {
	o := named.wallet
	if named.receipt != nil {
		return o.fundedGrant(named.receipt, named.name), nil
	}

	for _, l := range w.lots.Named(o.name, named.name) {
		if !l.OfPlan || l.ID.Wallet != o.name {
			continue
		}

		period := o.state().period(l.ID.Number)
		if period == nil || !period.Voided.IsZero() {
			return Grant{}, alreadyVoid(named.name)
		}
		period.Voided = w.now
		return Grant{Seq: period.Seq, Key: period.Key, Amount: period.Granted}, nil
	}

	switch {
	case len(w.lots.ListedAs(o.name, named.name)) > 0:
		return Grant{}, notVoidableWhole(named.name)
	case slices.ContainsFunc(o.Wallet.Periods, func(p PlanPeriod) bool { return p.Key == named.name }):
		return Grant{}, tooOldToVoid(named.name)
	}
	return Grant{}, grantMissing(w.home.budget, named.name)
}

// pooledFamily returns a grant's main lot, followed by its other lots and their descendants.
func (w *walletTx) pooledFamily(o *openWallet, main *lots.Lot) []*lots.Lot {
	family := []*lots.Lot{main}
	for _, l := range slices.Concat(w.lots.Named(o.name, main.Grant), w.lots.Named(main.ID.Wallet, main.Grant)) {
		related := l.Root == main.Root || !main.OfPlan // the key of a FUND is unique, the name of a period is not
		if related && !slices.Contains(family, l) {
			family = append(family, l)
		}
	}
	return family
}

// fundedGrant returns the grant that a FUND's receipt describes, with the amount that has not been taken back. Seq is 0
// if the credits went to the general balance.
func (b *Bucket) fundedGrant(rc *BudgetReceipt, name string) Grant {
	g := Grant{Seq: b.repayerSeq(name), Key: name, Expires: rc.GrantExpiry()}
	if i := slices.IndexFunc(rc.Grants, func(g Grant) bool { return g.Key == name }); i >= 0 {
		g = rc.Grants[i]
	} else if i := findPlan(rc.Plans, name, false); i >= 0 {
		g.Seq = rc.Plans[i].Current.Seq
	}

	g.Amount, _ = rc.Amount()
	g.Amount -= rc.Removed
	return g
}

// defunded returns what was defunded of a grant before the conversion.
func (b *Bucket) defunded(seq uint64) (sum int64) {
	for _, g := range b.Lapsed {
		if g.Seq == seq && g.Expires.IsZero() {
			sum += g.Amount
		}
	}
	return sum
}
