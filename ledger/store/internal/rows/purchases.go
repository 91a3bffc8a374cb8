package rows

import (
	"bytes"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/purchase"
	"github.com/coffer-ledger/coffer/ledger/store/internal/cell"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// purchaseRow is the cached row of a payment for credits.
type purchaseRow struct {
	cell.Cell[*purchase.Purchase]
	// asRead is the encoding of the value before any change, or nil until it is read.
	asRead []byte
}

// PrefetchPurchases issues the reads of payments for credits.
func (s *Rows) PrefetchPurchases(tenant string, names ...string) {
	for _, name := range names {
		s.purchases.Get(receiptID{tenant, name}, func() *purchaseRow {
			row := &purchaseRow{}
			row.Value = &purchase.Purchase{Tenant: tenant, Name: name}
			row.Key = schema.Purchases.Key(s.keys, row.Value)
			row.Prefetch(s.tx, cell.Serializable)
			return row
		})
	}
}

// Purchases reads payments for credits in one round trip. One that has no row has only its name. Flush writes what the caller
// changes in them.
func (s *Rows) Purchases(tenant string, names ...string) (found []*purchase.Purchase, _ error) {
	s.PrefetchPurchases(tenant, names...)

	for _, name := range names {
		row := s.purchases[receiptID{tenant, name}]
		err := row.Load(s.tx, cell.Serializable, func(raw []byte) (*purchase.Purchase, error) {
			return schema.Purchases.Decode(s.keys, kv.KeyValue{Key: row.Key, Value: raw})
		})
		if err != nil {
			return nil, err
		}

		if row.asRead == nil {
			row.asRead = schema.EncodePurchase(row.Value)
		}
		found = append(found, row.Value)
	}
	return found, nil
}

func (s *Rows) flushPurchases() {
	for _, row := range s.purchases {
		if value := schema.EncodePurchase(row.Value); row.asRead != nil && !bytes.Equal(value, row.asRead) {
			s.tx.Set(row.Key, value)
		}
	}
}
