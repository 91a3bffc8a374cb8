package queues

import (
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// submitChargeFacts writes a fact with the outcome of each finished task that was charged to a wallet. It runs in the
// transaction that ends the tasks and skips facts that already exist.
func (s *Store) submitChargeFacts(tx kv.Tx, changes []change) error {
	written := map[fact.ID]bool{}
	return db.Interleave(tx, len(changes), func(r kv.Reader, i int) error {
		c := changes[i]
		if !c.changesState() {
			return nil
		}
		f, ok := fact.OfWork(c.next)
		if !ok || written[f.ID] {
			return nil
		}
		written[f.ID] = true
		if _, exists, err := r.Get(s.keys.Inbox(f.ID)).Wait(); err != nil || exists {
			return err
		}
		return s.facts.SubmitInternal(tx, c.next.Ended, f)
	})
}

// scheduleSaga makes a saga due when one of its tasks ends.
func (s *Store) scheduleSaga(tx kv.Tx, c change) {
	if !c.changesState() || c.next.Ended.IsZero() {
		return
	}
	if k, ok := saga.OfTask(c.next.Key); ok {
		tx.Set(s.keys.SagaDue(k, c.next.Ended), nil)
	}
}
