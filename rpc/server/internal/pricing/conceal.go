package pricing

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
)

// LostCampaigns names the automatic campaigns that the cart has lost.
func (p *Priced) LostCampaigns() (campaigns []string) {
	for _, r := range p.refusals() {
		if r.automatic {
			campaigns = append(campaigns, r.budget)
		}
	}
	return campaigns
}

// Conceal keeps some of the LostCampaigns out of the response. Support still sees them in [Priced.Refused].
func (p *Priced) Conceal(campaigns []string) { p.concealed = campaigns }

// isConcealed reports whether a refusal would tell the shopper of a sale that is not public. The hold may have met a freeze
// that the caller of Conceal does not know yet.
func (p *Priced) isConcealed(r *refusal) bool {
	isFrozen := r.cause != nil && r.cause.Code == ledger.BudgetFrozenCode
	return r.automatic && (isFrozen || slices.Contains(p.concealed, r.budget))
}
