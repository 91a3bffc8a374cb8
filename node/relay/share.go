package relay

import (
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// observer tracks how long each lease and each other relay's heartbeat has been unchanged, using only the
// local clock.
type observer struct {
	token  string        // this relay's ID
	lease  time.Duration // Config.Lease
	leases [schema.Partitions]observed[schema.RelayLease]
	others map[string]observed[schema.RelayMember] // by token
}

// observed is a stored row and the time of its last observed change.
type observed[T comparable] struct {
	value T
	since time.Time
}

func (s *observed[T]) observe(now time.Time, value T) {
	if s.since.IsZero() || s.value != value {
		s.value, s.since = value, now
	}
}

// plan returns the leases to keep, acquire and release with the next heartbeat.
func (o *observer) plan(now time.Time, view outbox.RelayView) (b outbox.RelayBeat) {
	b.Token = o.token
	alive := 1 + o.countAlive(now, view.Members, &b)
	fairShare := (schema.Partitions + alive - 1) / alive
	var free []schema.RelayLease
	// Each relay starts at a different partition, so that relays rarely compete for the same free lease.
	firstPartition := int(ledger.Hash64(0, o.token) % schema.Partitions)
	for i := range schema.Partitions {
		l := view.Leases[(firstPartition+i)%schema.Partitions]
		s := &o.leases[l.Partition]
		s.observe(now, l)
		switch {
		case l.Token == o.token && len(b.Keep) < fairShare:
			b.Keep = append(b.Keep, l.Partition)
		case l.Token == o.token:
			b.Drop = append(b.Drop, l.Partition)
		case l.Token == "" || now.Sub(s.since) >= o.lease:
			free = append(free, l)
		}
	}
	b.Take = free[:min(len(free), max(0, fairShare-len(b.Keep)))]
	return b
}

// countAlive counts the other live relays. It also adds to b.Forget every relay that has sent no heartbeat for ten
// lease periods.
func (o *observer) countAlive(now time.Time, members []schema.RelayMember, b *outbox.RelayBeat) (alive int) {
	known := map[string]observed[schema.RelayMember]{}
	for _, m := range members {
		if m.Token == o.token {
			continue
		}
		s := o.others[m.Token]
		s.observe(now, m)
		known[m.Token] = s
		switch silent := now.Sub(s.since); {
		case silent < o.lease:
			alive++
		case silent >= 10*o.lease:
			b.Forget = append(b.Forget, m)
		}
	}
	o.others = known
	return alive
}
