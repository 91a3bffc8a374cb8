package examples

import (
	"context"
	"errors"
	"fmt"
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
	// TotalMinor is the price before the discount.
	TotalMinor int64
	// DueMinor is the amount that Payment.Take must charge. The workflow sets it.
	DueMinor int64
}

// Discount performs an order's ledger operations. All methods are idempotent: repeating one for the same order
// has no further effect.
type Discount struct {
	Coffer           *client.Client
	Budget, Currency string
}

// revision is the only version of a cart, which does not change once its workflow has started.
const revision = 1

// Hold reserves the discount for the order. Choose a TTL longer than the workflow takes.
func (d *Discount) Hold(ctx context.Context, o Order) error {
	_, err := d.hold(ctx, o)
	return err
}

func (d *Discount) hold(ctx context.Context, o Order) (*cofferv1.Order, error) {
	return d.Coffer.HoldOrder(ctx, &cofferv1.HoldOrderRequest{
		OrderId: o.ID, Revision: revision, TotalMinor: &o.TotalMinor, Currency: d.Currency, Ttl: durationpb.New(24 * time.Hour),
		Benefits: []*cofferv1.CartBenefit{{BenefitKey: "discount", Budget: d.Budget, AmountMinor: o.DiscountMinor}},
	})
}

// charge takes what is due. It repeats the hold to learn that, because a workflow may resume after the hold has ended.
func (d *Discount) charge(ctx context.Context, o Order, p Payment) error {
	cart, err := d.hold(ctx, o)
	if err != nil {
		return err
	}
	if cart.GetHoldsEnded() {
		return fmt.Errorf("%w: the discount is no longer held", ErrRefused)
	}

	o.DueMinor = cart.GetDueMinor()
	return p.Take(ctx, o)
}

// Spend commits the discount. It does not set Paid, because the workflow undoes the payment if this is rejected.
func (d *Discount) Spend(ctx context.Context, o Order) error {
	charged := o.TotalMinor - o.DiscountMinor
	_, err := d.Coffer.CommitOrder(ctx, &cofferv1.CommitOrderRequest{OrderId: o.ID, Revision: revision, PaymentId: o.ID, AmountMinor: &charged})
	return err
}

// GiveBack undoes Hold and Spend, whatever their outcome. Call it even if they got no response: the release prevents
// a Hold or Spend that is still in flight from taking effect later.
func (d *Discount) GiveBack(ctx context.Context, o Order) error {
	_, err := d.Coffer.ReleaseOrder(ctx, &cofferv1.ReleaseOrderRequest{OrderId: o.ID, Revision: revision})
	if client.ReasonOf(err) != ledger.IllegalState { // which means that the order is paid
		return err
	}

	// The workflow undoes the payment too, so the order owes nothing afterwards.
	_, err = d.Coffer.ReversePayment(ctx, &cofferv1.ReversePaymentRequest{
		OrderId: o.ID, ReversalId: o.ID, PaymentId: o.ID, Wallets: cofferv1.ReversalWallets_REVERSAL_WALLETS_RETURN,
	})
	return err
}

// ErrRefused is the error that a Payment returns when it is declined.
var ErrRefused = errors.New("refused")

// Refused reports whether err is a permanent rejection by the ledger or the payment. After any other error, the
// workflow engine must retry with the same order.
func Refused(err error) bool {
	reason := client.ReasonOf(err)
	return errors.Is(err, ErrRefused) || reason != "" && !reason.Retryable() && !errors.Is(err, client.ErrOutcomeUnknown)
}

// Payment represents the rest of your shop. It must give the same guarantees as Discount.
type Payment interface {
	Take(ctx context.Context, o Order) error
	GiveBack(ctx context.Context, o Order) error
}
