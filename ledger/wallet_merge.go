package ledger

import (
	"slices"
	"time"
)

// A merge is a CLOSE that names a successor. The closed wallet keeps its orders, and the store keeps it empty: it passes
// on the credits that return to it, and fetches those that its orders need again.

// MergeInto returns the wallet that a CLOSE merges its wallet into, or zero.
func (c *Command) MergeInto() BudgetID {
	if c.Op != OpClose || c.Terms == nil {
		return BudgetID{}
	}
	return ParseBudget(c.Budget.Tenant, c.Terms.Name)
}

// MergedInto returns the wallet that this one was merged into, or zero.
func (b *Bucket) MergedInto() BudgetID {
	if b.Wallet == nil || b.Wallet.MergedInto == "" {
		return BudgetID{}
	}
	return ParseBudget(b.ID.Budget.Tenant, b.Wallet.MergedInto)
}

func mergeWallet(v *BudgetView, c *Command) BudgetDecision {
	if r := checkMerge(v, c); r != nil {
		return BudgetDecision{Rejection: r}
	}
	d := switchState(v, c, EntryClose, BudgetClosed, BudgetOpen)
	edit, b := editWallet(v)
	b.Wallet.MergedInto = v.Into.ID.String()
	d.Wallet, d.Grants, d.Lapsed = b.Wallet, b.Grants, edit.Lapsed
	d.Receipt.Removed = b.Available - b.ExpiredCredits(v.Now)
	d.Result.Outcome.Amount = d.Receipt.Removed
	return d
}

func checkMerge(v *BudgetView, c *Command) *Rejection {
	if v.Into == nil {
		r := BudgetMissing(c.MergeInto())
		r.Field = "into"
		return r
	}
	refuse := func(b *Budget, message, advice string) *Rejection {
		return &Rejection{Code: BudgetIllegalState, State: b.State.String(), Message: b.label() + message, Instead: advice}
	}
	for _, b := range []*Budget{v.Budget, v.Into} {
		if b.Kind != KindWallet {
			return notAWallet(b)
		}
		if b.State != BudgetOpen {
			return refuse(b, " is "+b.State.String(), "merge two open wallets")
		}
	}
	from := v.Buckets[0]
	switch {
	case v.Into.ID == v.Budget.ID:
		return Invalid("into", v.Into.ID.String(), "another wallet", "is the wallet itself")
	case v.Into.Currency != v.Budget.Currency:
		return v.Into.checkCurrency(&Command{Currency: v.Budget.Currency})
	case from.unrestricted() < 0:
		return refuse(v.Budget, " is in debt", "repay the debt, or merge the other way round")
	case slices.ContainsFunc(from.Plans(), func(p Plan) bool { return p.Renews() }):
		return refuse(v.Budget, " has a running plan or a scheduled grant", "end it, or merge the other way round")
	}
	_, _, moved := MoveCredits(from, v.IntoBucket, MaxSum, nil, v.Now)
	if moved < from.Available-from.ExpiredCredits(v.Now) {
		return &Rejection{Code: GrantLimit, Field: "into", Value: v.Into.ID.String(), Message: "has no room for the credits"}
	}
	return nil
}

// MoveCredits moves up to limit of one wallet's credits to another, in spending order and with their terms. If payee is
// not nil, only credits that may pay for it move. Credits for which there is no room stay. The entries are pairs of
// DEFUND and FUND that name each other's bucket as their peer; the decisions have no result or receipt.
func MoveCredits(from, to *Bucket, limit int64, payee *Attempt, now time.Time) (out, in BudgetDecision, moved int64) {
	giver, source := editWallet(&BudgetView{Budget: &Budget{}, Buckets: []*Bucket{from}})
	taker, target := editWallet(&BudgetView{Budget: &Budget{}, Buckets: []*Bucket{to}, Format: 4})
	limit = min(limit, MaxSum-to.Funded, from.Funded)
	move := func(g, place *Grant, amount int64) {
		amount = min(amount, g.Amount, limit-moved)
		if amount <= 0 {
			return
		}
		c, cause := &Command{Terms: &Terms{Free: g.Free}}, Truncate("merge:"+from.ID.Budget.String(), MaxIDBytes)
		giver.record(c, EntryDefund, -amount, g.Seq, cause)
		taker.record(c, EntryFund, amount, place.Seq, cause)
		last := len(giver.Entries) - 1
		giver.Entries[last].Entry.Peer, taker.Entries[last].Entry.Peer = &target.ID, &source.ID
		g.Amount -= amount
		place.Amount += amount
		moved += amount
	}
	for i := range source.Grants {
		g := &source.Grants[i]
		terms := *g
		if payee == nil {
			terms.Expires = target.extendedExpiry(g)
		}
		if terms.Expired(now) || payee != nil && !g.canPay(AttributeValue(payee.Attributes, KindAttribute), now) {
			continue
		}
		if g.Amount == 0 || moved >= limit {
			continue
		}
		place, repayment := target.placeFor(terms), Grant{}
		if len(g.Kinds) == 0 || payee != nil {
			move(g, &repayment, target.Debt())
		}
		if place != nil {
			taker.repaid(*place, repayment.Amount)
			move(g, place, g.Amount)
		}
	}
	move(&Grant{Amount: source.unrestricted()}, &Grant{}, limit)
	slices.SortFunc(target.Grants, compareGrants)
	giver.Grants, taker.Grants = source.Grants, target.Grants
	return giver.BudgetDecision, taker.BudgetDecision, moved
}

// extendedExpiry returns the expiry of another wallet's grant g, or that of its credits in b if they were extended here.
func (b *Bucket) extendedExpiry(g *Grant) time.Time {
	for i := range b.Grants {
		own := &b.Grants[i]
		later := !g.Expires.IsZero() && (own.Expires.IsZero() || own.Expires.After(g.Expires))
		if own.Key == g.Key && later && !b.rollsOver(own) {
			return own.Expires
		}
	}
	return g.Expires
}

// rollsOver reports whether g is the current grant of a plan.
func (b *Bucket) rollsOver(g *Grant) bool {
	return slices.ContainsFunc(b.Plans(), func(p Plan) bool { return p.Current.Seq == g.Seq })
}

// placeFor returns the grant that takes another wallet's credits with the terms of g, adding an empty one if necessary.
// It returns nil if there is no room. b must be a working copy from editWallet.
func (b *Bucket) placeFor(g Grant) *Grant {
	for i := range b.Grants {
		own := &b.Grants[i]
		sameTerms := own.Expires.Equal(g.Expires) && own.Priority == g.Priority && slices.Equal(own.Kinds, g.Kinds)
		if own.Key == g.Key && own.Free == g.Free && sameTerms && !b.rollsOver(own) {
			return own
		}
	}
	var ok bool
	if b.Grants, ok = evictExhausted(b.Grants); !ok {
		return nil
	}
	g.Seq, g.Amount = b.Seq+1, 0
	b.Grants = append(b.Grants, g)
	return &b.Grants[len(b.Grants)-1]
}
