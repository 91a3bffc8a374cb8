package blackbox

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/kv/distant"
	"github.com/coffer-ledger/coffer/ledger/kv/embedded"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server"
	"github.com/coffer-ledger/coffer/rpc/server/bare"
	"github.com/coffer-ledger/coffer/shard/executors"
)

const cartTrip = 10 * time.Millisecond

// farShop is a node in fake time, whose store is one trip away. It has a shared code for 10 %, once per customer.
type farShop struct {
	*testing.T
	store  *storetest.Store
	disk   embedded.Faults
	far    *distant.Store
	engine *keyCounter

	budgets cofferv1connect.BudgetServiceClient
	carts   cofferv1connect.ReservationServiceClient
	credits cofferv1connect.CreditServiceClient
	coupons cofferv1connect.CouponServiceClient
	limits  cofferv1connect.LimitServiceClient
}

func inFarShop(t *testing.T, test func(s *farShop)) {
	testengine.OnlyEmbedded(t, "it runs in fake time")
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := &farShop{T: t}
		s.far = testengine.Distant(t, testengine.Embedded(t, vfs.NewMem(), &s.disk), cartTrip)
		s.engine = &keyCounter{Store: s.far}
		st := storetest.Open(t, s.engine, store.Options{})
		s.store = st

		chain, err := executors.New(executors.DefaultConfig(), st.Store, zerolog.Nop())
		s.must(nil, err)
		defer func() { s.must(nil, chain.Shard.Drain(context.Background())) }()

		server, err := server.NewServer(server.DefaultConfig(), bare.Deps(st.Store, chain.Clients))
		s.must(nil, err)

		api := server.InProcess()
		s.carts = cofferv1connect.NewReservationServiceClient(api)
		s.credits = cofferv1connect.NewCreditServiceClient(api)
		s.coupons = cofferv1connect.NewCouponServiceClient(api)
		s.limits = cofferv1connect.NewLimitServiceClient(api)
		s.budgets = cofferv1connect.NewBudgetServiceClient(api)

		s.launch("TEN", 1000, nil)
		terms := &cofferv1.CodeTerms{Payload: `{"percent":10}`, UsesPerCustomer: 1}
		s.must(s.coupons.CreateCode(t.Context(), &cofferv1.CreateCodeRequest{Budget: "TEN", Code: "SAVE10", Terms: terms}))

		s.show("first", 1000, 900) // the node learns the code
		test(s)
	})
}

func (s *farShop) must(_ any, err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s *farShop) giveCredit(wallet string) {
	s.Helper()
	s.must(s.credits.CreateWallet(s.Context(), &cofferv1.CreateWalletRequest{Wallet: wallet, Currency: "BRL"}))
	s.must(s.credits.Grant(s.Context(), &cofferv1.GrantRequest{Wallet: wallet, Currency: "BRL", AmountMinor: 200, IdempotencyKey: wallet}))
}

// pause lets time pass, and ends with a commit, as the heartbeat of a real node would. Another shopper's cart then makes
// the read of the automatic campaigns that all carts of a second share.
func (s *farShop) pause(d time.Duration) {
	time.Sleep(d)

	passerBy := fmt.Sprint("passer-by-", d)
	s.giveCredit(passerBy)
	s.hold(1000, shoes(passerBy, true))
}

// cartCost is what one call takes. A range counts as one read.
type cartCost struct{ trips, reads, writes, commits int }

// show holds a customer's cart with the code and any store credit, and checks what is due.
func (s *farShop) show(customer string, price, due int64) cartCost {
	s.Helper()
	return s.hold(due, &cofferv1.HoldCartRequest{
		OrderId: customer, Customer: customer, UseWallet: true, Currency: "BRL", Codes: []string{"SAVE10"},
		Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(price)}},
	})
}

func (s *farShop) hold(due int64, m *cofferv1.HoldCartRequest) cartCost {
	s.Helper()
	return s.measure(s.carts.HoldCart, due, m)
}

// cartCall is PriceCart or HoldCart.
type cartCall func(context.Context, *cofferv1.HoldCartRequest) (*cofferv1.HoldCartResponse, error)

func (s *farShop) measure(call cartCall, due int64, m *cofferv1.HoldCartRequest) cartCost {
	s.Helper()
	time.Sleep(3 * cartTrip) // so that no batch waits for the previous caller

	s.engine.reads.Store(0)
	s.engine.writes.Store(0)
	began, before := time.Now(), s.far.Counts()

	cart, err := call(s.Context(), m)
	s.must(nil, err)
	if cart.GetDueMinor() != due {
		s.Errorf("order %s has %d due, want %d", m.GetOrderId(), cart.GetDueMinor(), due)
	}

	return cartCost{
		trips:   int(time.Since(began) / cartTrip),
		reads:   int(s.engine.reads.Load()),
		writes:  int(s.engine.writes.Load()),
		commits: s.far.Counts().Sub(before).Commits,
	}
}

func (s *farShop) wantCost(what string, got, want cartCost) {
	s.Helper()
	if got != want {
		s.Errorf("%s costs %+v, want %+v", what, got, want)
	}
}

func TestCostOfCartWithStoreCredit(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.giveCredit("ann")

		s.wantCost("the first call", s.show("ann", 1000, 700), cartCost{trips: 4, reads: 18, writes: 11, commits: 1})
		s.wantCost("a reload", s.show("ann", 1000, 700), cartCost{trips: 4, reads: 12})
		s.wantCost("a change", s.show("ann", 2000, 1600), cartCost{trips: 4, reads: 12, writes: 5, commits: 1})

		s.pause(59 * time.Second)
		s.wantCost("a reload within a minute", s.show("ann", 2000, 1600), cartCost{trips: 4, reads: 12})

		s.pause(time.Second)
		s.wantCost("a renewal", s.show("ann", 2000, 1600), cartCost{trips: 4, reads: 12, writes: 9, commits: 1})
	})
}

func TestReloadWaitsForNoSync(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.giveCredit("ann")
		s.show("ann", 1000, 700)

		release := s.disk.HoldSync()
		defer release()
		s.wantCost("a reload", s.show("ann", 1000, 700), cartCost{trips: 4, reads: 12})
	})
}

func TestCostOfCartWithoutStoreCredit(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.wantCost("the first call", s.show("ann", 1000, 900), cartCost{trips: 4, reads: 16, writes: 7, commits: 1})
		s.wantCost("a reload", s.show("ann", 1000, 900), cartCost{trips: 4, reads: 10})

		s.show("TEN", 1000, 900) // the customer has the name of a campaign

		withoutWallet := &cofferv1.HoldCartRequest{
			OrderId: "ben", Customer: "ben", Currency: "BRL", Codes: []string{"SAVE10"},
			Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(1000))}},
		}
		s.wantCost("a call that uses no wallet", s.hold(900, withoutWallet), cartCost{trips: 2, reads: 12, writes: 7, commits: 1})

		plain := &cofferv1.HoldCartRequest{OrderId: "cy", Customer: "cy", Currency: "BRL", Lines: withoutWallet.GetLines()}
		s.wantCost("a call without a benefit", s.hold(1000, plain), cartCost{trips: 4, reads: 5, writes: 4, commits: 1})
		s.wantCost("its reload", s.hold(1000, plain), cartCost{trips: 3, reads: 5})
	})
}

func TestCostOfCartWithGoodwill(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		wallet, err := s.store.Privacy.AssignWallet(s.Context(), "default", "ann")
		s.must(nil, err)
		s.giveCredit(wallet)

		s.wantCost("the first call", s.show("ann", 1000, 700), cartCost{trips: 5, reads: 20, writes: 11, commits: 1})
	})
}

// A gift card of 5.00 has the customer's name, and the customer has goodwill of 2.00.
func TestCartFindsGoodwillBehindAGiftCard(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.must(s.credits.CreateWallet(s.Context(), &cofferv1.CreateWalletRequest{Wallet: "17", Currency: "BRL"}))
		s.must(s.credits.Grant(s.Context(), &cofferv1.GrantRequest{Wallet: "17", Currency: "BRL", AmountMinor: 500, IdempotencyKey: "sale"}))
		s.must(s.coupons.CreateCode(s.Context(), &cofferv1.CreateCodeRequest{Budget: "17", Code: secretCode}))
		s.show("17", 1000, 900)

		wallet, err := s.store.Privacy.AssignWallet(s.Context(), "default", "17")
		s.must(nil, err)
		s.giveCredit(wallet)
		s.show("17", 1000, 700)
	})
}

func TestCostOfCartWithUniqueCode(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.giveCredit("ann")
		s.must(s.coupons.CreateCode(s.Context(), &cofferv1.CreateCodeRequest{
			Budget: "TEN", Code: secretCode, Kind: cofferv1.CodeKind_CODE_KIND_UNIQUE, Terms: &cofferv1.CodeTerms{Payload: `{"percent":10}`},
		}))

		cart := &cofferv1.HoldCartRequest{
			OrderId: "ann", Customer: "ann", UseWallet: true, Currency: "BRL", Codes: []string{secretCode},
			Lines: []*cofferv1.CartLine{{LineId: "shoes", PriceMinor: new(int64(1000))}},
		}
		s.wantCost("the first call", s.hold(700, cart), cartCost{trips: 5, reads: 28, writes: 10, commits: 2})
		s.wantCost("a reload", s.hold(700, cart), cartCost{trips: 4, reads: 21})
	})
}

// Only the first cart that finds a campaign empty pays for the terms that its node has remembered.
func TestCostOfCartOnceItsCampaignIsEmpty(t *testing.T) {
	inFarShop(t, func(s *farShop) {
		s.show("rest", 9000, 8100)

		s.wantCost("the first cart", s.show("ann", 1000, 1000), cartCost{trips: 11, reads: 32, writes: 4, commits: 3})
		s.wantCost("the next cart", s.show("ben", 1000, 1000), cartCost{trips: 7, reads: 20, writes: 4, commits: 2})
	})
}

// keyCounter counts the reads and writes of all transactions.
type keyCounter struct {
	kv.Store
	reads, writes atomic.Int64
}

func (c *keyCounter) Begin(ctx context.Context) (kv.Tx, error) {
	tx, err := c.Store.Begin(ctx)
	return keyCountingTx{tx, c}, err
}

type keyCountingReader struct {
	kv.Reader
	counter *keyCounter
}

func (r keyCountingReader) Get(key []byte) kv.Value {
	r.counter.reads.Add(1)
	return r.Reader.Get(key)
}

func (r keyCountingReader) Range(rng kv.Range, opt kv.RangeOptions) kv.Rows {
	r.counter.reads.Add(1)
	return r.Reader.Range(rng, opt)
}

type keyCountingTx struct {
	kv.Tx
	counter *keyCounter
}

func (t keyCountingTx) Snapshot() kv.Reader { return keyCountingReader{t.Tx.Snapshot(), t.counter} }

func (t keyCountingTx) Get(key []byte) kv.Value { return keyCountingReader{t.Tx, t.counter}.Get(key) }

func (t keyCountingTx) Range(rng kv.Range, opt kv.RangeOptions) kv.Rows {
	return keyCountingReader{t.Tx, t.counter}.Range(rng, opt)
}

func (t keyCountingTx) Set(key, value []byte) {
	t.counter.writes.Add(1)
	t.Tx.Set(key, value)
}

func (t keyCountingTx) Add(key, operand []byte) {
	if !storetest.IsSignal(key) {
		t.counter.writes.Add(1)
	}
	t.Tx.Add(key, operand)
}

func (t keyCountingTx) Clear(key []byte) {
	t.counter.writes.Add(1)
	t.Tx.Clear(key)
}

func (t keyCountingTx) SetStampedKey(key []byte, offset int, value []byte) {
	t.counter.writes.Add(1)
	t.Tx.SetStampedKey(key, offset, value)
}

func (t keyCountingTx) SetStampedValue(key, value []byte, offset int) {
	t.counter.writes.Add(1)
	t.Tx.SetStampedValue(key, value, offset)
}
