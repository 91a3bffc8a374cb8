package archiver

import (
	"maps"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// deleteEmptyCounters deletes the counters that archived orders have left at zero, as an abandoned cart does under a limit
// for each customer. A missing counter counts as zero.
func (a *Archiver) deleteEmptyCounters(tx kv.Tx, gone []*ledger.Reservation) error {
	unused := map[string]bool{}
	for _, res := range gone {
		for i := range res.Attempts {
			attempt := &res.Attempts[i]
			for _, use := range attempt.Uses {
				if use.Of != 0 && attempt.Usage(&use) == 0 {
					unused[string(a.keys.Count(res.Key.Tenant, &use, use.Subject(attempt.Attributes)))] = true
				}
			}
		}
	}

	// A busy counter would conflict with every attempt, so only the reads of an empty one become serializable.
	counters := slices.Collect(maps.Keys(unused))
	return db.Interleave(tx.Snapshot(), len(counters), func(r kv.Reader, i int) error {
		return a.deleteIfEmpty(tx, r, []byte(counters[i]))
	})
}

func (a *Archiver) deleteIfEmpty(tx kv.Tx, r kv.Reader, counter []byte) error {
	raw, exists, err := r.Get(counter).Wait()
	if err != nil || !exists || schema.DecodeCount(raw) != 0 {
		return err
	}

	// An alert and a hint name the customer too, and erasures and sweeps find them through the counter.
	dependents := [][]byte{a.keys.LimitAlerted(counter)}
	if terms := a.keys.CounterTerms(counter); len(terms) > 0 {
		dependents = append(dependents, append(a.keys.Hints(terms[0]), a.keys.Relative(counter)...))
	}
	present, err := db.Gather(r, dependents, func(r kv.Reader, key []byte) (bool, error) {
		_, exists, err := r.Get(key).Wait()
		return exists, err
	})
	if err != nil || slices.Contains(present, true) {
		return err
	}

	// The customer may use the limit meanwhile. Deleting that 1 would allow a second coupon under a limit of one.
	for _, key := range append(dependents, counter) {
		tx.AddReadConflict(kv.KeyRange(key))
	}
	tx.Clear(counter)
	return nil
}
