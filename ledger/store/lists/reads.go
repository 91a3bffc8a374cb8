package lists

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// reservationReads lets the index and the sums share their reads of reservations within one transaction. Its point reads
// do not see that transaction's later writes.
type reservationReads struct {
	kv.Reader
	issued map[string]kv.Value
}

func newReservationReads(r kv.Reader) *reservationReads {
	return &reservationReads{Reader: r, issued: map[string]kv.Value{}}
}

func (r *reservationReads) Get(key []byte) kv.Value {
	read := r.issued[string(key)]
	if read == nil {
		read = r.Reader.Get(key)
		r.issued[string(key)] = read
	}
	return read
}

// found is a point read that a range read has answered.
type found []byte

func (v found) Wait() ([]byte, bool, error) { return v, true, nil }

// readReservations issues the reads that groups need. The benefits of one order share a read, unless the order has many
// others.
func (x *Lists) readReservations(r *reservationReads, groups []entryGroup) error {
	wanted := map[ledger.OrderKey]int{}
	for i := range groups {
		if g := &groups[i]; g.describedBlock == nil {
			wanted[ledger.OrderKey{Tenant: g.key.Tenant, Order: g.key.Order}]++
		}
	}

	var orders []kv.Rows
	for k, benefits := range wanted {
		if benefits > 1 {
			orders = append(orders, r.Range(x.keys.OrderPrefix(k.Tenant, k.Order).All(), kv.RangeOptions{Limit: 2 * benefits}))
		}
	}
	for _, order := range orders {
		rows, _, err := order.Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			r.issued[string(row.Key)] = found(row.Value)
		}
	}

	for i := range groups {
		if g := &groups[i]; g.describedBlock == nil {
			g.stored = r.Get(x.keys.Reservation(g.key))
		}
	}
	return nil
}
