package client

import (
	"context"
	"errors"
	"io"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// Streaming calls are not retried and are bounded only by ctx. If the stream breaks, the server stops the operation,
// and the caller decides whether to restart it.

// ErrNoReport indicates that a stream ended before its final message.
var ErrNoReport = errors.New("the stream ended before its result")

// receiver is a stream of responses.
type receiver[M any] interface {
	Receive() (M, error)
	Close() error
}

// drain calls onMessage for every message until the stream ends.
func drain[M any](stream receiver[M], onMessage func(M)) error {
	for {
		m, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return streamError(err)
		}
		onMessage(m)
	}
}

// streamError converts the error of a call that is not retried to an *Error.
func streamError(err error) error {
	e := classify(err, true).err
	e.Attempts = 1
	return e
}

// Audit checks every invariant on the live store and returns the report. If the callback progress is not nil, Audit
// calls it with each progress update, on the calling goroutine.
func (c *Client) Audit(ctx context.Context, progress func(*cofferv1.AuditProgress)) (*cofferv1.AuditReport, error) {
	stream, err := c.operator.Audit(ctx, &cofferv1.AuditRequest{})
	if err != nil {
		return nil, streamError(err)
	}
	defer func() { _ = stream.Close() }()
	var report *cofferv1.AuditReport
	err = drain(stream, func(m *cofferv1.AuditResponse) {
		if p := m.GetProgress(); p != nil && progress != nil {
			progress(p)
		}
		if r := m.GetReport(); r != nil {
			report = r
		}
	})
	if err == nil && report == nil {
		err = ErrNoReport
	}
	if err != nil {
		return nil, err
	}
	return report, nil
}

// TakeSnapshot copies the server's store while the server keeps serving, and returns a description of the snapshot. The
// callback progress may be nil.
func (c *Client) TakeSnapshot(ctx context.Context, progress func(done, total uint64)) (*cofferv1.Snapshot, error) {
	stream, err := c.operator.TakeSnapshot(ctx, &cofferv1.TakeSnapshotRequest{})
	if err != nil {
		return nil, streamError(err)
	}
	defer func() { _ = stream.Close() }()
	var snapshot *cofferv1.Snapshot
	err = drain(stream, func(m *cofferv1.TakeSnapshotResponse) {
		if snapshot = m.GetSnapshot(); progress != nil {
			progress(m.GetDoneBytes(), m.GetTotalBytes())
		}
	})
	if err == nil && snapshot == nil {
		err = ErrNoReport
	}
	return snapshot, err
}

// ExportCase calls onPart with the case and then with each part of its evidence. It stops if onPart returns an error.
func (c *Client) ExportCase(ctx context.Context, id string, onPart func(*cofferv1.ExportCaseResponse) error) error {
	stream, err := c.cases.ExportCase(ctx, &cofferv1.ExportCaseRequest{CaseId: id})
	if err != nil {
		return streamError(err)
	}
	defer func() { _ = stream.Close() }()
	for {
		part, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return streamError(err)
		}
		if err := onPart(part); err != nil {
			return err
		}
	}
}

// RebuildExpiry rebuilds the expiry index and returns the number of reservations scanned and rows written. The callback
// progress may be nil.
func (c *Client) RebuildExpiry(ctx context.Context, progress func(scanned, written uint64)) (scanned, written uint64, err error) {
	stream, err := c.operator.RebuildExpiry(ctx, &cofferv1.RebuildExpiryRequest{})
	if err != nil {
		return 0, 0, streamError(err)
	}
	defer func() { _ = stream.Close() }()
	done := false
	err = drain(stream, func(m *cofferv1.RebuildExpiryResponse) {
		scanned, written, done = m.GetReservationsScanned(), m.GetRowsWritten(), m.GetDone()
		if progress != nil {
			progress(scanned, written)
		}
	})
	if err == nil && !done {
		err = ErrNoReport
	}
	return scanned, written, err
}
