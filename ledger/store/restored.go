package store

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/cases"
	"github.com/coffer-ledger/coffer/ledger/store/cluster"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// MarkRestored records an engine's evidence that it may have lost commits of the ledger under prefix; see
// [cluster.Cluster.MarkRestored]. It also opens a case for each tenant that has budgets. A second call with the same
// evidence has no effect, nor has a call for an engine without a ledger.
func MarkRestored(ctx context.Context, engine kv.Store, prefix []byte, evidence string) error {
	return markRestored(ctx, unopened(engine, prefix), evidence)
}

// MarkRestored is like the function of that name, for an open store.
func (s *Store) MarkRestored(ctx context.Context, evidence string) error {
	return markRestored(ctx, s.db, evidence)
}

// unopened gives access to the rows under prefix, without checking or creating a ledger.
func unopened(engine kv.Store, prefix []byte) *db.DB {
	if prefix == nil {
		prefix = []byte(schema.DefaultPrefix)
	}
	return &db.DB{KV: engine, Keys: schema.Keys{Prefix: prefix}, Clock: db.NewClock().Now}
}

func markRestored(ctx context.Context, database *db.DB, evidence string) error {
	tenants, err := database.Tenants(ctx, database.Keys.Table(schema.TableBudget))
	if err != nil {
		return err
	}
	err = database.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		incarnation, err := cluster.New(database).MarkRestored(tx, evidence)
		if err != nil {
			return err
		}
		opened := make([]casefile.Case, len(tenants))
		for i, tenant := range tenants {
			opened[i] = casefile.Case{
				Tenant: tenant, Kind: casefile.StoreRestored, Subject: strconv.FormatUint(incarnation, 10),
				Evidence: "acknowledged commands may be missing: " + evidence,
			}
		}
		return cases.New(database).Change(tx, database.Now(), nil, opened, "")
	})
	if errors.Is(err, schema.ErrNoLedger) || errors.Is(err, schema.ErrSealed) { // a copy verifies its own rows
		return nil
	}
	return err
}

// CheckLedger returns [cluster.ErrOtherLedger] if the rows under prefix are not the ledger that a node has seen.
func CheckLedger(ctx context.Context, engine kv.Store, prefix []byte, seen cluster.Seen) error {
	database := unopened(engine, prefix)
	return database.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		return seen.CheckLedger(tx.Get(database.Keys.Meta(schema.MetaID)))
	})
}

// Identified is an engine whose database has an ID that is in no backup.
type Identified interface {
	ClusterID(context.Context) (string, error)
}

// Witness returns a witness that belongs to no node, and so compares only the database's identity, if it has one.
func (s *Store) Witness() *cluster.Witness {
	w := &cluster.Witness{MarkRestored: s.MarkRestored}
	if engine, ok := s.db.KV.(Identified); ok {
		w.Place = func(ctx context.Context) (string, error) {
			id, err := engine.ClusterID(ctx)
			return id + "/" + string(s.db.Keys.Prefix), err
		}
	}
	return w
}

// restoredBackup is the backup from which an incarnation began.
type restoredBackup struct {
	incarnation uint64
	end         time.Time
}

// backupEnd returns the [ledger.View.BackupEnd] of a command. Once the store is live it is zero, so that the mark is no
// lasting way around a campaign's end.
func (b *batch) backupEnd(c *ledger.Command) (time.Time, error) {
	if !c.By.Resent {
		return time.Time{}, nil
	}
	if err := b.requireLive(); !errors.Is(err, &ledger.Rejection{Code: ledger.Unavailable}) {
		return time.Time{}, err
	}
	if known := b.s.backup.Load(); known != nil && known.incarnation == b.incarnation {
		return known.end, nil
	}

	end, err := b.s.Outbox.BackupEnd(b.tx.Snapshot())
	if err == nil {
		b.s.backup.Store(&restoredBackup{b.incarnation, end})
	}
	return end, err
}
