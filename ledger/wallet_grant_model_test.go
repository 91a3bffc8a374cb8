package ledger

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/coffer-ledger/coffer/internal/seeded"
)

// coin is one minor unit in the model wallet, which tracks each unit individually.
type coin struct {
	grant    string // empty for unrestricted funds
	priority uint16
	expires  time.Time
	labels   []string
	order    int // creation order of the grant
}

// coins is a naive model of a wallet: its coins, the coins each charge took, and its debt.
type coins struct {
	has  []coin
	owed int
	jobs map[string][]coin // order -1 marks a coin taken as debt
	// returned holds the coins that each charge returned to grants, and lost the coins removed by breakage.
	returned map[string][]coin
	lost     []coin
	// grace holds the end of each grant's latest refund grace period.
	grace map[string]time.Time
	// repaid holds the coins that have repaid debt, grant by grant, and began the step at which each charge was made.
	repaid []repaidCoins
	began  map[string]int
	step   int
}

type repaidCoins struct {
	coin
	count, step int
}

// repay has a coin repay debt.
func (m *coins) repay(c coin) {
	m.owed--
	if c.order == -1 { // the debt is cancelled
		return
	}
	r := repaidCoins{c, 1, m.step}
	for i := range m.repaid {
		if old := &m.repaid[i]; old.grant == c.grant && c.grant != "" {
			r.count, old.count = r.count+old.count, 0
		}
	}
	m.repaid = append(m.repaid, r)
}

// repayer returns the coin that has paid for one that a charge took as debt.
func (m *coins) repayer(job string) coin {
	for i := range m.repaid {
		if r := &m.repaid[i]; r.count > 0 && r.step > m.began[job] {
			r.count--
			return r.coin
		}
	}
	return coin{order: -1}
}

func (c coin) expired(now time.Time) bool { return !c.expires.IsZero() && !now.Before(c.expires) }

// reclaim pays for a refunded charge, first with the coins it returned that expired unspent.
func (m *coins) reclaim(job string, n int, labels []string, now time.Time, limit int) bool {
	has, lost := slices.Clone(m.has), slices.Clone(m.lost)
	var lapsed []coin
	for _, c := range m.returned[job] {
		for _, from := range []*[]coin{&m.has, &m.lost} {
			best := -1
			for i, o := range *from {
				if c.expired(now) && o.expired(now) && o.grant == c.grant && !o.expires.Before(c.expires) && (best < 0 || o.expires.Before((*from)[best].expires)) {
					best = i
				}
			}
			if best >= 0 {
				*from, lapsed = slices.Delete(*from, best, best+1), append(lapsed, c)
				break
			}
		}
	}
	if !m.take(job, n-len(lapsed), labels, now, limit) {
		m.has, m.lost = has, lost
		return false
	}
	m.jobs[job] = append(m.jobs[job], lapsed...)
	return true
}

func (m *coins) usable(c coin, labels []string, now time.Time) bool {
	return (c.expires.IsZero() || now.Before(c.expires)) && (len(c.labels) == 0 || slices.Contains(labels, c.labels[0]))
}

// pick removes and returns the next coin in spending order, if any.
func (m *coins) pick(labels []string, now time.Time) (coin, bool) {
	best := -1
	sooner := func(a, b coin) bool {
		switch {
		case (a.grant == "") != (b.grant == ""):
			return a.grant != ""
		case a.priority != b.priority:
			return a.priority < b.priority
		case !a.expires.Equal(b.expires):
			return !a.expires.IsZero() && (b.expires.IsZero() || a.expires.Before(b.expires))
		}
		return a.order < b.order
	}
	for i, c := range m.has {
		if m.usable(c, labels, now) && (best < 0 || sooner(c, m.has[best])) {
			best = i
		}
	}
	if best < 0 {
		return coin{}, false
	}
	c := m.has[best]
	m.has = slices.Delete(m.has, best, best+1)
	return c, true
}

func (m *coins) count(labels []string, now time.Time) (n int) {
	for _, c := range m.has {
		if m.usable(c, labels, now) {
			n++
		}
	}
	return n
}

// take pays for a charge. Any shortfall becomes debt, up to limit.
func (m *coins) take(job string, n int, labels []string, now time.Time, limit int) bool {
	if m.count(labels, now)+max(0, limit-m.owed) < n {
		return false
	}
	if _, ok := m.began[job]; !ok {
		m.began[job] = m.step
	}
	for range n {
		c, ok := m.pick(labels, now)
		if !ok {
			c.order = -1
			m.owed++
		}
		m.jobs[job] = append(m.jobs[job], c)
	}
	return true
}

// back refunds the last n coins of a charge.
func (m *coins) back(job string, n int, now time.Time, grace time.Duration) {
	took := m.jobs[job]
	for i := len(took) - 1; i >= len(took)-n; i-- {
		if took[i].order == -1 {
			took[i] = m.repayer(job)
		}
	}
	rank := func(c coin) int { return min(c.order, 0) + min(len(c.grant), 1) } // debt, general funds, grants
	slices.SortStableFunc(took[len(took)-n:], func(a, b coin) int { return rank(b) - rank(a) })
	for range n {
		c := took[len(took)-1]
		took = took[:len(took)-1]
		switch {
		case m.owed > 0 && len(c.labels) == 0 && (grace > 0 || !c.expired(now)):
			m.repay(c)
		case c.order == -1:
			m.has = append(m.has, coin{})
		default:
			if !c.expires.IsZero() && !now.Before(c.expires) && grace > 0 {
				c.expires = now.Add(grace)
				m.grace[c.grant] = c.expires
				for i := range m.has { // all spendable coins of a grant expire together
					if o := &m.has[i]; o.grant == c.grant && now.Before(o.expires) {
						o.expires = c.expires
					}
				}
			}
			if !c.expired(now) { // a later refund may have extended the grace period
				c.expires = Later(c.expires, m.grace[c.grant])
			}
			m.has, m.returned[job] = append(m.has, c), append(m.returned[job], c)
		}
	}
	m.jobs[job] = took
}

// After random grants, charges and clock advances, the ledger matches the model for every grant.
func TestGrantsAgainstCoins(t *testing.T) {
	accepted := map[Op]int{}
	seeded.Check(t, func(rt *rapid.T) {
		p, m := newTestWallet(t).in(format4), &coins{jobs: map[string][]coin{}, returned: map[string][]coin{}, grace: map[string]time.Time{}}
		p.budget.Policy.RefundGrace = time.Duration(rapid.IntRange(0, 1).Draw(rt, "grace")) * 5 * time.Hour
		p.budget.Policy.OverCommit = OverCommit{Amount: 1000}
		over, debt := int(p.budget.Policy.Overdraft), int(p.budget.Policy.DebtCap)
		delivered, held, cost, labels := map[string]bool{}, map[string]int{}, map[string]int{}, map[string][]string{}
		d := draws(rapid.Uint64().Draw(rt, "seed"))
		m.began = map[string]int{}
		for step := range 120 {
			m.step = step
			id, n := fmt.Sprint("j", d.n(20)), 1+d.n(15)
			gpu := [][]string{nil, {"gpu"}}[d.n(2)]
			var op Op
			ok, did := false, false // accepted by the model, by the ledger
			switch d.n(12) {
			case 0:
				p.now = p.now.Add(time.Duration(1+d.n(4)) * time.Hour)
				continue
			case 1, 2, 3:
				c := Command{Op: OpFund, ID: fmt.Sprint("f", step), Amount: int64(n), Priority: uint16(d.n(3)), TTL: time.Duration(d.n(3)*d.n(5)) * time.Hour, Kinds: gpu}
				op, ok, did = OpFund, true, p.onBudget(c).Rejection == nil
				one := coin{order: step}
				if c.hasGrantTerms() {
					one = coin{grant: c.ID, priority: c.Priority, labels: gpu, order: step}
					if c.TTL > 0 {
						one.expires = p.now.Add(c.TTL)
					}
				}
				for range n {
					if m.owed > 0 && len(gpu) == 0 {
						m.repay(one)
					} else {
						m.has = append(m.has, one)
					}
				}
			case 4:
				op, ok = OpBreakage, true
				p.onBudget(Command{Op: op})
				did = true
				for _, c := range m.has {
					if c.expired(p.now) {
						m.lost = append(m.lost, c)
					}
				}
				m.has = slices.DeleteFunc(m.has, func(c coin) bool { return c.expired(p.now) })
			case 5, 6:
				op = OpCharge
				if cost[id] == 0 && held[id] == 0 {
					if ok = m.take(id, n, gpu, p.now, over); ok {
						cost[id], labels[id] = n, gpu
					}
					did = p.job(op, id, int64(n), gpu...).Rejection == nil
					if !ok {
						delete(p.jobs, id)
					}
				}
			case 7:
				op = OpHold
				if cost[id] == 0 && held[id] == 0 {
					if ok = m.take(id, n, gpu, p.now, over); ok {
						held[id], labels[id] = n, gpu
					}
					did = p.job(op, id, int64(n), gpu...).Rejection == nil
					if !ok {
						delete(p.jobs, id)
					}
				}
			case 8, 9:
				op = OpRefund
				if cost[id] > 0 && held[id] == 0 && !delivered[id] && len(m.jobs[id]) > 0 {
					m.back(id, cost[id], p.now, p.budget.Policy.RefundGrace)
					ok, did = true, p.job(op, id, 0).Rejection == nil
				}
			case 10:
				op = OpReclaimCharge
				if cost[id] > 0 && !delivered[id] {
					if ok = len(m.jobs[id]) > 0 || m.reclaim(id, cost[id], labels[id], p.now, debt); ok {
						delivered[id] = true
					}
					did = p.job(op, id, 0).Rejection == nil
				}
			case 11:
				op = OpSettle
				if held[id] > 0 {
					if ok = n <= held[id] || m.take(id, n-held[id], labels[id], p.now, over); ok {
						m.back(id, max(0, held[id]-n), p.now, p.budget.Policy.RefundGrace)
						cost[id], delivered[id], held[id] = n, true, 0
					}
					did = p.job(op, id, int64(n)).Rejection == nil
				}
			}
			if ok != did {
				rt.Fatalf("step %d: %s of %d for %s is accepted %v by the ledger, %v by the model", step, op, n, id, did, ok)
			}
			if ok {
				accepted[op]++
			}
			m.compare(rt, step, op, p)
		}
	})
	for _, op := range []Op{OpFund, OpBreakage, OpCharge, OpHold, OpRefund, OpReclaimCharge, OpSettle} {
		if accepted[op] < 20 && !t.Failed() {
			t.Errorf("%s was accepted %d times only", op, accepted[op])
		}
	}
}

func (m *coins) compare(t *rapid.T, step int, op Op, p *testWallet) {
	type lot struct {
		grant   string
		expires int64
	}
	want, got := map[lot]int{}, map[lot]int{}
	for _, c := range m.has {
		want[lot{c.grant, (&Grant{Expires: c.expires}).expiryMillis()}]++
	}
	if m.owed > 0 {
		want[lot{"", (&Grant{}).expiryMillis()}] -= m.owed
	}
	for _, g := range p.bucket.Grants {
		if g.Amount != 0 {
			got[lot{g.Key, g.expiryMillis()}] += int(g.Amount)
		}
	}
	if n := int(p.bucket.unrestricted()); n != 0 {
		got[lot{"", (&Grant{}).expiryMillis()}] = n
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Fatalf("step %d: after %s the ledger has %v, the model %v", step, op, got, want)
	}
}
