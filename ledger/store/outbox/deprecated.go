package outbox

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger/event"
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

// SameOrder is the former name of [EndOfBlock].
//
// Deprecated: Use EndOfBlock.
func SameOrder(p event.Position) event.Position { return EndOfBlock(p) }

// BlocksAtOnce is the former name of [BlockReadAhead].
//
// Deprecated: Use BlockReadAhead.
const BlocksAtOnce = BlockReadAhead

// EnoughEvents is the former name of [TargetPageEvents].
//
// Deprecated: Use TargetPageEvents.
const EnoughEvents = TargetPageEvents
