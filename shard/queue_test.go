package shard

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

// stalled is a budget of six buckets whose commits are blocked.
type stalled struct {
	*harness
	id   ledger.BudgetID
	sent int
}

// stall runs test with a stalled budget. It then unblocks commits and checks that every reserve succeeds without a
// conflict.
func stall(t *testing.T, cfg Config, lanes int, test func(*stalled)) {
	t.Helper()
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		s := &stalled{harness: open(t, cfg)}
		s.maxLanes = lanes
		s.id = s.funded("b", 6, 60_000, ledger.Policy{})
		synctest.Wait()
		opened := s.gate.shut()
		test(s)
		opened()
		synctest.Wait()
		if got, stats := s.totals(s.id).Reserved, s.Stats(); got != int64(s.sent) || stats.Conflicts != 0 || stats.Queues != 0 {
			t.Errorf("%d of %d units are reserved, with %d conflicts, and %d budgets have work", got, s.sent, stats.Conflicts, stats.Queues)
		}
	})
}

// send sends counts[i] reserves to bucket i, sequentially.
func (s *stalled) send(counts ...int) {
	for _, c := range s.reservesFor(s.id, 10_000*s.sent, counts...) {
		s.start(c)
		s.sent++
		synctest.Wait()
	}
}

// sendAtOnce is like send, but no batch is formed until all commands are queued.
func (s *stalled) sendAtOnce(counts ...int) {
	for range maxBatches {
		s.limiter.acquire("other")
	}
	s.send(counts...)
	for range maxBatches {
		s.limiter.release()
	}
	synctest.Wait()
}

// want checks the number of batches that reached the gate and the queue length of each bucket.
func (s *stalled) want(batches int, queued ...int) {
	s.t.Helper()
	synctest.Wait()
	got := make([]int, len(queued))
	for i := range got {
		got[i] = s.queued(ledger.BucketID{Budget: s.id, Index: uint16(i)})
	}
	if n := len(s.gate.waiting); n != batches || !slices.Equal(got, queued) {
		s.t.Errorf("%d batches came to the store and %v commands wait, want %d and %v", n, got, batches, queued)
	}
}

func TestBatchesFollowTheLoad(t *testing.T) {
	const full = fullBatch
	for _, tc := range []struct {
		name           string
		limit, batches int
		sent, left     []int
	}{
		{"few commands share one batch", 512, 1, []int{2, 2, 2, 2, 2, 2}, []int{0, 0, 0, 0, 0, 0}},
		{"less than two full batches are one", 512, 1, []int{full, full - 1}, []int{0, 0}},
		{"a second full batch opens a lane", 512, 2, []int{full - 1, 1, full}, []int{0, 0, 0}},
		{"four batches take all that fits into them", 512, 4, []int{full, full, full, full, full, full}, []int{0, 0, 0, 0, 0, 0}},
		{"a tenant has four lanes at most", 4, 4, []int{4, 4, 4, 4, 4, 1}, []int{0, 0, 0, 0, 4, 1}},
		{"what does not fit waits", 4, 1, []int{3, 2}, []int{0, 1}},
		{"a bucket has one batch at a time", 4, 2, []int{9, 4}, []int{5, 0}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			cfg := DefaultConfig()
			cfg.BatchLimit = tc.limit
			stall(t, cfg, 4, func(s *stalled) {
				s.sendAtOnce(tc.sent...)
				s.want(tc.batches, tc.left...)
			})
		})
	}
}

func TestCommandOnABudgetHoldsUpOnlyThatBudget(t *testing.T) {
	stall(t, DefaultConfig(), 4, func(s *stalled) {
		s.start(ledger.Command{Op: ledger.OpFund, Budget: s.id, Amount: 6, Currency: "BRL", ID: "more"})
		s.want(1)
		s.send(0, 0, 0, 1)
		s.want(1)
		s.start(ledger.Command{Op: ledger.OpCreate, Budget: budget("other"), Currency: "BRL", Buckets: 1})
		s.want(2)
	})
}

// Load makes batches slow, so splitting them would add load.
func TestSlowBatchIsFollowedByALargerOne(t *testing.T) {
	stall(t, DefaultConfig(), 4, func(s *stalled) {
		s.sendAtOnce(1, 1, 1, 1)
		s.send(1, 10, 1, 1, 1, 1)
		s.want(1, 1, 10, 1, 1, 1, 1)

		time.Sleep(time.Second)
		s.gate.pass()
		s.want(2, 0, 0, 0, 0, 0, 0)
	})
}

func fund(id ledger.BudgetID, key string) ledger.Command {
	return ledger.Command{Op: ledger.OpFund, Budget: id, Amount: 6, Currency: "BRL", ID: key}
}

// A budget's change waits for its running orders. After that, neither can starve the other.
func TestChangesAndOrdersTakeTurns(t *testing.T) {
	stall(t, DefaultConfig(), 4, func(s *stalled) {
		s.send(0, 1)
		s.submit(fund(s.id, "first"))
		s.send(0, 0, 3)
		s.want(1, 1, 0, 3)

		s.gate.pass()
		s.want(2, 0, 0, 3)

		s.submit(fund(s.id, "second"))
		s.gate.pass()
		s.want(3, 1, 0, 0)

		s.send(0, 2)
		s.gate.pass()
		s.want(4, 0, 2, 0)
	})
}

func TestLanePassesAChangingBudget(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		h := open(t, DefaultConfig())
		changing, other := h.funded("changing", 2, 100, ledger.Policy{}), h.funded("other", 2, 100, ledger.Policy{})

		land, slow := make(chan struct{}), h.gate.commits+1
		h.gate.answer = func(n int) (error, bool) {
			if n == slow {
				<-land
			}
			return nil, false
		}

		h.submit(fund(changing, "more"))
		h.submit(reserve(changing, 0, 1), reserve(other, 1, 1))
		h.wantStates("-R")

		close(land)
		h.wantStates("RR")
	})
}

func TestBusyBucketKeepsNoOtherWaiting(t *testing.T) {
	cfg := DefaultConfig()
	cfg.BatchLimit = 2
	stall(t, cfg, 1, func(s *stalled) {
		s.send(7, 2, 2)
		for i, left := range [][]int{{6, 2, 2}, {4, 2, 2}, {4, 0, 2}, {4, 0, 0}, {2, 0, 0}} {
			s.want(i+1, left...)
			s.gate.pass()
		}
	})
}

func TestFullQueueRefusesOnlyItsOwnBucket(t *testing.T) {
	cfg := DefaultConfig()
	cfg.QueueLimit = 2
	stall(t, cfg, 1, func(s *stalled) {
		s.send(3)
		s.refused(s.reservesFor(s.id, 5000, 1)[0], ledger.Overloaded)
		s.send(0, 0, 0, 0, 2)
		s.want(1, 2, 0, 0, 0, 2)
	})
}

// Every batch of carts claims the second campaign, whose own queue must still get its turn.
func TestCartsDoNotStarveTheirOtherCampaign(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		cfg := DefaultConfig()
		cfg.BatchLimit = 2
		h := open(t, cfg)
		sale, shipping := h.funded("sale", 1, 100, ledger.Policy{}), h.funded("shipping", 1, 100, ledger.Policy{})
		cart := &ledger.OrderCommand{Benefits: []ledger.CartBenefit{
			{Key: "sale", Budget: sale, Amount: 1, Currency: "BRL"}, {Key: "ship", Budget: shipping, Amount: 1, Currency: "BRL"},
		}}

		opened := h.gate.shut()
		for i := 1; i <= 9; i++ {
			h.submit(ledger.Command{Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: tenant, Order: orderKey(i).Order}, Order: cart, TTL: time.Minute})
		}
		h.submit(reserve(shipping, 0, 1))

		for range 3 {
			h.gate.pass()
		}
		h.wantStates("R")

		opened()
		synctest.Wait()
	})
}
