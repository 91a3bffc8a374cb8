package archiver

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/order"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// readSales returns, for each candidate, the account that its stub is to keep, or nil. An order's history is deleted and not
// archived, so the first paid benefit to leave keeps the few bytes that the export of sales needs.
func (a *Archiver) readSales(r kv.Reader, candidates []candidate) ([]*order.Sale, error) {
	return db.Gather(r, candidates, func(r kv.Reader, c candidate) (*order.Sale, error) {
		mayBeSale := c.eligibility == eligible && c.InCart && c.isPaid()
		if !mayBeSale {
			return nil, nil
		}

		o, err := a.ReadableOrder(r, c.Reservation.Key.Tenant, c.Reservation.Key.Order)
		if o == nil {
			return nil, err
		}
		return o.Sale(), nil
	})
}

func (c *candidate) isPaid() bool {
	return slices.ContainsFunc(c.Attempts, func(a ledger.Attempt) bool { return revision.IsPaid(&a) })
}
