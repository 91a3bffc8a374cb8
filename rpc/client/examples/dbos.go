package examples

import (
	"context"
	"errors"
	"time"

	"github.com/dbos-inc/dbos-transact-golang/dbos"
)

// Shop implements the checkout workflow for DBOS:
//
//	shop := &examples.Shop{Discount: …, Payment: …}
//	dbos.RegisterWorkflow(ctx, shop.Checkout)
//	dbos.RunWorkflow(ctx, shop.Checkout, order, dbos.WithWorkflowID(order.ID))
type Shop struct {
	Discount *Discount
	Payment  Payment
}

// Checkout holds the discount, takes the payment and spends the discount. On failure it undoes all steps.
func (s *Shop) Checkout(ctx dbos.Context, o Order) (string, error) {
	step := func(name string, retries int, do func(context.Context, Order) error) error {
		_, err := dbos.RunAsStep(ctx, func(ctx context.Context) (string, error) { return "done", do(ctx, o) },
			dbos.WithStepName(name), dbos.WithStepMaxRetries(retries), dbos.WithStepMaxInterval(time.Minute),
			dbos.WithStepRetryPredicate(func(err error) bool { return !Refused(err) }))
		return err
	}
	// A step that got no response may have taken effect, so it is undone too.
	err := step("hold discount", 10, s.Discount.Hold)
	if err != nil {
		return "", errors.Join(err, step("give back discount", 1000, s.Discount.GiveBack))
	}
	charge := func(ctx context.Context, o Order) error { return s.Discount.charge(ctx, o, s.Payment) }
	if err = step("take payment", 10, charge); err == nil {
		err = step("spend discount", 10, s.Discount.Spend)
	}
	if err != nil {
		return "", errors.Join(err, step("give back payment", 1000, s.Payment.GiveBack), step("give back discount", 1000, s.Discount.GiveBack))
	}
	return "paid", nil
}
