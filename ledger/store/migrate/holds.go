package migrate

import (
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// openHold is an attempt that holds money, with its row.
type openHold struct {
	row     *ledger.Reservation
	attempt *ledger.Attempt
}

// countHolds adds the open holds from before their wallets' lots to the wallets' totals and books. A hold that ends before
// its turn is left to the step for books.
//
// A wallet whose last block has totals gets a note, whose block has the new ones. That moves no credits, so it is also
// safe in standby, like an expiry.
func (m *Migration) countHolds(tx kv.Tx, rows []kv.KeyValue) error {
	wallets, holds, err := m.omittedHolds(tx.Snapshot(), rows)
	if err != nil {
		return err
	}

	return m.changeWallets(tx, wallets, func(budget *ledger.Budget, wallet *ledger.Bucket, apply func(*ledger.WalletChanges)) {
		for _, h := range holds[wallet.ID] {
			key := m.keys.Reservation(h.row.Key)
			tx.AddReadConflict(kv.KeyRange(key))

			if changes := ledger.CountOldHold(budget, wallet, h.row.Key, h.attempt); changes != nil {
				apply(changes)
				tx.Set(key, schema.AppendReservation(nil, h.row))
			}
		}
	})
}

// omittedHolds returns the open holds in rows that their wallets omit, and those wallets in the order of the rows.
func (m *Migration) omittedHolds(r kv.Reader, rows []kv.KeyValue) (wallets []ledger.BucketID, _ map[ledger.BucketID][]openHold, _ error) {
	var buckets []ledger.BucketID
	holds := map[ledger.BucketID][]openHold{}
	for _, h := range m.openHolds(rows) {
		id := h.attempt.Leg.Bucket
		if holds[id] == nil {
			buckets = append(buckets, id)
		}
		holds[id] = append(holds[id], h)
	}

	stored, err := db.Gather(r, buckets, func(r kv.Reader, id ledger.BucketID) ([]byte, error) {
		raw, _, err := r.Get(m.keys.Bucket(id)).Wait()
		return raw, err
	})
	if err != nil {
		return nil, nil, err
	}

	for i, id := range buckets {
		bucket, err := schema.DecodeBucket(id, stored[i])
		holds[id] = slices.DeleteFunc(holds[id], func(h openHold) bool { return err != nil || !bucket.OmitsHold(h.attempt) })
		if len(holds[id]) > 0 {
			wallets = append(wallets, id)
		}
	}
	return wallets, holds, nil
}

// openHolds returns the open holds among the readable reservations.
func (m *Migration) openHolds(rows []kv.KeyValue) (holds []openHold) {
	for _, row := range rows {
		res, err := m.keys.DecodeReservationRow(row)
		if err != nil {
			continue
		}

		for i := range res.Attempts {
			if a := &res.Attempts[i]; a.State == ledger.StateReserved {
				holds = append(holds, openHold{res, a})
			}
		}
	}
	return holds
}
