package relay

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/event"
	"github.com/coffer-ledger/coffer/ledger/store/outbox"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
)

// retryResult is the outcome of retrying a parked key: the key was emptied, a delivery failed, or the store failed.
type retryResult struct {
	key          *key
	retryRequest uint64 // key.retryRequest when the retry began
	emptied      bool   // no parked events are left
	deliveryErr  error  // why a delivery failed
	gaveUp       bool   // the failure was the last allowed attempt, so the key needs manual review
	err          error  // a store error, or the context's error
}

// readRetries reads and schedules the pending retries of parked keys.
func (f *flow) readRetries(ctx context.Context) error {
	requests, err := f.r.st.ParkedRetries(ctx, f.sink.SinkID, f.partition, outbox.MaxParked)
	if err != nil {
		return err
	}
	now := time.Now()
	for _, req := range requests {
		k := f.keys[req.Key]
		if k == nil || !k.isStored() || k.retryRequest == req.Asked {
			continue
		}
		k.retryRequest, k.tries = req.Asked, 0
		if k.state == parked {
			f.schedule(k, now)
		}
	}
	return nil
}

// schedule sets the time of a parked key's next retry.
func (f *flow) schedule(k *key, at time.Time) {
	f.unschedule(k)
	k.nextRetry = at
	i, _ := slices.BinarySearchFunc(f.due, at, func(k *key, at time.Time) int { return k.nextRetry.Compare(at) })
	f.due = slices.Insert(f.due, i, k)
}

func (f *flow) unschedule(k *key) {
	if !k.nextRetry.IsZero() {
		i := slices.Index(f.due, k)
		f.due = slices.Delete(f.due, i, i+1)
		k.nextRetry = time.Time{}
	}
}

// retry starts the retries that are due, unless the sink is backing off.
func (f *flow) retry(ctx context.Context, now time.Time) {
	if !f.sinkHealth.healthy && now.Before(f.sinkHealth.until) {
		return
	}
	for len(f.due) > 0 && !f.due[0].nextRetry.After(now) && f.retries < maxConcurrentRetries {
		k := f.due[0]
		f.unschedule(k)
		f.startRetry(ctx, k, nil)
	}
}

// startRetry delivers a parked key's events in a new goroutine. If the key was parked with an event in flight,
// firstResult is the result of that delivery; otherwise it is nil.
func (f *flow) startRetry(ctx context.Context, k *key, firstResult *deliveryResult) {
	k.setState(retrying)
	f.retries++
	t := retry{pump: f.pump, request: outbox.Retry{Key: k.name, Asked: k.retryRequest}, firstResult: firstResult, acceptedAtFailure: k.acceptedAtFailure}
	go func() {
		r := t.run(ctx)
		r.key, r.retryRequest = k, t.request.Asked
		f.retryResults <- r
	}()
}

// handleRetry updates a key's state after a retry.
func (f *flow) handleRetry(r retryResult) error {
	f.retries--
	k := r.key
	if errors.Is(r.err, outbox.ErrLeaseLost) {
		return r.err
	}
	if r.emptied || k.state == emptied {
		f.release(k)
		return nil
	}
	k.setState(parked)
	switch {
	case r.err != nil:
		f.log().Warn().Err(r.err).Msg("could not retry a parked key")
		f.schedule(k, time.Now().Add(f.r.cfg.MaxBackoff))
	case r.retryRequest != k.retryRequest: // an operator requested another retry meanwhile
		f.schedule(k, time.Now())
	case r.gaveUp:
		k.retryRequest = 0
	default:
		f.schedule(k, time.Now().Add(f.keyBackoff(k, r.deliveryErr)))
	}
	return nil
}

// keyBackoff counts a failure and returns the key's backoff, which is at least the delay that the receiver requested.
// The backoff normally grows to maxKeyBackoff. If no delivery has succeeded since the key's last failure, the whole
// sink may be down, so the backoff is capped at Config.MaxBackoff instead.
func (f *flow) keyBackoff(k *key, err error) time.Duration {
	limit := f.r.cfg.MaxBackoff
	if accepted := f.sink.health.accepted.Load(); accepted > k.acceptedAtFailure {
		limit, k.acceptedAtFailure = max(limit, maxKeyBackoff), accepted
	}
	k.tries++
	return max(pause.Backoff(firstBackoff, limit, k.tries-1), outbound.RetryAfter(err))
}

// retry delivers the parked events of a key.
type retry struct {
	pump              *pump
	request           outbox.Retry
	firstResult       *deliveryResult // result of the delivery that was in flight when the key was parked, or nil
	acceptedAtFailure uint64          // the sink's success count at the previous failure
}

// run delivers the key's events until none is left or one fails.
func (t *retry) run(ctx context.Context) (r retryResult) {
	p := t.pump
	for r.deliveryErr == nil {
		row, events, err := p.r.st.ParkedEvents(ctx, p.sink.SinkID, p.partition, t.request.Key, min(p.r.cfg.Batch, outbox.MaxParkedPage))
		if errors.Is(err, &ledger.Rejection{Code: ledger.ParkedNotFound}) {
			r.emptied = true
			return r
		}
		if err != nil {
			r.err = err
			return r
		}
		rel := outbox.Released{Retry: t.request}
		rel.Delivered, r.deliveryErr = t.send(ctx, events)
		if r.err = ctx.Err(); r.err != nil {
			return r
		}
		if r.deliveryErr != nil && (isRefused(r.deliveryErr) || p.sink.health.accepted.Load() > t.acceptedAtFailure) {
			rel.Failed, rel.Reason = true, parkReason(r.deliveryErr)
			rel.GiveUp = int(row.Tries)+1 >= p.r.cfg.maxTries(r.deliveryErr)
			r.gaveUp = rel.GiveUp
		}
		if len(rel.Delivered) > 0 || rel.Failed {
			if r.err = p.r.st.ReleaseParked(ctx, p.fence, p.sink.SinkID, rel); r.err != nil {
				return r
			}
		}
	}
	return r
}

// send delivers events in order, and stops at the first failure.
func (t *retry) send(ctx context.Context, events []*event.Event) (delivered []event.Position, err error) {
	for _, e := range events {
		if t.firstResult != nil && t.firstResult.At == e.At {
			err = t.firstResult.err
		} else {
			err = t.pump.sink.redeliver(ctx, e, t.pump.r.cfg.DeliverTimeout)
		}
		t.firstResult = nil
		if err != nil {
			return delivered, err
		}
		delivered = append(delivered, e.At)
	}
	return delivered, nil
}

// maxTries returns the number of failures like err after which a key needs manual review.
func (c *Config) maxTries(err error) int {
	if isRefused(err) {
		return c.Tries
	}
	return c.FailingTries
}

// parkReason returns the operator-facing reason for parking an event.
func parkReason(err error) string {
	var refused *outbound.RejectedError
	if errors.As(err, &refused) {
		return refused.Reason
	}
	return ledger.Truncate(err.Error(), outbound.MaxReason)
}
