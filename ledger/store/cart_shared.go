package store

import (
	"context"
	"math"
	"slices"
	"sync"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/redeem"
	"github.com/coffer-ledger/coffer/ledger/store/internal/usage"
)

// This file reads the rows that are the same for all shoppers. A server keeps them for a second. They never change.

// ampleCarts is the number of carts for which a campaign must have room, if views are to assume its funds and uses.
//
// A campaign had 20,000.00 a moment ago, so it still has this cart's 10.00. With 500.00, the view is exact.
const ampleCarts = 1000

// GuessLocks says which shoppers of a tenant may have used up their wrong guesses.
type GuessLocks = redeem.Locks

// ReadGuessLocks reads the locks of a tenant.
func (s *Store) ReadGuessLocks(ctx context.Context, tenant string) (locks GuessLocks, err error) {
	defer rejectPanic(&err)

	err = s.db.Read(ctx, func(r kv.Reader) (err error) {
		locks, err = redeem.ReadLocks(r, s.keys, tenant)
		return err
	})
	return locks, err
}

// tenantChanges holds the results of [Store.TenantChanges].
type tenantChanges struct {
	mu     sync.RWMutex
	counts map[string]uint64
}

// TenantChanges returns a number that grows whenever this Store has changed one of a tenant's automatic campaigns, has funded
// any campaign, or has locked out a guesser. It reads nothing, and so does not know the changes of other nodes.
func (s *Store) TenantChanges(tenant string) uint64 {
	s.tenantChanges.mu.RLock()
	defer s.tenantChanges.mu.RUnlock()
	return s.tenantChanges.counts[tenant]
}

// countCommand counts a command that has been committed. budget is nil unless the command has changed one.
func (t *tenantChanges) countCommand(c *ledger.Command, budget *ledger.Budget) {
	if budget == nil {
		return
	}

	fundsCampaign := c.Op == ledger.OpFund && budget.Kind != ledger.KindWallet
	if !budget.Policy.Automatic && !c.ChangesDiscount() && !fundsCampaign {
		return
	}

	switch c.Op {
	case ledger.OpCreate, ledger.OpUpdate, ledger.OpFund, ledger.OpUnfreeze, ledger.OpClose:
		t.count(budget.ID.Tenant)
	}
}

func (t *tenantChanges) count(tenant string) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.counts == nil {
		t.counts = map[string]uint64{}
	}
	t.counts[tenant]++
}

// CampaignRows has what all carts share that get a campaign's discount, with one of its shared codes or without.
type CampaignRows struct {
	// campaign is nil if the budget does not exist.
	campaign *ledger.Budget
	limits   ledger.ActiveLimits

	// codeID is the ID under which commands present the code, code the one that now has its text, and terms the result of
	// [termsOf].
	codeID string
	code   *coupon.Code
	terms  string

	// totals has those of their maximums that apply to all shoppers together.
	totals []ledger.LimitView
	// funds is what the campaign has for any order, and room is the largest amount of which ampleCarts would fit.
	funds, room int64
	// isFunded is set if the campaign has been given funds, whether or not any are left.
	isFunded bool
}

// IsAnnounced reports whether shoppers may learn of the campaign, which they may not while it is frozen or not funded.
func (r *CampaignRows) IsAnnounced() bool {
	return r.isFunded && r.campaign.State != ledger.BudgetFrozen
}

// FundsForAnyone returns the campaign's funds, or 0 unless it was open and no limit could keep them from a shopper.
func (r *CampaignRows) FundsForAnyone() int64 {
	if r.campaign == nil || r.campaign.State != ledger.BudgetOpen || len(r.limits) > 0 {
		return 0
	}
	return r.funds
}

// ReadCampaignRows reads a campaign for the quick trials of carts. code is the text of one of its shared codes, or empty.
func (s *Store) ReadCampaignRows(ctx context.Context, id ledger.BudgetID, code string) (rows *CampaignRows, err error) {
	defer rejectPanic(&err)

	var codeID string
	if err := s.identify(ctx, id.Tenant, "code", &code, &codeID); err != nil {
		return nil, err
	}

	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		reads := newSharedReads(tx.Snapshot())
		b := s.newDryBatch(sharingTx{tx, reads}, s.db.Now(), "")
		b.books.Undated = true

		rows = &CampaignRows{codeID: codeID}
		if err := b.readTerms(id, rows); err != nil {
			return err
		}

		// The shop's own discount may name a budget that is yet to be created, or a wallet.
		if rows.campaign == nil || rows.campaign.Kind == ledger.KindWallet {
			return nil
		}

		rows.totals = totalsOf(rows.code, rows.limits)
		return b.readRoom(reads, rows)
	})
	return rows, err
}

// readTerms reads a campaign, with its limits and its code.
func (b *batch) readTerms(id ledger.BudgetID, rows *CampaignRows) (err error) {
	b.books.PrefetchAll(id)

	if rows.codeID != "" {
		if rows.code, err = b.codes.Latest(redeem.Key{Tenant: id.Tenant, ID: rows.codeID}); err != nil {
			return err
		}
	}
	if rows.campaign, err = b.books.Budget(id); rows.campaign == nil {
		return err
	}

	rows.terms = termsOf(rows.code, rows.campaign)
	rows.limits, err = b.usage.Active(rows.campaign)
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

// readRoom reads the funds and the totals of a campaign, and sets the funds and the room of its rows.
func (b *batch) readRoom(reads *sharedReads, rows *CampaignRows) (err error) {
	campaign := rows.campaign
	isUnlimited := func(total ledger.LimitView) bool { return total.Limit.Max == ledger.MaxSum }
	totals := slices.DeleteFunc(slices.Clone(rows.totals), isUnlimited)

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

	total, err := b.books.Total(campaign.ID)
	if err != nil {
		return err
	}
	rows.isFunded = total.Funded > 0

	if rows.funds, err = b.fundsForAnyOrder(campaign, total.Available, buckets); err != nil {
		return err
	}

	money := rows.funds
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

	rows.room = money / ampleCarts
	return nil
}

// fundsForAnyOrder returns what a campaign has for an order, whichever of the buckets serves it.
func (b *batch) fundsForAnyOrder(campaign *ledger.Budget, available int64, buckets []ledger.BucketID) (int64, error) {
	if campaign.Policy.Exhaustion != ledger.Strict {
		return available, nil
	}

	least := available
	for _, id := range buckets {
		bucket, err := b.books.Bucket(id) // Total has loaded it
		if err != nil {
			return 0, err
		}
		least = min(least, bucket.Value.Available)
	}
	return least, nil
}
