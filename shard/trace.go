package shard

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"github.com/coffer-ledger/coffer/ledger/store"
)

const tracerName = "github.com/coffer-ledger/coffer/shard"

// recordingSpan returns the span in ctx, or nil if it is not being recorded.
func recordingSpan(ctx context.Context) trace.Span {
	span := trace.SpanFromContext(ctx)
	if !span.IsRecording() {
		return nil
	}
	return span
}

// traceBatch adds a child span for the batch's transaction to each traced call in the batch. The time before the
// child span is the call's queue wait.
func traceBatch(segments []segment, start time.Time, results []store.Applied, err error) {
	var calls map[trace.Span][]*ticket // each call's commands in this batch
	batchSize := 0
	for _, seg := range segments {
		batchSize += len(seg.tickets)

		parent := seg.chain.call.span
		if parent == nil {
			continue
		}
		if calls == nil {
			calls = map[trace.Span][]*ticket{}
		}
		calls[parent] = append(calls[parent], seg.tickets...)
	}
	if calls == nil {
		return
	}

	end := time.Now()
	for parent, tickets := range calls {
		attributes := trace.WithAttributes(
			attribute.String("coffer.bucket", tickets[0].bucket.String()),
			attribute.Int("coffer.commands", len(tickets)),
			attribute.Int("coffer.batch_commands", batchSize),
			attribute.Int("coffer.attempts", attemptsOf(results, err)),
		)

		ctx := trace.ContextWithSpan(context.Background(), parent)
		_, span := parent.TracerProvider().Tracer(tracerName).Start(ctx, "batch", trace.WithTimestamp(start), attributes)
		span.End(trace.WithTimestamp(end))
	}
}
