package cluster

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/internal/charges"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Info is the store's metadata.
type Info struct {
	Format      uint64 `json:"format"`
	Incarnation uint64 `json:"incarnation"`
	// Quiet reports whether the store is a restored copy in standby; see [db.DB.InStandby].
	Quiet bool `json:"quiet"`
}

// Prepare validates and returns the store's metadata, initializing it for a new ledger.
func (s *Cluster) Prepare(tx kv.Tx) (Info, error) {
	var info Info
	raw, err := s.readOrInitMeta(tx, schema.MetaFormat, schema.EncodeFormat(s.db.AllowedFormat()))
	if err != nil {
		return info, err
	}
	if info.Format, err = schema.DecodeFormat(raw); err != nil {
		return info, err
	}
	if raw, err = s.readOrInitMeta(tx, schema.MetaIncarnation, schema.EncodeIncarnation(1, info.Format)); err != nil {
		return info, err
	}
	if info.Incarnation, _, err = schema.DecodeIncarnation(raw); err != nil {
		return info, err
	}
	info.Quiet, err = s.db.InStandby(tx)
	return info, err
}

// readOrInitMeta reads a metadata row. If the row is absent, it is created with the given initial value.
func (s *Cluster) readOrInitMeta(tx kv.Tx, name string, initial []byte) ([]byte, error) {
	k := s.keys.Meta(name)
	v, ok, err := tx.Get(k).Wait()
	if err != nil || ok {
		return v, err
	}
	if s.db.ReadOnly {
		return nil, schema.ErrNoLedger
	}
	tx.Set(k, initial)
	return initial, nil
}

// Info returns the store's metadata.
func (s *Cluster) Info(ctx context.Context) (info Info, err error) {
	err = s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		info, err = s.Prepare(tx)
		return err
	})
	if err != nil {
		return Info{}, fmt.Errorf("read store metadata: %w", err)
	}
	return info, nil
}

// Probe writes a scratch row, reads it back in another transaction and returns the latency of each step.
func (s *Cluster) Probe(ctx context.Context) (write, read time.Duration, err error) {
	value := binary.BigEndian.AppendUint64(nil, uint64(time.Now().UnixNano()))
	start := time.Now()
	err = s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		tx.Set(s.keys.Meta(schema.MetaProbe), value)
		return nil
	})
	if err != nil {
		return 0, 0, fmt.Errorf("write probe row: %w", err)
	}
	write, start = time.Since(start), time.Now()
	var found bool
	err = s.db.Read(ctx, func(r kv.Reader) error {
		_, found, err = r.Get(s.keys.Meta(schema.MetaProbe)).Wait()
		return err
	})
	switch {
	case err != nil:
		return 0, 0, fmt.Errorf("read probe row: %w", err)
	case !found:
		return 0, 0, fmt.Errorf("read probe row: %w", errProbeMissing)
	}
	return write, time.Since(start), nil
}

var errProbeMissing = errors.New("row not found")

// SetIncarnation raises the store's incarnation, which prefixes the key of every outbox pointer, and returns the
// previous value. Call it whenever the engine's commit versions may restart from a lower value: after a restore from
// backup or a move to another cluster. Running nodes pick up the change with their next transaction.
//
// The store is then in standby until GoLive is called. Setting the current value has no effect, and a lower value is
// rejected.
func (s *Cluster) SetIncarnation(ctx context.Context, n uint64) (prev uint64, err error) {
	if n < 1 || n > schema.MaxIncarnation {
		return 0, fmt.Errorf("incarnation is %d (allowed: 1 to %d)", n, uint64(schema.MaxIncarnation))
	}
	prev, _, err = s.raiseIncarnation(ctx, func(uint64) uint64 { return n })
	return prev, err
}

// NextIncarnation is like SetIncarnation but picks an unused value. A restored backup does not know which values were
// used after the backup was taken, so the value is based on the current Unix time in seconds.
func (s *Cluster) NextIncarnation(ctx context.Context) (prev, cur uint64, err error) {
	return s.raiseIncarnation(ctx, s.unusedIncarnation)
}

func (s *Cluster) unusedIncarnation(prev uint64) uint64 {
	return max(prev+1, uint64(max(0, s.db.Now().Unix())))
}

// MarkRestored is like NextIncarnation, and also stores the evidence of lost commits, which fails the audit until GoLive.
// It returns the incarnation, which is unchanged if the same evidence is already stored.
func (s *Cluster) MarkRestored(tx kv.Tx, evidence string) (uint64, error) {
	key := s.keys.Meta(schema.MetaRestored)
	storedRead := tx.Get(key)
	if _, exists, err := tx.Get(s.keys.Meta(schema.MetaIncarnation)).Wait(); !exists {
		return 0, cmp.Or(err, schema.ErrNoLedger)
	}
	stored, _, err := storedRead.Wait()
	if err != nil {
		return 0, err
	}
	if string(stored) == evidence {
		return s.db.Incarnation(tx)
	}
	tx.Set(key, []byte(evidence))
	_, cur, err := s.writeIncarnation(tx, s.unusedIncarnation)
	return cur, err
}

// EvidenceOfLoss returns what MarkRestored has stored, or "" if the store is live.
func (s *Cluster) EvidenceOfLoss(ctx context.Context) (evidence string, err error) {
	err = s.db.Read(ctx, func(r kv.Reader) error {
		stored, _, err := r.Get(s.keys.Meta(schema.MetaRestored)).Wait()
		evidence = string(stored)
		return err
	})
	return evidence, err
}

func (s *Cluster) raiseIncarnation(ctx context.Context, choose func(prev uint64) uint64) (prev, cur uint64, err error) {
	err = s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) (err error) {
		prev, cur, err = s.writeIncarnation(tx, choose)
		return err
	})
	if err != nil {
		return 0, 0, fmt.Errorf("set the store's incarnation: %w", err)
	}
	return prev, cur, nil
}

func (s *Cluster) writeIncarnation(tx kv.Tx, choose func(prev uint64) uint64) (prev, cur uint64, err error) {
	info, err := s.Prepare(tx)
	if err != nil {
		return 0, 0, err
	}
	if prev, cur = info.Incarnation, choose(info.Incarnation); cur < prev {
		return 0, 0, fmt.Errorf("incarnation is %d (allowed: more than %d, which the store has; it never decreases)", cur, prev)
	}
	// Record which incarnation was live, so that the new one starts in standby.
	if _, err := s.readOrInitMeta(tx, schema.MetaLive, binary.BigEndian.AppendUint64(nil, prev)); err != nil {
		return 0, 0, err
	}
	tx.Set(s.keys.Meta(schema.MetaIncarnation), schema.EncodeIncarnation(cur, info.Format))
	tx.Add(s.keys.SinkChanges(), schema.One) // makes relays recheck whether they may deliver

	// Restored totals may have names that were erased from the archive since, where a new erasure would not find them.
	if cur > prev {
		charges.ForgetAll(tx, s.keys)
	}
	return prev, cur, nil
}

// GoLive takes the store out of standby and reports whether it was in standby.
func (s *Cluster) GoLive(ctx context.Context) (wasStandby bool, err error) {
	err = s.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		info, err := s.Prepare(tx)
		if wasStandby = info.Quiet; err != nil || !wasStandby {
			return err
		}
		tx.Set(s.keys.Meta(schema.MetaLive), binary.BigEndian.AppendUint64(nil, info.Incarnation))
		tx.Clear(s.keys.Meta(schema.MetaRestored))
		tx.Add(s.keys.SinkChanges(), schema.One)
		return nil
	})
	return wasStandby, err
}
