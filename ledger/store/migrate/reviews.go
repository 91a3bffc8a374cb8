package migrate

import (
	"fmt"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/difference"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/internal/account"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/history"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Up to format 10, an order needed no lines, and took in the commands on its single benefits. These steps open a case for
// each stored order whose problem would otherwise go unseen.

// reviewOrders opens the cases of the orders that the rows hold.
func (m *Migration) reviewOrders(tx kv.Tx, rows []kv.KeyValue) error {
	var found []casefile.Case
	err := m.visitOrders(tx, rows, func(r kv.Reader, o *history.Order, _ *history.Rows) error {
		cases, err := m.casesOfOrder(r, o)
		found = append(found, cases...)
		return err
	})
	if err != nil {
		return err
	}
	return m.cases.Change(tx, m.db.Now(), nil, found, "")
}

func (m *Migration) casesOfOrder(r kv.Reader, o *history.Order) ([]casefile.Case, error) {
	benefits, err := o.Benefits()
	if err != nil {
		return nil, err
	}

	row := o.Row()
	review := casefile.Case{Tenant: row.Tenant, Kind: casefile.UpgradeReview, Subject: row.ID, Order: row.ID}
	if o.History.IsOrder() {
		return casesWithLines(review, o.History, benefits), nil
	}

	s := o.History.Standing(benefits)
	if !neededPerson(o.History, s) {
		return nil, nil
	}
	if reported, err := m.isReported(r, row.Tenant, row.ID); reported || err != nil {
		return nil, err
	}

	review.Amount, review.Currency = s.Account.Gap.Size(), s.Account.Price.Currency
	review.Evidence = "the order has no lines, and so no verdict any more, but its payments did not match it before the upgrade; " +
		"compare them with your own records, and close this case"
	return []casefile.Case{review}, nil
}

// casesWithLines returns the cases of an order's foreign reservations, which the reconciler closes, and review if a command on
// one benefit has changed the order.
func casesWithLines(review casefile.Case, h *revision.History, benefits revision.Benefits) []casefile.Case {
	order := difference.Order{Tenant: review.Tenant, ID: review.Order, History: h}
	for _, res := range benefits {
		order.Reservations = append(order.Reservations, *res)
	}
	cases := order.ForeignCases()

	if unlisted := h.Standing(benefits).Lines().Unlisted(); len(unlisted) > 0 {
		const format = "benefit %s was reserved beside the cart before the upgrade, and has no share of its lines, so a return of " +
			"some goods gives it nothing; refund its part first in that event (coffer order refund --benefit), and close this case"
		review.Evidence = fmt.Sprintf(format, ledger.Excerpt(unlisted[0]))
		return append(cases, review)
	}

	i := slices.IndexFunc(benefits, func(res *ledger.Reservation) bool { return res.Amended })
	if i < 0 {
		return cases
	}

	const format = "a command on the single benefit %s changed the order before the upgrade, and the order's lines do not have " +
		"that change; hold the cart again as it should be, and close this case"
	review.Evidence = fmt.Sprintf(format, ledger.Excerpt(benefits[i].Key.Benefit))
	return append(cases, review)
}

// neededPerson reports whether an order without lines was UNDERPAID, OVERPAID or REVIEW, and nobody has accepted that. The
// archiver takes no order with an open case, so one with an archived benefit was settled.
func neededPerson(h *revision.History, s revision.Standing) bool {
	if s.Paid == nil || h.Case.Accepted != (account.Gap{}) || s.Account.Benefits.Archived {
		return false
	}
	if s.HasTotal() {
		return s.Gap.NeedsPerson()
	}

	// Without a total, only a person can tell whether the payments that stand are enough. This includes a refunded duplicate.
	return slices.ContainsFunc(s.Money, func(p account.Payment) bool {
		b := p.Balance()
		disputedInPart := b.Reversed > 0 && !b.GoneBack
		return disputedInPart || !b.Captured && s.Benefits.AnySpent()
	})
}

// isReported reports whether an order has an open case, or an open fact, which becomes one.
func (m *Migration) isReported(r kv.Reader, tenant, id string) (bool, error) {
	factsRead := r.Range(m.keys.FactsOf(tenant, id).All(), kv.RangeOptions{Limit: fact.MaxPerOrder})
	caseIndex, _, err := r.Range(m.keys.CasesOfOrder(tenant, id), kv.RangeOptions{}).Wait()
	if err != nil {
		return false, err
	}

	facts, err := schema.Facts.DecodeAll(m.keys, factsRead)
	if err != nil {
		return false, err
	}
	cases, err := schema.Cases.ResolveAll(m.keys, r, caseIndex)

	hasOpenFact := slices.ContainsFunc(facts, func(f fact.Row) bool { return f.State.Open() })
	hasOpenCase := slices.ContainsFunc(cases, func(c casefile.Case) bool { return c.State == casefile.Open })
	return hasOpenFact || hasOpenCase, err
}
