package shard

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// A bucket is active while it is continuously busy and for a minute after its last batch.
func TestBucketIsActiveAsLongAsItWorks(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		h := open(t, DefaultConfig())
		id := h.funded("hot", 1, 1_000_000, ledger.Policy{})
		open := h.gate.shut()
		h.start(reserve(id, 0, 1))
		synctest.Wait()
		for i := 1; i <= 90; i++ { // the next command is always queued before a batch finishes
			h.start(reserve(id, i, 1))
			synctest.Wait()
			h.gate.pass()
			time.Sleep(time.Second)
		}
		if s := h.Stats(); s.Queues != 1 || s.Active != 1 {
			t.Errorf("after 90 s of work without a pause: %d queues, %d active, want 1 and 1", s.Queues, s.Active)
		}
		open()
		synctest.Wait()
		time.Sleep(activeWindow)
		if n := h.Stats().Active; n != 1 {
			t.Errorf("%s after its last batch: %d active, want 1", activeWindow, n)
		}
		if time.Sleep(time.Nanosecond); h.Stats().Active != 0 {
			t.Errorf("the bucket is active for more than %s after its last batch", activeWindow)
		}
	})
}
