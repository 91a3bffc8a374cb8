package coupons

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Get returns a code.
func (s *Store) Get(ctx context.Context, tenant, id string) (v *View, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		c, err := s.find(r, tenant, id)
		if err == nil {
			v, err = s.view(r, s.db.Now(), c)
		}
		return err
	})
	return v, err
}

// List returns one page of the codes of a budget or, if batch is not empty, of one of its batches. Shared codes come
// first. Only the codes for which the function keep returns true are included.
func (s *Store) List(ctx context.Context, b ledger.BudgetID, batch string, keep func(*View) bool, p db.Page) ([]View, string, error) {
	prefix := schema.CodesByBudget.Prefix(s.keys, b.Tenant, b.Funder, b.Key)
	if batch != "" {
		prefix = s.keys.CodesOf(b, coupon.Unique).Str(batch)
	}
	codes, next, err := s.page(ctx, prefix, keep, p)
	if err != nil || len(codes) > 0 {
		return codes, next, err
	}
	return nil, next, s.db.Read(ctx, func(r kv.Reader) error { // distinguish an empty list from an unknown budget or batch
		if _, err := awaitBudget(r.Get(s.keys.Budget(b)), b); err != nil || batch == "" {
			return err
		}
		_, err := s.findBatch(r, b.Tenant, batch)
		return err
	})
}

// ListHeld returns one page of the codes that a customer holds, ordered by budget. Only the codes for which the
// function keep returns true are included.
func (s *Store) ListHeld(ctx context.Context, tenant, customer string, keep func(*View) bool, p db.Page) ([]View, string, error) {
	return s.page(ctx, schema.CodesByHolder.Prefix(s.keys, tenant, customer), keep, p)
}

func (s *Store) page(ctx context.Context, index schema.Key, keep func(*View) bool, p db.Page) ([]View, string, error) {
	now := s.db.Now()
	read := db.Rows(s.db, schema.Codes, func(c *coupon.Code) bool { return c.State != coupon.Pending })
	page, next, err := db.List[View]{
		Name: "codes/" + string(s.keys.Relative(index)), Range: index.All(),
		Read: func(r kv.Reader, entry kv.KeyValue) (View, bool, error) {
			c, ok, err := read(r, entry)
			if !ok {
				return View{}, false, err
			}
			v, err := s.viewUses(r, now, &c)
			return *v, keep(v), err
		},
		Weight: func(v *View) int { return len(v.Payload) + len(v.Claim.Inputs) },
	}.Page(ctx, s.db, p)
	if err != nil {
		return nil, "", err
	}
	return page, next, s.followCampaigns(ctx, page)
}

// Stock counts a budget's codes by stored state. Claimed counts the codes that were ever claimed.
type Stock struct{ InStock, Active, Expired, Revoked, Claimed int64 }

// Stock returns the counts of a budget's codes.
func (s *Store) Stock(ctx context.Context, b ledger.BudgetID) (stock Stock, err error) {
	inState := func(st coupon.State) schema.Key {
		return schema.CodesInState.Key(s.keys, &coupon.Code{Budget: b, State: st})
	}
	keys := []schema.Key{
		inState(coupon.InStock), inState(coupon.Active), inState(coupon.Expired), inState(coupon.Revoked),
		schema.CodesClaimed.Key(s.keys, &coupon.Code{Budget: b}),
	}
	err = s.db.Read(ctx, func(r kv.Reader) error {
		budgetRead := r.Get(s.keys.Budget(b))
		n, err := db.Gather(r, keys, count)
		if err != nil {
			return err
		}
		stock = Stock{InStock: n[0], Active: n[1], Expired: n[2], Revoked: n[3], Claimed: n[4]}
		_, err = awaitBudget(budgetRead, b)
		return err
	})
	return stock, err
}

// count reads a counter.
func count(r kv.Reader, key schema.Key) (int64, error) {
	raw, _, err := r.Get(key).Wait()
	return schema.DecodeCount(raw), err
}

// Batch returns a batch.
func (s *Store) Batch(ctx context.Context, tenant, id string) (b *coupon.Batch, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		b, err = s.findBatch(r, tenant, id)
		return err
	})
	return b, err
}

func (s *Store) findBatch(r kv.Reader, tenant, id string) (*coupon.Batch, error) {
	b, err := schema.CodeBatches.Get(s.keys, r, s.keys.CodeBatch(tenant, id))
	if err == nil && b == nil {
		return nil, &ledger.Rejection{Code: ledger.BatchNotFound, Field: "batch_id", Value: id, Message: "does not exist"}
	}
	return b, err
}

// CheckComplete returns a rejection if a batch of the tenant that matches has added codes after the given time, or
// still adds some. Nothing in a file of those codes would show that it lacks some.
func (s *Store) CheckComplete(ctx context.Context, tenant string, at time.Time, matches func(*coupon.Batch) bool) error {
	for p, more := (db.Page{Size: db.MaxPageSize}), true; more; more = p.Token != "" {
		batches, next, err := s.Batches(ctx, ledger.BudgetID{Tenant: tenant}, p)
		if err != nil {
			return err
		}
		p.Token = next

		for i := range batches {
			b := &batches[i]
			wasAdding := b.State == coupon.Running || b.State == coupon.Completed && b.Ended.After(at)
			if wasAdding && matches(b) {
				return &ledger.Rejection{
					Code: ledger.CodeIllegalState, State: coupon.Running.String(),
					Message: fmt.Sprintf("campaign %s is still getting its codes: %d of %d are ready", b.Budget, b.Done, b.Count),
					Instead: "try again once all are (coffer code batch list)",
				}
			}
		}
	}
	return nil
}

// Batches returns one page of the batches of budget b, ordered by ID. If b has only its Tenant set, Batches lists the
// batches of all the tenant's budgets.
func (s *Store) Batches(ctx context.Context, b ledger.BudgetID, p db.Page) ([]coupon.Batch, string, error) {
	return db.List[coupon.Batch]{
		Name: "code batches/" + b.Tenant + "/" + b.String(), Range: schema.CodeBatches.Prefix(s.keys, b.Tenant).All(),
		Read: db.Rows(s.db, schema.CodeBatches, func(batch *coupon.Batch) bool { return b.IsZero() || batch.Budget == b }),
	}.Page(ctx, s.db, p)
}
