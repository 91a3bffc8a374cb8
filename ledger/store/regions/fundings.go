package regions

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// HasFunded reports, for each funding, whether this region has used its key for its budget.
func (s *Regions) HasFunded(ctx context.Context, fundings ...region.Funding) (found []bool, err error) {
	if len(fundings) == 0 {
		return nil, nil
	}

	err = s.db.Read(ctx, func(r kv.Reader) error {
		found, err = db.Gather(r, fundings, s.hasFunded)
		return err
	})
	return found, err
}

func (s *Regions) hasFunded(r kv.Reader, f region.Funding) (bool, error) {
	raw, exists, err := r.Get(s.keys.Receipt(f.Budget.Tenant, f.Key)).Wait()
	if err != nil || !exists {
		return false, err
	}

	receipt, err := schema.DecodeBudgetReceipt(f.Budget.Tenant, raw)
	if err != nil {
		return false, schema.Corrupt("receipt of a budget command", err)
	}

	addedFunds := receipt.Op == ledger.OpFund || receipt.Op == ledger.OpSetPlan
	return addedFunds && receipt.Budget == f.Budget, nil
}

// ExpectFunding lists a funding as unconfirmed, before its command runs.
func (s *Regions) ExpectFunding(ctx context.Context, f region.Funding) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		f.Asked = s.db.Now()
		tx.Set(s.keys.UnconfirmedFunding(f.Budget, f.Key), schema.EncodeFunding(&f))
		return nil
	})
}

// UnconfirmedFundings returns a page of the list, and where the next page begins. nil stands for the first page. Before
// format 11 it returns nothing, because their case could not be stored.
func (s *Regions) UnconfirmedFundings(ctx context.Context, from []byte, limit int) (page []region.Funding, next []byte, err error) {
	rest := s.keys.UnconfirmedFundings().All()
	if from != nil {
		rest.Begin = from
	}

	err = s.db.Read(ctx, func(r kv.Reader) error {
		page, next = nil, nil
		gate := s.db.AtLeast(r, schema.Format11)
		rows, more, err := r.Range(rest, kv.RangeOptions{Limit: limit}).Wait()
		if err != nil {
			return err
		}
		if raised, err := gate.Wait(); err != nil || !raised {
			return err
		}

		for _, row := range rows {
			f, err := s.keys.DecodeFunding(row)
			if err != nil {
				return schema.Corrupt("unconfirmed funding", err)
			}
			page = append(page, f)
		}
		if more && len(rows) > 0 {
			next = append(slices.Clone(rows[len(rows)-1].Key), 0)
		}
		return nil
	})
	return page, next, err
}

// SettleFundings takes fundings off the list, and opens the cases that were found among them.
func (s *Regions) SettleFundings(ctx context.Context, settled []region.Funding, found []casefile.Case) error {
	if len(settled) == 0 {
		return nil
	}

	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		for _, f := range settled {
			tx.Clear(s.keys.UnconfirmedFunding(f.Budget, f.Key))
		}
		return s.cases.Change(tx, s.db.Now(), nil, found, "")
	})
}
