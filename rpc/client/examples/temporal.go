package examples

import (
	"context"
	"errors"
	"time"

	"go.temporal.io/sdk/temporal"
	"go.temporal.io/sdk/workflow"
)

// Activities exposes Discount and Payment as Temporal activities:
//
//	w.RegisterWorkflow(examples.Checkout)
//	w.RegisterActivity(&examples.Activities{Discount: …, Payment: …})
type Activities struct {
	Discount *Discount
	Payment  Payment
}

// HoldDiscount reserves the discount for the order.
func (a *Activities) HoldDiscount(ctx context.Context, o Order) error {
	return markNonRetryable(a.Discount.Hold(ctx, o))
}

// SpendDiscount commits the discount.
func (a *Activities) SpendDiscount(ctx context.Context, o Order) error {
	return markNonRetryable(a.Discount.Spend(ctx, o))
}

// GiveBackDiscount undoes HoldDiscount and SpendDiscount.
func (a *Activities) GiveBackDiscount(ctx context.Context, o Order) error {
	return markNonRetryable(a.Discount.GiveBack(ctx, o))
}

// TakePayment charges the customer.
func (a *Activities) TakePayment(ctx context.Context, o Order) error {
	return markNonRetryable(a.Discount.charge(ctx, o, a.Payment))
}

// GiveBackPayment undoes TakePayment.
func (a *Activities) GiveBackPayment(ctx context.Context, o Order) error {
	return markNonRetryable(a.Payment.GiveBack(ctx, o))
}

// markNonRetryable keeps Temporal from retrying a permanent rejection.
func markNonRetryable(err error) error {
	if !Refused(err) {
		return err
	}
	return temporal.NewNonRetryableApplicationError(err.Error(), "refused", err)
}

// Checkout is a Temporal workflow that holds the discount, takes the payment and spends the discount. On failure it
// undoes all steps.
func Checkout(ctx workflow.Context, o Order) (err error) {
	var a *Activities // used only for its method names
	run := func(ctx workflow.Context, activity any, attempts int32) error {
		ctx = workflow.WithActivityOptions(ctx, workflow.ActivityOptions{
			StartToCloseTimeout: 30 * time.Second,
			RetryPolicy:         &temporal.RetryPolicy{InitialInterval: time.Second, MaximumInterval: time.Minute, MaximumAttempts: attempts},
		})
		return workflow.ExecuteActivity(ctx, activity, o).Get(ctx, nil)
	}
	// Register each compensation before its step, because an attempt without a response may have taken effect.
	var undo []any
	defer func() {
		if err == nil {
			return
		}
		ctx, _ := workflow.NewDisconnectedContext(ctx) // compensate even if the workflow was cancelled
		for i := len(undo) - 1; i >= 0; i-- {
			err = errors.Join(err, run(ctx, undo[i], 0)) // 0 means unlimited attempts
		}
	}()
	undo = append(undo, a.GiveBackDiscount)
	if err := run(ctx, a.HoldDiscount, 10); err != nil {
		return err
	}
	undo = append(undo, a.GiveBackPayment)
	if err := run(ctx, a.TakePayment, 10); err != nil {
		return err
	}
	return run(ctx, a.SpendDiscount, 10)
}
