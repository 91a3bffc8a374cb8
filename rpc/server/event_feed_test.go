package server

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/shard/admission"
)

// memoryOutbox has the events of one partition, each in a block of its own.
type memoryOutbox struct {
	mu      sync.Mutex
	events  []*event.Event
	reads   int
	fail    error
	changed chan struct{}
}

func stands(i int) (p event.Position) {
	p.Incarnation = 1
	binary.BigEndian.PutUint64(p.Stamp[:], uint64(i))
	return p
}

func (o *memoryOutbox) commit(tenant, order string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.events = append(o.events, &event.Event{
		At: stands(len(o.events) + 1), Bucket: ledger.BucketID{Budget: ledger.BudgetID{Tenant: tenant, Key: "B"}},
		Entry: ledger.Entry{Seq: 1, Type: ledger.EntryReserve, Order: order, Benefit: "b", Attempt: 1, EventSeq: 1},
	})
	if o.changed != nil {
		close(o.changed)
		o.changed = nil
	}
}

func (o *memoryOutbox) Wait(partition uint64) <-chan struct{} {
	o.mu.Lock()
	defer o.mu.Unlock()
	if partition != 0 {
		return nil
	}
	if o.changed == nil {
		o.changed = make(chan struct{})
	}
	return o.changed
}

func (o *memoryOutbox) EndOfEvents(_ context.Context, partition uint64) (event.Position, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if partition != 0 {
		return event.Position{Partition: partition}, nil
	}
	return stands(len(o.events)), nil
}

func (o *memoryOutbox) EventsAt(ctx context.Context, partition uint64, _ time.Time) (event.Position, error) {
	return o.EndOfEvents(ctx, partition)
}

func (o *memoryOutbox) ReadEvents(_ context.Context, after event.Position, f *event.Filter, blocks int) (p outbox.EventPage, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	p.Next = after
	if after.Partition != 0 {
		return p, nil
	}
	o.reads++
	from := int(binary.BigEndian.Uint64(after.Stamp[:]))
	to := min(from+blocks, len(o.events))
	for _, e := range o.events[from:to] {
		if f.Wants(e) {
			p.Events = append(p.Events, e)
		}
	}
	p.Next, p.More = stands(to), to < len(o.events)
	return p, o.fail
}

// takeReads returns the number of outbox reads since the last call.
func (o *memoryOutbox) takeReads() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := o.reads
	o.reads = 0
	return n
}

// reader is a subscriber. If it has a hold channel, reading waits on it.
type reader struct {
	hold   chan struct{}
	mu     sync.Mutex
	orders []string
}

func (r *reader) Send(m *cofferv1.SubscribeResponse) error {
	if e := m.GetEvent(); e != nil {
		if r.hold != nil {
			<-r.hold
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.orders = append(r.orders, e.GetEntry().GetOrderId())
	}
	return nil
}

func (r *reader) has(t *testing.T, want ...string) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.orders, want) {
		t.Errorf("a subscriber has the events of %q, want %q", r.orders, want)
	}
}

// subscribers manages streams of the tenant acme over an outbox.
type subscribers struct {
	*memoryOutbox
	service *eventService
	ended   sync.WaitGroup
	errs    chan error
}

func newSubscribers(memory int64) *subscribers {
	o := &memoryOutbox{}
	return &subscribers{memoryOutbox: o, errs: make(chan error, 1000), service: &eventService{events: o, feeds: &feeds{
		events: o, signals: o, memory: admission.New(admission.Config{Name: "memory", Things: "bytes of events", Slots: memory, Retry: time.Second}),
	}}}
}

func (s *subscribers) subscribe(ctx context.Context, from outbox.From, r *reader) {
	s.ended.Go(func() {
		feed := s.service.feeds.join("acme")
		defer feed.leave()
		sub := subscription{service: s.service, feed: feed, filter: event.Filter{Tenant: "acme"}, stream: r}
		err := sub.seek(ctx, from)
		if err == nil {
			err = sub.run(ctx)
		}
		s.errs <- err
	})
}

// The cost of a tenant's streams does not grow with their number: each block is read once for all of them.
func TestStreamsOfATenantReadTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSubscribers(1 << 30)
		ctx, cancel := context.WithCancel(t.Context())
		readers := make([]*reader, 500)
		for i := range readers {
			readers[i] = &reader{}
			s.subscribe(ctx, outbox.From{Now: true}, readers[i])
		}
		synctest.Wait()
		s.takeReads()
		for i := range 20 {
			s.commit("other", fmt.Sprint(i))
			synctest.Wait()
		}
		if n := s.takeReads(); n > 20 {
			t.Errorf("20 commits of another tenant were read %d times", n)
		}
		s.commit("acme", "o-1")
		time.Sleep(time.Second) // let the turns elapse on the fake clock
		synctest.Wait()
		for _, r := range readers {
			r.has(t, "o-1")
		}
		if n := s.takeReads(); n > 20 {
			t.Errorf("an event of 500 streams was read %d times", n)
		}
		cancel()
		s.ended.Wait()
		if len(s.service.feeds.byTenant) != 0 || s.service.feeds.memory.InUse() != 0 {
			t.Errorf("%d feeds and %d bytes are left", len(s.service.feeds.byTenant), s.service.feeds.memory.InUse())
		}
	})
}

// Unread streams share one page and only briefly delay the tenant's other streams.
func TestUnreadStreamsHoldOnePage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSubscribers(8 * eventBytes)
		s.commit("acme", "o-1")
		s.commit("acme", "o-2")
		ctx, cancel := context.WithCancel(t.Context())
		hold := make(chan struct{})
		for range 100 {
			s.subscribe(ctx, outbox.From{}, &reader{hold: hold})
		}
		synctest.Wait()
		begun := time.Now()
		healthy := &reader{}
		s.subscribe(ctx, outbox.From{}, healthy)
		for len(s.service.feeds.byTenant["acme"].slots) > 0 {
			time.Sleep(time.Millisecond)
			synctest.Wait()
		}
		healthy.has(t, "o-1", "o-2")
		if took := time.Since(begun); took > 101*maxSlotTime {
			t.Errorf("it waited %s for 100 unread streams", took)
		}
		if n := s.service.feeds.memory.InUse(); n != 2*eventBytes {
			t.Errorf("100 unread streams hold %d bytes, want those of one page, %d", n, 2*eventBytes)
		}
		close(hold)
		cancel()
		s.ended.Wait()
	})
}

// A stream gets a retry delay if memory is exhausted, and the cause if a read fails, even while it waits for another
// stream's read.
func TestStreamsEndWithAReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSubscribers(eventBytes)
		s.commit("acme", "o-1")
		s.commit("acme", "o-2")
		s.subscribe(t.Context(), outbox.From{}, &reader{})
		var r *ledger.Rejection
		if err := <-s.errs; !errors.As(err, &r) || r.Code != ledger.Overloaded || r.RetryAfter != time.Second || r.Limit != fmt.Sprint(eventBytes) {
			t.Errorf("without room a stream ended with %v", err)
		}
		s.subscribe(t.Context(), outbox.From{Now: true}, &reader{})
		synctest.Wait()
		s.mu.Lock()
		s.fail = errors.New("the disk is gone")
		s.mu.Unlock()
		s.commit("other", "o-3")
		if err := <-s.errs; !errors.Is(err, s.fail) {
			t.Errorf("a stream over a store that fails ended with %v", err)
		}
		s.ended.Wait()
	})
}
