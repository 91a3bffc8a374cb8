package fact

import (
	"crypto/sha256"
	"fmt"

	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// An order that owes its customer money has one open fact. It is pending until the payout deadline, and then has a case.

// OfDebt returns the fact that reports an order's debt. Each increase has its own, so that a person who resolves one cannot
// settle a return that has come since.
func OfDebt(tenant, order string, h *revision.History) Fact {
	digest := sha256.Sum256([]byte(order))
	event := fmt.Sprintf("%x-%d-owes", digest[:16], h.Owing.Reports)
	return Fact{ID: ID{Tenant: tenant, Source: SourcePayment, Event: event}, Kind: OrderOwes, Order: order}.Normalize()
}

// planDebt keeps f open for as long as its order reports the debt.
func (p *planner) planDebt(f *Row) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Pending, Reason: f.Reason, Stake: f.Stake}
	if !p.view.Now.Before(f.Deadline) {
		v.State = Exception
	}

	h := p.view.History
	switch {
	case !h.HasLines(): // the order cannot be judged any more, so a person must
	case h.Owing.Reported == 0, OfDebt(f.Tenant, f.Order, h).ID != f.ID:
		v.State, v.Reason, v.Stake = Applied, "the order no longer owes this amount", Stake{}
	default:
		owed, currency := h.Owing.Reported, h.Funding().Accounted().Price.Currency
		v.Reason = fmt.Sprintf("order %s owes its customer %s; pay that out and report it (coffer order payout), or grant store credit", excerpt(f.Order), money.Text(owed, currency))
		v.Stake = Stake{}
		v.Stake.add(owed, currency)
	}
	return v
}
