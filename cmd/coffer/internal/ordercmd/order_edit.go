package ordercmd

import (
	"context"

	"github.com/coffer-ledger/coffer/cmd/coffer/internal/cli"
	"github.com/coffer-ledger/coffer/cmd/coffer/internal/terminal"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// commitAndWarn wraps CommitOrder to print a warning for each benefit that is still held after the commit. A benefit
// stays held if a later revision than the payment's added it. If the order has a note, that explains the result instead.
func commitAndWarn(c *cli.Context, s *cli.Server) func(context.Context, *cofferv1.CommitOrderRequest) (*cofferv1.Order, error) {
	return func(ctx context.Context, req *cofferv1.CommitOrderRequest) (*cofferv1.Order, error) {
		order, err := s.CommitOrder(ctx, req)
		for _, b := range order.GetBenefits() {
			if b.GetHeldMinor() > 0 && order.GetNote() == "" {
				c.Notef("warning: %s of benefit %q is still held, because this payment did not buy it; to commit it, pass a new --payment and --revision %d\n",
					terminal.Money(b.GetHeldMinor(), b.GetCurrency()), b.GetBenefitKey(), order.GetRevision())
			}
		}
		return order, err
	}
}
