package orders

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/internal/long"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

// A checkout holds a shared code and a wallet, changes both amounts, and pays.
func TestCostOfCheckouts(t *testing.T) {
	long.Test(t)
	testengine.OnlyEmbedded(t, "every engine gets the same operations")
	t.Parallel()

	t.Run("plain", func(t *testing.T) { checkCostOfCheckouts(t, func(*ledger.Command) {}, 0) })
	t.Run("with totals", func(t *testing.T) { checkCostOfCheckouts(t, stateTotal, 1) })
}

// stateTotal adds all that a shop can say about the price of a checkout whose benefits pay 15.
func stateTotal(c *ledger.Command) {
	if c.Op == ledger.OpCommitOrder {
		c.Order.Amount, c.Order.Channel = new(int64(85)), "psp"
		return
	}

	c.Order.Total, c.Order.Currency = new(int64(100)), c.Order.Benefits[0].Currency
	c.Order.Benefits[0].CodeType = ledger.CodeTypeCoupon
}

// indexWrites is the number of writes by which statements find the payment.
func checkCostOfCheckouts(t *testing.T, complete func(*ledger.Command), indexWrites float64) {
	const batches, carts = 20, 20
	const checkouts = batches * carts
	const eventWrites = float64(schema.Partitions-1) / carts // the events of a batch take a row in each partition

	base := storetest.New(t)
	engine := &meter{Store: base.Engine}
	s := openShop(t, base.OpenPeer(engine, store.Options{}))
	s.budget("sale", 1, 100_000)
	code := s.code("SAVE20", "sale", coupon.Shared, coupon.Terms{PerCustomer: 1})
	for i := range checkouts {
		s.wallet(fmt.Sprint("o", i), 100)
	}
	s.must(own("warm", 1, code))
	s.follow()
	s.verifyWallets()

	more := code
	more.Amount++
	steps := []struct {
		name          string
		reads, writes float64
		command       func(id string) ledger.Command
	}{
		{"hold", 7.4, 5.4, func(id string) ledger.Command { return own(id, 1, code, card(id, 10)) }},
		{"revision", 3.3, 4.3, func(id string) ledger.Command { return own(id, 2, more, card(id, 9)) }},
		{"commit", 3.3, 6.4 + indexWrites + eventWrites, func(id string) ledger.Command {
			c := whole(ledger.OpCommitOrder, id, 2)
			c.ID, c.Order.Paid = "pay-"+id, true
			return c
		}},
	}

	for batch := 0; batch < batches && !t.Failed(); batch++ {
		for _, step := range steps {
			var cmds []ledger.Command
			for i := range carts {
				cmds = append(cmds, step.command(fmt.Sprint("o", batch*carts+i)))
				complete(&cmds[i])
			}

			s.Clock.Advance(15 * time.Millisecond)
			engine.expect(t, step.name, carts, step.reads, step.writes, func() { s.applyTogether("sale", cmds) })
		}
	}

	engine.expect(t, "index and sums", checkouts, 3.8, 8.3, s.follow)
	engine.expect(t, "integrity", checkouts, 3.1, 1.1, s.verifyWallets)
	s.want("o0", "o0 0+9, sale 0+6")
	s.Audit()
}

// applyTogether routes commands as the executor does, and runs them as one batch, which the executor does not promise.
func (s *shop) applyTogether(budget string, cmds []ledger.Command) {
	s.t.Helper()
	ctx := s.t.Context()

	for i := range cmds {
		c := &cmds[i]
		*c = c.Normalize()

		var err error
		if c.Op == ledger.OpHoldOrder {
			err = s.IdentifyCode(ctx, c)
			s.CodeBudgets(ctx, []*ledger.Command{c})
		} else {
			_, err = s.Routes(ctx, []*ledger.Command{c})
		}
		if err != nil {
			s.t.Fatal(err)
		}
	}

	results, err := s.Apply(ctx, &ledger.BucketID{Budget: storetest.Budget(budget)}, cmds)
	if err != nil {
		s.t.Fatal(err)
	}
	for _, r := range results {
		if r.Err != nil || r.Result.Order.Pending != nil {
			s.t.Fatalf("the command is not done: %+v", r.Reply)
		}
	}
}

func (s *shop) follow() {
	for more := true; more; {
		var err error
		_, more, err = s.Lists.Follow(db.WithRemoteStore(s.t.Context()))
		if err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *shop) verifyWallets() {
	for partition := range uint64(schema.Partitions) {
		page, err := s.Auditor().VerifyChanged(s.t.Context(), partition, nil)
		s.check(err)
		wantValue(s.t, "more wallets", page.More, false)
	}
}

// meter counts operations by table. Like FoundationDB, it counts those of a transaction on one key once.
type meter struct {
	kv.Store
	mu     sync.Mutex
	counts map[string]map[string]int
	// written is the size of all keys and values that were set.
	written atomic.Int64
}

// expect checks the average cost of each of the n checkouts in work.
func (m *meter) expect(t *testing.T, what string, n int, reads, writes float64, work func()) {
	t.Helper()
	m.mu.Lock()
	m.counts = map[string]map[string]int{"reads": {}, "writes": {}}
	m.mu.Unlock()

	work()

	m.mu.Lock()
	defer m.mu.Unlock()
	for kind, limit := range map[string]float64{"reads": reads, "writes": writes} {
		total := 0
		for _, count := range m.counts[kind] {
			total += count
		}
		if each := float64(total) / float64(n); each > limit {
			t.Errorf("%s: %.2f %s a checkout, want at most %v; by table: %v", what, each, kind, limit, m.counts[kind])
		}
	}
}

func (m *meter) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := m.Store.Begin(ctx)
	return &tableTx{Tx: tx, meter: m, seen: map[string]bool{}}, err
}

type tableTx struct {
	kv.Tx
	meter *meter
	seen  map[string]bool
}

func (t *tableTx) count(kind string, key []byte) {
	m, id := t.meter, kind+string(key)
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.counts == nil || t.seen[id] {
		return
	}
	t.seen[id] = true

	parts := schema.KeyReader{B: key[len("coffer"):]}
	table := parts.Str()
	if table == schema.TableIndex {
		table += fmt.Sprint(parts.Uint())
	}
	m.counts[kind][table]++
}

func (t *tableTx) Snapshot() kv.Reader   { return tableReader{t.Tx.Snapshot(), t} }
func (t *tableTx) Get(k []byte) kv.Value { return tableReader{t.Tx, t}.Get(k) }
func (t *tableTx) Add(k, v []byte)       { t.count("writes", k); t.Tx.Add(k, v) }
func (t *tableTx) Clear(k []byte)        { t.count("writes", k); t.Tx.Clear(k) }
func (t *tableTx) ClearRange(r kv.Range) { t.count("writes", r.Begin); t.Tx.ClearRange(r) }

func (t *tableTx) Set(k, v []byte) {
	t.count("writes", k)
	t.meter.written.Add(int64(len(k) + len(v)))
	t.Tx.Set(k, v)
}

func (t *tableTx) Range(r kv.Range, o kv.RangeOptions) kv.Rows {
	return tableReader{t.Tx, t}.Range(r, o)
}

func (t *tableTx) SetStampedKey(k []byte, offset int, v []byte) {
	t.count("writes", k)
	t.Tx.SetStampedKey(k, offset, v)
}

type tableReader struct {
	kv.Reader
	tx *tableTx
}

func (r tableReader) Get(k []byte) kv.Value {
	r.tx.count("reads", k)
	return r.Reader.Get(k)
}

func (r tableReader) Range(rng kv.Range, o kv.RangeOptions) kv.Rows {
	r.tx.count("reads", rng.Begin)
	return r.Reader.Range(rng, o)
}
