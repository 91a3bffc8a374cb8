package ordercmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// commitAndWarn wraps CommitOrder to print a warning for each benefit that is still held after the commit. A benefit
// stays held if the order was committed, then edited, and then committed again with the same payment ID.
func commitAndWarn(c *cli.Context, s *cli.Server) func(context.Context, *cofferv1.CommitOrderRequest) (*cofferv1.Order, error) {
	return func(ctx context.Context, req *cofferv1.CommitOrderRequest) (*cofferv1.Order, error) {
		order, err := s.CommitOrder(ctx, req)
		for _, b := range order.GetBenefits() {
			if b.GetHeldMinor() > 0 {
				c.Notef("warning: %s of benefit %q is still held, because this payment was already committed; to commit the rest, pass a new --payment or --revision %d\n",
					terminal.Money(b.GetHeldMinor(), b.GetCurrency()), b.GetBenefitKey(), order.GetRevision())
			}
		}
		return order, err
	}
}
