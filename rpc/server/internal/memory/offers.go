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
	schedule *pricing.Schedule

	// rejected is the time of the offer's shortage.
	rejected time.Time
}

// IsShort reports whether the campaign has rejected an amount within the last second.
func (o *Offer) IsShort() bool { return o.Shortage.Ceiling != 0 }

// Offers is what a cart learns of its tenant's automatic campaigns.
type Offers struct {
	// Running has copies of the offers in the cart's currency that are within their schedule.
	Running  []Offer
	Calendar pricing.Calendar
}

// OffersAt returns the offers for a cart at a time, which must not be in the past.
func (m *Memory) OffersAt(ctx context.Context, tenant, currency string, at time.Time) (Offers, error) {
	now := m.store.Now()
	r := m.recall(ctx, key{subject: ofOffers, tenant: tenant}, now)
	if err := r.await(ctx); err != nil {
		return Offers{}, err
	}

	m.mu.Lock()
	defer m.mu.Unlock()

	running := make([]Offer, 0, len(r.offers))
	for _, o := range r.offers {
		if o.IsShort() && !isRecent(o.rejected, now) {
			o.Shortage = pricing.Shortage{}
		}
		if o.schedule.Currency == currency && o.schedule.RunsAt(at) {
			running = append(running, o)
		}
	}
	return Offers{running, pricing.Calendar{Schedules: r.schedules, Now: at}}, nil
}

// offersOf returns the schedule of each campaign, and the offers of those that have not ended.
func offersOf(campaigns []*ledger.Budget, now time.Time) (offers []Offer, schedules []pricing.Schedule) {
	schedules = make([]pricing.Schedule, len(campaigns))
	for i, c := range campaigns {
		schedules[i] = pricing.Schedule{Campaign: c.ID.String(), Currency: c.Currency, Starts: c.Policy.Starts, Ends: c.Policy.Ends}
		if hasEnded := !c.Policy.Ends.IsZero() && !now.Before(c.Policy.Ends); hasEnded {
			continue
		}

		if terms := discount.OfCampaign(&c.Policy); terms != nil {
			priced := pricing.Offer{Campaign: schedules[i].Campaign, Name: c.Policy.DisplayName, Terms: terms}
			offers = append(offers, Offer{Offer: priced, schedule: &schedules[i]})
		}
	}
	return offers, schedules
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
