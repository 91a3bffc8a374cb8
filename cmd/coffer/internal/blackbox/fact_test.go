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
	s.cli(t, words("order commit o coupon --amount 15.00 --partial --payment p-1")...)
	contains(t, s.cli(t, "order", "get", "o", "coupon"), "RESERVED", "25.00", "15.00")
	contains(t, s.cli(t, "order", "release", "o", "coupon"), "25.00")
	fails(t, exitFailed, "COMMIT took 15.00 BRL at ", "order", "release", "o", "coupon", "--operation", "again", "--server", s.url)
	fails(t, exitFailed, "refund the committed amount (coffer order refund)", "order", "release", "o", "coupon", "--operation", "again", "--server", s.url)
	fails(t, exitFailed, "reclaim the released amount", words("order commit o coupon --amount 10.00 --partial --payment p-2 --server "+s.url)...)
	contains(t, s.cli(t, "order", "reclaim", "o", "coupon", "--amount", "10.00", "--operation", "p-2"), "COMMITTED", "25.00")
	fails(t, exitFailed, "(allowed: 15.00 BRL)", "order", "reclaim", "o", "coupon", "--amount", "15.01", "--operation", "p-3", "--server", s.url)
	s.cli(t, "audit")
}
