package shard

import (
	"context"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/trace"

	"github.com/coffer-ledger/coffer/ledger/store"
)

// recordingSpan returns the span in ctx, or nil if it is not being recorded.
func recordingSpan(ctx context.Context) trace.Span {
	if s := trace.SpanFromContext(ctx); s.IsRecording() {
		return s
	}
	return nil
}

// traceBatch adds a child span for the batch's transaction to each traced call in the batch. The time before the
// child span is the call's queue wait.
func traceBatch(batch []segment, start time.Time, out []store.Applied, err error) {
	var calls map[trace.Span][]*task // each call's commands in this batch
	batchSize := 0
	for _, p := range batch {
		batchSize += len(p.tasks)
		if p.chain.call.span == nil {
			continue
		}
		if calls == nil {
			calls = map[trace.Span][]*task{}
		}
		calls[p.chain.call.span] = append(calls[p.chain.call.span], p.tasks...)
	}
	if calls == nil {
		return
	}
	end := time.Now()
	for parent, tasks := range calls {
		_, s := parent.TracerProvider().Tracer(tracerName).Start(trace.ContextWithSpan(context.Background(), parent), "batch",
			trace.WithTimestamp(start), trace.WithAttributes(
				attribute.String("coffer.bucket", tasks[0].bucket.String()),
				attribute.Int("coffer.commands", len(tasks)),
				attribute.Int("coffer.batch_commands", batchSize),
				attribute.Int("coffer.attempts", attemptsOf(out, err)),
			))
		s.End(trace.WithTimestamp(end))
	}
}

const tracerName = "github.com/coffer-ledger/coffer/shard"
