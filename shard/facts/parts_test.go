package facts

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/fact"
)

// When an order is paid in two parts, each payment commits its own amount and the rest stays held.
func TestPaymentInTwoParts(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(100, ledger.Policy{})
	b.must(reserve("o", "coupon", 40))
	first, second := makeFact(fact.PaymentSucceeded, "o", "p1", line("coupon", 15)), makeFact(fact.PaymentSucceeded, "o", "p2", line("coupon", 25))
	b.submit(first)
	b.money(60, 25, 15, 0)
	b.submit(second)
	b.wantState(first, fact.Applied, "")
	b.wantState(second, fact.Applied, "")
	b.money(60, 0, 40, 0)
	b.st.Audit()
}

// Releasing the remainder does not settle a canceled, partly paid order. The paid part waits for its refund.
func TestCancellationAfterPartWasPaid(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(100, ledger.Policy{})
	b.must(reserve("o", "coupon", 40))
	b.must(ledger.Command{Op: ledger.OpCommit, Key: key("o", "coupon"), ID: "p1", Amount: 15, Partial: true})
	cancelled := makeFact(fact.OrderCancelled, "o", "")
	b.submit(cancelled)
	b.money(85, 0, 15, 0)
	b.wantState(cancelled, fact.Pending, "requires a full refund")
	b.submit(makeFact(fact.RefundSucceeded, "o", "r1", line("coupon", 15)))
	b.wantState(cancelled, fact.Applied, "")
	b.money(100, 0, 15, 15)
	b.st.Audit()
}

// A payment that committed a part and is then reported as failed needs manual review. Neither the part nor the
// remainder is returned.
func TestFailureOfPaymentThatPaidPart(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(100, ledger.Policy{})
	b.must(reserve("o", "coupon", 40))
	b.must(ledger.Command{Op: ledger.OpCommit, Key: key("o", "coupon"), ID: "p1", Amount: 15, Partial: true})
	failed := makeFact(fact.PaymentFailed, "o", "p1")
	b.submit(failed)
	b.wantState(failed, fact.Exception, `was paid for by payment "p1", which is now reported as failed`)
	b.money(60, 25, 15, 0)
	b.st.Audit()
}

// A late partial payment reclaims only its own amount.
func TestLatePaymentOfPart(t *testing.T) {
	t.Parallel()
	b := newBench(t, DefaultConfig())
	b.budget(100, ledger.Policy{LateCommit: ledger.LateReclaim})
	b.must(reserve("o", "coupon", 40))
	b.must(ledger.Command{Op: ledger.OpRelease, Key: key("o", "coupon")})
	part := makeFact(fact.PaymentSucceeded, "o", "p1", line("coupon", 25))
	b.submit(part)
	b.wantState(part, fact.Applied, "")
	b.money(75, 0, 25, 0)
	b.st.Audit()
}
