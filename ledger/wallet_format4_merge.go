package ledger

import (
	"slices"
	"time"
)

// creditMove builds the decisions that move credits between wallets. Their entries are pairs of DEFUND and FUND that
// name each other's bucket as their peer, and they have no result or receipt.
type creditMove struct {
	giver, taker   *walletDecision
	source, target *Bucket
	limit, moved   int64
}

func newCreditMove(from, to *Bucket, limit int64) *creditMove {
	m := &creditMove{limit: min(limit, MaxSum-to.Funded)}
	m.giver, m.source = editWallet(&BudgetView{Budget: &Budget{}, Buckets: []*Bucket{from}, Format: 4})
	m.taker, m.target = editWallet(&BudgetView{Budget: &Budget{}, Buckets: []*Bucket{to}, Format: 4})
	return m
}

func (m *creditMove) room() int64 { return min(m.limit-m.moved, m.source.Funded) }

// move moves up to amount from g to place, and returns how much that was.
func (m *creditMove) move(g, place *Grant, amount int64) int64 {
	amount = min(amount, g.Amount, m.room())
	if amount <= 0 {
		return 0
	}
	c, cause := &Command{Terms: &Terms{Free: g.Free}}, Truncate("merge:"+m.source.ID.Budget.String(), MaxIDBytes)
	m.giver.record(c, EntryDefund, -amount, g.Seq, cause)
	m.taker.record(c, EntryFund, amount, place.Seq, cause)
	m.giver.Entries[len(m.giver.Entries)-1].Entry.Peer = &m.target.ID
	m.taker.Entries[len(m.taker.Entries)-1].Entry.Peer = &m.source.ID
	g.Amount -= amount
	place.Amount += amount
	m.moved += amount
	return amount
}

// finish moves up to general of the unrestricted funds, and completes the decisions.
func (m *creditMove) finish(general int64) (out, in BudgetDecision, moved int64) {
	debt := m.target.Debt()
	general = m.move(&Grant{Amount: m.source.unrestricted()}, &Grant{}, general)
	m.taker.repaid(Grant{}, min(debt, general))
	slices.SortFunc(m.target.Grants, compareGrants)
	m.giver.Grants, m.taker.Grants = m.source.Grants, m.target.Grants
	return m.giver.BudgetDecision, m.taker.BudgetDecision, m.moved
}

// MoveCredits moves up to limit of one wallet's credits to another, in spending order and with their terms. If payee is
// not nil, only credits that may pay for it move. Credits for which there is no room stay.
func MoveCredits(from, to *Bucket, limit int64, payee *Attempt, now time.Time) (out, in BudgetDecision, moved int64) {
	m := newCreditMove(from, to, limit)
	for i := range m.source.Grants {
		g := &m.source.Grants[i]
		terms := *g
		if payee == nil {
			terms.Expires = m.target.extendedExpiry(g)
		}
		eligible := payee == nil || g.canPay(AttributeValue(payee.Attributes, KindAttribute), now)
		if terms.Expired(now) || !eligible || min(g.Amount, m.room()) <= 0 {
			continue
		}
		place, repayment := m.target.placeFor(terms), int64(0)
		if len(g.Kinds) == 0 || payee != nil {
			repayment = m.move(g, &Grant{}, m.target.Debt())
		}
		if place != nil {
			m.taker.repaid(*place, repayment)
			m.move(g, place, g.Amount)
		}
	}
	return m.finish(limit)
}

// RecallCredits is like [MoveCredits] for the credits that an attempt has returned to a merged wallet, even if they have
// since expired in its successor. The attempt can then take them again, as it would without the merge.
func RecallCredits(successor, merged *Bucket, a *Attempt, now time.Time) (out, in BudgetDecision) {
	m := newCreditMove(successor, merged, MaxSum)
	returned, returnedAt := a.returnedToGrants()
	general := a.Leg.Reversed
	for _, g := range returned {
		general -= max(0, g.Amount)
		if amendment := merged.Amendment(g.Seq); amendment != nil && !returnedAt.After(amendment.At) {
			g.Expires = amendment.expiry(&g)
		}
		for _, kept := range slices.Concat(merged.Grants, merged.Lapsed) {
			if kept.lapsedFrom(&g, now) {
				g.Amount -= kept.Amount
			}
		}
		m.recall(g, now)
	}
	out, in, _ = m.finish(general)
	return out, in
}

// recall moves up to g.Amount from the source's grants and lapsed credits that have g's key.
func (m *creditMove) recall(g Grant, now time.Time) {
	for list, credits := range [][]Grant{m.source.Grants, m.giver.Lapsed} {
		for i := range credits {
			own := &credits[i]
			amount, expired := min(g.Amount, own.Amount, m.limit-m.moved), own.Expired(now)
			if own.Key != g.Key || amount <= 0 || expired && (!g.Expired(now) || own.Expires.Before(g.Expires)) {
				continue
			}
			terms := *own
			if expired {
				terms = g
			}
			place := m.target.placeFor(terms)
			if place == nil {
				return
			}
			if expired && place.Seq > m.target.Seq { // the attempt knows its expired credits by their Seq
				place.Seq = g.Seq
			}
			if list > 0 {
				m.giver.record(&Command{}, EntryBreakage, amount, own.Seq, own.Key)
			}
			g.Amount -= m.move(own, place, amount)
		}
	}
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
