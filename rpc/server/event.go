package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/proto/gen/coffer/v1/cofferv1connect"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

const (
	// heartbeatInterval is the interval between heartbeats, which carry a stream's cursors.
	heartbeatInterval = 10 * time.Second
	// maxStreamBlocks is the maximum number of blocks whose events a stream holds in memory.
	maxStreamBlocks = 4
	// eventsPerSlot is the number of events that a stream sends before yielding to the tenant's other streams.
	eventsPerSlot = 32
)

// eventReader is what a stream reads of *outbox.Outbox. The tests of feeds and cursors choose the positions of events,
// which an engine does not allow.
type eventReader interface {
	// ReadEvents returns a page of the events that follow a cursor. It reads at most the given number of ledger blocks.
	ReadEvents(ctx context.Context, after event.Position, f *event.Filter, blocks int) (outbox.EventPage, error)
	// EndOfEvents returns the cursor after a partition's newest event.
	EndOfEvents(ctx context.Context, partition uint64) (event.Position, error)
	// EventsAt returns the cursor before a partition's first event that was written at or after t.
	EventsAt(ctx context.Context, partition uint64, t time.Time) (event.Position, error)
}

// EventSignals notifies waiters of possible new events.
type EventSignals interface {
	// Wait returns a channel that is closed when the partition may have new events.
	Wait(partition uint64) <-chan struct{}
}

type eventService struct {
	events eventReader
	feeds  *feeds
	// addAttributes adds each order's attributes to its events.
	addAttributes func(context.Context, []*event.Event) error
	// draining is closed when the node drains, which ends the streams.
	draining <-chan struct{}
}

// filterOf converts and validates an event filter for the call's tenant.
func filterOf(ctx context.Context, m *cofferv1.EventFilter) (event.Filter, *ledger.Rejection) {
	f := event.Filter{Tenant: tenantOf(ctx), Types: m.GetTypes(), Internal: m.GetInternal(), Attributes: m.GetAttributes()}
	for _, b := range m.GetBudgets() {
		f.Budgets = append(f.Budgets, ledger.ParseBudget(f.Tenant, b))
	}
	r := f.Validate()
	if r != nil {
		prefixed := *r
		prefixed.Field = "filter." + prefixed.Field
		r = &prefixed
	}
	return f, r
}

// startOf converts and validates a start position.
func startOf(m *cofferv1.EventStart) (from outbox.From, r *ledger.Rejection) {
	switch at := m.GetAt().(type) {
	case *cofferv1.EventStart_Beginning:
		from.Now = !at.Beginning
	case *cofferv1.EventStart_Time:
		if err := at.Time.CheckValid(); err != nil {
			return from, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "start.time", Value: "invalid", Message: "is not a valid time", Cause: err}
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
				Limit: "event IDs or cursors, one per partition", Message: "cannot be used", Cause: err,
			}
		}
		seen[p.Partition] = true
		from.Cursors = append(from.Cursors, p)
	}
	return from, nil
}

// Subscribe streams events. It holds only the subscriber's cursors and the current page, and never reads ahead of the
// subscriber.
func (s *eventService) Subscribe(ctx context.Context, m *cofferv1.SubscribeRequest, stream cofferv1connect.EventServiceSubscribeServerStream) error {
	f, r := filterOf(ctx, m.GetFilter())
	if r != nil {
		return r
	}
	from, r := startOf(m.GetStart())
	if r != nil {
		return r
	}

	hasOnlyCursors := len(from.Cursors) > 0 && m.GetStart().GetAt() == nil
	if hasOnlyCursors {
		var err error
		if from.Cursors, err = s.completeCursors(ctx, from.Cursors); err != nil {
			return err
		}
	}

	feed := s.feeds.join(f.Tenant)
	defer feed.leave()
	sub := subscription{service: s, feed: feed, filter: f, stream: stream}
	if err := sub.seek(ctx, from); err != nil {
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
	cursors       [schema.Partitions]event.Position
	lastHeartbeat time.Time
}

// seek sets the start position in each partition.
func (s *subscription) seek(ctx context.Context, from outbox.From) error {
	var g errgroup.Group
	g.SetLimit(db.MaxParallel)
	for p := range uint64(schema.Partitions) {
		g.Go(func() (err error) {
			switch {
			case !from.Time.IsZero():
				s.cursors[p], err = s.service.events.EventsAt(ctx, p, from.Time)
			case from.Now:
				s.cursors[p], err = s.service.events.EndOfEvents(ctx, p)
			default:
				s.cursors[p] = outbox.StartOfEvents(p)
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for _, c := range from.Cursors {
		s.cursors[c.Partition] = c
	}
	return nil
}

// run delivers events until the subscriber disconnects or the node drains. It reads every partition once to validate
// the cursors, and afterwards only when the tenant's feed has newer events.
func (s *subscription) run(ctx context.Context) error {
	if err := s.sendHeartbeat(); err != nil {
		return err
	}
	for firstPass := true; ; firstPass = false {
		ends, changed, err := s.feed.progress() // before reading, so that no wakeup is lost
		if err != nil {
			return err
		}
		advanced := false
		for p := range s.cursors {
			cursor := s.cursors[p]
			if firstPass || cursor.Before(ends[p].event) {
				if err := s.deliver(ctx, p); err != nil {
					return err
				}
				advanced = advanced || s.cursors[p] != cursor
			} else if cursor.Before(ends[p].scanned) { // skip a range that has no events for this tenant
				s.cursors[p] = ends[p].scanned
			}
			if err := s.sendHeartbeat(); err != nil {
				return err
			}
		}
		if advanced {
			changed = closedChan // more pages may follow, so do not wait
		}
		if err := s.wait(ctx, changed); err != nil {
			return err
		}
	}
}

// closedChan is a closed channel, so receiving from it never blocks.
var closedChan = func() chan struct{} { c := make(chan struct{}); close(c); return c }()

// deliver sends one page of a partition.
func (s *subscription) deliver(ctx context.Context, partition int) error {
	page, err := s.feed.read(ctx, s.cursors[partition])
	if err != nil {
		return err
	}
	defer s.feed.release(page)
	pageEvents := page.Events
	if s.filter.Attributes {
		// Filter a copy, because the page is shared with other streams.
		pageEvents = slices.DeleteFunc(slices.Clone(pageEvents), func(e *event.Event) bool { return !s.filter.Wants(e) })
		if err := s.service.addAttributes(ctx, pageEvents); err != nil {
			return err
		}
	}
	for events := range slices.Chunk(pageEvents, eventsPerSlot) {
		release, err := s.feed.acquireSlot(ctx)
		if err != nil {
			return err
		}
		err = s.send(events)
		release()
		if err != nil {
			return err
		}
	}
	s.cursors[partition] = page.Next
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

// sendHeartbeat sends a heartbeat if one is due.
func (s *subscription) sendHeartbeat() error {
	now := time.Now()
	if now.Sub(s.lastHeartbeat) < heartbeatInterval {
		return nil
	}
	s.lastHeartbeat = now
	h := &cofferv1.Heartbeat{}
	for _, at := range s.cursors {
		h.Cursors = append(h.Cursors, at.String())
	}
	return s.stream.Send(&cofferv1.SubscribeResponse{Message: &cofferv1.SubscribeResponse_Heartbeat{Heartbeat: h}})
}

// wait blocks until there may be new events or a heartbeat is due.
func (s *subscription) wait(ctx context.Context, changed <-chan struct{}) error {
	timer := time.NewTimer(time.Until(s.lastHeartbeat.Add(heartbeatInterval)))
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-s.service.draining:
		return &ledger.Rejection{Code: ledger.Draining, Message: "this node is shutting down", RetryAfter: 100 * time.Millisecond}
	case <-timer.C:
	case <-changed:
	}
	return nil
}
