package db

import (
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// InStandby reports whether the store is a restored copy in standby: its incarnation was raised and it has not been
// declared live. To keep two stores from doing the same pending work, a store in standby makes no outbound calls: it
// delivers no events, queries no payment channels and runs no saga steps. [DB.RequireLive] stops its spending.
func (s *DB) InStandby(r kv.Reader) (bool, error) {
	incarnationRead, liveRead := r.Get(s.Keys.Meta(schema.MetaIncarnation)), r.Get(s.Keys.Meta(schema.MetaLive))
	raw, restored, err := liveRead.Wait() // the row exists only if the incarnation was ever raised
	if err != nil || !restored {
		return false, err
	}
	liveIncarnation, err := schema.MetaNumber(schema.MetaLive, raw)
	if err != nil {
		return false, err
	}
	if raw, _, err = incarnationRead.Wait(); err != nil {
		return false, err
	}
	current, err := schema.MetaNumber(schema.MetaIncarnation, raw)
	return current != liveIncarnation, err
}

// RequireLive rejects new spending if the store is in standby. The code is that of an outage, for which every caller
// has a fallback.
func (s *DB) RequireLive(r kv.Reader) error {
	standby, err := s.InStandby(r)
	if err != nil || !standby {
		return err
	}

	return &ledger.Rejection{
		Code:    ledger.Unavailable,
		Message: "the store was restored or copied, and refuses new spending that is not marked as resent",
		Instead: "have an operator resend the calls that the backup lacks and run coffer cluster live, then send the request again",
	}
}

// Incarnation reads the store's incarnation.
func (s *DB) Incarnation(r kv.Reader) (uint64, error) {
	raw, ok, err := r.Get(s.Keys.Meta(schema.MetaIncarnation)).Wait()
	if err != nil {
		return 0, err
	}
	if !ok {
		return 0, schema.Corrupt("incarnation", schema.ErrNoLedger)
	}
	n, err := schema.MetaNumber(schema.MetaIncarnation, raw)
	return n, schema.CorruptIf("incarnation", err)
}
