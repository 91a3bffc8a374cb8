package sums

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Store maintains and reads the sums. It is safe for concurrent use, also by several processes.
type Store struct {
	db    *db.DB
	keys  *schema.Keys
	views *views.Views
}

// New returns the sums of a store.
func New(d *db.DB, v *views.Views) *Store { return &Store{db: d, keys: &d.Keys, views: v} }

// state is the row that every writer reads.
type state struct {
	// build identifies the sums since they were last started. It is 0 if there are none.
	build int64
	// pruned is the time before which spans shorter than a quarter of an hour are deleted.
	pruned int64
}

func (st state) encode() []byte { return (&figures{st.build, st.pruned}).encode(2) }

// awaitState treats a damaged row as an absent one, which starts a new build.
func awaitState(row kv.Value) (state, error) {
	raw, _, err := row.Wait()
	numbers, _ := decodeFigures(raw, 2)
	return state{build: numbers[0], pruned: numbers[1]}, err
}

func (s *Store) readState(ctx context.Context) (st state, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		st, err = awaitState(r.Get(s.key(subState)))
		return err
	})
	return st, err
}

// start replaces the build that was seen with an empty one.
func (s *Store) start(ctx context.Context, seen state) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		st, err := awaitState(tx.Get(s.key(subState)))
		if err != nil || st != seen {
			return err
		}

		st = state{build: newSerial(), pruned: s.pruneTime()}
		tx.ClearRange(s.keys.Sums().All())
		tx.Set(s.key(subState), st.encode())
		tx.Set(s.key(subBackfill), s.keys.Relative(s.keys.Table(schema.TableBucket)))
		return nil
	})
}

func (s *Store) pruneTime() int64 {
	return floor(max(0, s.db.Now().Add(-FineRetention).UnixMilli()), day)
}

// prunedTenants is the number of tenants whose short spans one transaction deletes.
const prunedTenants = 128

// prune deletes the short spans that have passed FineRetention. If it is interrupted, the next day's call finishes.
func (s *Store) prune(ctx context.Context) error {
	until := s.pruneTime()
	err := s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		st, err := awaitState(tx.Get(s.key(subState)))
		if st.build != 0 && st.pruned < until {
			tx.Set(s.key(subState), state{st.build, until}.encode())
		}
		return err
	})
	if err != nil {
		return err
	}

	tenants, err := s.db.Tenants(ctx, s.key(subRows))
	if err != nil {
		return err
	}
	groups := slices.Collect(slices.Chunk(tenants, db.BatchSize(ctx, prunedTenants)))
	return db.Overlap(ctx, len(groups), db.ScanWidth(ctx), func(i int) error { return s.clearPruned(ctx, groups[i]) })
}

// clearPruned deletes the tenants' short spans before the time in the state, to which no writer adds any more.
func (s *Store) clearPruned(ctx context.Context, tenants []string) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		st, err := awaitState(tx.Get(s.key(subState)))
		if err != nil {
			return err
		}

		var ranges []kv.Range
		for _, tenant := range tenants {
			for level := range quarterLevel {
				ranges = append(ranges, s.rowRange(tenant, level, 0, st.pruned))
			}
		}
		return db.ClearOccupied(tx, ranges)
	})
}
