package server

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/coffer-ledger/coffer/internal/invariant"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/coupon"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/kvtest"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/discount"
	"github.com/coffer-ledger/coffer/shard"
)

// storefront has free shipping, a code for 10 % that is once per customer, and shoppers of whom every second has a wallet.
type storefront struct {
	*cartService
	st     *storetest.Store
	engine localCounter
	ctx    context.Context
	carts  []*cofferv1.HoldCartRequest
}

func newStorefront(tb testing.TB, shoppers int) *storefront {
	engine := localCounter{kvtest.Counting(testengine.Embedded(tb, vfs.NewMem(), new(embedded.Faults)))}

	// storetest.New would wrap the engine to count rounds of reads, which allocates more than the store does.
	bare, err := store.Open(tb.Context(), engine, store.Options{Writer: "n1", Now: func() time.Time { return storetest.Start }})
	if err != nil {
		tb.Fatal(err)
	}

	st := &storetest.Store{Store: bare, TB: tb}
	st.Must(storetest.Create("shipping", 1, ledger.Policy{Discount: discount.Text(&cofferv1.Discount{FreeShipping: true, Combines: true}), Automatic: true}))
	st.Must(storetest.Create("welcome", 1, ledger.Policy{Discount: discount.Text(&cofferv1.Discount{Percent: 10})}))
	for _, campaign := range []string{"shipping", "welcome"} {
		st.Must(storetest.OnBudget(ledger.OpFund, campaign, campaign, 1<<45))
	}

	code := coupon.Request{Budget: storetest.Budget("welcome"), Text: "WELCOME", Terms: coupon.Terms{Uses: coupon.Unlimited, PerCustomer: 1}}
	if _, _, err := st.Coupons.Create(tb.Context(), code); err != nil {
		tb.Fatal(err)
	}

	exec, err := shard.New(shard.DefaultConfig(), st.Store)
	if err != nil {
		tb.Fatal(err)
	}
	deps := BareDeps(st.Store, exec)
	deps.Shard = exec
	server, err := NewServer(DefaultConfig(), deps)
	if err != nil {
		tb.Fatal(err)
	}

	s := &storefront{cartService: server.cartService, st: st, engine: engine, ctx: withCaller(tb.Context(), &caller{tenant: code.Budget.Tenant})}
	for i := range shoppers {
		customer := fmt.Sprint("customer-", i)
		if hasWallet := i%2 == 0; hasWallet {
			wallet := storetest.Create(customer, 1, ledger.Policy{})
			wallet.Kind = ledger.KindWallet
			st.Must(wallet, storetest.OnBudget(ledger.OpFund, customer, customer, 3000))
		}
		s.carts = append(s.carts, ordinaryCart(customer))
	}
	return s
}

func ordinaryCart(customer string) *cofferv1.HoldCartRequest {
	return &cofferv1.HoldCartRequest{
		OrderId: "order-of-" + customer, Currency: "BRL", Customer: customer, Address: "203.0.113.7", Codes: []string{"WELCOME"}, UseWallet: true,
		Lines: []*cofferv1.CartLine{
			{LineId: "shoes", Quantity: 1, PriceMinor: new(int64(8000)), TaxPercent: 19},
			{LineId: "hat", Quantity: 1, PriceMinor: new(int64(4000)), TaxPercent: 19},
			{LineId: "socks", Quantity: 2, PriceMinor: new(int64(4000)), TaxPercent: 19},
			{LineId: "post", Quantity: 1, PriceMinor: new(int64(500)), Shipping: true},
		},
	}
}

// view prices the cart of a shopper, and checks what is due.
func (s *storefront) view(tb testing.TB, shopper int) {
	res, err := s.PriceCart(s.ctx, s.carts[shopper])

	// 160.00, less 10 %, plus 19 % of tax. A wallet pays 30.00.
	want := int64(17136 - 3000*(1-shopper%2))
	if res.GetDueMinor() != want {
		tb.Fatalf("shopper %d has %d due, %v; want %d", shopper, res.GetDueMinor(), err, want)
	}
}

// The test is not parallel, because the count of allocations covers the whole process.
func TestCostOfViewOnOneMachine(t *testing.T) {
	testengine.OnlyEmbedded(t, "other engines issue reads ahead")
	s := newStorefront(t, 2)

	for shopper, want := range []struct {
		name               string
		reads, allocations int64
	}{
		{"with a wallet", 3, 210},
		{"without a wallet", 3, 150},
	} {
		s.view(t, shopper) // the node learns the code and the campaigns

		before := s.engine.Counts()
		s.view(t, shopper)
		if got := s.engine.Counts().Sub(before); got.Begins != 1 || got.Reads() != want.reads || got.Writes() != 0 {
			t.Errorf("a view %s costs %+v, want one transaction with %d reads", want.name, got, want.reads)
		}

		// The race detector makes sync.Pool drop items.
		got := int64(testing.AllocsPerRun(50, func() { s.view(t, shopper) }))
		if got > want.allocations && !invariant.Enabled {
			t.Errorf("a view %s makes %d allocations, want at most %d", want.name, got, want.allocations)
		}
	}
}

// localCounter counts the calls of an engine in this process, whose reads take no round trips.
type localCounter struct{ *kvtest.Counter }

func (c localCounter) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := c.Counter.Begin(ctx)
	return localTx{tx}, err
}

type localTx struct{ kv.Tx }

func (localTx) Synchronous() bool { return true }
