package migrate

import (
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/queues"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Release 0.1.0 had no list of cases. It kept late commits in keys of their own, and left exceptions, dead letters and
// parked events to be found in their tables. These steps open a case for each.

// lateCommit is the key by which release 0.1.0 recorded a late commit.
type lateCommit struct {
	benefit ledger.OrderKey
	attempt uint32
	opened  time.Time
}

// migrateCases turns the keys of late commits into cases, and adds the other cases to their lists.
func (m *Migration) migrateCases(tx kv.Tx, rows []kv.KeyValue) error {
	var late []lateCommit
	var others [][]byte
	for _, row := range rows {
		if benefit, attempt, opened, ok := m.keys.ReadLegacyCase(row.Key); ok {
			late = append(late, lateCommit{benefit, attempt, opened})
			tx.Clear(row.Key)
		} else {
			others = append(others, row.Key)
		}
	}

	stored, err := db.Gather(tx, others, func(r kv.Reader, key []byte) (*casefile.Case, error) {
		return schema.Cases.Get(m.keys, r, key)
	})
	if err != nil {
		return err
	}
	for _, c := range stored {
		if c != nil {
			schema.Cases.Put(m.keys, tx, nil, c)
		}
	}
	return m.openLateCommitCases(tx, late)
}

// openLateCommitCases keeps the time at which each case was opened.
func (m *Migration) openLateCommitCases(tx kv.Tx, late []lateCommit) error {
	found, err := db.Gather(tx, late, func(r kv.Reader, l lateCommit) ([]casefile.Case, error) {
		stored, err := m.views.ReservationsIn(r, []ledger.OrderKey{l.benefit})
		if err != nil {
			return nil, err
		}
		return casefile.OfAttempt(l.benefit, stored[0].Attempt(l.attempt)), nil
	})
	if err != nil {
		return err
	}

	if err := m.cases.Prefetch(tx, nil, slices.Concat(found...)); err != nil {
		return err
	}
	for i, l := range late {
		if err := m.cases.Change(tx, l.opened, nil, found[i], ""); err != nil {
			return err
		}
	}
	return nil
}

// openCases opens the cases that find returns for the rows. Many rows may have the same case.
func (m *Migration) openCases(tx kv.Tx, rows []kv.KeyValue, find func(kv.Reader, kv.KeyValue) ([]casefile.Case, error)) error {
	found, err := db.Gather(tx, rows, find)
	if err != nil {
		return err
	}
	return m.cases.Change(tx, m.db.Now(), nil, slices.Compact(slices.Concat(found...)), "")
}

func (m *Migration) openExceptionCases(tx kv.Tx, rows []kv.KeyValue) error {
	return m.openCases(tx, rows, func(r kv.Reader, row kv.KeyValue) ([]casefile.Case, error) {
		// The table also has the facts themselves, whose slot number may equal the state.
		state, listed := m.keys.ListState(row.Key)
		order, id, _, keyErr := m.keys.ReadFactState(row.Key)
		if isException := listed && state == fact.Exception && keyErr == nil; !isException {
			return nil, nil
		}

		raw, exists, err := r.Get(m.keys.Fact(order, id)).Wait()
		if err != nil || !exists {
			return nil, err
		}
		f, err := schema.DecodeFact(order, id, raw)
		if err != nil {
			return nil, schema.Corrupt("fact "+id.String(), err)
		}
		return f.Cases(), nil
	})
}

func (m *Migration) openDeadLetterCases(tx kv.Tx, rows []kv.KeyValue) error {
	return m.openCases(tx, rows, func(_ kv.Reader, row kv.KeyValue) ([]casefile.Case, error) {
		task, err := m.keys.ReadDead(row.Key)
		if err != nil {
			return nil, schema.Corrupt("dead letter key", err)
		}

		tx.AddReadConflict(kv.KeyRange(row.Key)) // a replay would close the case
		return []casefile.Case{queues.DeadLettersCase(task.Place())}, nil
	})
}

// openParkedCases opens the case of each sink with a parked key that is no longer retried.
func (m *Migration) openParkedCases(tx kv.Tx, rows []kv.KeyValue) error {
	return m.openCases(tx, rows, func(r kv.Reader, row kv.KeyValue) ([]casefile.Case, error) {
		partition, name, keyErr := m.keys.ReadParked(row.Key)
		if isParkedKey := keyErr == nil; !isParkedKey {
			return nil, nil
		}

		sink := m.keys.ReadParkedSink(row.Key)
		_, retrying, err := r.Get(m.keys.Retry(sink, partition, name)).Wait()
		if err != nil || retrying {
			return nil, err
		}

		tx.AddReadConflict(kv.KeyRange(row.Key)) // a delivery would close the case
		return []casefile.Case{outbox.ParkedEventsCase(sink)}, nil
	})
}
