package faults

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/node/relay"
	"github.com/coffer-ledger/coffer/node/relay/sink"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Sinks wraps open so that sinks deliver some events twice.
func (f *Faults) Sinks(open relay.Opener) relay.Opener {
	return func(ctx context.Context, s *schema.Sink) (sink.Sink, error) {
		driver, err := open(ctx, s)
		if err != nil {
			return nil, err
		}
		return duplicatingSink{driver, f, s.SinkID}, nil
	}
}

type duplicatingSink struct {
	sink.Sink
	faults *Faults
	id     schema.SinkID
}

// Deliver delivers an event, sometimes twice. If the duplicate fails, the relay resends the event.
func (t duplicatingSink) Deliver(ctx context.Context, e *event.Event) error {
	err := t.Sink.Deliver(ctx, e)
	if err == nil && t.faults.choose(t.id.Tenant, "sink "+t.id.Name, eventIdentity(e.Type(), e.Key(), e.Sequence()), sinkKinds).Kind == EventTwice {
		return t.Sink.Deliver(ctx, e)
	}
	return err
}

// eventIdentity returns a message with only the fields that identify an event across runs. The event ID is excluded
// because it is a ledger position, which can differ between runs.
func eventIdentity(eventType, key string, sequence uint64) *cofferv1.Event {
	return &cofferv1.Event{Type: eventType, Key: key, Sequence: sequence}
}
