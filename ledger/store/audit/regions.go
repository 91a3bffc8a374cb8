package audit

import (
	"context"
	"errors"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// readRegions checks the totals that shared budgets have sent to and received from other regions.
func (a *audit) readRegions(ctx context.Context) error {
	return a.s.db.Scan(ctx, a.s.keys.Table(schema.TableRegion).Uint(schema.RegionMoved).All(), func(rows []kv.KeyValue) error {
		for _, row := range rows {
			if err := a.visitTransferTotal(ctx, row.Key); err != nil {
				return err
			}
		}
		return nil
	})
}

// visitTransferTotal compares one counter with its transfers' receipts in a single transaction.
func (a *audit) visitTransferTotal(ctx context.Context, k []byte) error {
	id, otherRegion, direction, err := a.s.keys.ReadMoved(k)
	if err != nil {
		a.report(checkReadable, "key %x of another region cannot be read", k)
		return nil //nolint:nilerr // reported as an audit problem
	}
	var counted, sum int64
	var more bool
	err = a.s.db.Read(ctx, func(r kv.Reader) error {
		counterRead, budgetRead := r.Get(k), r.Get(a.s.keys.Budget(id))
		b, err := views.AwaitBudget(budgetRead, id)
		if err != nil {
			return err
		}
		t, op := ledger.Transfer{From: b.Policy.Region, To: otherRegion}, ledger.OpDefund
		if direction == schema.DirectionReceived {
			t.From, t.To, op = otherRegion, b.Policy.Region, ledger.OpFund
		}
		v, _, err := counterRead.Wait()
		if err != nil {
			return err
		}
		var rows []kv.KeyValue
		if rows, more, err = r.Range(a.s.keys.ReceiptsFrom(id.Tenant, t.Key()), kv.RangeOptions{Limit: maxCounted}).Wait(); err != nil {
			return err
		}
		counted, sum = schema.DecodeCount(v), 0
		for _, row := range rows {
			rc, err := schema.DecodeBudgetReceipt(id.Tenant, row.Value)
			if err != nil {
				return schema.Corrupt("budget receipt", err) // the check of the receipts reports it
			}
			if amount, ok := rc.Amount(); ok && rc.Budget == id && rc.Op == op {
				sum += amount
			}
		}
		return nil
	})
	switch {
	case errors.Is(err, &ledger.Rejection{Code: ledger.BudgetNotFound}):
		a.report(checkParentExists, "a region transfer counter belongs to budget %s of tenant %s, which does not exist", id, id.Tenant)
		return nil
	case schema.IsCorrupt(err), more:
		return nil
	case err != nil:
		return err
	}
	a.count(1, checkRegions)
	if counted != sum {
		a.report(checkRegions, "budget %s of tenant %s counts %d minor units transferred to or from region %s, but its receipts total %d", id, id.Tenant, counted, otherRegion, sum)
	}
	return nil
}
