package blackbox

import "testing"

// "order explain" says which limit refused an order, and shows the order's attributes.
func TestExplainRefusal(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "limit", "create", "small", "--by", "customer", "--amount", "5.00", "--currency", "BRL", "--per", "year")
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL", "--limit", "small")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100.00", "--key", "k")
	fails(t, exitFailed, "LIMIT_REACHED", "order", "reserve", "o-1", "coupon", "--budget", "SPRING", "--amount", "6.00",
		"--attribute", "customer=c-1", "--attribute", "channel=app", "--server", s.url)
	contains(t, s.cli(t, "order", "explain", "o-1"), "attributes: channel=app, customer=c-1",
		"customer c-1 has used 0.00 of 5.00 BRL allowed by limit small, which resets at ", "-01-01 00:00:00 UTC")
}
