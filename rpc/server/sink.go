package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/server/convert"
)

const (
	// pingTimeout bounds one ping of a receiver.
	pingTimeout = 15 * time.Second
	// maxParkedEvents bounds the events returned per parked key and partition.
	maxParkedEvents = 100
	// maxLagBlocks bounds the blocks counted for a sink's lag.
	maxLagBlocks = 1000
)

// SinkDrivers parses and tests sink configurations. relay.Drivers implements it.
type SinkDrivers interface {
	// Parse converts a JSON configuration to its stored form. The argument old is the previous stored form, or nil.
	// Secrets that are redacted in config keep their previous values. Validation errors are *ledger.Rejection.
	Parse(config, old []byte) ([]byte, error)
	// Show converts a stored configuration to JSON without secrets.
	Show(stored []byte) ([]byte, error)
	// Ping checks that the receiver can be reached.
	Ping(ctx context.Context, s *schema.Sink) error
	// Warning says why this node would deliver nothing to a sink, or returns "".
	Warning(ctx context.Context, s *schema.Sink) string
}

type sinkService struct {
	sinks   *outbox.Outbox
	drivers SinkDrivers
}

// sinkIDOf returns the ID of a sink, always within the caller's tenant.
func sinkIDOf(ctx context.Context, name string) schema.SinkID {
	return schema.SinkID{Tenant: tenantOf(ctx), Name: name}
}

func (s *sinkService) sinkOf(k *schema.Sink) (*cofferv1.Sink, error) {
	raw, err := s.drivers.Show(k.Config)
	if err != nil {
		return nil, err
	}
	config := new(cofferv1.SinkConfig)
	// DiscardUnknown drops the JSON member "kind". The message has no such field; its oneof gives the kind.
	if err := (protojson.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(raw, config); err != nil {
		return nil, fmt.Errorf("show sink configuration: %w", err)
	}
	f := &cofferv1.EventFilter{Types: k.Filter.Types, Internal: k.Filter.Internal, Attributes: k.Filter.Attributes}
	for _, b := range k.Filter.Budgets {
		f.Budgets = append(f.Budgets, b.String())
	}
	return &cofferv1.Sink{
		Name: k.Name, Config: config, Filter: f, State: convert.SinkStates.To(k.State), Reason: convert.Text(k.Reason), Version: k.Version,
		CreateTime: convert.Timestamp(k.Created), ChangeTime: convert.Timestamp(k.Changed),
	}, nil
}

// parse passes a configuration to its driver as JSON. Drivers use the schema's field names.
func (s *sinkService) parse(m *cofferv1.SinkConfig, old []byte) ([]byte, error) {
	raw, err := (protojson.MarshalOptions{UseProtoNames: true}).Marshal(m)
	if err != nil { // for example, a duration whose seconds and nanos differ in sign
		return nil, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "config", Value: "given", Message: "cannot be read", Cause: err}
	}
	return s.drivers.Parse(raw, old)
}

func (s *sinkService) sinkWithWarning(ctx context.Context, k *schema.Sink) (*cofferv1.Sink, error) {
	out, err := s.sinkOf(k)
	if err == nil {
		out.Warning = s.drivers.Warning(ctx, k)
	}
	return out, err
}

func (s *sinkService) CreateSink(ctx context.Context, m *cofferv1.CreateSinkRequest) (*cofferv1.CreateSinkResponse, error) {
	f, r := filterOf(ctx, m.GetFilter())
	if r != nil {
		return nil, r
	}
	from, r := startOf(m.GetStart())
	if r != nil {
		return nil, r
	}
	config, err := s.parse(m.GetConfig(), nil)
	if err != nil {
		return nil, err
	}
	k, replayed, err := s.sinks.CreateSink(ctx, schema.Sink{SinkID: sinkIDOf(ctx, m.GetName()), Config: config, Filter: f}, from)
	if err != nil {
		return nil, err
	}
	out, err := s.sinkWithWarning(ctx, &k)
	return &cofferv1.CreateSinkResponse{Sink: out, Replayed: replayed}, err
}

func (s *sinkService) UpdateSink(ctx context.Context, m *cofferv1.UpdateSinkRequest) (*cofferv1.UpdateSinkResponse, error) {
	id := sinkIDOf(ctx, m.GetName())
	f, r := filterOf(ctx, m.GetFilter())
	if r != nil {
		return nil, r
	}
	old, err := s.sinks.Sink(ctx, id)
	if err != nil {
		return nil, err
	}
	config, version := old.Config, m.GetVersion()
	if m.GetConfig() != nil {
		if config, err = s.parse(m.GetConfig(), old.Config); err != nil {
			return nil, err
		}
		if version == 0 {
			version = old.Version // config may reuse secrets from old, so fail if the sink has changed since
		}
	}
	k, err := s.sinks.ChangeSink(ctx, id, version, func(k *schema.Sink) {
		k.Config = config
		if m.GetFilter() != nil {
			k.Filter = f
		}
	})
	if err != nil {
		return nil, err
	}
	out, err := s.sinkWithWarning(ctx, &k)
	return &cofferv1.UpdateSinkResponse{Sink: out}, err
}

func (s *sinkService) GetSink(ctx context.Context, m *cofferv1.GetSinkRequest) (*cofferv1.GetSinkResponse, error) {
	id := sinkIDOf(ctx, m.GetName())
	k, err := s.sinks.Sink(ctx, id)
	if err != nil {
		return nil, err
	}
	cursors, err := s.sinks.Cursors(ctx, id)
	if err != nil {
		return nil, err
	}
	out, err := s.sinkOf(&k)
	if err != nil {
		return nil, err
	}
	res := &cofferv1.GetSinkResponse{Sink: out, Cursors: make([]*cofferv1.SinkCursor, len(cursors))}
	var g errgroup.Group
	g.SetLimit(db.MaxParallel)
	for i, c := range cursors {
		g.Go(func() error {
			lag, err := s.sinks.Lag(ctx, c.At, maxLagBlocks)
			var r *ledger.Rejection
			if errors.As(err, &r) && (r.Code == ledger.BadCursor || r.Code == ledger.EventsTrimmed) {
				c.Trouble, err = cmp.Or(c.Trouble, r.Error()), nil // report the error on this cursor, not for the call
			}
			res.Cursors[i] = &cofferv1.SinkCursor{
				Partition: uint32(c.At.Partition), Cursor: c.At.String(), Delivered: c.Delivered, Parked: c.Parked, Trouble: convert.Text(c.Trouble), TroubleTime: convert.Timestamp(c.Since),
				BehindBlocks: uint32(lag.Blocks), OldestTime: convert.Timestamp(lag.Oldest),
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	return res, nil
}

func (s *sinkService) ListSinks(ctx context.Context, _ *cofferv1.ListSinksRequest) (*cofferv1.ListSinksResponse, error) {
	all, err := s.sinks.Sinks(ctx, tenantOf(ctx))
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListSinksResponse{}
	for i := range all {
		out, err := s.sinkOf(&all[i])
		if err != nil {
			return nil, err
		}
		res.Sinks = append(res.Sinks, out)
	}
	return res, nil
}

// setState pauses or resumes a sink.
func (s *sinkService) setState(ctx context.Context, name string, st schema.SinkState, reason string) (*cofferv1.Sink, error) {
	k, err := s.sinks.ChangeSink(ctx, sinkIDOf(ctx, name), 0, func(k *schema.Sink) { k.State, k.Reason = st, reason })
	if err != nil {
		return nil, err
	}
	return s.sinkOf(&k)
}

func (s *sinkService) PauseSink(ctx context.Context, m *cofferv1.PauseSinkRequest) (*cofferv1.PauseSinkResponse, error) {
	out, err := s.setState(ctx, m.GetName(), schema.SinkPaused, m.GetReason())
	return &cofferv1.PauseSinkResponse{Sink: out}, err
}

func (s *sinkService) ResumeSink(ctx context.Context, m *cofferv1.ResumeSinkRequest) (*cofferv1.ResumeSinkResponse, error) {
	out, err := s.setState(ctx, m.GetName(), schema.SinkRunning, "")
	return &cofferv1.ResumeSinkResponse{Sink: out}, err
}

func (s *sinkService) RewindSink(ctx context.Context, m *cofferv1.RewindSinkRequest) (*cofferv1.RewindSinkResponse, error) {
	from, r := startOf(m.GetStart())
	if r != nil {
		return nil, r
	}
	if m.GetStart().GetAt() == nil && len(from.Cursors) > 0 {
		from.Now = false // only cursors were given, so the other partitions must stay where they are
	}
	return &cofferv1.RewindSinkResponse{}, s.sinks.RewindSink(ctx, sinkIDOf(ctx, m.GetName()), from)
}

func (s *sinkService) PingSink(ctx context.Context, m *cofferv1.PingSinkRequest) (*cofferv1.PingSinkResponse, error) {
	k, err := s.sinks.Sink(ctx, sinkIDOf(ctx, m.GetName()))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	if err := s.drivers.Ping(ctx, &k); err != nil {
		return &cofferv1.PingSinkResponse{Problem: convert.Text(err.Error())}, nil
	}
	return &cofferv1.PingSinkResponse{Ok: true}, nil
}

func (s *sinkService) DeleteSink(ctx context.Context, m *cofferv1.DeleteSinkRequest) (*cofferv1.DeleteSinkResponse, error) {
	return &cofferv1.DeleteSinkResponse{}, s.sinks.DeleteSink(ctx, sinkIDOf(ctx, m.GetName()))
}

func parkedKeyOf(k *schema.ParkedKey) *cofferv1.ParkedKey {
	return &cofferv1.ParkedKey{
		Key: k.Key, Partition: uint32(k.Partition), SinceTime: convert.Timestamp(k.Since), Reason: convert.Text(k.Reason), Tries: k.Tries, Events: k.Events, Retrying: k.Retrying,
	}
}

func (s *sinkService) ListParked(ctx context.Context, m *cofferv1.ListParkedRequest) (*cofferv1.ListParkedResponse, error) {
	keys, next, err := s.sinks.ParkedKeys(ctx, sinkIDOf(ctx, m.GetSink()), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListParkedResponse{NextPageToken: next}
	for i := range keys {
		res.Keys = append(res.Keys, parkedKeyOf(&keys[i]))
	}
	return res, nil
}

func (s *sinkService) GetParked(ctx context.Context, m *cofferv1.GetParkedRequest) (*cofferv1.GetParkedResponse, error) {
	id := sinkIDOf(ctx, m.GetSink())
	partitions, err := s.sinks.ParkedIn(ctx, id, m.GetKey())
	if err != nil {
		return nil, err
	}
	res := &cofferv1.GetParkedResponse{}
	for _, p := range partitions {
		k, events, err := s.sinks.ParkedEvents(ctx, id, p, m.GetKey(), maxParkedEvents)
		if err != nil {
			return nil, err
		}
		res.Keys = append(res.Keys, parkedKeyOf(&k))
		for _, e := range events {
			res.Events = append(res.Events, convert.EventOf(e))
		}
	}
	return res, nil
}

func (s *sinkService) RetryParked(ctx context.Context, m *cofferv1.RetryParkedRequest) (*cofferv1.RetryParkedResponse, error) {
	id := sinkIDOf(ctx, m.GetSink())
	partitions, err := s.sinks.ParkedIn(ctx, id, m.GetKey())
	if err != nil {
		return nil, err
	}
	for _, p := range partitions {
		if err := s.sinks.RetryParked(ctx, id, p, m.GetKey()); err != nil {
			return nil, err
		}
	}
	return &cofferv1.RetryParkedResponse{}, nil
}

func (s *sinkService) SkipParked(ctx context.Context, m *cofferv1.SkipParkedRequest) (*cofferv1.SkipParkedResponse, error) {
	id := sinkIDOf(ctx, m.GetSink())
	if m.GetEventId() != "" {
		return s.skipEvent(ctx, id, m)
	}
	partitions, err := s.sinks.ParkedIn(ctx, id, m.GetKey())
	if err != nil {
		return nil, err
	}
	res := &cofferv1.SkipParkedResponse{}
	for _, p := range partitions {
		skipped, err := s.sinks.SkipParked(ctx, id, p, m.GetKey(), m.GetReason(), m.GetAll())
		if err != nil {
			return nil, err
		}
		for _, at := range skipped {
			res.EventIds = append(res.EventIds, at.String())
		}
	}
	return res, nil
}

// skipEvent skips the one event that the caller names.
func (s *sinkService) skipEvent(ctx context.Context, id schema.SinkID, m *cofferv1.SkipParkedRequest) (*cofferv1.SkipParkedResponse, error) {
	at, err := event.ParsePosition(m.GetEventId())
	switch {
	case err != nil:
		return nil, &ledger.Rejection{
			Code: ledger.InvalidArgument, Field: "event_id", Value: fmt.Sprintf("%.80q", m.GetEventId()),
			Limit: "an event ID, such as 1-03-000000000000000700000000-2", Message: "is not an event ID",
		}
	case m.GetAll():
		return nil, &ledger.Rejection{Code: ledger.InvalidArgument, Field: "all", Value: "true", Limit: "false with event_id", Message: "conflicts with event_id"}
	}
	if err := s.sinks.SkipEvent(ctx, id, m.GetKey(), m.GetReason(), at); err != nil {
		return nil, err
	}
	return &cofferv1.SkipParkedResponse{EventIds: []string{at.String()}}, nil
}

func (s *sinkService) ListSkipped(ctx context.Context, m *cofferv1.ListSkippedRequest) (*cofferv1.ListSkippedResponse, error) {
	events, next, err := s.sinks.Skipped(ctx, sinkIDOf(ctx, m.GetSink()), db.Page{Size: int(m.GetPageSize()), Token: m.GetPageToken()})
	if err != nil {
		return nil, err
	}
	res := &cofferv1.ListSkippedResponse{NextPageToken: next}
	for i := range events {
		e := &events[i]
		res.Events = append(res.Events, &cofferv1.SkippedEvent{EventId: e.At.String(), Key: e.Key, Reason: convert.Text(e.Reason), Time: convert.Timestamp(e.Time)})
	}
	return res, nil
}
