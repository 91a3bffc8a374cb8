package fact

import (
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/money"
)

// An order that has money to collect has one open fact. It is pending until the order's date, and then has a case.

// OfCollection returns the fact that reports what an order has to collect. Each date has its own, because an exception never
// becomes pending again. So has each increase, so that a person who resolves one writes off no more than they have seen.
func OfCollection(tenant, order string, h *revision.History) Fact {
	digest := sha256.Sum256([]byte(order))
	event := fmt.Sprintf("%x-%d-collect", digest[:16], h.Collecting.Reports)
	return Fact{ID: ID{Tenant: tenant, Source: SourcePayment, Event: event}, Kind: OrderToCollect, Order: order}.Normalize()
}

// planCollection keeps f open for as long as its order reports that amount and date.
func (p *planner) planCollection(f *Row) Verdict {
	v := Verdict{ID: f.ID, Version: f.Version, State: Pending, Reason: f.Reason, Stake: f.Stake}
	if !p.view.Now.Before(f.Deadline) {
		v.State = Exception
	}

	h := p.view.History
	switch {
	case !h.HasLines(): // the order cannot be judged any more, so a person must
	case h.Collecting.Amount == 0:
		v.State, v.Reason, v.Stake = Applied, "the order has nothing to collect any more", Stake{}
	case OfCollection(f.Tenant, f.Order, h).ID != f.ID:
		v.State, v.Reason, v.Stake = Applied, "the order has another date or amount to collect", Stake{}
	default:
		const format = "order %s has %s to collect by %s; record what you collect (coffer order commit --paid), or name a later date"
		amount, currency := h.Collecting.Amount, h.Funding().Accounted().Price.Currency
		v.Reason = fmt.Sprintf(format, excerpt(f.Order), money.Text(amount, currency), f.Deadline.UTC().Format(time.RFC3339))
		v.Stake = Stake{}
		v.Stake.add(amount, currency)
	}
	return v
}
