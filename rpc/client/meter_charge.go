package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

type chargeState uint8

const (
	chargeCounting chargeState = iota
	chargeFinal                // a final cost has ended the count
	chargeKept                 // the hold waits for a final cost
	chargeEnded
)

// MeteredCharge is a call that runs in [Meter.Charge]. It is safe for concurrent use. Its methods do not wait for
// Coffer, and fail only for a negative cost or once the call has ended.
type MeteredCharge struct {
	id    string
	meter *Meter

	// The meter's lock guards these.
	state chargeState
	count total
}

// ID returns the charge's ID, which [Meter.SetFinalCost] takes.
func (c *MeteredCharge) ID() string { return c.id }

// Add adds to the count. Do so before you pass the call's output on.
func (c *MeteredCharge) Add(cost int64) error {
	return c.whileCounting(func() error {
		if err := cmp.Or(checkCost(cost), checkCost(c.count.cost+cost)); err != nil {
			return err
		}
		c.count.cost += cost
		return nil
	})
}

// SetCount replaces the count, and its tokens, which may be nil. Use it for a provider that reports usage during a stream.
func (c *MeteredCharge) SetCount(cost int64, usage *cofferv1.ModelUsage) error {
	return c.whileCounting(func() error {
		if err := checkCost(cost); err != nil {
			return err
		}
		c.count = total{cost: cost, usage: usageOf(usage, c.count.usage.GetModel())}
		return nil
	})
}

// KeepHold keeps the hold until the call's final cost or the end of its TTL, beyond its work and any restart. Call it
// once the provider has accepted a task that ends by webhook. Only [Meter.SetFinalCost] bills that task.
func (c *MeteredCharge) KeepHold() error {
	return c.whileCounting(func() error {
		if c.count.cost > 0 {
			return fmt.Errorf("charge %s has a count", c.id)
		}
		c.state = chargeKept
		return nil
	})
}

// whileCounting runs f under the meter's lock. After a final cost, it does nothing.
func (c *MeteredCharge) whileCounting(f func() error) error {
	c.meter.mu.Lock()
	defer c.meter.mu.Unlock()

	switch c.state {
	case chargeCounting:
		return f()
	case chargeFinal:
		return nil
	default:
		return fmt.Errorf("charge %s is not running", c.id)
	}
}

// report sends running totals until ctx is done or the count ends. They keep the hold alive, and are billed if the
// process dies. One that fails needs no repeat, because the next one replaces it.
func (c *MeteredCharge) report(ctx context.Context, start time.Time, ttl time.Duration) {
	m := c.meter
	interval := min(m.interval, ttl/3)
	due, expiry := start.Add(interval), start.Add(ttl)

	for pause.For(ctx, time.Until(due)) {
		m.mu.Lock()
		count, state := c.count, c.state
		m.mu.Unlock()
		if state != chargeCounting {
			return
		}

		due = time.Now().Add(interval)
		count.stage = cofferv1.ChargeStage_CHARGE_STAGE_RUNNING
		err := meterRequest(ctx, m, m.client.Settle, count.request(c.id))

		if hasReason(err, ledger.UpgradeRequired) {
			expiry, err = c.extend(ctx, start, expiry, ttl)
		}
		if isUnanswered(err) {
			due = time.Now().Add(min(firstBillPause, interval))
		}
		if err != nil && ctx.Err() == nil {
			m.observe(c.id, err)
		}
	}
}

// extend keeps the hold alive in a store that records no running totals, and returns its expiry. A hold has few
// extensions, so each doubles its age.
func (c *MeteredCharge) extend(ctx context.Context, start, expiry time.Time, ttl time.Duration) (time.Time, error) {
	now := time.Now()
	if expiry.Sub(now) >= ttl/2 {
		return expiry, nil
	}

	ttl = max(ttl, now.Sub(start))
	err := meterRequest(ctx, c.meter, c.meter.client.Extend, &cofferv1.ExtendRequest{
		OrderId: c.id, BenefitKey: ledger.ChargeKey("", c.id).Benefit, Ttl: durationpb.New(ttl), OperationId: rand.Text(),
	})
	if err != nil {
		return expiry, err
	}
	return now.Add(ttl), nil
}

// usageOf returns a copy of a usage that can be sent, with the given model if it names none. It returns nil for an
// empty usage.
func usageOf(stated *cofferv1.ModelUsage, model string) *cofferv1.ModelUsage {
	usage := &cofferv1.ModelUsage{}
	proto.Merge(usage, stated)
	usage.Model = strings.ToValidUTF8(cmp.Or(usage.Model, model), "?")

	if proto.Size(usage) == 0 {
		return nil
	}
	return usage
}
