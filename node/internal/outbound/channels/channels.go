// Package channels queries payment channels for the outcome of payments. It posts a request, signed like a webhook, to the
// channel's configured endpoint. Package rpc/receiver implements the channel's side. Besides that package, it
// imports ledger, ledger/payment and node/internal/outbound.
//
//	request:  {"payment_id": "p-1", "amount_minor": "9990", "currency": "BRL", "order_id": "o-1", …}
//	response: 200 {"result": "succeeded", "channel_reference": "ch_17"}
//
// The result is accepted, succeeded, declined, failed or not_found. Any other response, or none, leaves the outcome
// unknown.
// Repeated failures trigger exponential backoff per channel.
package channels

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/internal/redact"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/payment"
	"github.com/coffer-ledger/coffer/node/internal/outbound"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

const (
	// timeout limits each query.
	timeout = 10 * time.Second
	// After failureThreshold consecutive failures, a channel is paused for minBackoff. The pause doubles with each
	// further failure, up to maxBackoff.
	failureThreshold = 5
	minBackoff       = 30 * time.Second
	maxBackoff       = 10 * time.Minute
	// maxChannels limits the cache of channel states, which is cleared when full.
	maxChannels = 4096
)

// Asker queries payment channels. It is safe for concurrent use.
type Asker struct {
	caller *outbound.Caller
	now    func() time.Time

	mu       sync.Mutex
	channels capped.Map[[2]string, *channelState] // by tenant and channel name
}

// channelState holds a channel's rate limiter and backoff.
type channelState struct {
	rate        *rate.Limiter
	failed      int // number of consecutive failed queries
	pausedUntil time.Time
}

// New returns an Asker that is subject to the same address restrictions as sinks.
func New(d outbound.Deps) *Asker {
	a := &Asker{caller: outbound.NewCaller(d), now: d.Now}
	if a.now == nil {
		a.now = time.Now
	}
	return a
}

// stateOf returns the state of c, creating it if needed. a.mu must be held.
func (a *Asker) stateOf(c *payment.Channel) *channelState {
	k := [2]string{c.Tenant, c.Name}
	state := a.channels[k]
	if state == nil {
		state = &channelState{rate: rate.NewLimiter(0, 0)}
		a.channels.Put(k, state, maxChannels)
	}
	if l := rate.Limit(c.Rate); state.rate.Limit() != l {
		state.rate = rate.NewLimiter(l, int(c.Rate))
	}
	return state
}

// Wait returns how long the caller must wait before querying c, given the channel's rate limit and backoff. If Wait
// returns 0, the query may be sent now and has been counted against the rate limit.
func (a *Asker) Wait(c *payment.Channel) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	state, now := a.stateOf(c), a.now()
	if state.pausedUntil.After(now) {
		return state.pausedUntil.Sub(now)
	}
	r := state.rate.ReserveN(now, 1)
	if d := r.DelayFrom(now); d > 0 {
		r.CancelAt(now)
		// Wait at least a second, because other waiting queries compete for the next free slot.
		return max(d, time.Second)
	}
	return 0
}

// recordResult updates the backoff of c after a query.
func (a *Asker) recordResult(c *payment.Channel, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	state := a.stateOf(c)
	if ok {
		state.failed, state.pausedUntil = 0, time.Time{}
		return
	}
	if state.failed++; state.failed >= failureThreshold {
		state.pausedUntil = a.now().Add(pause.Ceiling(minBackoff, maxBackoff, state.failed-failureThreshold))
	}
}

// Ask queries a channel and returns its response as a report. If there is no usable response, the report has the result
// payment.ResultNothing, and the error as its text.
func (a *Asker) Ask(ctx context.Context, c *payment.Channel, q *payment.Question) payment.Report {
	r, err := a.ask(ctx, c, q)
	a.recordResult(c, err == nil)
	if err != nil {
		return payment.Report{Refund: q.Refund, Result: payment.ResultNothing, Source: payment.ByQuery, Text: err.Error()}
	}
	return r
}

func (a *Asker) ask(ctx context.Context, c *payment.Channel, q *payment.Question) (payment.Report, error) {
	var empty payment.Report
	key, err := receiver.ParseKey(c.KeyID, c.Secret)
	if err != nil {
		return empty, err
	}
	body, err := json.Marshal(q)
	if err != nil {
		return empty, err
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	response, err := a.caller.Call(ctx, c.URL, key, fmt.Sprintf("%016x-%d", ledger.Hash64(0, q.Payment, q.Refund), q.Number), body)
	if err != nil {
		return empty, fmt.Errorf("no usable response: %w", err)
	}
	var parsed payment.Answer
	if err := json.Unmarshal([]byte(response), &parsed); err != nil {
		return empty, fmt.Errorf("invalid response: %w: %.100q", err, redact.Echo(response, c.URL))
	}
	return parsed.Report(q.Refund)
}
