package demo

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// hold reserves with a short TTL and leaves the hold to expire.
func (d *runner) hold(ctx context.Context, o *order) error {
	d.tally.expectRow()
	if err := d.reserve(ctx, o, 1, shortTTL); err != nil {
		return err
	}
	o.held = true
	return nil
}

// awaitExpiries waits for the scanner to expire the short holds and returns the orders whose holds expired. The
// other orders are recorded as failures.
func (d *runner) awaitExpiries(ctx context.Context, expiring []*order) (expired []*order, err error) {
	callsBefore := d.transport.calls.Load()
	var mu sync.Mutex
	err = d.forEachOrder(ctx, "expiries", expiring, func(o *order) error {
		if err := d.awaitExpiry(ctx, o); err != nil {
			return err
		}
		d.tally.move(o.budget, -o.amount, 0, 0)
		d.tally.inc("expired")
		mu.Lock()
		defer mu.Unlock()
		expired = append(expired, o)
		return nil
	})
	d.polls = d.transport.calls.Load() - callsBefore
	return expired, err
}

// awaitExpiry polls one hold until it has expired.
func (d *runner) awaitExpiry(ctx context.Context, o *order) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		got, err := d.client.GetReservation(ctx, o.id, o.benefit)
		if err != nil {
			return err
		}
		switch s := got[0].GetState(); {
		case s == cofferv1.ReservationState_RESERVATION_STATE_EXPIRED:
			return nil
		case s != cofferv1.ReservationState_RESERVATION_STATE_RESERVED:
			return fmt.Errorf("state is %s, want EXPIRED", stateName(s))
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// checkStaysExpired checks that a duplicate Reserve does not revive an expired hold.
func (d *runner) checkStaysExpired(ctx context.Context, o *order) error {
	out, err := d.client.Reserve(ctx, o.reserve(1, shortTTL))
	if err != nil {
		return err
	}
	if !out.GetReplayed() {
		return fmt.Errorf("a duplicate of an expired reserve took effect")
	}
	got, err := d.client.GetReservation(ctx, o.id, o.benefit)
	if err != nil {
		return err
	}
	if s := got[0].GetState(); s != cofferv1.ReservationState_RESERVATION_STATE_EXPIRED {
		return fmt.Errorf("state is %s, want EXPIRED", stateName(s))
	}
	return nil
}

// lateCommit commits an expired hold and checks that the budget's policy applies.
func (d *runner) lateCommit(ctx context.Context, o *order) error {
	out, err := d.client.Commit(ctx, o.commit(1))
	if o.budget == couponBudget {
		if err := expectRejection(err, ledger.LateCommitCase); err != nil {
			return err
		}
		d.tally.inc("late_commit_case")
		return nil
	}
	if err != nil {
		return err
	}
	if !out.GetLate() {
		return fmt.Errorf("a commit after expiry was not marked as late")
	}
	d.tally.move(o.budget, 0, o.amount, 0)
	d.tally.inc("late_commit_reclaimed")
	return nil
}

// refund pays, sends a partial refund twice with the same id, then races two refunds of which only one can succeed.
func (d *runner) refund(ctx context.Context, o *order) error {
	if err := d.checkout(ctx, o); err != nil {
		return err
	}
	part := o.amount / unitsPerCart
	for i := range 2 {
		out, err := d.client.RefundOrder(ctx, o.refund("r-1", 1))
		if err != nil {
			return err
		}
		if i == 1 && !out.GetReplayed() {
			return errors.New("refund r-1 took effect a second time")
		}
	}
	d.tally.move(o.budget, 0, 0, part)
	d.tally.inc("refunds")
	d.tally.inc("refund_repeats_answered")

	// Three units are left, and each of these returns has two.
	var wg sync.WaitGroup
	errs := make([]error, 2)
	for i, id := range []string{"r-2", "r-3"} {
		wg.Go(func() { _, errs[i] = d.unbatched.RefundOrder(ctx, o.refund(id, 2)) })
	}
	wg.Wait()
	accepted := 0
	for _, err := range errs {
		switch {
		case err == nil:
			accepted++
		case client.ReasonOf(err) != ledger.RefundExceedsCommit:
			return err
		}
	}
	if accepted != 1 {
		return fmt.Errorf("%d of two refunds that together exceed the payment were accepted, want 1", accepted)
	}
	d.tally.move(o.budget, 0, 0, 2*part)
	d.tally.inc("refunds")
	d.tally.inc("refunds_above_payment_refused")
	return nil
}

// reinstatedRefund refunds in two parts and then cancels the second refund.
func (d *runner) reinstatedRefund(ctx context.Context, o *order) error {
	if err := d.checkout(ctx, o); err != nil {
		return err
	}
	part := o.amount / unitsPerCart
	if _, err := d.client.RefundOrder(ctx, o.refund("r-1", 1)); err != nil {
		return err
	}
	d.tally.move(o.budget, 0, 0, part)
	if _, err := d.client.RefundOrder(ctx, o.refund("r-2", unitsPerCart-1)); err != nil {
		return err
	}
	d.tally.move(o.budget, 0, 0, o.amount-part)
	d.tally.add("refunds", 2)
	undo := &cofferv1.RefundOrderRequest{OrderId: o.id, RefundId: "r-2", Undo: true}
	if _, err := d.client.RefundOrder(ctx, undo); err != nil {
		return err
	}
	d.tally.move(o.budget, 0, 0, -(o.amount - part))
	d.tally.inc("refunds_reinstated")
	return nil
}

func stateName(s cofferv1.ReservationState) string { return terminal.Enum(s, "RESERVATION_STATE_") }
