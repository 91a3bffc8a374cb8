package blackbox

import (
	"context"
	"fmt"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// limitedSale reserves from a budget with the three limits of the benchmark, for a new customer each time.
type limitedSale struct {
	*storetest.Store
	orders int
}

func newLimitedSale(t *testing.T, on *storetest.Store) *limitedSale {
	s := &limitedSale{Store: on}
	budget := create("spring", 1, ledger.Policy{})
	for _, l := range []ledger.Limit{
		{Name: "daily", By: []string{"code", "customer"}, Max: 3, Per: ledger.PerDay, Zone: "America/Sao_Paulo"},
		{Name: "everybody", Max: 1 << 40},
		{Name: "monthly", By: []string{"customer"}, Max: 500, Currency: budget.Currency, Per: ledger.PerMonth, Zone: "America/Sao_Paulo"},
	} {
		l.Tenant, budget.Limits = budget.Budget.Tenant, append(budget.Limits, l.Name)
		if _, _, err := s.Limits.Create(t.Context(), &l, ledger.Caller{}); err != nil {
			t.Fatal(err)
		}
	}
	s.Must(budget, onBudget(ledger.OpFund, "spring", "f", 1<<30))
	s.apply(s.next(1)) // allots a share of the global limit
	s.index()
	return s
}

func (s *limitedSale) next(n int) []ledger.Command {
	cmds := make([]ledger.Command, n)
	for i := range cmds {
		s.orders++
		c := reserve("spring", fmt.Sprint("o", s.orders), 10)
		c.Attributes = []ledger.Attribute{{Name: "code", Value: "SPRING"}, {Name: "customer", Value: fmt.Sprint("c", s.orders)}}
		cmds[i] = c.Normalize()
	}
	return cmds
}

func (s *limitedSale) apply(cmds []ledger.Command) {
	all, err := s.Apply(context.Background(), &ledger.BucketID{Budget: budgetID("spring")}, cmds)
	for i := 0; err == nil && i < len(all); i++ {
		err = all[i].Err
	}
	if err != nil {
		s.Fatal(storetest.Causes(err))
	}
}

func (s *limitedSale) index() {
	for more := true; more; {
		var err error
		if _, more, err = s.Lists.Follow(context.Background()); err != nil {
			s.Fatal(storetest.Causes(err))
		}
	}
}

// The difference between two batch sizes is the cost of the additional orders, without that of the batch.
func TestStoreOperationsPerOrderWithLimits(t *testing.T) {
	t.Parallel()
	base := storetest.New(t)
	engine := kvtest.Counting(base.Engine)
	s := newLimitedSale(t, base.OpenPeer(engine, store.Options{}))
	cost := func(n int) (batch, index kvtest.Counts) {
		before := engine.Counts()
		s.apply(s.next(n))
		applied := engine.Counts()
		s.index()
		return applied.Sub(before), engine.Counts().Sub(applied)
	}
	smallBatch, smallIndex := cost(10)
	batch, index := cost(110)
	batch, index = batch.Sub(smallBatch), index.Sub(smallIndex)
	if batch.Reads() != 300 || batch.Writes() != 300 { // the reservation and two counters
		t.Errorf("100 reserves cost %d reads and %d writes, want 300 and 300", batch.Reads(), batch.Writes())
	}
	if index.Reads() != 0 || index.Writes() != 400 { // the state, two attributes, and the folded form of SPRING
		t.Errorf("indexing 100 reserves costs %d reads and %d writes, want 0 and 400", index.Reads(), index.Writes())
	}
	s.Audit()
}

// The test is not parallel, because allocations are counted for the whole process.
func TestAllocationsPerOrderWithLimits(t *testing.T) {
	info, ok := debug.ReadBuildInfo()
	if invariant.Enabled || ok && strings.Contains(info.String(), "-gcflags") {
		t.Skip("invariant checks and other compiler flags change the number of allocations")
	}
	const allowed = 30
	// storetest.New would wrap the engine to count rounds of reads, which allocates more than the store does.
	bare, err := store.Open(t.Context(), testengine.Embedded(t, vfs.NewMem(), nil), store.Options{Writer: "n1", Prefix: []byte("coffer")})
	if err != nil {
		t.Fatal(err)
	}
	s := newLimitedSale(t, &storetest.Store{Store: bare, TB: t})
	allocations := func(n int) float64 {
		const runs = 3
		cmds := s.next((runs + 1) * n)
		return testing.AllocsPerRun(runs, func() {
			s.apply(cmds[:n])
			s.index()
			cmds = cmds[n:]
		})
	}
	small := allocations(20)
	got := (allocations(220) - small) / 200
	t.Logf("%.1f allocations per order", got)
	if got > allowed {
		t.Errorf("a reserve with three limits and its indexing allocate %.1f times, want at most %d", got, allowed)
	}
}
