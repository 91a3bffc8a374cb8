package revision

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
)

// Standing says where an order stands: its funding, and what follows from that and its benefits. Its methods change
// nothing. It is valid until the history or a benefit changes, and is then computed again.
type Standing struct {
	Funding
	// Benefits omits the foreign rows of an order. Foreign lists those of them that have money held or spent.
	Benefits, Foreign Benefits

	// Money lists the successful payments, with all that has gone back of them.
	Money account.Money
	// Account is that of [Funding.Accounted]. It is zero unless that revision states a total.
	Account account.Account
	// Owed is what the order owes its customer for priced lines.
	Owed int64
	// Gap compares the paid revision with what the customer has given. OpenGap is the same if it needs the order's case,
	// and otherwise zero.
	Gap, OpenGap account.Gap
}

// Standing computes the standing of an ID with the given rows. h may be nil.
func (h *History) Standing(rows Benefits) Standing {
	s := Standing{Funding: h.Funding(), Benefits: rows, Gap: account.Gap{Verdict: ledger.VerdictUnpaid}}
	if slices.ContainsFunc(rows, IsForeign) && h.IsOrder() {
		s.Benefits, s.Foreign = rows.WithoutForeign(), h.Reserved(rows)
	}

	s.Money = s.listMoney()
	if s.HasAccount() {
		s.Account = s.accountOf(s.Accounted())
	}
	if !s.HasTotal() {
		return s
	}

	s.Owed = s.Account.Owed
	s.Gap = s.withDoubts(s.Account.Gap)
	if s.hasOneCase() && s.Gap.NeedsPerson() && !s.isAccepted() {
		s.OpenGap = s.Gap
	}
	return s
}

// recomputed returns the standing after a change.
func (s Standing) recomputed() Standing {
	next := s.history.Standing(s.Benefits)
	next.Foreign = s.Foreign
	return next
}

// accountOf returns the order's account for a revision with a total.
func (s Standing) accountOf(r *Revision) account.Account {
	o := account.Order{Price: *r.Price, RefundedAsWhole: s.history.refundedAsWhole(r), Benefits: s.sumBenefits(r), Money: s.Money}
	if r.hasLines() {
		lines := Lines{s, r}
		o.Returns, o.Collection = lines.figures(), lines.collection()
	}
	return account.Of(o)
}

// sumBenefits adds up the benefits in the currency of a revision with a total.
func (s Standing) sumBenefits(r *Revision) account.Benefits {
	currency := r.Price.Currency
	sum := account.Benefits{Spent: s.Benefits.spent(currency), Archived: s.lacksArchived()}

	for _, res := range s.Benefits {
		for i := range res.Attempts {
			if a := &res.Attempts[i]; a.Leg.Currency == currency {
				sum.Refunded += s.loweredBy(r, res.Key.Benefit, a)
			}
		}
	}

	for cost := range r.EachCost() {
		if a := s.Benefits.Attempt(cost); a != nil && a.Leg.Currency == currency && cost.State == Open {
			lacks, _ := s.Benefits.Lacks(cost)
			sum.Offered += lacks
		}
	}
	return sum
}

// lacksArchived reports whether a benefit that was bought is in the archive, so that its amounts are not at hand. A later
// revision has no cost for it, but its total still counts it.
func (s Standing) lacksArchived() bool {
	return slices.ContainsFunc(s.Benefits, func(res *ledger.Reservation) bool {
		boughtIt := func(r Revision) bool { return r.Cost(res.Key.Benefit) != nil && s.history.Payments.bought(r.Number) }
		return len(res.Attempts) == 0 && slices.ContainsFunc(s.history.Revisions, boughtIt)
	})
}

// ExcessBefore returns by how much the order was overpaid before a refund of the given amount. A registered payment or a
// statement may have reported that refund already.
func (s Standing) ExcessBefore(id string, amount int64) int64 {
	without := *s.history
	without.Registered = slices.DeleteFunc(slices.Clone(s.history.Registered), func(r RegisteredRefund) bool { return r.ID == ledger.Hash64(0, id) })
	without.Rows = slices.DeleteFunc(slices.Clone(s.history.Rows), func(r account.Row) bool { return r.Amount == -amount })
	return without.Standing(s.Benefits).Gap.Excess()
}
