package shard

import (
	"sync"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// maxBatches is the maximum number of concurrent batches per node. Additional batches would only spend their commit
// timeout waiting in the store.
const maxBatches = 512

// batchLimiter limits the number of concurrent batches. Waiting batches run round-robin by tenant, so a tenant with
// work in thousands of buckets delays others by only one batch at a time. A batch is formed after it acquires a slot,
// so waiting produces larger batches.
type batchLimiter struct {
	limit   int
	mu      sync.Mutex
	running int
	waiting admission.FairQueue[chan struct{}]
}

// acquire waits for a slot. The caller must call release afterwards.
func (l *batchLimiter) acquire(tenant string) {
	l.mu.Lock()
	if l.running < l.limit {
		l.running++
		l.mu.Unlock()
		return
	}

	granted := make(chan struct{})
	l.waiting.Add(tenant, granted, unlimited) // needs no limit of its own: pending commands are limited
	l.mu.Unlock()

	<-granted
}

// release frees a slot or passes it to the next waiter.
func (l *batchLimiter) release() {
	l.mu.Lock()
	defer l.mu.Unlock()

	next, ok := l.waiting.Take()
	if ok {
		close(next)
	} else {
		l.running--
	}

	invariant.Check(l.running >= 0, "%d more batch slots were released than acquired", -l.running)
}
