package codecmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/launch"
)

// warnIfUnpriced warns of a code that HoldCart refuses for its terms. The arguments are as in a Coupon.
func warnIfUnpriced(c *cli.Context, kind cofferv1.CodeKind, payload string, d *cofferv1.Discount) {
	isCoupon := kind == cofferv1.CodeKind_CODE_KIND_SHARED || kind == cofferv1.CodeKind_CODE_KIND_UNIQUE

	if warning := launch.Unpriced(payload, d); isCoupon && warning != "" {
		c.Notef("warning: %s\n", warning)
	}
}

// warnIfCouponUnpriced is warnIfUnpriced for a code that has been written. m is nil if that has failed.
func warnIfCouponUnpriced(c *cli.Context, m *cofferv1.Coupon) {
	warnIfUnpriced(c, m.GetKind(), m.GetTerms().GetPayload(), m.GetDiscount())
}

// warnIfBatchUnpriced is warnIfUnpriced for the codes of a new batch, which is nil if it was not created. It says nothing if
// the campaign cannot be read, because the batch exists either way.
func warnIfBatchUnpriced(c *cli.Context, s *cli.Server, b *cofferv1.CodeBatch) {
	if b == nil {
		return
	}

	read := func(ctx context.Context, budget string) (*cofferv1.GetBudgetResponse, error) {
		return s.GetBudget(ctx, budget)
	}
	if res, err := cli.Call(c, s, read, b.GetBudget()); err == nil {
		warnIfUnpriced(c, cofferv1.CodeKind_CODE_KIND_UNIQUE, b.GetTerms().GetPayload(), res.GetBudget().GetDiscount())
	}
}
