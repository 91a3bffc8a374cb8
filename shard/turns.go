package shard

import (
	"math"
	"sync"

	"github.com/coffer-ledger/coffer/ledger/invariant"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// maxBatches is how many batches of a node are at the store at once. More would
// only wait there, and use up the time they have for their commit.
const maxBatches = 512

// turns bound how many batches are at the store. The others wait, and go in turns of
// their tenants: a tenant that has work in thousands of buckets makes others wait for one
// of its batches at a time. A batch is formed when its turn has come, so that waiting
// makes batches larger.
//
// A batch waits for its turn first and for its budget's lock then: whoever holds that
// lock has a turn already.
type turns struct {
	limit   int
	mu      sync.Mutex
	running int
	waiting admission.FairQueue[chan struct{}]
}

// enter waits for a turn. It ends with leave.
func (ts *turns) enter(tenant string) {
	ts.mu.Lock()
	if ts.running < ts.limit {
		ts.running++
		ts.mu.Unlock()
		return
	}
	turn := make(chan struct{})
	ts.waiting.Add(tenant, turn, math.MaxInt) // bounded by the commands that are pending
	ts.mu.Unlock()
	<-turn
}

// leave gives the turn to the next one.
func (ts *turns) leave() {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if next, ok := ts.waiting.Take(); ok {
		close(next)
	} else {
		ts.running--
	}
	invariant.Check(ts.running >= 0, "%d turns more were left than entered", -ts.running)
}
