package shard

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
)

func commitOf(id ledger.BudgetID, i int) ledger.Command {
	return ledger.Command{Op: ledger.OpCommit, Key: orderKey(i), Budget: id}
}

// submit starts a call, and returns when it is answered or waits.
func (h *harness) submit(cmds ...ledger.Command) {
	go func() {
		for _, r := range h.DoAll(context.Background(), cmds) {
			if r.Err != nil {
				h.t.Errorf("%v", r.Err)
			}
		}
	}()
	synctest.Wait()
}

// wantStates checks the orders from 0 on: C for committed, R for reserved and - for unknown.
func (h *harness) wantStates(want string) {
	h.t.Helper()
	synctest.Wait()

	var got strings.Builder
	for i := range len(want) {
		if res, _ := h.store.Reservation(context.Background(), orderKey(i)); res != nil {
			got.WriteByte(res.Attempts[0].State.String()[0])
		} else {
			got.WriteByte('-')
		}
	}
	if got.String() != want {
		h.t.Errorf("the orders are %s, want %s", got.String(), want)
	}
}

func TestCommitsPassAFullQueue(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		cfg := DefaultConfig()
		cfg.BatchLimit, cfg.QueueLimit = 4, 8
		h := open(t, cfg)
		h.maxLanes = 1
		id := h.funded("b", 1, 100, ledger.Policy{})
		for i := range 5 {
			h.must(reserve(id, i, 1))
		}

		opened := h.gate.shut()
		for i := 5; i <= 10; i++ {
			h.submit(reserve(id, i, 1))
		}
		h.submit(commitOf(id, 10))                    // stays behind its order's reserve
		h.submit(reserve(id, 11, 1), commitOf(id, 4)) // stays in the order of its call
		h.refused(reserve(id, 12, 1), ledger.Overloaded)
		for i := range 4 {
			h.submit(commitOf(id, i))
		}

		for _, want := range []string{"RRRRRR------", "CCCRRRR-----", "CCCCRRRRRR--", "CCCCCRRRRRCR"} {
			h.gate.pass()
			h.wantStates(want)
		}
		opened()

		if n := len(h.ordinary.commands); n != 0 {
			t.Errorf("%d orders are still counted", n)
		}
	})
}

func TestCommitsPassForwardedHolds(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		a, b, p, id := pair(t)
		a.must(reserve(id, 0, 1))

		land := make(chan struct{})
		p.answer = func(_ int, cmds []ledger.Command) ([]ledger.Reply, error) {
			if cmds[0].Op == ledger.OpReserve {
				<-land
			}
			return b.Local().DoAll(context.Background(), cmds), nil
		}
		a.submit(reserve(id, 1, 1))
		a.submit(commitOf(id, 1))
		a.submit(commitOf(id, 0))
		a.wantStates("C-")

		close(land)
		a.wantStates("CC")
	})
}

func TestCommitsPassTheHoldsOfOtherBudgets(t *testing.T) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	synctest.Test(t, func(t *testing.T) {
		cfg := DefaultConfig()
		cfg.BatchLimit = 4
		h := open(t, cfg)
		h.maxLanes = 1
		paid, busy := h.funded("paid", 1, 100, ledger.Policy{}), h.funded("busy", 1, 100, ledger.Policy{})
		h.must(reserve(paid, 0, 1))

		opened := h.gate.shut()
		for i := 1; i <= 6; i++ {
			h.submit(reserve(busy, i, 1))
		}
		h.submit(commitOf(paid, 0))

		h.gate.pass()
		h.gate.pass()
		h.wantStates("CRRRR--")

		opened()
		h.wantStates("CRRRRRR")
	})
}
