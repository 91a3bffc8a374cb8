package history

import (
	"bytes"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/internal/revision"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// known is a point read that another read has answered.
type known struct {
	value  []byte
	exists bool
}

func (v known) Wait() ([]byte, bool, error) { return v.value, v.exists, nil }

// NoRow stands for the read of an order's own row if a reservation carries that row, which is never in both places.
func NoRow() kv.Value { return known{} }

// ReadAfter is like [Read], but first waits for the order's reservations. It reads nothing more if one carries the history.
func ReadAfter(keys *schema.Keys, r kv.Reader, tenant, id string, reservations kv.Rows) func() (*revision.History, error) {
	row, _, err := keys.AwaitOrder(tenant, id, schema.OrderRows{Row: NoRow(), Reservations: reservations})
	if err == nil && IsInline(row) {
		return func() (*revision.History, error) { return schema.ReadInlineHistory(row) }
	}

	places := schema.OrderRows{
		Row: r.Get(keys.Order(tenant, id)), Reservations: reservations, History: r.Range(keys.HistoryOf(tenant, id).All(), kv.RangeOptions{}),
	}
	return func() (*revision.History, error) { return keys.AwaitHistory(tenant, id, places) }
}

// ReadBenefits starts reading reservations. Those of one order share a read. A second round trip fetches those that the
// shared read has missed, because the order has many others.
func ReadBenefits(keys *schema.Keys, r kv.Reader, benefits []ledger.OrderKey) ([]kv.Value, error) {
	wanted := make(map[ledger.OrderKey]int, len(benefits))
	for _, k := range benefits {
		wanted[orderOf(k)]++
	}

	reads, shared := make([]kv.Value, len(benefits)), map[ledger.OrderKey]kv.Rows{}
	for i, k := range benefits {
		switch o := orderOf(k); {
		case wanted[o] == 1 || k.IsCharge():
			reads[i] = r.Get(keys.Reservation(k))
		case shared[o] == nil:
			shared[o] = r.Range(keys.OrderPrefix(k.Tenant, k.Order).All(), kv.RangeOptions{Limit: 2 * wanted[o]})
		}
	}

	for i, k := range benefits {
		if reads[i] != nil {
			continue
		}
		rows, more, err := shared[orderOf(k)].Wait()
		if err != nil {
			return nil, err
		}

		key := keys.Reservation(k)
		at, found := slices.BinarySearchFunc(rows, key, func(row kv.KeyValue, key schema.Key) int { return bytes.Compare(row.Key, key) })
		switch {
		case found:
			reads[i] = known{rows[at].Value, true}
		case more:
			reads[i] = r.Get(key)
		default:
			reads[i] = known{}
		}
	}
	return reads, nil
}

func orderOf(k ledger.OrderKey) ledger.OrderKey {
	return ledger.OrderKey{Tenant: k.Tenant, Order: k.Order}
}
