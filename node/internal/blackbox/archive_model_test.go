package blackbox

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/reports"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

const (
	modelWallets   = 6
	modelCustomers = 12
	// couponsEach is the limit of each customer.
	couponsEach = 2
)

// purchase is a coupon or a charge that the store has answered.
type purchase struct {
	key   ledger.OrderKey
	state ledger.State
	// undo takes it out of the model. It is nil unless the purchase can be refunded.
	undo   func()
	amount int64
}

// shopModel sends commands to a mall, and keeps what its counters, grants and orders must be.
type shopModel struct {
	*mall
	random *rand.Rand

	coupons   [modelCustomers]int64
	grants    [modelWallets][2]int64 // what is left of the grant that is spent first, and of the other
	purchases []*purchase
}

func newShopModel(m *mall, random *rand.Rand) *shopModel {
	s := &shopModel{mall: m, random: random}
	m.limitedCampaign(couponsEach)

	for w := range s.grants {
		create := storetest.Create(walletNumber(w), 1, ledger.Policy{})
		create.Kind = ledger.KindWallet
		m.Must(create)

		s.grants[w] = [2]int64{40, 100_000}
		for i, amount := range s.grants[w] {
			grant := storetest.OnBudget(ledger.OpFund, walletNumber(w), fmt.Sprintf("g-%d-%d", w, i), amount)
			grant.Priority = uint16(i + 1)
			m.Must(grant)
		}
	}
	return s
}

// limitedCampaign creates the campaign "limited", which each customer may use a number of times.
func (m *mall) limitedCampaign(uses int64) {
	limit := &ledger.Limit{Tenant: "t1", Name: "each", By: []string{"customer"}, Max: uses}
	_, _, err := m.Limits.Create(m.t.Context(), limit, ledger.Caller{})
	m.check(err)

	create := storetest.Create("limited", 2, ledger.Policy{})
	create.Limits = []string{"each"}
	m.Must(create, storetest.OnBudget(ledger.OpFund, "limited", "f-limited", 1<<30))
}

func limitedCoupon(order string, customer int) ledger.Command {
	c := storetest.Reserve("limited", order, 10)
	c.Attributes = []ledger.Attribute{customerNumber(customer)}
	return c
}

// counters returns the stored counters by subject.
func (m *mall) counters() map[string]int64 {
	all := map[string]int64{}
	for _, row := range m.Rows(m.Keys.Table(schema.TableCount).All()) {
		_, _, subject, err := m.Keys.CountOf(row.Key)
		m.check(err)
		all[subject] = schema.DecodeCount(row.Value)
	}
	return all
}

func (s *shopModel) trade(steps int) {
	for range steps {
		id := fmt.Sprint("o-", len(s.purchases))
		switch s.random.IntN(5) {
		case 0:
			s.refund()
		case 1, 2:
			s.useCoupon(id, s.random.IntN(modelCustomers))
		default:
			s.charge(id, s.random.IntN(modelWallets), 1+s.random.Int64N(30))
		}
		s.Clock.Advance(time.Second)
	}
}

func (s *shopModel) useCoupon(id string, customer int) {
	hold := limitedCoupon(id, customer)
	p := &purchase{key: hold.Key, amount: hold.Amount}
	s.purchases = append(s.purchases, p)

	switch {
	case s.coupons[customer] == couponsEach:
		s.Refused(ledger.LimitReachedCode, hold)
		p.state = ledger.StateRejected
	case s.random.IntN(2) == 0:
		s.Must(hold, storetest.On(ledger.OpRelease, id, "", 0))
		p.state = ledger.StateReleased
	default:
		s.Must(hold, storetest.On(ledger.OpCommit, id, "pay-"+id, 0))
		s.coupons[customer]++
		p.state, p.undo = ledger.StateCommitted, func() { s.coupons[customer]-- }
	}
}

func (s *shopModel) charge(id string, wallet int, amount int64) {
	c := storetest.Reserve(walletNumber(wallet), "", amount)
	c.Op, c.Key, c.TTL = ledger.OpCharge, ledger.ChargeKey("t1", id), 0
	s.Must(c)

	left := &s.grants[wallet]
	first := min(amount, left[0])
	left[0] -= first
	left[1] -= amount - first

	s.purchases = append(s.purchases, &purchase{key: c.Key, state: ledger.StateCommitted, amount: amount, undo: func() {
		left[0] += first
		left[1] += amount - first
	}})
}

// refund returns a purchase in full, which may be on its way into a file.
func (s *shopModel) refund() {
	refundable := slices.DeleteFunc(slices.Clone(s.purchases), func(p *purchase) bool { return p.undo == nil })
	if len(refundable) == 0 {
		return
	}

	p := refundable[s.random.IntN(len(refundable))]
	c := ledger.Command{Op: ledger.OpReverse, Key: p.key, ID: "refund-" + p.key.Order, Amount: p.amount}
	if p.key.IsCharge() {
		c.Op = ledger.OpRefund
	}

	if err := s.Do(c).Err; err != nil {
		storetest.WantCode(s.t, ledger.Gone, err)
	} else {
		p.undo()
		p.state = ledger.StateReversed
	}
	p.undo = nil
}

// compare checks the store against the model, and audits it.
func (s *shopModel) compare() {
	s.t.Helper()

	counters := s.counters()
	for customer, want := range s.coupons {
		subject := customerNumber(customer).Value
		s.expect("the counter of "+subject, counters[subject], want)
	}

	for w, want := range s.grants {
		wallet, err := s.Wallet(s.t.Context(), storetest.Budget(walletNumber(w)))
		s.check(err)

		var got [2]int64
		for _, g := range wallet.Grants {
			got[g.Priority-1] += g.Amount
		}
		s.expect("the grants of "+walletNumber(w), got, want)
	}

	var orders []string
	for _, p := range s.purchases {
		orders = append(orders, fmt.Sprint(p.key.Order, "/", p.key.Benefit, " ", p.state))
	}
	slices.Sort(orders)
	s.expect("the exported orders", s.orders(reports.Query{}), orders)

	s.Audit()
}
