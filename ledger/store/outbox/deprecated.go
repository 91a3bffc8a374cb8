package outbox

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// AdoptParked is the former name of [Outbox.OpenParkedCases].
//
// Deprecated: Use OpenParkedCases.
func (s *Outbox) AdoptParked(ctx context.Context) error { return s.OpenParkedCases(ctx) }

// TrimRead is the former name of [Outbox.TrimConsumed].
//
// Deprecated: Use TrimConsumed.
func (s *Outbox) TrimRead(ctx context.Context, partition uint64, before time.Time, consumers ...schema.Key) (int, error) {
	return s.TrimConsumed(ctx, partition, before, consumers...)
}
