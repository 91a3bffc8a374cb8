package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log" //nolint:depguard // applications import this package, and need not use zerolog
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const (
	defaultHoldTTL       = 15 * time.Minute
	defaultMeterInterval = 10 * time.Second
	defaultMeterTimeout  = 5 * time.Second
)

// ErrMeterClosed is the error of a call to a [Meter] after its Close.
var ErrMeterClosed = errors.New("the meter is closed")

// Meter bills calls to prepaid wallets. It is safe for concurrent use. Get it from [Client.NewMeter].
//
// Each call is held before it starts, states its count every 10 seconds, and is billed when it ends. If the process
// dies, Coffer bills the last count that it has. A bill that fails is repeated for as long as the process lives, so
// call Flush before a serverless function responds, and Close before the process ends.
type Meter struct {
	client   *Client
	unit     string
	interval time.Duration
	timeout  time.Duration
	observe  func(id string, err error)

	inOutage atomic.Bool  // Coffer has not answered the last request
	finished atomic.Int64 // the number of totals that Coffer has taken

	mu      sync.Mutex
	running map[string]*MeteredCharge
	bills   map[string]*bill
	closed  bool
}

// MeterOption configures a Meter.
type MeterOption func(*Meter)

// WithMeterInterval sets the time between a call's running totals. It defaults to 10 seconds, and is at most a third of
// the hold's TTL.
func WithMeterInterval(d time.Duration) MeterOption {
	return func(m *Meter) { m.interval = cmp.Or(max(d, 0), defaultMeterInterval) }
}

// WithMeterTimeout bounds each request of a meter, with all its attempts. It defaults to 5 seconds.
func WithMeterTimeout(d time.Duration) MeterOption { return func(m *Meter) { m.timeout = d } }

// WithMeterObserver has f called, concurrently, for each total that fails. By default, package log gets these errors.
func WithMeterObserver(f func(id string, err error)) MeterOption {
	return func(m *Meter) { m.observe = f }
}

// NewMeter returns a meter for wallets in the given unit, such as "CREDIT" or "USD/6".
func (c *Client) NewMeter(unit string, opts ...MeterOption) *Meter {
	m := &Meter{
		client: c, unit: unit, interval: defaultMeterInterval, timeout: defaultMeterTimeout,
		observe: func(id string, err error) { log.Printf("coffer: a total of charge %s has failed: %v", id, err) },
		running: map[string]*MeteredCharge{}, bills: map[string]*bill{},
	}
	for _, opt := range opts {
		opt(m)
	}
	return m
}

// MeteredCall describes a call before it starts.
type MeteredCall struct {
	Wallet string
	// AtMost is the most that the call can cost, including its prompt.
	AtMost     int64
	Attributes map[string]string
	// TTL is how long the hold lasts without a sign of life. It defaults to 15 minutes.
	TTL time.Duration
}

// Charge holds the most that a call can cost, and then runs work. It returns the error of the hold, or else that of work.
//
// However work ends, even by a panic or after ctx is cancelled, the meter bills the final cost, or else the count.
// Without either, it releases the hold. Charge waits for that unless Coffer is down. A bill that fails is no error of
// Charge, and is repeated.
func (m *Meter) Charge(ctx context.Context, call MeteredCall, work func(*MeteredCharge) error) error {
	call.TTL = cmp.Or(call.TTL, defaultHoldTTL)
	start := time.Now()

	charge, err := m.holdMakingRoom(ctx, call)
	if err != nil {
		return err
	}

	reportCtx, stopReports := context.WithCancel(context.WithoutCancel(ctx))
	var reports sync.WaitGroup
	reports.Go(func() { charge.report(reportCtx, start, call.TTL) })

	defer func() {
		stopReports()
		reports.Wait()

		wasDown := m.inOutage.Load()
		if request := m.end(charge); request != nil && !wasDown {
			<-request.done
		}
	}()
	return work(charge)
}

func (m *Meter) holdMakingRoom(ctx context.Context, call MeteredCall) (*MeteredCharge, error) {
	finished := m.finished.Load()
	charge, err := m.hold(ctx, call)
	if !hasReason(err, ledger.DebtCapReached, ledger.InsufficientBudget, ledger.LimitReachedCode) {
		return charge, err
	}

	// After an outage, the last call still holds 620 of 1,100 credits, although it cost 40. Its bill makes room for this one.
	for _, request := range m.sendBills(func(b *bill) bool { return !b.isRejected }) {
		_ = request.wait(ctx)
	}
	if m.finished.Load() == finished {
		return nil, err
	}
	return m.hold(ctx, call)
}

func (m *Meter) hold(ctx context.Context, call MeteredCall) (*MeteredCharge, error) {
	// The ID is never the caller's: repeating one would replay its hold, and the second call would be free.
	charge := &MeteredCharge{id: rand.Text(), meter: m, count: total{usage: usageOf(nil, call.Attributes["model"])}}
	if err := m.change(func() { m.running[charge.id] = charge }); err != nil {
		return nil, err
	}

	err := meterRequest(ctx, m, m.client.Hold, &cofferv1.HoldRequest{
		JobId: charge.id, Wallet: call.Wallet, AmountMinor: call.AtMost, Currency: m.unit, Ttl: durationpb.New(call.TTL), Attributes: call.Attributes,
	})
	if err == nil {
		return charge, nil
	}

	// Releases are never throttled, so 1,000 refused holds must not become 1,000 releases of nothing.
	if errors.Is(err, ErrOutcomeUnknown) {
		m.end(charge)
	} else {
		_ = m.change(func() { delete(m.running, charge.id) })
	}
	return nil, err
}

// end ends a call, and returns the request that sends its bill, or nil if there is nothing to send.
func (m *Meter) end(charge *MeteredCharge) (request *billRequest) {
	_ = m.change(func() {
		m.stopCounting(charge)
		if b := m.bills[charge.id]; b != nil {
			request = m.send(b)
		}
	})
	return request
}

// stopCounting turns a call's count into its bill. The caller holds m.mu.
func (m *Meter) stopCounting(charge *MeteredCharge) {
	delete(m.running, charge.id)
	if charge.state == chargeCounting {
		charge.count.stage = cofferv1.ChargeStage_CHARGE_STAGE_ENDED
		m.billOf(charge.id).add(charge.count)
	}
	charge.state = chargeEnded
}

// SetFinalCost states what a call has cost in all, with its model and tokens, which may be nil. Any process may do so,
// at any time and repeatedly.
//
// This ends the count, and Coffer bills or refunds the difference. The latest cost stands, but 0 yields to any other.
// The meter starts sending at once. Call Flush before you answer a webhook.
func (m *Meter) SetFinalCost(id string, cost int64, usage *cofferv1.ModelUsage) error {
	if r := ledger.CheckID("id", id); r != nil {
		return r
	}
	if err := checkCost(cost); err != nil {
		return err
	}

	return m.change(func() {
		var known *cofferv1.ModelUsage
		if charge := m.running[id]; charge != nil {
			known, charge.state = charge.count.usage, chargeFinal
		} else if b := m.bills[id]; b != nil {
			known = b.last().usage
		}
		if usage != nil {
			known = usageOf(usage, known.GetModel())
		}

		b := m.billOf(id)
		b.add(total{stage: cofferv1.ChargeStage_CHARGE_STAGE_FINAL, cost: cost, usage: known})
		m.send(b)
	})
}

// Flush tries to send every bill now, and returns the error of a bill that stays unsent. It returns a rejection only
// once, or one bill would fail every webhook.
func (m *Meter) Flush(ctx context.Context) error {
	var first error
	for _, request := range m.sendBills(func(*bill) bool { return true }) {
		err := request.wait(ctx)
		if err == nil || ctx.Err() != nil || isUnanswered(err) {
			first = cmp.Or(first, err)
		} else if !request.wasReturned {
			first = cmp.Or(first, err)
			_ = m.change(func() { request.bill.isReturned = true })
		}
	}
	return first
}

// Unsettled returns the ended and final costs that Coffer has yet to take, by charge ID.
func (m *Meter) Unsettled() map[string]int64 {
	m.mu.Lock()
	defer m.mu.Unlock()

	costs := map[string]int64{}
	for id, b := range m.bills {
		if last := b.last(); last.cost > 0 || last.isFinal() {
			costs[id] = last.cost
		}
	}
	return costs
}

// Close ends all calls, and tries each bill once more. Its error lists the bills that are lost.
func (m *Meter) Close(ctx context.Context) error {
	_ = m.change(func() {
		for _, charge := range m.running {
			m.stopCounting(charge)
		}
		m.closed = true
	})

	var first error
	for _, request := range m.sendBills(func(*bill) bool { return true }) {
		first = cmp.Or(first, request.wait(ctx))
	}
	if left := m.Unsettled(); len(left) > 0 {
		return fmt.Errorf("close the meter: the calls %v are not billed: %w", left, first)
	}
	return nil
}

// change runs f under the lock, unless the meter is closed.
func (m *Meter) change(f func()) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.closed {
		return ErrMeterClosed
	}
	f()
	return nil
}

// meterRequest sends a request within the meter's timeout, and notes whether Coffer answers.
func meterRequest[Req any](ctx context.Context, m *Meter, send func(context.Context, Req) (*cofferv1.Outcome, error), req Req) error {
	_, err := withTimeout(m.timeout, send)(ctx, req)

	// A caller who leaves says nothing about Coffer, and an overloaded server has answered.
	if ctx.Err() == nil {
		m.inOutage.Store(isUnanswered(err) && !hasReason(err, ledger.Overloaded))
	}
	return err
}

func checkCost(cost int64) error {
	if cost < 0 {
		return fmt.Errorf("cost is %d (allowed: 0 or more, in minor units)", cost)
	}
	return nil
}
