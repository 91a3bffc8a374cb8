package examples

import (
	"context"
	"errors"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/client"
)

// Order is the input of the checkout workflow.
type Order struct {
	// ID is the idempotency key of all the order's operations. Do not derive it from the workflow run: a second run
	// for the same order would get a second discount.
	ID string
	// DiscountMinor is in cents.
	DiscountMinor int64
}

// Discount performs an order's ledger operations. All methods are idempotent: repeating one for the same order
// returns the same result and has no further effect.
type Discount struct {
	Coffer           *client.Client
	Budget, Currency string
}

// benefit is the shop's benefit key for the discount.
const benefit = "discount"

// Hold reserves the discount for the order. Choose a TTL longer than the workflow takes.
func (d *Discount) Hold(ctx context.Context, o Order) error {
	_, err := d.Coffer.Reserve(ctx, &cofferv1.ReserveRequest{
		OrderId: o.ID, BenefitKey: benefit, Budget: d.Budget, AmountMinor: o.DiscountMinor, Currency: d.Currency, Ttl: durationpb.New(24 * time.Hour),
	})
	return err
}

// Spend commits the discount.
func (d *Discount) Spend(ctx context.Context, o Order) error {
	_, err := d.Coffer.Commit(ctx, &cofferv1.CommitRequest{OrderId: o.ID, BenefitKey: benefit, PaymentId: o.ID})
	return err
}

// GiveBack undoes Hold and Spend, whatever their outcome. Call it even if they got no response: the release prevents
// a Hold or Spend that is still in flight from taking effect later.
func (d *Discount) GiveBack(ctx context.Context, o Order) error {
	_, err := d.Coffer.Release(ctx, &cofferv1.ReleaseRequest{OrderId: o.ID, BenefitKey: benefit})
	var refused *client.Error
	if !errors.As(err, &refused) || refused.Reason() != ledger.IllegalState {
		return err
	}
	spent := refused.Detail.GetSpent()
	if spent == nil {
		return nil // the hold ended without being spent, so there is nothing to refund
	}
	_, err = d.Coffer.RefundOrder(ctx, &cofferv1.ReverseRequest{OrderId: o.ID, BenefitKey: benefit, RefundId: o.ID, AmountMinor: spent.GetAmountMinor()})
	return err
}

// ErrRefused is the error that a Payment returns when it is declined.
var ErrRefused = errors.New("refused")

// Refused reports whether err is a permanent rejection by the ledger or the payment. After any other error, the
// workflow engine must retry with the same order.
func Refused(err error) bool {
	reason := client.ReasonOf(err)
	return errors.Is(err, ErrRefused) || reason != "" && !reason.SendAgain() && !errors.Is(err, client.ErrOutcomeUnknown)
}

// Payment represents the rest of your shop. It must give the same guarantees as Discount.
type Payment interface {
	Take(ctx context.Context, o Order) error
	GiveBack(ctx context.Context, o Order) error
}
