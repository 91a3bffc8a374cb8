package blackbox

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// setLimits returns a command that replaces a budget's limits.
func setLimits(budget, id string, names ...string) ledger.Command {
	return ledger.Command{Op: ledger.OpUpdate, Budget: storetest.Budget(budget), ID: id, Changes: ledger.ChangeLimits, Limits: names}
}

// wallet creates a wallet that lists a limit and may go into debt.
func (w *limitsWorld) wallet(key, limit string) {
	w.Helper()
	c := storetest.Create(key, 1, ledger.Policy{DebtCap: 1000})
	c.Kind, c.Limits = ledger.KindWallet, []string{limit}
	w.Must(c, storetest.OnBudget(ledger.OpFund, key, "fund-"+key, 1000))
}

func walletJob(op ledger.Op, wallet, id string, amount int64) ledger.Command {
	c := ledger.Command{Op: op, Key: ledger.ChargeKey("t1", id), Budget: storetest.Budget(wallet), Amount: amount}
	if op == ledger.OpCharge {
		c.Currency = "BRL"
	}
	return c
}

// Orders batched with a change to their budget's limits are checked against the new limits.
func TestChangedLimitsCountInTheirBatch(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "many", By: []string{"customer"}, Max: 5}, ledger.Limit{Name: "once", By: []string{"customer"}, Max: 1})
	w.budget("spring", 1, "many")
	got := w.Batch(ledger.BucketID{Budget: storetest.Budget("spring")}, setLimits("spring", "u", "once"), customerReserve("spring", "o1", "c1", 1), customerReserve("spring", "o2", "c1", 1))
	if got[1].Err != nil || !errors.Is(got[2].Err, &ledger.Rejection{Code: ledger.LimitReachedCode}) {
		t.Errorf("%v, then %v", got[1].Err, got[2].Err)
	}
	if many, once := w.taken("many", "c1"), w.taken("once", "c1"); many != 0 || once != 1 {
		t.Errorf("%d taken of the old limit, %d of the new one", many, once)
	}
	w.Audit()
}

// Two attempts of one benefit share a cached row, but their attributes select different counters.
func TestAttemptsInOneBatchUseTheirOwnAttributes(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "once", By: []string{"customer"}, Max: 1})
	w.budget("spring", 1, "once")
	second := customerReserve("spring", "o", "c2", 1)
	second.Attempt, second.Attributes = 2, append([]ledger.Attribute{{Name: "app", Value: "web"}}, second.Attributes...)
	for _, got := range w.Batch(ledger.BucketID{Budget: storetest.Budget("spring")}, customerReserve("spring", "o", "c1", 1), storetest.On(ledger.OpRelease, "o", "", 0), second) {
		if got.Err != nil {
			t.Fatal(got.Err)
		}
	}
	if c1, c2 := w.taken("once", "c1"), w.taken("once", "c2"); c1 != 0 || c2 != 1 {
		t.Errorf("c1 has taken %d and c2 %d, want 0 and 1", c1, c2)
	}
	w.Audit()
}

// Delivered work counts even above a global limit, and other shares then lose their unused capacity.
func TestDeliveredWorkAboveTheLimit(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "all", Currency: "BRL", Max: 100})
	for _, key := range []string{"w1", "w2", "w3"} {
		w.wallet(key, "all")
	}
	w.Must(
		walletJob(ledger.OpCharge, "w1", "j1", 50), walletJob(ledger.OpRefund, "w1", "j1", 0), walletJob(ledger.OpCharge, "w3", "j3", 1), walletJob(ledger.OpCharge, "w2", "j2", 89),
		walletJob(ledger.OpReclaimCharge, "w1", "j1", 0),
	)
	if n := w.taken("all", ""); n != 140 {
		t.Errorf("%d are taken", n)
	}
	for _, key := range []string{"w1", "w2", "w3"} {
		w.Refused(ledger.LimitReachedCode, walletJob(ledger.OpCharge, key, "more-"+key, 1))
	}
	w.Must(walletJob(ledger.OpRefund, "w2", "j2", 0), walletJob(ledger.OpCharge, "w3", "j4", 49))
	w.Refused(ledger.LimitReachedCode, walletJob(ledger.OpCharge, "w1", "j5", 1))
	w.Audit()
}

// A global limit has a bounded number of shares for any number of wallets, and its last use is still available.
func TestManyWalletsShareALimit(t *testing.T) {
	t.Parallel()
	wallets := testengine.Size(400, 50)
	w := withLimits(t, ledger.Limit{Name: "all", Max: int64(wallets)})
	for i := range wallets {
		key := fmt.Sprint("w", i)
		w.wallet(key, "all")
		w.Must(walletJob(ledger.OpCharge, key, "j-"+key, 1))
	}
	w.Refused(ledger.LimitReachedCode, walletJob(ledger.OpCharge, "w1", "more", 1))
	w.Must(walletJob(ledger.OpRefund, "w2", "j-w2", 0), walletJob(ledger.OpCharge, "w3", "again", 1))
	if n := len(w.Rows(w.Keys.Table(schema.TableShare).All())); n > schema.Shares+1 {
		t.Errorf("the limit has %d rows", n)
	}
	w.Audit()
}

// Buckets in one batch see each other's usage of a global limit.
func TestBucketsOfABatchShareALimit(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "all", Max: 20})
	w.budget("spring", 8, "all")
	w.Must(customerReserve("spring", "first", "", 1))
	for batch := range 3 {
		at, cmds := make([]ledger.BucketID, 8), make([]*ledger.Command, 16)
		for i := range at {
			at[i] = ledger.BucketID{Budget: storetest.Budget("spring"), Index: uint16(i)}
		}
		for i := range cmds {
			c := customerReserve("spring", fmt.Sprint("o", batch, "-", i), "", 1).Normalize()
			cmds[i] = &c
		}
		got, err := w.Store.Store.Apply(t.Context(), at, cmds)
		if err != nil {
			t.Fatal(storetest.Causes(err))
		}
		for i := range got {
			if fits := batch*16+i < 19; (got[i].Err == nil) != fits {
				t.Errorf("order %d of batch %d: %v", i, batch, got[i].Err)
			}
		}
	}
	w.Audit()
}

// Concurrent batches use exactly the maximum of a global limit.
func TestEverybodysLimitAtOnce(t *testing.T) {
	t.Parallel()
	w := withLimits(t, ledger.Limit{Name: "all", Max: 100})
	w.budget("spring", 4, "all")
	w.wallet("acme", "all")
	var accepted atomic.Int64
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			for j := range 20 {
				c := customerReserve("spring", fmt.Sprint("o", i, "-", j), "", 1)
				if i == 0 {
					c = walletJob(ledger.OpCharge, "acme", fmt.Sprint("j", j), 1)
				}
				if r := w.Do(c); r.Err == nil {
					accepted.Add(1)
				} else if !errors.Is(r.Err, &ledger.Rejection{Code: ledger.LimitReachedCode}) {
					t.Errorf("%s: %s", c.Key, storetest.Causes(r.Err))
				}
			}
		})
	}
	wg.Wait()
	if n := accepted.Load(); n != 100 {
		t.Errorf("%d of 100 were accepted", n)
	}
	w.Audit()
}

// A limit can be deleted once only closed budgets list it. A new limit with the same name starts at zero, even within
// the same millisecond.
func TestDeleteLimit(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w := withLimits(t, ledger.Limit{Name: "once", Max: 1})
	w.budget("closed", 1, "once")
	w.budget("open", 1, "once")
	w.Must(customerReserve("closed", "o1", "", 1), storetest.OnBudget(ledger.OpClose, "closed", "c", 0))
	r := storetest.WantCode(t, ledger.LimitInUse, w.Limits.Delete(ctx, "t1", "once", ledger.Caller{}))
	if r.Message != "is listed by open" {
		t.Errorf("%v", r)
	}
	w.Must(setLimits("open", "u1"))
	if err := w.Limits.Delete(ctx, "t1", "once", ledger.Caller{}); err != nil {
		t.Fatal(err)
	}
	storetest.WantCode(t, ledger.LimitNotFound, w.Limits.Delete(ctx, "t1", "once", ledger.Caller{}))
	w.Refused(ledger.LimitNotFound, setLimits("open", "u2", "once"))
	w.Refused(ledger.BudgetClosedCode, customerReserve("closed", "o2", "", 1))
	again := ledger.Limit{Tenant: "t1", Name: "once", Max: 1}
	if _, replayed, err := w.Limits.Create(ctx, &again, ledger.Caller{}); err != nil || replayed {
		t.Fatal(err, replayed)
	}
	w.Must(setLimits("open", "u3", "once"), customerReserve("open", "o3", "", 1), storetest.On(ledger.OpRelease, "o1", "", 0))
	w.Refused(ledger.LimitReachedCode, customerReserve("open", "o4", "", 1))
	w.Audit()
}

// meanwhile runs a callback before one of a store's transactions.
type meanwhile struct {
	kv.Store
	before int
	do     func()
}

func (m *meanwhile) Begin(ctx context.Context) (kv.Tx, error) {
	if m.before--; m.before == 0 {
		m.do()
	}
	return m.Store.Begin(ctx)
}

// A deletion detects a budget that attaches the limit concurrently, at any point.
func TestDeleteLimitThatIsListedMeanwhile(t *testing.T) {
	t.Parallel()
	for at := 1; at <= 3; at++ {
		w := withLimits(t, ledger.Limit{Name: "once", Max: 1})
		w.budget("spring", 1)
		engine := &meanwhile{Store: w.Engine, do: func() { w.Must(setLimits("spring", "u", "once")) }}
		other := w.OpenPeer(engine, store.Options{})
		engine.before = at
		storetest.WantCode(t, ledger.LimitInUse, other.Limits.Delete(t.Context(), "t1", "once", ledger.Caller{}))
		w.Must(customerReserve("spring", "o1", "", 1))
	}
}
