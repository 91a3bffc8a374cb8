package rpc

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/convert"
)

const (
	// heartbeat spaces the messages that say that a stream lives, and where it
	// is.
	heartbeat = 10 * time.Second
	// streamBlocks bounds the blocks whose events a stream holds at once.
	streamBlocks = 4
	// turnEvents bounds the events that a stream sends before others of its tenant
	// have their turn.
	turnEvents = 32
)

// Events reads the outbox; *outbox.Outbox is one. It must be safe for concurrent use.
type Events interface {
	ReadEvents(ctx context.Context, after event.Position, f *event.Filter, blocks int) (outbox.EventPage, error)
	EndOfEvents(ctx context.Context, partition uint64) (event.Position, error)
	EventsAt(ctx context.Context, partition uint64, t time.Time) (event.Position, error)
}

// EventSignals tells when there may be new events.
type EventSignals interface {
	// Wait gives a channel that is closed when something may have come in a
	// partition since the call.
	Wait(partition uint64) <-chan struct{}
}

type eventService struct {
	events Events
	feeds  *feeds
	// leaving ends the streams when the node drains.
	leaving <-chan struct{}
}

// filterOf reads a filter for the tenant of the call.
func filterOf(ctx context.Context, m *cofferv1.EventFilter) (event.Filter, *ledger.Rejection) {
	f := event.Filter{Tenant: tenantOf(ctx), Types: m.GetTypes(), Internal: m.GetInternal()}
	for _, b := range m.GetBudgets() {
		f.Budgets = append(f.Budgets, ledger.ParseBudget(f.Tenant, b))
	}
	r := f.Validate()
	if r != nil {
		inner := *r
		inner.Field = "filter." + inner.Field
		r = &inner
	}
	return f, r
}

// fromOf reads where to begin.
func fromOf(m *cofferv1.EventStart) (from outbox.From, r *ledger.Rejection) {
	switch at := m.GetAt().(type) {
	case *cofferv1.EventStart_Beginning:
		from.Now = !at.Beginning
	case *cofferv1.EventStart_Time:
		if err := at.Time.CheckValid(); err != nil {
			return from, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "start.time", Value: "invalid", Message: "is not a legal time", Cause: err}
		}
		from.Time = at.Time.AsTime()
	case nil:
		from.Now = true
	}
	seen := map[uint64]bool{}
	for i, s := range m.GetCursors() {
		p, err := event.ParsePosition(s)
		if err != nil || p.Partition >= schema.Partitions || seen[p.Partition] {
			return from, &ledger.Rejection{
				Code: ledger.BadCursor, Field: fmt.Sprintf("start.cursors[%d]", i), Value: fmt.Sprintf("%.80q", s),
				Limit: "ids of events, or cursors, one a partition", Message: "cannot be used", Cause: err,
			}
		}
		seen[p.Partition] = true
		from.Cursors = append(from.Cursors, p)
	}
	return from, nil
}

// Subscribe streams events. It keeps nothing for a subscriber but its cursors and
// the page that it is sending, and reads no further than the subscriber does.
func (s *eventService) Subscribe(ctx context.Context, m *cofferv1.SubscribeRequest, stream cofferv1connect.EventServiceSubscribeServerStream) error {
	f, r := filterOf(ctx, m.GetFilter())
	if r != nil {
		return r
	}
	from, r := fromOf(m.GetStart())
	if r != nil {
		return r
	}
	feed := s.feeds.join(f.Tenant)
	defer feed.leave()
	sub := subscription{service: s, feed: feed, filter: f, stream: stream}
	if err := sub.begin(ctx, from); err != nil {
		return err
	}
	return sub.run(ctx)
}

// subscription is one call of Subscribe.
type subscription struct {
	service *eventService
	feed    *feed
	filter  event.Filter
	stream  interface {
		Send(*cofferv1.SubscribeResponse) error
	}
	at   [schema.Partitions]event.Position
	beat time.Time
}

// begin finds where to begin in each partition.
func (s *subscription) begin(ctx context.Context, from outbox.From) (err error) {
	for p := range uint64(schema.Partitions) {
		switch {
		case !from.Time.IsZero():
			s.at[p], err = s.service.events.EventsAt(ctx, p, from.Time)
		case from.Now:
			s.at[p], err = s.service.events.EndOfEvents(ctx, p)
		default:
			s.at[p] = outbox.StartOfEvents(p)
		}
		if err != nil {
			return err
		}
	}
	for _, c := range from.Cursors {
		s.at[c.Partition] = c
	}
	return nil
}

// run delivers until the subscriber or the node goes. Each partition is read at the
// beginning, which checks the cursors, and then where the tenant's feed has found
// events behind the subscriber's.
func (s *subscription) run(ctx context.Context) error {
	if err := s.alive(); err != nil {
		return err
	}
	for first := true; ; first = false {
		ends, bell, err := s.feed.news() // before looking: nothing is missed
		if err != nil {
			return err
		}
		more := false
		for p := range s.at {
			before := s.at[p]
			if first || before.Before(ends[p].event) {
				if err := s.deliver(ctx, p); err != nil {
					return err
				}
				more = more || s.at[p] != before
			} else if before.Before(ends[p].all) {
				s.at[p] = ends[p].all
			}
			if err := s.alive(); err != nil {
				return err
			}
		}
		if more {
			bell = closed
		}
		if err := s.wait(ctx, bell); err != nil {
			return err
		}
	}
}

// closed never makes anybody wait.
var closed = func() chan struct{} { c := make(chan struct{}); close(c); return c }()

// deliver sends one page of a partition.
func (s *subscription) deliver(ctx context.Context, partition int) error {
	page, err := s.feed.read(ctx, s.at[partition])
	if err != nil {
		return err
	}
	defer s.feed.done(page)
	for events := range slices.Chunk(page.Events, turnEvents) {
		end, err := s.feed.turn(ctx)
		if err != nil {
			return err
		}
		err = s.send(events)
		end()
		if err != nil {
			return err
		}
	}
	s.at[partition] = page.Next
	return nil
}

func (s *subscription) send(events []*event.Event) error {
	for _, e := range events {
		if !s.filter.Wants(e) {
			continue
		}
		if err := s.stream.Send(&cofferv1.SubscribeResponse{Message: &cofferv1.SubscribeResponse_Event{Event: convert.EventOf(e)}}); err != nil {
			return err
		}
	}
	return nil
}

// alive sends a heartbeat when it is time.
func (s *subscription) alive() error {
	now := time.Now()
	if now.Sub(s.beat) < heartbeat {
		return nil
	}
	s.beat = now
	h := &cofferv1.Heartbeat{}
	for _, at := range s.at {
		h.Cursors = append(h.Cursors, at.String())
	}
	return s.stream.Send(&cofferv1.SubscribeResponse{Message: &cofferv1.SubscribeResponse_Heartbeat{Heartbeat: h}})
}

// wait returns when there may be something to send, or it is time for a heartbeat.
func (s *subscription) wait(ctx context.Context, bell <-chan struct{}) error {
	timer := time.NewTimer(time.Until(s.beat.Add(heartbeat)))
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-s.service.leaving:
		return &ledger.Rejection{Code: ledger.Draining, Message: "this node is shutting down", RetryAfter: 100 * time.Millisecond}
	case <-timer.C:
	case <-bell:
	}
	return nil
}
