package orders

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv/testengine"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard"
)

func TestMain(m *testing.M) { testengine.Main(m) }

const (
	tenant = "t1"
	ttl    = 15 * time.Minute
)

// shop is a node on a test store.
type shop struct {
	*storetest.Store
	t      *testing.T
	shard  *shard.Executor
	orders *Executor
}

// newShop returns a node whose store is audited at the end of the test.
func newShop(t *testing.T) *shop {
	t.Helper()
	s := openShop(t, storetest.New(t))
	t.Cleanup(func() { s.Audit() })
	return s
}

// openShop returns a node on which no two campaigns meet, so that their carts go through phases.
func openShop(t *testing.T, st *storetest.Store) *shop {
	t.Helper()
	s := openSoleNode(t, st)
	s.shard.SetPeers(nodePerBucket{s.shard})
	return s
}

// nodePerBucket lets one executor play a node for each bucket.
type nodePerBucket struct{ exec *shard.Executor }

func (nodePerBucket) Prefer(b ledger.BucketID) string { return b.String() }

func (p nodePerBucket) PreferIndex(b ledger.BucketID) string { return p.Prefer(b) }

func (p nodePerBucket) Forward(ctx context.Context, _ string, cmds []ledger.Command) ([]ledger.Reply, error) {
	return p.exec.Local().DoAll(ctx, cmds), nil
}

func openSoleNode(t *testing.T, st *storetest.Store) *shop {
	t.Helper()
	cfg := shard.DefaultConfig()
	cfg.CommitTimeout = time.Minute // a starved batch fails by its number of attempts, whatever the machine's speed
	exec, err := shard.New(cfg, st.Store)
	if err != nil {
		t.Fatal(err)
	}
	return &shop{Store: st, t: t, shard: exec, orders: New(exec, st.Store)}
}

func (s *shop) do(c ledger.Command) ledger.Reply {
	return s.orders.DoAll(context.Background(), []ledger.Command{c})[0]
}

func (s *shop) must(c ledger.Command) ledger.Result {
	s.t.Helper()
	r := s.do(c)
	if r.Err != nil {
		s.t.Fatalf("%s of %s: %s", c.Op, c.Key, storetest.Causes(r.Err))
	}
	return r.Result
}

func (s *shop) refused(code ledger.Code, c ledger.Command) *ledger.Rejection {
	s.t.Helper()
	return storetest.WantCode(s.t, code, s.do(c).Err)
}

// budget creates and funds a budget.
func (s *shop) budget(key string, buckets int, amount int64, limits ...string) {
	s.t.Helper()
	create := storetest.Create(key, buckets, ledger.Policy{LateCommit: ledger.LateReclaim})
	create.Limits = limits
	s.must(create)
	s.must(storetest.OnBudget(ledger.OpFund, key, "fund "+key, amount))
}

func (s *shop) limit(l ledger.Limit) {
	s.t.Helper()
	l.Tenant = tenant
	if _, _, err := s.Limits.Create(context.Background(), &l, ledger.Caller{}); err != nil {
		s.t.Fatal(err)
	}
}

// from returns a benefit that is named after its budget.
func from(budget string, amount int64) ledger.CartBenefit { return named(budget, budget, amount) }

func named(key, budget string, amount int64) ledger.CartBenefit {
	return ledger.CartBenefit{Key: key, Budget: storetest.Budget(budget), Amount: amount, Currency: "BRL"}
}

func upTo(b ledger.CartBenefit) ledger.CartBenefit {
	b.UpTo = true
	return b
}

// hold returns a HoldOrder for the customer ann, whose total leaves her 1,000 to pay for each benefit, and 1,000 more.
func hold(order string, revision uint64, benefits ...ledger.CartBenefit) ledger.Command {
	c := whole(ledger.OpHoldOrder, order, revision)
	c.Order.Benefits, c.TTL, c.Attributes = benefits, ttl, []ledger.Attribute{{Name: "customer", Value: "ann"}}

	total := int64(1000)
	for _, b := range benefits {
		total += b.Amount + 1000
	}
	c.Order.Total, c.Order.Currency = &total, "BRL"

	if slices.ContainsFunc(benefits, func(b ledger.CartBenefit) bool { return b.Quote != nil && len(b.Quote.Lines) > 0 }) {
		return withLines(c)
	}
	return c
}

// reserveAll returns the HoldOrder of a saga, which has no total, and so makes reservations.
func reserveAll(order string, revision uint64, benefits ...ledger.CartBenefit) ledger.Command {
	c := hold(order, revision, benefits...)
	c.Order.Total, c.Order.Currency, c.Order.Lines = nil, "", nil
	return c
}

// withLines gives a HoldOrder the lines that its quotes name, and one line for the rest of its total.
func withLines(c ledger.Command) ledger.Command {
	cart := c.Order
	rest := ledger.PricedLine{ID: "rest", Quantity: 1, Price: *cart.Total}

	for _, b := range cart.Benefits {
		for _, quoted := range cmp.Or(b.Quote, &ledger.Quote{}).Lines {
			i := slices.IndexFunc(cart.Lines, func(l ledger.PricedLine) bool { return l.ID == quoted.ID })
			if i < 0 {
				i = len(cart.Lines)
				cart.Lines = append(cart.Lines, ledger.PricedLine{ID: quoted.ID, Quantity: quoted.Quantity})
			}
			cart.Lines[i].Price += quoted.Amount
			rest.Price -= quoted.Amount
		}
	}

	cart.Lines = append(cart.Lines, rest)
	return c
}

func whole(op ledger.Op, order string, revision uint64) ledger.Command {
	return ledger.Command{Op: op, Key: ledger.OrderKey{Tenant: tenant, Order: order}, Order: &ledger.OrderCommand{Revision: revision}}
}

// on returns a command on one benefit.
func on(op ledger.Op, order, benefit, id string, amount int64) ledger.Command {
	c := storetest.On(op, order, id, amount)
	c.Key.Benefit = benefit
	return c
}

// rows returns an order's reservations as stored, without completing a pending change.
func (s *shop) rows(order string) []ledger.Reservation {
	s.t.Helper()
	rows, err := s.Order(context.Background(), tenant, order, "")
	if err != nil {
		s.t.Fatal(err)
	}
	return rows
}

// holdings describes the stored money of an order, as in "A 20, B 0+15" for 20 held of A and 15 committed of B.
func (s *shop) holdings(order string) string {
	s.t.Helper()
	var all []string
	for _, res := range s.rows(order) {
		for _, a := range res.Attempts {
			if !a.State.HoldsMoney() {
				continue
			}
			text := fmt.Sprint(res.Key.Benefit, " ", a.Leg.Held)
			if a.Paid() {
				text += fmt.Sprint("+", a.Leg.Committed-a.Leg.Reversed)
			}
			all = append(all, text)
		}
	}
	return strings.Join(all, ", ")
}

func (s *shop) want(order, holdings string) {
	s.t.Helper()
	if got := s.holdings(order); got != holdings {
		s.t.Fatalf("order %s has %q, want %q", order, got, holdings)
	}
}

func (s *shop) wantAvailable(budget string, want int64) {
	s.t.Helper()
	if got := s.Totals(storetest.Budget(budget)).Available; got != want {
		s.t.Fatalf("budget %s has %d available, want %d", budget, got, want)
	}
}

// expire moves the clock past the holds of an order and expires those of the given benefits.
func (s *shop) expire(order string, benefits ...string) {
	s.t.Helper()
	s.Clock.Advance(ttl + time.Second)
	for _, res := range s.rows(order) {
		for _, benefit := range benefits {
			if res.Key.Benefit == benefit {
				s.must(ledger.Command{Op: ledger.OpExpire, Key: res.Key, Attempt: res.Attempts[len(res.Attempts)-1].Number})
			}
		}
	}
}

// crashing runs a number of commands one at a time, and fails the rest as a node that has stopped would.
type crashing struct {
	next Next
	left int
}

func (c *crashing) DoAll(ctx context.Context, cmds []ledger.Command) []ledger.Reply {
	replies := make([]ledger.Reply, len(cmds))
	for i := range cmds {
		if c.left--; c.left >= 0 {
			replies[i] = c.next.DoAll(ctx, cmds[i:i+1])[0]
		} else {
			replies[i].Err = &ledger.Rejection{Code: ledger.Unavailable, Message: "the node has stopped"}
		}
	}
	return replies
}

// crashAfter runs the first n transactions of a command, and reports whether that left it incomplete.
func (s *shop) crashAfter(n int, c ledger.Command) bool {
	node := &crashing{s.shard, n}
	New(node, nil).DoAll(context.Background(), []ledger.Command{c})
	return node.left < 0
}
