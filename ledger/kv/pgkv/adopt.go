package pgkv

import (
	"context"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

const (
	// witnessWait is how long a new process waits, after a failover, for a running one to confirm that nothing is lost.
	witnessWait = 6 * time.Second
	witnessPoll = 200 * time.Millisecond
)

// handlingKey marks the context of Options.OnRestore.
type handlingKey struct{}

// witness returns the parameter "seen" of the routines in routines.sql.
func (s *Store) witness(ctx context.Context) []byte {
	if ctx.Value(handlingKey{}) != nil {
		return bigint(-1)
	}
	return bigint(s.seen.Load())
}

func (s *Store) observe(version int64) {
	for seen := s.seen.Load(); seen < version; seen = s.seen.Load() {
		s.seen.CompareAndSwap(seen, version)
	}
}

// adoptAtStart adopts the database if necessary, and proves that a snapshot can stay open, which a pooler in statement
// mode refuses.
func (s *Store) adoptAtStart(ctx context.Context) error {
	if err := s.adopt(ctx); err != nil {
		return err
	}
	t, err := s.Begin(ctx)
	if err != nil {
		return err
	}
	defer t.Cancel()
	if _, err := t.ReadVersion(); err != nil {
		return err
	}
	return kv.ConfirmReads(ctx, t) // makes this process a witness
}

// adopt makes the database usable after its server has changed; see the package's documentation.
func (s *Store) adopt(ctx context.Context) error {
	if err := s.adopting.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.adopting.Release(1)
	ctx = kv.WithPriority(ctx, kv.PriorityDefault)
	for start := time.Now(); ; pause.For(ctx, witnessPoll) {
		if err := s.checkWhole(ctx); err != nil {
			return err
		}
		if err := s.updateRoutines(ctx); err != nil {
			return err
		}

		row, err := s.query(ctx, "SELECT coffer.adopt($1, $2)", s.seen.Load(), time.Since(start) < witnessWait)
		if err != nil {
			return err
		}
		if row[0] != nil {
			return s.handleRestore(ctx, string(row[0]))
		}
	}
}

func (s *Store) handleRestore(ctx context.Context, evidence string) error {
	if evidence == "" {
		return nil
	}
	if s.opt.OnRestore != nil {
		if err := s.opt.OnRestore(context.WithValue(ctx, handlingKey{}, true), s, evidence); err != nil {
			return fmt.Errorf("record that %s: %w", evidence, err)
		}
	}
	_, err := s.query(ctx, "UPDATE coffer.head SET restored = NULL WHERE restored = $1", evidence)
	return err
}

// adoptAndRetry adopts the database on behalf of a transaction that it has refused, and returns that transaction's
// error.
func (t *tx) adoptAndRetry(ctx context.Context, op string) error {
	t.disconnect()
	if ctx.Value(handlingKey{}) == nil && !t.s.replica {
		if err := t.s.adopt(ctx); err != nil {
			return t.s.failure(ctx, op, kv.CodeProcessBehind, err)
		}
	}
	return serverChanged(op)
}

func serverChanged(op string) error {
	return &kv.Error{Code: kv.CodeTooOld, Op: op, Note: "PostgreSQL has restarted or failed over"}
}
