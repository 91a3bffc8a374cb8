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
	s.cli(t, "order", "hold", "o", "--revision", "1", "--total", "50", "--benefit", "coupon,budget=SPRING,amount=10")
	for _, payment := range []string{"p-1", "p-2"} {
		s.cli(t, "order", "commit", "o", "--paid", "--payment", payment, "--revision", "1", "--payment-amount", "40")
	}
	contains(t, s.cli(t, "case", "list"), "OVERPAID")

	s.cli(t, "order", "reverse-payment", "o", "--reversal", "r", "--payment", "p-1", "--wallets", "return")
	until(t, "the case to close", func() bool { return !strings.Contains(s.cli(t, "case", "list"), "OVERPAID") })
}
