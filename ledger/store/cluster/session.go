package cluster

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// sessionSweepSize is the number of sessions that each OpenSession call checks for expiry.
const sessionSweepSize = 256

// OpenSession stores a login session under the hash of its secret, so that someone who can read the store cannot use
// the session. It also checks the sessions that follow in hash order and removes the expired ones. Hashes are random,
// so every session is eventually checked.
func (s *Cluster) OpenSession(ctx context.Context, hash [32]byte, v schema.Session) error {
	now := s.db.Now()
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		rows, _, err := tx.Snapshot().Range(s.keys.SessionsFrom(hash), kv.RangeOptions{Limit: sessionSweepSize}).Wait()
		if err != nil {
			return err
		}
		for _, row := range rows {
			if old, err := schema.DecodeSession(row.Value); err != nil || !now.Before(old.Ends) {
				tx.Clear(row.Key)
			}
		}
		tx.Set(s.keys.Session(hash), schema.EncodeSession(&v))
		return nil
	})
}

// Session returns a session. known is false if the session does not exist or has expired.
func (s *Cluster) Session(ctx context.Context, hash [32]byte) (v schema.Session, known bool, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		var raw []byte
		if raw, known, err = r.Get(s.keys.Session(hash)).Wait(); err != nil || !known {
			return err
		}
		if v, err = schema.DecodeSession(raw); err != nil {
			return schema.Corrupt("session", err)
		}
		return nil
	})
	return v, known && s.db.Now().Before(v.Ends), err
}

// CloseSession deletes a session.
func (s *Cluster) CloseSession(ctx context.Context, hash [32]byte) error {
	return s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Clear(s.keys.Session(hash))
		return nil
	})
}
