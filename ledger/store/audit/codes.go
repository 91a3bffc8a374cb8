package audit

import (
	"context"
	"fmt"
	"maps"

	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// readCodes checks coupon codes and their batches against their indexes, and recounts stock and claims.
func (a *audit) readCodes(ctx context.Context) error {
	sums := &codeSums{audit: a, table: tableAudit[coupon.Code]{
		Table: schema.Codes, keys: a.s.keys, check: checkCodes, valid: (*coupon.Code).Check, related: a.visitCode,
		state: func(c *coupon.Code) fmt.Stringer { return c.State },
	}}
	if err := runPhases(ctx, sums.read, sums.examineCodes, sums.examineCounters); err != nil {
		return err
	}

	return tableAudit[coupon.Batch]{
		Table: schema.CodeBatches, phase: "codes", check: checkCodes, valid: (*coupon.Batch).Check,
		state:   func(b *coupon.Batch) fmt.Stringer { return b.State },
		related: func(kv.Reader, *coupon.Batch, *findings) error { return nil },
	}.run(ctx, a)
}

// checkCodeCounters recounts the wanted counters of all tenants.
func (a *audit) checkCodeCounters(ctx context.Context, wanted func(*coupon.Code) bool) error {
	tenants, err := a.tenantsIn(ctx, schema.TableCode)
	for i := 0; i < len(tenants) && err == nil; i++ {
		// An update can return a code to an earlier state while another leaves it, which misleads one count.
		differs := false
		err = a.recountCodes(ctx, tenants[i], wanted, func(checkID, string, ...any) { differs = true })
		if differs && err == nil {
			err = a.recountCodes(ctx, tenants[i], wanted, a.report)
		}
	}
	return err
}

// visitCode checks that a code's budget exists and knows of it, and that its customer claimed no other code with the same claim key.
func (a *audit) visitCode(r kv.Reader, c *coupon.Code, f *findings) error {
	var claims kv.Rows
	if b := c.Budget; c.Claim.Key != "" {
		claims = r.Range(schema.CodesByHolder.Prefix(a.s.keys, b.Tenant, c.Holder, b.Funder, b.Key, c.Claim.Key).All(), kv.RangeOptions{Limit: 2})
	}
	isValidCard := c.Kind == coupon.GiftCard && !c.IsWithdrawn()
	if budget := a.s.keys.Budget(c.Budget); f.firstVisit(budget) || isValidCard {
		raw, ok, err := r.Get(budget).Wait()
		if err != nil {
			return err
		}

		if !ok {
			f.add(checkParentExists, "%s belongs to budget %s, which does not exist", describe(schema.Codes, c), c.Budget)
		} else if b, err := schema.DecodeBudget(c.Budget, raw); err == nil && b.Codeless {
			f.add(checkCodes, "%s belongs to wallet %s, whose row says that it has no code", describe(schema.Codes, c), c.Budget)
		} else if err == nil && b.Revoked && isValidCard {
			f.add(checkCodes, "%s belongs to wallet %s, whose row says that all its codes are revoked", describe(schema.Codes, c), c.Budget)
		}
	}
	if c.Successor != "" {
		if _, ok, err := r.Get(a.s.keys.Code(c.Budget.Tenant, c.Successor)).Wait(); err != nil {
			return err
		} else if !ok {
			f.add(checkCodes, "%s has the successor %s, which does not exist", describe(schema.Codes, c), c.Successor)
		}
	}
	if claims == nil {
		return nil
	}
	claimedCodes, _, err := claims.Wait()
	if len(claimedCodes) > 1 {
		f.add(checkCodes, "%s is one of several codes that customer %s claimed with key %s", describe(schema.Codes, c), c.Holder, c.Claim.Key)
	}
	return err
}

// recountCodes compares a tenant's counters with its codes. The codes do not fit in one transaction, so it reads the
// counters before and after the scan and skips the counters that changed in between.
func (a *audit) recountCodes(ctx context.Context, tenant string, wanted func(*coupon.Code) bool, report func(checkID, string, ...any)) error {
	withRows, reread := newRecount(a.s), newRecount(a.s)
	unreadable := false
	scan := func(c *recount, prefixes ...schema.Key) error {
		count := rowCounterFor(c, schema.Codes)
		for _, prefix := range prefixes {
			err := a.scan(ctx, "codes", prefix.All(), func(row kv.KeyValue) error {
				if code, _ := a.s.parseCodeRow(row); code == nil || wanted(code) {
					unreadable = count(row) != nil || unreadable // examineCodes has reported the unreadable row
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
		return nil
	}
	counters := []schema.Key{schema.CodesInState.Prefix(a.s.keys, tenant), schema.CodesClaimed.Prefix(a.s.keys, tenant)}
	if err := scan(withRows, append(counters, schema.Codes.Prefix(a.s.keys, tenant))...); err != nil {
		return err
	}
	if err := scan(reread, counters...); err != nil || unreadable {
		return err
	}
	a.compareCodeCounters(withRows, reread, report)
	return nil
}

// compareCodeCounters reports the counters that differ from the number of rows counted. withRows holds the first
// reading of the counters and the row counts; reread holds the second reading. A budget whose counters differ between
// the readings is skipped.
func (a *audit) compareCodeCounters(withRows, reread *recount, report func(checkID, string, ...any)) {
	parse := func(key string) (*coupon.Code, *schema.Index[coupon.Code]) {
		x := schema.Match(a.s.keys, []*schema.Index[coupon.Code]{schema.CodesInState, schema.CodesClaimed}, []byte(key))
		if x == nil {
			return nil, nil
		}
		c, _ := x.Parse(a.s.keys, []byte(key))
		return c, x
	}
	changed := map[string]bool{}
	for key := range maps.Keys(reread.stored) {
		if c, _ := parse(key); c != nil && withRows.stored[key] != reread.stored[key] {
			changed[c.Budget.String()] = true
		}
	}
	for _, key := range withRows.counters() {
		c, x := parse(key)
		if c == nil || changed[c.Budget.String()] || c.State == coupon.Pending { // pending codes can be deleted, so their count may change and change back
			continue
		}
		what := "claimed"
		if x == schema.CodesInState {
			what = c.State.String()
		}
		if withRows.stored[key] != withRows.actual[key] {
			report(checkCounters, "budget %s of tenant %s counts %d codes that are %s, and has %d", c.Budget, c.Budget.Tenant, withRows.stored[key], what, withRows.actual[key])
		}
	}
}
