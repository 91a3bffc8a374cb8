package store

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/fact"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// migrateBatchSize is the number of rows that MigrateCases migrates per transaction.
const migrateBatchSize = 256

// MigrateCases creates cases for items that older releases left awaiting manual review: late commits, fact exceptions,
// dead letters and parked events. The migration scans several tables but runs only once per store.
func (s *Store) MigrateCases(ctx context.Context) error {
	doneKey, done := s.keys.Meta(schema.MetaCases), false
	err := s.db.Read(ctx, func(r kv.Reader) (err error) {
		_, done, err = r.Get(doneKey).Wait()
		return err
	})
	if err != nil || done {
		return err
	}
	for _, source := range []struct {
		table   string
		migrate func(tx kv.Tx, row kv.KeyValue) error
	}{{schema.TableCase, s.migrateCase}, {schema.TableFact, s.migrateFact}, {schema.TableDead, s.migrateDeadLetter}} {
		err := s.db.Scan(ctx, s.keys.Table(source.table).All(), func(rows []kv.KeyValue) error {
			for part := range slices.Chunk(rows, migrateBatchSize) {
				err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
					for _, row := range part {
						if err := source.migrate(tx, row); err != nil {
							return err
						}
					}
					return nil
				})
				if err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	if err := s.Outbox.OpenParkedCases(ctx); err != nil {
		return err
	}
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Set(doneKey, schema.One)
		return nil
	})
}

// migrateCase rewrites a legacy late-commit case in the current format. Any other case is added to its list indexes.
func (s *Store) migrateCase(tx kv.Tx, row kv.KeyValue) error {
	k, attempt, opened, isLegacy := s.keys.ReadLegacyCase(row.Key)
	if !isLegacy {
		return s.Cases.Reindex(tx, row.Key)
	}
	stored, err := s.ReservationsIn(tx, []ledger.OrderKey{k})
	if err != nil {
		return err
	}
	tx.Clear(row.Key)
	return s.Cases.Change(tx, opened, nil, casefile.OfAttempt(k, stored[0].Attempt(attempt)), "")
}

func (s *Store) migrateFact(tx kv.Tx, row kv.KeyValue) error {
	if st, listed := s.keys.ListState(row.Key); !listed || st != fact.Exception {
		return nil
	}
	order, id, _, err := s.keys.ReadFactState(row.Key)
	if err != nil {
		return nil //nolint:nilerr // not an index entry: a fact row whose slot number happens to equal the state
	}
	raw, ok, err := tx.Get(s.keys.Fact(order, id)).Wait()
	if err != nil || !ok {
		return err
	}
	f, err := schema.DecodeFact(order, id, raw)
	if err != nil {
		return schema.Corrupt("fact "+id.String(), err)
	}
	return s.Cases.Change(tx, s.db.Now(), nil, f.Cases(), "")
}

func (s *Store) migrateDeadLetter(tx kv.Tx, row kv.KeyValue) error {
	k, err := s.keys.ReadDead(row.Key)
	if err != nil {
		return schema.Corrupt("dead letter key", err)
	}
	return s.Due.UpdateDeadLetterCase(tx, k.Place())
}
