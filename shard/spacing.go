package shard

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// batchSpacing is the least time between the beginnings of a crowd's batches.
	batchSpacing = 20 * time.Millisecond
	// minSpacedRate is the number of holds and payments a second from which spacing saves a quarter of the batches. From
	// 100, it saves half.
	minSpacedRate = 50
)

// spacing lets the commands of a crowd of shoppers share transactions. They arrive one by one, and a near store has
// committed each before the next arrives. It is guarded by the scheduler's mutex.
type spacing struct {
	// hurried is set if a command that is no shopper's has arrived since the last batch was formed.
	hurried bool
	timer   *time.Timer // non-nil while a batch waits
}

// arrive ends the wait for a command that no crowd sends, such as a grant. Its caller may be a loop.
func (p *spacing) arrive(op ledger.Op) {
	if isShoppers(op) {
		return
	}

	p.hurried = true
	if p.timer != nil {
		p.timer.Reset(0)
	}
}

func isShoppers(op ledger.Op) bool {
	switch op {
	case ledger.OpHoldOrder, ledger.OpCommitOrder, ledger.OpReleaseOrder, ledger.OpReserve, ledger.OpCommit, ledger.OpRelease,
		ledger.OpHold, ledger.OpSettle:
		return true
	}
	return false
}

// space waits until the tenant's next batch is due, if it has a crowd; see [store.Store.Crowd].
func (s *scheduler) space() {
	// At a distance, a batch is on its way for about as long anyway.
	if s.e.store.Crowd(s.tenant) < minSpacedRate || s.e.store.Distance() >= distantStore {
		return
	}
	defer s.e.noteSpacedBatch(s.tenant)

	wait := batchSpacing - time.Since(s.e.lastSpacedBatch(s.tenant))

	s.mu.Lock()
	defer s.mu.Unlock()

	isFull := s.readyCommands(fullBatch) >= fullBatch
	if wait > 0 && !isFull && !s.spacing.hurried {
		sleepUnlocked(&s.mu, &s.spacing.timer, wait)
	}
}

func (e *Executor) lastSpacedBatch(tenant string) time.Time {
	e.mu.Lock()
	defer e.mu.Unlock()

	return e.spacedBatches[tenant]
}

func (e *Executor) noteSpacedBatch(tenant string) {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.spacedBatches.Put(tenant, time.Now(), maxCached)
}
