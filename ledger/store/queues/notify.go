package queues

import (
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/work"
)

// submitChargeFact writes the fact that reports the outcome of a task that a wallet paid for. It runs in the
// transaction that ends the task and skips a fact that already exists.
func (s *Store) submitChargeFact(tx kv.Tx, old, next *work.Job) error {
	if old == nil || next == nil || old.State == next.State {
		return nil
	}
	f, ok := fact.OfWork(next)
	if !ok {
		return nil
	}
	if _, exists, err := tx.Get(s.keys.Inbox(f.ID)).Wait(); err != nil || exists {
		return err
	}
	return s.facts.SubmitInternal(tx, next.Ended, f)
}

// scheduleSaga makes a saga due when one of its tasks ends.
func (s *Store) scheduleSaga(tx kv.Tx, old, next *work.Job) {
	if old == nil || next == nil || old.State == next.State || next.Ended.IsZero() {
		return
	}
	if k, ok := saga.OfJob(next.Key); ok {
		tx.Set(s.keys.SagaDue(k, next.Ended), nil)
	}
}
