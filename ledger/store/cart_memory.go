package store

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/internal/usage"
)

const (
	// maxMemoryAge is how long views use the rows that all shoppers share.
	maxMemoryAge = time.Second
	// maxMemories bounds a cartMemory, which is cleared when it is full.
	maxMemories = 1024
	// ampleCarts is the number of carts for which a campaign must have room, if views are to assume its funds and uses.
	//
	// A campaign had 20,000.00 a moment ago, so it still has this cart's 10.00. With 500.00, the view is exact.
	ampleCarts = 1000
)

// cartMemory keeps the rows that the views of a tenant's carts share. The zero value is empty, and is safe for concurrent
// use.
type cartMemory struct {
	mu       sync.Mutex
	memories capped.Map[memoryKey, *memory]
}

// memoryKey names the rows of a tenant, of one of its campaigns, or of a shared code with its campaign.
type memoryKey struct {
	tenant   string
	campaign ledger.BudgetID
	codeID   string
}

// memory is one read of such rows, which all views of that second share.
type memory struct {
	began time.Time
	// done is closed once the other fields are set.
	done chan struct{}
	err  error

	// locks is for a tenant.
	locks redeem.Locks

	// The other fields are for a campaign. funds is what it has for any order, and room is the largest amount of which
	// ampleCarts would fit.
	campaign *ledger.Budget
	limits   ledger.ActiveLimits
	code     *coupon.Code // nil unless the key names one
	// totals has those of their maximums that apply to all shoppers together.
	totals      []ledger.LimitView
	funds, room int64
}

// recalled is what a quick trial takes from memory.
type recalled struct {
	locks redeem.Locks
	// campaigns has an element for each benefit of the hold. That of a gift card or wallet is nil.
	campaigns []*memory
}

// recallFor returns what a hold shares with those of other shoppers, or nil if the hold needs an exact trial.
func (s *Store) recallFor(ctx context.Context, hold *ledger.Command) (*recalled, error) {
	if !isPlain(hold) {
		return nil, nil
	}

	now, tenant, benefits := s.db.Now(), hold.Key.Tenant, hold.Order.Benefits
	shared := &recalled{campaigns: make([]*memory, len(benefits))}

	// The reads of all memories run at once.
	var ofTenant *memory
	for i, b := range benefits {
		if b.CodeID != "" && ofTenant == nil {
			ofTenant = s.recall(ctx, memoryKey{tenant: tenant}, now)
		}
		if !b.Wallet {
			shared.campaigns[i] = s.recall(ctx, s.memoryKeyOf(tenant, &b), now)
		}
	}

	for i, m := range shared.campaigns {
		if m == nil {
			continue
		}
		if err := m.await(ctx); err != nil || benefits[i].Amount > m.room {
			return nil, err
		}
	}

	if ofTenant != nil {
		if err := ofTenant.await(ctx); err != nil {
			return nil, err
		}
		shared.locks = ofTenant.locks
	}
	return shared, nil
}

func (s *Store) memoryKeyOf(tenant string, b *ledger.CartBenefit) memoryKey {
	key := memoryKey{tenant: tenant, campaign: b.Budget}
	if _, isShared := s.sharedCodes.Get(redeem.Key{Tenant: tenant, ID: b.CodeID}); isShared {
		key.codeID = b.CodeID
	}
	return key
}

func (m *memory) await(ctx context.Context) error {
	select {
	case <-m.done:
		return m.err
	case <-ctx.Done():
		return db.Rejection(kv.ContextError(ctx, "read"))
	}
}

// recall returns a memory whose read has begun within the last second, and may still be running.
func (s *Store) recall(ctx context.Context, key memoryKey, now time.Time) *memory {
	s.carts.mu.Lock()
	defer s.carts.mu.Unlock()

	last := s.carts.memories[key]
	if last != nil && now.Sub(last.began).Abs() < maxMemoryAge { // a clock may step back
		return last
	}

	m := &memory{began: now, done: make(chan struct{})}
	s.carts.memories.Put(key, m, maxMemories)

	// Other views wait for this read, so it goes on if its own caller leaves. The store bounds its time.
	go func() {
		defer close(m.done)
		if err := s.readMemory(context.WithoutCancel(ctx), key, m); err != nil {
			m.err = db.Rejection(err)
			s.carts.forget(key)
		}
	}()
	return m
}

func (c *cartMemory) forget(key memoryKey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.memories, key)
}

func (s *Store) readMemory(ctx context.Context, key memoryKey, m *memory) (err error) {
	defer rejectPanic(&err)

	return s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		if key.campaign.IsZero() {
			m.locks, err = redeem.ReadLocks(tx.Snapshot(), s.keys, key.tenant)
			return err
		}

		reads := newSharedReads(tx.Snapshot())
		reads.assumeAbsent(s.keys.TenantCutoff(key.tenant)) // it only dates blocks
		b := s.newDryBatch(sharingTx{tx, reads}, s.db.Now(), "")

		if err := b.readTerms(key, m); err != nil {
			return err
		}

		// The shop's own discount may name a budget that is yet to be created, or a wallet.
		if m.campaign == nil || m.campaign.Kind == ledger.KindWallet {
			return nil
		}

		m.totals = totalsOf(m.code, m.limits)
		return b.readRoom(reads, m)
	})
}

// readTerms reads a campaign, with its limits and its code.
func (b *batch) readTerms(key memoryKey, m *memory) (err error) {
	b.books.PrefetchAll(key.campaign)

	if key.codeID != "" {
		if m.code, err = b.codes.Latest(redeem.Key{Tenant: key.tenant, ID: key.codeID}); err != nil {
			return err
		}
	}
	if m.campaign, err = b.books.Budget(key.campaign); m.campaign == nil {
		return err
	}

	m.limits, err = b.usage.Active(m.campaign)
	return err
}

func totalsOf(code *coupon.Code, limits ledger.ActiveLimits) (totals []ledger.LimitView) {
	if code != nil && code.Kind == coupon.Shared {
		use := ledger.CodeUse(code.ID, true)
		totals = append(totals, ledger.LimitView{Limit: new(code.Limit(&use)), Use: use})
	}

	for _, view := range limits {
		if isGlobal := len(view.Limit.By) == 0; isGlobal {
			totals = append(totals, view)
		}
	}
	return totals
}

// readRoom reads the funds and the totals of a campaign, and sets the funds and the room of its memory.
func (b *batch) readRoom(reads *sharedReads, m *memory) (err error) {
	campaign := m.campaign
	isUnlimited := func(total ledger.LimitView) bool { return total.Limit.Max == ledger.MaxSum }
	totals := slices.DeleteFunc(slices.Clone(m.totals), isUnlimited)

	buckets := make([]ledger.BucketID, campaign.Buckets())
	for i := range buckets {
		buckets[i] = ledger.BucketID{Budget: campaign.ID, Index: uint16(i)}
	}

	for i := range totals {
		shares := b.s.keys.Shares(campaign.ID.Tenant, &totals[i].Use)
		reads.cover(kv.Range{Begin: shares, End: shares.All().End})
		for _, id := range buckets {
			b.usage.PrefetchShare(&totals[i].Use, id)
		}
	}

	if m.funds, err = b.fundsForAnyOrder(campaign, buckets); err != nil {
		return err
	}

	money := m.funds
	for i := range totals {
		left, err := b.usage.Remaining(&totals[i], usage.Claim{Bucket: buckets[0], Amount: math.MaxInt64})
		switch {
		case err != nil:
			return err
		case totals[i].Use.Money:
			money = min(money, left)
		case left < ampleCarts:
			money = 0
		}
	}

	m.room = money / ampleCarts
	return nil
}

// fundsForAnyOrder returns what a campaign has for an order, whichever of the buckets serves it.
func (b *batch) fundsForAnyOrder(campaign *ledger.Budget, buckets []ledger.BucketID) (int64, error) {
	total, err := b.books.Total(campaign.ID)
	if err != nil || campaign.Policy.Exhaustion != ledger.Strict {
		return total.Available, err
	}

	least := total.Available
	for _, id := range buckets {
		bucket, err := b.books.Bucket(id) // Total has loaded it
		if err != nil {
			return 0, err
		}
		least = min(least, bucket.Value.Available)
	}
	return least, nil
}
