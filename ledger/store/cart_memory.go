package store

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/internal/usage"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

const (
	// maxMemoryAge is how long views use the rows that all shoppers share.
	maxMemoryAge = time.Second
	// maxMemories bounds a cartMemory, which is cleared when it is full.
	maxMemories = 1024
	// ampleCarts is the number of carts for which a campaign must have room, if its remembered balances are to count.
	//
	// A campaign had 20,000.00 a moment ago, so it still has this cart's 10.00. With 500.00, the view reads its funds.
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

	// terms has the rows that only staff change. all also has the funds and the total uses.
	terms, all *knownRows
	// room is the largest amount of which ampleCarts would fit.
	room int64
}

// recallRows returns the rows that a hold shares with those of other shoppers. None is older than maxMemoryAge.
func (s *Store) recallRows(ctx context.Context, hold *ledger.Command) ([]*knownRows, error) {
	type need struct {
		*memory
		amount int64
	}

	now, tenant := s.db.Now(), hold.Key.Tenant
	needs := []need{{memory: s.recall(ctx, memoryKey{tenant: tenant}, now)}}

	for _, b := range hold.Order.Benefits {
		if isWallet := b.UpTo; isWallet {
			continue
		}

		key := memoryKey{tenant: tenant, campaign: b.Budget}
		if _, isShared := s.sharedCodes.Get(redeem.Key{Tenant: tenant, ID: b.CodeID}); isShared {
			key.codeID = b.CodeID
		}
		needs = append(needs, need{s.recall(ctx, key, now), b.Amount})
	}

	rows := make([]*knownRows, 0, len(needs)+1)
	for _, n := range needs {
		select {
		case <-n.done:
		case <-ctx.Done():
			return nil, db.Rejection(kv.ContextError(ctx, "read"))
		}

		switch {
		case n.err != nil:
			return nil, n.err
		case n.amount <= n.room:
			rows = append(rows, n.all)
		default:
			rows = append(rows, n.terms)
		}
	}
	return rows, nil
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
		reads := newSharedReads(tx.Snapshot())
		reads.assumeAbsent(s.keys.TenantCutoff(key.tenant)) // it only dates blocks
		b := s.newDryBatch(sharingTx{dryTx{tx}, reads}, s.db.Now(), "")

		if !key.campaign.IsZero() {
			return b.rememberCampaign(reads, key, m)
		}

		reads.Get(s.keys.Meta(schema.MetaIncarnation))
		reads.Range(s.keys.GuessLocks(key.tenant).All(), kv.RangeOptions{})
		m.all, err = reads.keep()
		return err
	})
}

// rememberCampaign fills m. The batch reads through reads.
func (b *batch) rememberCampaign(reads *sharedReads, key memoryKey, m *memory) (err error) {
	campaign, totals, err := b.readTerms(key)
	if err != nil {
		return err
	}

	// The shop's own discount may name a budget that is yet to be created, or a wallet.
	if campaign == nil || campaign.Kind == ledger.KindWallet {
		m.terms = &knownRows{}
		return nil
	}

	if m.terms, err = reads.keep(); err != nil {
		return err
	}
	if m.room, err = b.readRoom(reads, campaign, totals); err != nil {
		return err
	}

	b.saveHints()
	m.all, err = reads.keep()
	return err
}

// readTerms reads a campaign, which may be nil, with its limits and its code. totals has those of their maximums that
// apply to all shoppers together.
func (b *batch) readTerms(key memoryKey) (campaign *ledger.Budget, totals []ledger.LimitView, err error) {
	b.books.PrefetchBudget(key.campaign)

	if key.codeID != "" {
		code, err := b.codes.Latest(redeem.Key{Tenant: key.tenant, ID: key.codeID})
		if err != nil {
			return nil, nil, err
		}
		if code != nil {
			use := ledger.CodeUse(code.ID, true)
			totals = append(totals, ledger.LimitView{Limit: new(code.Limit(&use)), Use: use})
		}
	}

	campaign, err = b.books.Budget(key.campaign)
	if campaign == nil {
		return nil, nil, err
	}

	limits, err := b.usage.Active(campaign)
	for _, view := range limits {
		if len(view.Limit.By) == 0 {
			totals = append(totals, view)
		}
	}
	return campaign, totals, err
}

// readRoom reads the funds and the totals of a campaign, and returns the largest amount of which ampleCarts would fit.
func (b *batch) readRoom(reads *sharedReads, campaign *ledger.Budget, totals []ledger.LimitView) (int64, error) {
	buckets := make([]ledger.BucketID, campaign.Buckets())
	for i := range buckets {
		buckets[i] = ledger.BucketID{Budget: campaign.ID, Index: uint16(i)}
	}

	b.books.PrefetchAll(campaign.ID)
	for i := range totals {
		shares := b.s.keys.Shares(campaign.ID.Tenant, &totals[i].Use)
		reads.cover(kv.Range{Begin: shares, End: shares.All().End})
		for _, id := range buckets {
			b.usage.PrefetchShare(&totals[i].Use, id)
		}
	}

	money, err := b.fundsForAnyOrder(campaign, buckets)
	if err != nil {
		return 0, err
	}

	for i := range totals {
		left, err := b.usage.Remaining(&totals[i], usage.Claim{Bucket: buckets[0], Amount: math.MaxInt64})
		switch {
		case err != nil:
			return 0, err
		case totals[i].Use.Money:
			money = min(money, left)
		case left < ampleCarts:
			money = 0
		}
	}
	return money / ampleCarts, nil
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
