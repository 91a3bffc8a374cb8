package shard

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// alternatePeers gives one of two nodes the even buckets, and the other the odd ones.
type alternatePeers struct {
	own   uint16
	other farNode
}

func (p alternatePeers) Prefer(b ledger.BucketID) string {
	if b.Index%2 == p.own {
		return ""
	}
	return "other"
}

func (p alternatePeers) PreferIndex(b ledger.BucketID) string { return p.Prefer(b) }

func (p alternatePeers) Forward(ctx context.Context, _ string, cmds []ledger.Command) ([]ledger.Reply, error) {
	return p.other.Local().DoAll(ctx, cmds), nil
}

// sell starts a checkout every millisecond, on each node in turn. A third of the holds are released late.
func sell(t *testing.T, nodes [2]farNode, id ledger.BudgetID, first, count int) {
	t.Helper()

	var shoppers sync.WaitGroup
	for i := first; i < first+count; i++ {
		shoppers.Go(func() {
			_, err := nodes[i%2].Do(t.Context(), reserve(id, i, 1))
			if errors.Is(err, &ledger.Rejection{Code: ledger.InsufficientBudget}) {
				return
			}

			end := ledger.Command{Op: ledger.OpCommit, Key: orderKey(i), Budget: id}
			if i%3 == 0 {
				end.Op = ledger.OpRelease
				time.Sleep(30 * trip)
			}
			if _, endErr := nodes[i%2].Do(t.Context(), end); err != nil || endErr != nil {
				t.Errorf("order %d: reserve: %v; %s: %v", i, err, end.Op, endErr)
			}
		})
		time.Sleep(time.Millisecond)
	}
	shoppers.Wait()
}

func TestScarceCampaignHasOneNode(t *testing.T) {
	farTest(t, func(t *testing.T, a, b farNode) {
		const funds, shoppers = 500, 4000
		const refill, latecomers = 60, 500
		id := a.limited("sale", 12, funds)
		a.SetPeers(alternatePeers{0, b})
		b.SetPeers(alternatePeers{1, a})
		nodes := [2]farNode{a, b}

		sell(t, nodes, id, 0, shoppers)
		if got := a.totals(id).Committed; got != funds {
			t.Errorf("%d are spent, want %d", got, funds)
		}

		odd := ledger.BucketID{Budget: id, Index: 1}
		if got := [2]string{a.router.nodeOf(odd), b.router.nodeOf(odd)}; got != [2]string{"", "other"} {
			t.Errorf("the nodes send an odd bucket to %q, want it on the first", got)
		}

		// How often the change of nodes conflicts depends on the scheduler. After it, nothing may.
		a.must(ledger.Command{Op: ledger.OpFund, Budget: id, Amount: refill, Currency: "BRL", ID: "refill"})
		before := a.store.Retries() + b.store.Retries()
		sell(t, nodes, id, shoppers, latecomers)
		if got := a.store.Retries() + b.store.Retries() - before; got != 0 {
			t.Errorf("the last funds took %d retries, want none", got)
		}

		// The marks must lapse under traffic.
		a.must(ledger.Command{Op: ledger.OpFund, Budget: id, Amount: 1_000_000, Currency: "BRL", ID: "more"})
		for i := range int(scarcePause / time.Second) {
			sell(t, nodes, id, shoppers+latecomers+10*i, 10)
			time.Sleep(time.Second)
		}

		if got := [2]string{a.router.nodeOf(odd), b.router.nodeOf(odd)}; got != [2]string{"other", ""} {
			t.Errorf("after funding, the nodes send an odd bucket to %q, want it on the second", got)
		}
		a.store.Audit()
	})
}
