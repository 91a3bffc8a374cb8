package blackbox

import (
	"fmt"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hooks"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// race runs the reserve c on bucket 0 of its budget. Another node runs rival after c's transaction has begun to read,
// and before it commits. The transaction must notice, and run again.
func race(s *storetest.Store, c ledger.Command, rival func(peer *storetest.Store)) error {
	s.Helper()
	peer, before := s.OpenPeer(s.Engine, store.Options{Writer: "n2"}), s.Retries()
	hooks.Of(s).BeforeDecide = func(*ledger.Command) {
		hooks.Of(s).BeforeDecide = nil
		rival(peer)
	}
	err := s.Batch(ledger.BucketID{Budget: c.Budget}, c)[0].Err
	if s.Retries() == before {
		s.Errorf("the transaction did not conflict with its rival; its result is %v", err)
	}
	return err
}

// A pull reads the other buckets as a snapshot, and must pin those that it takes funds from.
func TestPullConflictsWithASpendOfItsDonor(t *testing.T) {
	t.Parallel()
	b := newBench(t)
	b.Must(create("spring", 2, ledger.Policy{Exhaustion: ledger.Exact}))
	budget := b.Must(onBudget(ledger.OpFund, "spring", "f", 100)).Definition
	var orders [2]string
	for i := 0; orders[0] == "" || orders[1] == ""; i++ {
		order := fmt.Sprint("o", i)
		orders[budget.Route(orderKey(order)).Index] = order
	}
	err := race(b.Store, reserve("spring", orders[0], 80), func(peer *storetest.Store) {
		peer.Must(reserve("spring", orders[1], 40))
	})
	wantCode(t, ledger.InsufficientBudget, err)
	b.Audit()
}

// The budgets share no row but the customer's counter.
func TestReserveConflictsWithAUseOfItsCounter(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "once", By: []string{"customer"}, Max: 1})
	w.budget("spring", 1, "once")
	w.budget("autumn", 1, "once")
	err := race(w.Store, customerReserve("spring", "o1", "c", 1), func(peer *storetest.Store) {
		peer.Must(customerReserve("autumn", "o2", "c", 1))
	})
	wantCode(t, ledger.LimitReachedCode, err)
	w.Audit()
}

// withIdleShare returns a store with a global limit of 80, of which the budget autumn has used 1 of a share of 10. A
// reserve of 79 from the budget spring must reclaim that share.
func withIdleShare(t *testing.T) *limitsWorld {
	t.Helper()
	w := withLimits(t, ledger.Limit{Name: "all", Currency: "BRL", Max: 80})
	w.budget("spring", 1, "all")
	w.budget("autumn", 1, "all")
	w.Must(reserve("autumn", "first", 1))
	return w
}

// The rival stays within its share, so it writes only the share's counter, which a reclaim reads as a snapshot.
func TestReclaimConflictsWithAUseOfTheShare(t *testing.T) {
	t.Parallel()
	w := withIdleShare(t)
	err := race(w.Store, reserve("spring", "o1", 79), func(peer *storetest.Store) {
		peer.Must(reserve("autumn", "o2", 5))
	})
	wantCode(t, ledger.LimitReachedCode, err)
	if n := w.taken("all", ""); n != 6 {
		t.Errorf("%d are taken, want 6", n)
	}
	w.Audit()
}

// A command that changes a share also changes the total, which hides the share's own conflict. The rival therefore
// writes the share's row directly.
func TestReclaimConflictsWithAWriteOfTheShare(t *testing.T) {
	t.Parallel()
	w := withIdleShare(t)
	rows := w.Rows(w.Keys.Table(schema.TableShare).All())
	if len(rows) != 2 {
		t.Fatalf("the limit has %d rows, want the total and one share", len(rows))
	}
	err := race(w.Store, reserve("spring", "o1", 79), func(peer *storetest.Store) {
		peer.Set(rows[1].Key, rows[1].Value)
	})
	if err != nil {
		t.Error(err)
	}
	w.Audit()
}
