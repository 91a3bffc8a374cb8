package scan

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// sweep is a loop over all budgets that runs either the incremental or the full replay.
type sweep struct {
	loop
	round schema.Round // RoundNew for the incremental replay, RoundAll for the full one
	next  []byte       // cursor of the next pass; nil for the first budget
	// changed has a cursor for each partition in which the round has changed wallets left.
	changed []walletCursor
	// roundBegan is when the sweep last started from the first budget and wallet.
	roundBegan time.Time

	// rate limits the entries per second, unless it is zero.
	rate int
	// began and entries are the start time and the cost of the current page, for rate limiting.
	began   time.Time
	entries atomic.Int64
	// verified holds the buckets of the current page that have nothing left to replay.
	verified map[ledger.BucketID]bool
	// idle is set if no bucket of the current page had anything to replay.
	idle bool
}

// walletCursor is a position among the changed wallets of a partition.
type walletCursor struct {
	partition uint64
	from      []byte
}

func (s *sweep) betweenRounds() bool { return s.next == nil && len(s.changed) == 0 }

// rewind makes the next pass start a round.
func (s *sweep) rewind() {
	s.passLock <- struct{}{}
	defer func() { <-s.passLock }()
	s.next, s.changed = nil, nil
}

// throttle waits until the rate allows what the current page has cost.
func (s *sweep) throttle(ctx context.Context) error {
	if s.rate == 0 {
		return ctx.Err()
	}
	return throttle(ctx, s.began, int(s.entries.Load()), s.rate)
}

// ownsBucket reports whether this node verifies a bucket.
func ownsBucket(ctx context.Context, id ledger.BucketID) bool {
	return db.Owns(ctx, schema.PartitionOf(id))
}

// ownsBudget reports whether this node verifies what a budget's buckets have in common.
func ownsBudget(ctx context.Context, id ledger.BudgetID) bool {
	return ownsBucket(ctx, ledger.BucketID{Budget: id})
}
