package server

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
	"github.com/coffer-ledger/coffer/rpc/server/internal/pricing"
)

const (
	// maxOfferAge is how long a node uses what it has learned of an automatic campaign: its terms, or that it is sold out.
	maxOfferAge = time.Second
	// maxOfferTenants bounds an offerMemory, which is cleared when it is full.
	maxOfferTenants = 4096
)

// offer is an automatic campaign. Its funds, its limits and a freeze are decided in the hold.
type offer struct {
	pricing.Offer
	currency     string
	starts, ends time.Time

	// rejected is the time of the offer's shortage.
	rejected time.Time
}

func (o *offer) isShort() bool { return o.Shortage.Ceiling != 0 }

// findOffers returns the automatic campaigns that a cart may get.
func (s *cartService) findOffers(ctx context.Context, m *cofferv1.HoldCartRequest, cart *pricing.Cart) ([]offer, error) {
	if convert.IsFalse(m.Automatic) {
		return nil, nil
	}

	offers, err := s.offers.running(ctx, tenantOf(ctx))
	if err != nil {
		return nil, err
	}
	offers = slices.DeleteFunc(offers, func(o offer) bool { return o.currency != m.GetCurrency() })

	if !slices.ContainsFunc(offers, func(o offer) bool { return o.isShort() && cart.Admits(o.Terms) }) {
		return offers, nil
	}
	return offers, s.exemptHolder(ctx, m.GetOrderId(), offers)
}

// exemptHolder removes the shortage of each campaign that the order holds. A campaign of 20.74 looks sold out because this
// order holds 20.00 of it, and a reload must not cost the shopper those 20.00.
func (s *cartService) exemptHolder(ctx context.Context, orderID string, offers []offer) error {
	summary, err := s.store.OrderSummary(ctx, tenantOf(ctx), orderID)
	if isFailure(err) {
		return err
	}
	if err != nil { // the order is new
		return nil //nolint:nilerr // the hold repeats any other rejection
	}

	for i := range offers {
		holds := func(b ledger.OrderBenefit) bool {
			return b.Leg.Held > 0 && b.Leg.Bucket.Budget.String() == offers[i].Campaign
		}
		if slices.ContainsFunc(summary.Order.Benefits, holds) {
			offers[i].Shortage = pricing.Shortage{}
		}
	}
	return nil
}

func addOffers(cart *pricing.Cart, offers []offer) {
	for _, o := range offers {
		cart.AddAutomatic(o.Offer)
	}
}

// offerMemory keeps the automatic campaigns of each active tenant for a second. It is safe for concurrent use.
type offerMemory struct {
	store *store.Store

	mu      sync.Mutex
	tenants capped.Map[string, *offerRead]
}

// offerRead is one read of a tenant's automatic campaigns, which all carts of that second share.
type offerRead struct {
	began   time.Time
	changes uint64
	// done is closed once offers or err is set. The memory's lock guards the shortages.
	done   chan struct{}
	offers []offer
	err    error
}

// ForgetOffers makes HoldCart read the automatic campaigns again. It is for a test that replaces the rows of the store
// without moving its clock.
func (s *Server) ForgetOffers() {
	s.offers.mu.Lock()
	defer s.offers.mu.Unlock()
	clear(s.offers.tenants)
}

// isRecent reports whether something that was learned at the time then still counts. A clock may step back.
func isRecent(then, now time.Time) bool { return now.Sub(then).Abs() < maxOfferAge }

// running returns copies of the tenant's offers that are within their schedule.
func (s *offerMemory) running(ctx context.Context, tenant string) (running []offer, _ error) {
	now := s.store.Now()
	read := s.recentRead(ctx, tenant, now)
	select {
	case <-read.done:
	case <-ctx.Done():
		return nil, &ledger.Rejection{Code: ledger.Unavailable, Message: "the automatic campaigns were not read in time", Cause: ctx.Err()}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	for _, o := range read.offers {
		if !isRecent(o.rejected, now) {
			o.Shortage = pricing.Shortage{}
		}
		if !now.Before(o.starts) && (o.ends.IsZero() || now.Before(o.ends)) {
			running = append(running, o)
		}
	}
	return running, read.err
}

// recentRead returns a read that has begun within the last second, and after this node's last change.
func (s *offerMemory) recentRead(ctx context.Context, tenant string, now time.Time) *offerRead {
	changes := s.store.AutomaticChanges(tenant)

	s.mu.Lock()
	last := s.tenants[tenant]
	if last != nil && isRecent(last.began, now) && last.changes >= changes {
		s.mu.Unlock()
		return last
	}

	read := &offerRead{began: now, changes: changes, done: make(chan struct{})}
	s.tenants.Put(tenant, read, maxOfferTenants)
	s.mu.Unlock()

	// Other carts wait for this read, so it goes on if its own caller leaves. The store bounds its time.
	defer close(read.done)
	campaigns, err := s.store.AutomaticCampaigns(context.WithoutCancel(ctx), tenant)

	s.mu.Lock()
	defer s.mu.Unlock()

	read.offers, read.err = offersOf(campaigns), err
	if err != nil && s.tenants[tenant] == read {
		delete(s.tenants, tenant)
	}

	// New funds on this node end a suspension, but the passing of a read does not.
	if last != nil && last.changes == changes {
		keepShortages(read.offers, last.offers)
	}
	return read
}

func offersOf(campaigns []*ledger.Budget) (offers []offer) {
	for _, c := range campaigns {
		if terms := discount.OfCampaign(&c.Policy); terms != nil {
			priced := pricing.Offer{Campaign: c.ID.String(), Name: c.Policy.DisplayName, Terms: terms}
			offers = append(offers, offer{Offer: priced, currency: c.Currency, starts: c.Policy.Starts, ends: c.Policy.Ends})
		}
	}
	return offers
}

func keepShortages(offers, earlier []offer) {
	for i := range offers {
		if n := slices.IndexFunc(earlier, func(o offer) bool { return o.Campaign == offers[i].Campaign }); n >= 0 {
			offers[i].Shortage, offers[i].rejected = earlier[n].Shortage, earlier[n].rejected
		}
	}
}

// suspend stops offering an amount of a campaign, or more, for a second. Otherwise a campaign with 0.74 left would cost each
// cart a rejected hold. The next rejection after that second still tells other regions of the demand.
func (s *offerMemory) suspend(tenant, campaign string, shortage pricing.Shortage) {
	now := s.store.Now()

	s.mu.Lock()
	defer s.mu.Unlock()

	read := s.tenants[tenant]
	if read == nil {
		return
	}

	for i := range read.offers {
		o := &read.offers[i]
		isSuspended := o.isShort() && o.Shortage.Ceiling <= shortage.Ceiling && isRecent(o.rejected, now)
		if o.Campaign == campaign && !isSuspended {
			o.Shortage, o.rejected = shortage, now
		}
	}
}
