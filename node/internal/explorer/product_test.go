//go:build long

package explorer

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/node/internal/explorer/model"
	"github.com/coffer-ledger/coffer/node/scan"
	"github.com/coffer-ledger/coffer/shard"
	"github.com/coffer-ledger/coffer/shard/executors"
	"github.com/coffer-ledger/coffer/shard/facts"
	"github.com/coffer-ledger/coffer/shard/payments"
)

const (
	tenant, orderID, currency, limitName = "t1", "o-1", "BRL", "once"

	ttl = 15 * time.Minute
	// grantLife is below ttl, so that the grant can expire under a hold.
	grantLife = 5 * time.Minute
	// lifetime is both max_lifetime and facts.deadline.
	lifetime = 90 * 24 * time.Hour
)

var (
	budgetNames = [model.Budgets]string{"RECLAIM", "REJECT", "wallet", "SHIPPING"}
	codes       = [model.Sources]string{model.Single: "SINGLE-USE-0001", model.Card: "GIFT-CARD-0001", model.Shipping: "FREESHIP"}
	keyNames    = [model.Keys]string{"coupon", "gift", "other"} // sorted, as repairs are
	paymentIDs  = [model.Payments]string{"", "p-1", "p-2"}
)

// product is the services of a node, without its listeners and background loops.
type product struct {
	t        *testing.T
	engine   *engine
	now      atomic.Int64 // since storetest.Start
	store    *store.Store
	exec     facts.Executor
	facts    *facts.Intake
	payments *payments.Payments
	expiry   *scan.Expiry
	codeIDs  [model.Sources]string
	origin   *position
}

func newProduct(t *testing.T, world model.State) *product {
	t.Helper()
	p := &product{t: t, engine: &engine{t: t}}
	p.engine.renew()
	t.Cleanup(func() { p.must(p.engine.Close()) })
	var err error
	p.store, err = store.Open(t.Context(), p.engine, store.Options{
		Tx:  kv.Options{Timeout: time.Minute},
		Now: func() time.Time { return storetest.Start.Add(time.Duration(p.now.Load())) },
	})
	p.must(err)
	config := executors.DefaultConfig()
	config.Shard.CommitTimeout = time.Minute // tolerate a busy machine
	config.Facts.Deadline = lifetime
	chain, err := executors.New(config, p.store, zerolog.Nop())
	p.must(err)
	chain.Shard.SetPeers(secondNode{chain.Shard})
	p.exec, p.facts = chain.Internal, chain.Facts
	p.payments = payments.New(p.store.Due, p.facts, p.exec, nil, zerolog.Nop())
	expiryConfig := scan.DefaultConfig()
	expiryConfig.Rate, expiryConfig.CatchUpRate = 1<<24, 1<<24
	p.expiry, err = scan.New(expiryConfig, p.store, p.exec, zerolog.Nop())
	p.must(err)
	p.expiry.BeforeExpire(p.payments.ExtendHolds)
	p.createWorld(world)
	p.origin = &position{state: world, rows: p.engine.dump(), seen: p.observe()}
	return p
}

// secondNode keeps one campaign from meeting the others, so that some carts take phases and others one transaction.
type secondNode struct{ exec *shard.Executor }

func (secondNode) Prefer(b ledger.BucketID) string {
	if b.Budget == budgetID(model.Rejecting) {
		return "second"
	}
	return ""
}

func (n secondNode) PreferIndex(b ledger.BucketID) string { return n.Prefer(b) }

func (n secondNode) Forward(ctx context.Context, _ string, cmds []ledger.Command) ([]ledger.Reply, error) {
	return n.exec.Local().DoAll(ctx, cmds), nil
}

func (p *product) must(err error) {
	if err != nil {
		p.t.Helper()
		p.t.Fatal(storetest.Causes(err))
	}
}

func (p *product) do(c ledger.Command) ledger.Reply {
	return p.exec.DoAll(p.t.Context(), []ledger.Command{c})[0]
}

func budgetID(b model.Budget) ledger.BudgetID {
	return ledger.BudgetID{Tenant: tenant, Key: budgetNames[b]}
}

// createWorld does what the commands of [setup] do.
func (p *product) createWorld(world model.State) {
	limit := &ledger.Limit{Tenant: tenant, Name: limitName, By: []string{ledger.CustomerAttribute}, Max: 1}
	_, _, err := p.store.Limits.Create(p.t.Context(), limit, ledger.Caller{})
	p.must(err)
	for b := range model.Budgets {
		create := storetest.Create(budgetNames[b], 1, ledger.Policy{LateCommit: ledger.LateReclaim, MaxLifetime: lifetime})
		fund := storetest.OnBudget(ledger.OpFund, budgetNames[b], budgetNames[b], model.Funds)
		if b == model.Rejecting {
			create.Policy.LateCommit = ledger.LateReject
		}
		if b == model.Rejecting || b == model.Unfunded {
			create.Limits = []string{limitName}
		}
		if b == model.Wallet {
			create.Kind = ledger.KindWallet
		}
		if b == model.Wallet && world.Perishable {
			fund.TTL = grantLife
		}
		p.must(p.do(create).Err)
		if b != model.Unfunded {
			p.must(p.do(fund).Err)
		}
	}
	for source, kind := range map[model.Source]coupon.Kind{model.Single: coupon.Unique, model.Card: coupon.GiftCard, model.Shipping: coupon.Shared} {
		code, _, err := p.store.Coupons.Create(p.t.Context(), coupon.Request{Budget: budgetID(source.Budget()), Text: codes[source], Kind: kind})
		p.must(err)
		p.codeIDs[source] = code.ID
	}
}

// restoresPerEngine bounds the old versions of rows in an engine, which slow down its reads.
const restoresPerEngine = 24

// engine is an embedded engine whose rows can be saved and restored.
type engine struct {
	kv.Store
	t        *testing.T
	restores int
	// rows is the engine's content, unless written is set.
	rows    []kv.KeyValue
	written atomic.Bool
}

// renew replaces the engine with an empty one.
func (e *engine) renew() {
	if e.Store != nil {
		e.must(e.Close())
	}
	stopped := time.Now() // so that a busy machine cannot make a transaction too old
	s, err := embedded.Open(embedded.Options{
		Dir: "store", FS: vfs.NewMem(), CacheBytes: 1 << 20, MemTableBytes: 1 << 20, Clock: func() time.Time { return stopped },
	})
	e.must(err)
	e.Store, e.rows, e.restores = s, nil, 0
}

func (e *engine) must(err error) {
	if err != nil {
		e.t.Fatal(err)
	}
}

// Begin implements kv.Store.
func (e *engine) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := e.Store.Begin(ctx)
	return watchedTx{tx, e}, err
}

type watchedTx struct {
	kv.Tx
	engine *engine
}

// Commit implements kv.Tx. Only a transaction that writes gets a stamp.
func (tx watchedTx) Commit(ctx context.Context) (kv.Stamp, error) {
	stamp, err := tx.Tx.Commit(ctx)
	if stamp != (kv.Stamp{}) {
		tx.engine.written.Store(true)
	}
	return stamp, err
}

// dump returns all rows.
func (e *engine) dump() []kv.KeyValue {
	if !e.written.Swap(false) {
		return e.rows
	}
	tx, err := e.Store.Begin(e.t.Context())
	e.must(err)
	defer tx.Cancel()
	rows, _, err := tx.Snapshot().Range(kv.PrefixRange([]byte("coffer")), kv.RangeOptions{}).Wait()
	e.must(err)
	old := e.rows
	e.rows = make([]kv.KeyValue, len(rows))
	for i, row := range rows {
		for len(old) > 0 && bytes.Compare(old[0].Key, row.Key) < 0 {
			old = old[1:]
		}
		if len(old) > 0 && sameRow(old[0], row) {
			e.rows[i] = old[0] // positions share the rows that they have in common
		} else {
			e.rows[i] = kv.KeyValue{Key: bytes.Clone(row.Key), Value: bytes.Clone(row.Value)}
		}
	}
	return e.rows
}

func sameRow(a, b kv.KeyValue) bool {
	return bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value)
}

// restore makes rows, which are the result of a dump, the engine's content.
func (e *engine) restore(rows []kv.KeyValue) {
	if current := e.dump(); &current[0] == &rows[0] {
		return
	}
	if e.restores++; e.restores == restoresPerEngine {
		e.renew()
	}
	_, err := kv.Transact(e.t.Context(), e.Store, kv.Options{Timeout: time.Minute}, func(tx kv.Tx, _ kv.Attempt) error {
		old := e.rows
		for _, row := range rows {
			for ; len(old) > 0 && bytes.Compare(old[0].Key, row.Key) < 0; old = old[1:] {
				tx.Clear(old[0].Key)
			}
			if len(old) == 0 || !sameRow(old[0], row) {
				tx.Set(row.Key, row.Value)
			}
			if len(old) > 0 && bytes.Equal(old[0].Key, row.Key) {
				old = old[1:]
			}
		}
		for _, row := range old {
			tx.Clear(row.Key)
		}
		return nil
	})
	e.must(err)
	e.rows = rows
}
