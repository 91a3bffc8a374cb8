package bench

import (
	"math/rand/v2"
	"sync"
	"time"
)

// schedule assigns each arrival its index and due time. It is safe for concurrent use.
type schedule struct {
	mu    sync.Mutex
	next  time.Time            // due time of the next arrival
	end   time.Time            // exclusive
	n     uint64               // number of arrivals taken so far
	limit uint64               // maximum number of arrivals, or 0 for no limit
	gap   func() time.Duration // returns the time between two arrivals; nil at the rate "max"
}

// newSchedule returns a schedule from start to end. With a rate of 0, an arrival is due whenever a caller is free.
func newSchedule(cfg Config, start, end time.Time, limit uint64) *schedule {
	s := &schedule{next: start, end: end, limit: limit}
	if cfg.Rate == 0 {
		return s
	}
	mean := float64(time.Second) / cfg.Rate
	s.gap = func() time.Duration { return time.Duration(mean) }
	if cfg.Arrivals != Constant {
		r := rand.New(rand.NewPCG(cfg.Seed, 0x6172726976616c73)) // independent of the workload's random stream
		s.gap = func() time.Duration { return time.Duration(r.ExpFloat64() * mean) }
	}
	return s
}

// take returns the next arrival's index and due time, which may be in the past. ok is false when the schedule has
// ended.
func (s *schedule) take() (i uint64, due time.Time, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.gap == nil {
		s.next = time.Now()
	}
	if (s.limit > 0 && s.n >= s.limit) || !s.next.Before(s.end) {
		return 0, time.Time{}, false
	}
	i, due = s.n, s.next
	s.n++
	if s.gap != nil {
		s.next = s.next.Add(s.gap())
	}
	return i, due, true
}

// stop ends the schedule now. Arrivals that are already due remain.
func (s *schedule) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.end = time.Now()
}
