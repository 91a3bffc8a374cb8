package storetest

import (
	"bytes"
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
)

// Rows returns the raw rows in rng.
func (s *Store) Rows(rng kv.Range) (all []kv.KeyValue) {
	s.Helper()
	err := (&db.DB{KV: s.Engine}).Scan(context.Background(), rng, func(rows []kv.KeyValue) error {
		for _, r := range rows {
			all = append(all, kv.KeyValue{Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value)})
		}
		return nil
	})
	if err != nil {
		s.Fatal(Causes(err))
	}
	return all
}

// Tamper modifies raw rows, bypassing the ledger, to simulate disk faults or forgery.
func (s *Store) Tamper(change func(tx kv.Tx)) {
	s.Helper()
	_, err := kv.Transact(context.Background(), s.Engine, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error { change(tx); return nil })
	if err != nil {
		s.Fatal(err)
	}
}

// Set writes a raw row, bypassing the ledger.
func (s *Store) Set(k, v []byte) { s.Helper(); s.Tamper(func(tx kv.Tx) { tx.Set(k, v) }) }

// Drop deletes a raw row, bypassing the ledger.
func (s *Store) Drop(k []byte) { s.Helper(); s.Tamper(func(tx kv.Tx) { tx.Clear(k) }) }
