package blackbox

import (
	"strings"
	"testing"
)

// A case that stayed open would go on advising a refund, which somebody might follow for the other payment.
func TestRefundClosesTheCaseOfASecondPayment(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.cli(t, "campaign", "create", "SPRING", "--currency", "BRL")
	s.cli(t, "campaign", "fund", "SPRING", "--amount", "100")
	s.cli(t, "order", "hold", "o", "--revision", "1", "--benefit", "coupon,budget=SPRING,amount=10")
	for _, payment := range []string{"p-1", "p-2"} {
		s.cli(t, "order", "commit", "o", "--paid", "--payment", payment, "--revision", "1")
	}
	contains(t, s.cli(t, "case", "list"), "PAID_TWICE")

	s.cli(t, "order", "refund", "o", "--refund", "r", "--all", "--payment", "p-1")
	until(t, "the case to close", func() bool { return !strings.Contains(s.cli(t, "case", "list"), "PAID_TWICE") })
}
