package demo

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// duplicateCallers is the number of callers that send the same command concurrently.
const duplicateCallers = 8

// reserve returns the order's Reserve request. Like commit, it sends nothing.
func (o *order) reserve(attempt uint32, ttl time.Duration) *cofferv1.ReserveRequest {
	return &cofferv1.ReserveRequest{
		OrderId: o.id, BenefitKey: o.benefit, Attempt: attempt, Budget: o.budget,
		AmountMinor: o.amount, Currency: currency, Ttl: durationpb.New(ttl),
	}
}

func (o *order) commit(attempt uint32) *cofferv1.CommitRequest {
	return &cofferv1.CommitRequest{OrderId: o.id, BenefitKey: o.benefit, Attempt: attempt, Budget: o.budget}
}

// expectRejection returns nil if err is a rejection with the given reason, and an error otherwise.
func expectRejection(err error, reason ledger.Code) error {
	if got := client.ReasonOf(err); err == nil || got != reason {
		return fmt.Errorf("want rejection %s, got %w", reason, errOrNoError(err))
	}
	return nil
}

func errOrNoError(err error) error {
	if err == nil {
		return errors.New("no error")
	}
	return err
}

// reserve reserves the order's amount and updates the tally.
func (d *runner) reserve(ctx context.Context, o *order, attempt uint32, ttl time.Duration) error {
	if _, err := d.client.Reserve(ctx, o.reserve(attempt, ttl)); err != nil {
		return err
	}
	d.tally.move(o.budget, o.amount, 0, 0)
	return nil
}

// pay commits the entire hold and updates the tally.
func (d *runner) pay(ctx context.Context, o *order, attempt uint32) error {
	if _, err := d.client.Commit(ctx, o.commit(attempt)); err != nil {
		return err
	}
	d.tally.move(o.budget, -o.amount, o.amount, 0)
	d.tally.inc("paid")
	return nil
}

// partial commits two payments that total less than the hold. The remainder returns to the budget.
func (d *runner) partial(ctx context.Context, o *order) error {
	d.tally.expectRow()
	if err := d.reserve(ctx, o, 1, longTTL); err != nil {
		return err
	}
	first, second := o.amount/2, o.amount/4
	a, b := o.commit(1), o.commit(1)
	a.AmountMinor, a.Partial, a.PaymentId = &first, true, "p-1"
	b.AmountMinor, b.PaymentId = &second, "p-2"
	if _, err := d.client.Commit(ctx, a); err != nil {
		return err
	}
	d.tally.move(o.budget, -first, first, 0)
	if _, err := d.client.Commit(ctx, b); err != nil {
		return err
	}
	d.tally.move(o.budget, -(o.amount - first), second, 0)
	d.tally.inc("paid_in_parts")
	return nil
}

// duplicates reserves and commits from several callers concurrently and checks that the responses match.
// reservedAndPaidOnce later verifies that each command took effect once.
func (d *runner) duplicates(ctx context.Context, o *order) error {
	d.tally.expectRow()
	if err := d.callConcurrently(func() (*cofferv1.Outcome, error) { return d.unbatched.Reserve(ctx, o.reserve(1, longTTL)) }); err != nil {
		return fmt.Errorf("reserve: %w", err)
	}
	d.tally.move(o.budget, o.amount, 0, 0)
	if err := d.callConcurrently(func() (*cofferv1.Outcome, error) { return d.unbatched.Commit(ctx, o.commit(1)) }); err != nil {
		return fmt.Errorf("commit: %w", err)
	}
	d.tally.move(o.budget, -o.amount, o.amount, 0)
	d.tally.inc("paid")
	d.tally.add("duplicates_answered", 2*(duplicateCallers-1))
	return nil
}

// callConcurrently makes the same call from several goroutines and checks that the responses match.
func (d *runner) callConcurrently(call func() (*cofferv1.Outcome, error)) error {
	var wg sync.WaitGroup
	out := make([]*cofferv1.Outcome, duplicateCallers)
	errs := make([]error, duplicateCallers)
	for i := range duplicateCallers {
		wg.Go(func() { out[i], errs[i] = call() })
	}
	wg.Wait()
	if err := errors.Join(errs...); err != nil {
		return err
	}
	// Count the responses that are not replays. There may be none, if the original was lost and its call was retried.
	originals := 0
	for _, r := range out {
		if !r.GetReplayed() {
			originals++
		}
		if r.GetEntrySeq() != out[0].GetEntrySeq() || r.GetBucket() != out[0].GetBucket() {
			return fmt.Errorf("two responses refer to different entries: %d/%d and %d/%d", r.GetBucket(), r.GetEntrySeq(), out[0].GetBucket(), out[0].GetEntrySeq())
		}
	}
	if originals > 1 {
		return fmt.Errorf("%d of %d identical calls were not reported as replays, must be at most 1", originals, duplicateCallers)
	}
	return nil
}

// reservedAndPaidOnce counts the orders with exactly one RESERVE and one COMMIT entry in the ledger. It reads the
// ledger because responses cannot prove that a command took effect: when forwarding times out, a node reruns the
// command, and every caller may then see a replay.
func (d *runner) reservedAndPaidOnce(ctx context.Context, orders []*order) (int, error) {
	type effects struct{ reserves, commits int }
	found := map[string]*effects{}
	for _, o := range orders {
		found[o.id] = &effects{}
	}
	for _, budget := range []string{flashBudget, couponBudget} {
		req := &cofferv1.ListEntriesRequest{Budget: budget, PageSize: 1000}
		for more := true; more; more = req.PageToken != "" {
			page, err := d.client.ListEntries(ctx, req)
			if err != nil {
				return 0, fmt.Errorf("read ledger of %s: %w", budget, err)
			}
			for _, e := range page.GetEntries() {
				switch counts := found[e.GetOrderId()]; {
				case counts == nil:
				case e.GetType() == cofferv1.EntryType_ENTRY_TYPE_RESERVE:
					counts.reserves++
				case e.GetType() == cofferv1.EntryType_ENTRY_TYPE_COMMIT:
					counts.commits++
				}
			}
			d.progress.Add(1)
			req.PageToken = page.GetNextPageToken()
		}
	}
	once := 0
	for _, e := range found {
		if *e == (effects{1, 1}) {
			once++
		}
	}
	return once, nil
}

// lostCall drops a Reserve request or its response. Half of the callers retry. The others call Resolve, which either
// finds the command applied or voids it so that the next attempt can proceed. If the dropped response was a success,
// Resolve must find the command applied.
func (d *runner) lostCall(ctx context.Context, o *order) error {
	d.tally.expectRow()
	dropRequest := o.rnd.IntN(2) == 0
	lossCtx, lost := withLoss(ctx, dropRequest)
	if o.rnd.IntN(2) == 0 {
		if _, err := d.unbatched.Reserve(lossCtx, o.reserve(1, longTTL)); err != nil {
			return err
		}
		d.tally.move(o.budget, o.amount, 0, 0)
		d.tally.inc("lost_then_sent_again")
		return d.pay(ctx, o, 1)
	}
	_, err := d.noRetry.Reserve(lossCtx, o.reserve(1, longTTL))
	if !errors.Is(err, client.ErrOutcomeUnknown) {
		return fmt.Errorf("want an unknown outcome for a lost response, got %w", errOrNoError(err))
	}
	res, err := d.client.Resolve(ctx, &cofferv1.ResolveRequest{OrderId: o.id, BenefitKey: o.benefit, Budget: o.budget, Operation: cofferv1.Operation_OPERATION_RESERVE})
	if err != nil {
		return err
	}
	switch applied := res.GetResolution() == cofferv1.Resolution_RESOLUTION_APPLIED; {
	case lost.accepted.Load() && !applied:
		return fmt.Errorf("the server accepted the command, but Resolve returned %s", res.GetResolution())
	case dropRequest, !applied:
		return d.resolvedVoid(ctx, o, res)
	}
	d.tally.move(o.budget, o.amount, 0, 0)
	d.tally.inc("lost_then_resolved_applied")
	return d.pay(ctx, o, 1)
}

// resolvedVoid checks that Resolve voided the lost Reserve and that a late copy of it is rejected. It then reserves
// and pays with a second attempt.
func (d *runner) resolvedVoid(ctx context.Context, o *order, res *cofferv1.ResolveResponse) error {
	if res.GetResolution() != cofferv1.Resolution_RESOLUTION_VOID {
		return fmt.Errorf("the server never received the command, but Resolve returned %s", res.GetResolution())
	}
	_, err := d.client.Reserve(ctx, o.reserve(1, longTTL)) // simulates the late arrival of the lost request
	if err := expectRejection(err, ledger.Voided); err != nil {
		return err
	}
	d.tally.inc("lost_then_resolved_void")
	if err := d.reserve(ctx, o, 2, longTTL); err != nil {
		return err
	}
	return d.pay(ctx, o, 2)
}

// cancelledFirst releases before it reserves, and checks that the late Reserve is rejected.
func (d *runner) cancelledFirst(ctx context.Context, o *order) error {
	d.tally.expectRow()
	if _, err := d.client.Release(ctx, &cofferv1.ReleaseRequest{OrderId: o.id, BenefitKey: o.benefit}); err != nil {
		return err
	}
	_, err := d.client.Reserve(ctx, o.reserve(1, longTTL))
	if err := expectRejection(err, ledger.CancelledBeforeReserve); err != nil {
		return err
	}
	d.tally.inc("cancelled_before_reserve")
	return nil
}

// exhausted reserves from the small budget, which can pay only half of its orders.
func (d *runner) exhausted(ctx context.Context, o *order) error {
	d.tally.expectRow()
	err := d.reserve(ctx, o, 1, longTTL)
	if err == nil {
		d.tally.inc("dry_budget_paid")
		return d.pay(ctx, o, 1)
	}
	if err := expectRejection(err, ledger.InsufficientBudget); err != nil {
		return err
	}
	_, err = d.client.Reserve(ctx, o.reserve(1, longTTL)) // a retry must get the same rejection
	if err := expectRejection(err, ledger.InsufficientBudget); err != nil {
		return err
	}
	d.tally.inc("dry_budget_refused")
	return nil
}
