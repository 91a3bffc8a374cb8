package store

import (
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
)

// A crowd is many shoppers who each take their time. For a crowd, a node may trade a few milliseconds for fewer requests to a
// remote engine. It must not do so for a program that calls in a loop, or that reads what it has just written.
//
// A high rate does not tell the two apart, because one loop makes hundreds of calls a second. The time between a hold and its
// payment does. A caller who pays after 500 ms loses less than a tenth of its speed if both calls take 20 ms longer. A loop
// that only holds, or only pays, is no crowd either.

const (
	// minPause is the least time after which a shopper pays.
	minPause = 500 * time.Millisecond
	// censusPeriod is the time for which orders are counted, and minCrowd the least holds and payments of a crowd in it.
	censusPeriod = 2 * time.Second
	minCrowd     = 6
	// shoppersPerLoop is how many shoppers must pay for each caller who pays at once.
	shoppersPerLoop = 4
)

// census counts a tenant's orders and charges.
type census struct {
	held, paidAfterPause, paidAtOnce int
}

func (c *census) add(other census) {
	c.held += other.held
	c.paidAfterPause += other.paidAfterPause
	c.paidAtOnce += other.paidAtOnce
}

func (c census) isCrowd() bool {
	return c.held >= minCrowd && c.paidAfterPause >= max(minCrowd, shoppersPerLoop*c.paidAtOnce)
}

// batchCensus is the census of one batch.
type batchCensus struct {
	census
	// last is the order that was counted last. The steps of an order follow each other, and count once.
	last ledger.OrderKey
}

// count counts a decision with an entry. before is its attempt before the decision, or nil.
func (c *batchCensus) count(key ledger.OrderKey, before *ledger.Attempt, d *ledger.Decision, now time.Time) {
	order := wholeOrder(key)
	wasHeld := before != nil && before.State == ledger.StateReserved
	holds := !wasHeld && d.Attempt.State == ledger.StateReserved
	pays := wasHeld && spends(d)

	switch {
	case order == c.last || !holds && !pays:
		return
	case holds:
		c.held++
	case now.Sub(before.Created) >= minPause:
		c.paidAfterPause++
	default:
		c.paidAtOnce++
	}
	c.last = order
}

// crowds holds each tenant's census of the current period, and of the one before.
type crowds struct {
	mu                sync.Mutex
	period            time.Time
	current, previous capped.Map[string, census]
}

// advance begins a new period if one is due. It requires s.mu.
func (s *crowds) advance() {
	period := time.Now().Truncate(censusPeriod)
	switch period.Sub(s.period) {
	case 0:
		return
	case censusPeriod:
		s.previous = s.current
	default:
		s.previous = nil
	}
	s.period, s.current = period, nil
}

// record adds the census of a batch that has committed.
func (s *crowds) record(batch batchCensus) {
	if batch.census == (census{}) {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.advance()

	total := s.current[batch.last.Tenant]
	total.add(batch.census)
	s.current.Put(batch.last.Tenant, total, maxHints)
}

// Crowd returns how many holds and payments a second this process has just made for a tenant. It returns 0 unless they came
// from many shoppers who each take their time, and the engine is remote.
func (s *Store) Crowd(tenant string) (perSecond int) {
	if !s.hints.remote() {
		return 0
	}

	c := &s.hints.crowds
	c.mu.Lock()
	defer c.mu.Unlock()
	c.advance()

	last := c.previous[tenant]
	if !last.isCrowd() {
		return 0
	}
	return (last.held + last.paidAfterPause + last.paidAtOnce) / int(censusPeriod.Seconds())
}
