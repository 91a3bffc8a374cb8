package client

import (
	"context"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Subscribe streams events and calls onEvent for each one, on the calling goroutine. It returns when ctx is done,
// onEvent returns an error, or the stream breaks. If onHeartbeat is not nil, it is called for every heartbeat. To
// resume, subscribe again with the cursors of the last heartbeat, and replace those of the partitions that have
// delivered an event since with its ID. Event IDs alone resume at the oldest one's commit, and do not rule out gaps.
func (c *Client) Subscribe(ctx context.Context, req *cofferv1.SubscribeRequest, onEvent func(*cofferv1.Event) error, onHeartbeat func(*cofferv1.Heartbeat)) error {
	stream, err := c.events.Subscribe(ctx, req)
	if err != nil {
		return streamError(err)
	}
	defer func() { _ = stream.Close() }()
	for {
		m, err := stream.Receive()
		if err != nil {
			return streamError(err)
		}
		if h := m.GetHeartbeat(); h != nil && onHeartbeat != nil {
			onHeartbeat(h)
		}
		if e := m.GetEvent(); e != nil {
			if err := onEvent(e); err != nil {
				return err
			}
		}
	}
}

// CreateSink creates an event sink.
func (c *Client) CreateSink(ctx context.Context, req *cofferv1.CreateSinkRequest) (*cofferv1.CreateSinkResponse, error) {
	return call(ctx, c, kindCommand, c.sinks.CreateSink, req)
}

// UpdateSink replaces a sink's configuration and filter.
func (c *Client) UpdateSink(ctx context.Context, req *cofferv1.UpdateSinkRequest) (*cofferv1.Sink, error) {
	res, err := call(ctx, c, kindCommand, c.sinks.UpdateSink, req)
	if err != nil {
		return nil, err
	}
	return res.GetSink(), nil
}

// GetSink returns a sink and its delivery progress.
func (c *Client) GetSink(ctx context.Context, name string) (*cofferv1.GetSinkResponse, error) {
	return call(ctx, c, kindRead, c.sinks.GetSink, &cofferv1.GetSinkRequest{Name: name})
}

// ListSinks returns the tenant's sinks.
func (c *Client) ListSinks(ctx context.Context) ([]*cofferv1.Sink, error) {
	res, err := call(ctx, c, kindRead, c.sinks.ListSinks, &cofferv1.ListSinksRequest{})
	if err != nil {
		return nil, err
	}
	return res.GetSinks(), nil
}

// PauseSink stops deliveries to a sink.
func (c *Client) PauseSink(ctx context.Context, name, reason string) (*cofferv1.Sink, error) {
	res, err := call(ctx, c, kindCommand, c.sinks.PauseSink, &cofferv1.PauseSinkRequest{Name: name, Reason: reason})
	if err != nil {
		return nil, err
	}
	return res.GetSink(), nil
}

// ResumeSink resumes deliveries to a paused sink.
func (c *Client) ResumeSink(ctx context.Context, name string) (*cofferv1.Sink, error) {
	res, err := call(ctx, c, kindCommand, c.sinks.ResumeSink, &cofferv1.ResumeSinkRequest{Name: name})
	if err != nil {
		return nil, err
	}
	return res.GetSink(), nil
}

// RewindSink moves a sink's cursors to the given position, from which delivery then continues.
func (c *Client) RewindSink(ctx context.Context, name string, start *cofferv1.EventStart) error {
	_, err := call(ctx, c, kindCommand, c.sinks.RewindSink, &cofferv1.RewindSinkRequest{Name: name, Start: start})
	return err
}

// PingSink checks that the server can reach a sink's receiver.
func (c *Client) PingSink(ctx context.Context, name string) (*cofferv1.PingSinkResponse, error) {
	return call(ctx, c, kindRead, c.sinks.PingSink, &cofferv1.PingSinkRequest{Name: name})
}

// DeleteSink removes a sink.
func (c *Client) DeleteSink(ctx context.Context, name string) error {
	_, err := call(ctx, c, kindCommand, c.sinks.DeleteSink, &cofferv1.DeleteSinkRequest{Name: name})
	return err
}

// ListParked returns one page of a sink's parked keys, which are event keys whose delivery was suspended after
// repeated failures.
func (c *Client) ListParked(ctx context.Context, req *cofferv1.ListParkedRequest) (*cofferv1.ListParkedResponse, error) {
	return call(ctx, c, kindRead, c.sinks.ListParked, req)
}

// GetParked returns a parked key and its earliest events.
func (c *Client) GetParked(ctx context.Context, sink, key string) (*cofferv1.GetParkedResponse, error) {
	return call(ctx, c, kindRead, c.sinks.GetParked, &cofferv1.GetParkedRequest{Sink: sink, Key: key})
}

// RetryParked retries delivery of a parked key's events.
func (c *Client) RetryParked(ctx context.Context, sink, key string) error {
	_, err := call(ctx, c, kindCommand, c.sinks.RetryParked, &cofferv1.RetryParkedRequest{Sink: sink, Key: key})
	return err
}

// SkipParked skips events of a parked key and returns their IDs. A request without an event ID is not retried,
// because a retry could also skip the next event.
func (c *Client) SkipParked(ctx context.Context, req *cofferv1.SkipParkedRequest) ([]string, error) {
	if req.GetEventId() != "" {
		res, err := call(ctx, c, kindCommand, c.sinks.SkipParked, req)
		if err != nil {
			return nil, err
		}
		return res.GetEventIds(), nil
	}
	res, err := withTimeout(c.opt.attemptTimeout, c.sinks.SkipParked)(ctx, req)
	if err != nil {
		return nil, streamError(err)
	}
	return res.GetEventIds(), nil
}

// ListSkipped returns one page of a sink's skipped events.
func (c *Client) ListSkipped(ctx context.Context, req *cofferv1.ListSkippedRequest) (*cofferv1.ListSkippedResponse, error) {
	return call(ctx, c, kindRead, c.sinks.ListSkipped, req)
}
