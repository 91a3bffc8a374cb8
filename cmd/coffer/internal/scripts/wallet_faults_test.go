package scripts

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

var fundedWallet = []string{"wallet create acme --currency CREDIT", "wallet grant acme --amount 100 --key pack"}

// secretly runs a command during the next line, and leaves it out of the history.
func (s *script) secretly(c ledger.Command) {
	n := s.nodes[0]
	n.interlude = func() { n.exec.Do(n.ctx, c) }
}

func TestNoticesWorkThatCostsTooLittle(t *testing.T) {
	withScript(t, func(s *script) {
		s.must(s.try(fundedWallet...))
		s.must(s.try("charge create j --wallet acme --amount 30", "charge refund j --refund goodwill --amount 5"))

		s.secretly(ledger.Command{Op: ledger.OpRefund, Key: ledger.ChargeKey(tenant, "j"), ID: "unasked", Amount: 1})
		wantError(s.t, s.try("charge reclaim j"), "costs 24 minor units instead of 25")
	})
}

func TestNoticesWorkThatCostsTooMuch(t *testing.T) {
	withScript(t, func(s *script) {
		s.must(s.try(fundedWallet...))
		s.must(s.try("charge hold j --wallet acme --amount 80"))

		s.secretly(ledger.Command{Op: ledger.OpSettle, Key: ledger.ChargeKey(tenant, "j"), ID: "unasked", Amount: 75})
		wantError(s.t, s.try("charge settle j --amount 5 --partial --operation part"), "costs 80 minor units instead of 5")
	})
}

func TestNoticesAChangeOfAClosedPeriod(t *testing.T) {
	withScript(t, func(s *script) {
		s.must(s.try(fundedWallet...))
		s.must(s.try("wait 32d"))

		s.nodes[0].now = start.Add(time.Hour)
		wantError(s.t, s.try("charge create j --wallet acme --amount 1", "wait 32d"), "closed period has changed")
	})
}

func TestNoticesHalfARedemption(t *testing.T) {
	withScript(t, func(s *script) {
		s.must(s.try(fundedWallet...))
		s.must(s.try("campaign create A --currency CREDIT", "campaign fund A --amount 50", "code create A HELLO"))
		s.must(s.try("code redeem HELLO --wallet acme --customer ann --amount 20 --key k"))

		n := s.nodes[0]
		n.resume()
		unpaid := n.history[len(n.history)-1]
		ungranted := unpaid

		unpaid.response = &cofferv1.RedeemCodeResponse{Budget: "A", OrderId: "lost"}
		wantError(s.t, redemptionsArePaid(n, []exchange{unpaid}), "paid 0 and granted 20")

		ungranted.request = &cofferv1.RedeemCodeRequest{Wallet: "acme", IdempotencyKey: "lost", AmountMinor: 20}
		wantError(s.t, redemptionsArePaid(n, []exchange{ungranted}), "paid 20 and granted 0")
	})
}
