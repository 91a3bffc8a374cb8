package blackbox

import "testing"

// For an order paid in parts, the CLI shows what stays held, what is released on completion, and how a late payment
// is counted.
func TestPaymentsInPartsByCommand(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--late-commit", "reject")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100.00", "--key", "f1")
	s.cli(t, "order", "reserve", "o", "coupon", "--budget", "SPRING", "--amount", "40.00")
	contains(t, s.cli(t, "fact", "submit", "shop", "e-1", "payment-succeeded", "o", "--reference", "p-1", "--benefit", "coupon=1500"), "APPLIED", "15.00 BRL")
	contains(t, s.cli(t, "order", "get", "o", "coupon"), "RESERVED", "25.00", "15.00")
	contains(t, s.cli(t, "fact", "submit", "shop", "e-2", "order-completed", "o"), "APPLIED", "RELEASE", "25.00 BRL")
	fails(t, exitFailed, "COMMIT took 15.00 BRL at ", "order", "release", "o", "coupon", "--operation", "again", "--server", s.url)
	fails(t, exitFailed, "refund the committed amount (coffer order refund)", "order", "release", "o", "coupon", "--operation", "again", "--server", s.url)
	late := []string{"fact", "submit", "shop", "e-3", "payment-succeeded", "o", "--reference", "p-2", "--benefit", "coupon=1000"}
	contains(t, s.cli(t, late...), "EXCEPTION", "LATE_COMMIT", "--operation p-2")
	contains(t, s.cli(t, "order", "reclaim", "o", "coupon", "--amount", "10.00", "--operation", "p-2"), "COMMITTED", "25.00")
	contains(t, s.cli(t, "fact", "retry", "shop", "e-3"), "APPLIED", "RECLAIM")
	fails(t, exitFailed, "(allowed: 15.00 BRL)", "order", "reclaim", "o", "coupon", "--amount", "15.01", "--operation", "p-3", "--server", s.url)
	s.cli(t, "audit")
}
