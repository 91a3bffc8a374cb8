package memory

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

// Offer is an automatic campaign. Its funds, its limits and a freeze are decided in the hold.
type Offer struct {
	pricing.Offer
	currency     string
	starts, ends time.Time

	// rejected is the time of the offer's shortage.
	rejected time.Time
}

// IsShort reports whether the campaign has rejected an amount within the last second.
func (o *Offer) IsShort() bool { return o.Shortage.Ceiling != 0 }

func (o *Offer) runsAt(now time.Time) bool {
	return !now.Before(o.starts) && (o.ends.IsZero() || now.Before(o.ends))
}

// Offers returns copies of a tenant's offers in a currency that are within their schedule.
func (m *Memory) Offers(ctx context.Context, tenant, currency string) ([]Offer, error) {
	now := m.store.Now()
	r := m.recall(ctx, key{subject: ofOffers, tenant: tenant}, now)
	if err := r.await(ctx); err != nil {
		return nil, err
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	running := make([]Offer, 0, len(r.offers))
	for _, o := range r.offers {
		if o.IsShort() && !isRecent(o.rejected, now) {
			o.Shortage = pricing.Shortage{}
		}
		if o.currency == currency && o.runsAt(now) {
			running = append(running, o)
		}
	}
	return running, nil
}

func offersOf(campaigns []*ledger.Budget) (offers []Offer) {
	for _, c := range campaigns {
		if terms := discount.OfCampaign(&c.Policy); terms != nil {
			priced := pricing.Offer{Campaign: c.ID.String(), Name: c.Policy.DisplayName, Terms: terms}
			offers = append(offers, Offer{Offer: priced, currency: c.Currency, starts: c.Policy.Starts, ends: c.Policy.Ends})
		}
	}
	return offers
}

func keepShortages(offers, earlier []Offer) {
	for i := range offers {
		if n := slices.IndexFunc(earlier, func(o Offer) bool { return o.Campaign == offers[i].Campaign }); n >= 0 {
			offers[i].Shortage, offers[i].rejected = earlier[n].Shortage, earlier[n].rejected
		}
	}
}

// Suspend stops offering an amount of a campaign, or more, for a second. Otherwise a campaign with 0.74 left would cost each
// cart a rejected hold. The next rejection after that second still tells other regions of the demand.
func (m *Memory) Suspend(tenant, campaign string, shortage pricing.Shortage) {
	now := m.store.Now()

	m.mu.Lock()
	defer m.mu.Unlock()

	r := m.reads[key{subject: ofOffers, tenant: tenant}]
	if r == nil {
		return
	}

	for i := range r.offers {
		o := &r.offers[i]
		isSuspended := o.IsShort() && o.Shortage.Ceiling <= shortage.Ceiling && isRecent(o.rejected, now)
		if o.Campaign == campaign && !isSuspended {
			o.Shortage, o.rejected = shortage, now
		}
	}
}
