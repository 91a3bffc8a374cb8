package simulation

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// billByTotals meters a call whose messages are reordered, one whose worker dies, and one that has no hold and exceeds the
// wallet.
func billByTotals(s *solo) {
	const (
		running = cofferv1.ChargeStage_CHARGE_STAGE_RUNNING
		ended   = cofferv1.ChargeStage_CHARGE_STAGE_ENDED
		final   = cofferv1.ChargeStage_CHARGE_STAGE_FINAL
	)

	wallet := s.ownWallet(nil)
	s.give(wallet, "own", &cofferv1.GrantRequest{AmountMinor: 1000})

	hold := func(j *solo, ttl time.Duration) {
		must(s.agent, (*api).Hold, &cofferv1.HoldRequest{JobId: j.id, Wallet: wallet, AmountMinor: 300, Currency: currency, Ttl: durationpb.New(ttl)})
	}
	state := func(j *solo, stage cofferv1.ChargeStage, amount int64) *cofferv1.Outcome {
		return must(s.agent, (*api).Settle, &cofferv1.SettleRequest{
			JobId: j.id, Wallet: wallet, Currency: currency, Stage: stage, AmountMinor: new(amount), Usage: &cofferv1.ModelUsage{OutputTokens: amount},
		})
	}

	hold(s, longHold)
	state(s, ended, 120)
	state(s, running, 150)
	state(s, final, 400)
	state(s, final, 0)
	state(s, ended, 120)
	s.received[wallet] = 400
	s.expectCredits(wallet, 600, nil)

	// After a long pause the hold has expired before its running total, and bills nothing.
	dead := s.another("dead")
	hold(dead, 10*time.Second)
	if state(dead, running, 200).GetHeldMinor() == 0 {
		state(dead, ended, 200)
	}
	s.until("the expiry", func() bool { return s.balances(wallet).GetReservedMinor() == 0 })
	dead.received[wallet] = 200
	s.expectCredits(wallet, 400, nil)

	unheld := s.another("unheld")
	if unpaid := state(unheld, ended, 450).GetUnpaidMinor(); unpaid != 50 {
		s.abort("a total of 450 leaves %d unpaid, want 50", unpaid)
	}
	s.give(wallet, "more", &cofferv1.GrantRequest{AmountMinor: 100})
	state(unheld, ended, 450)
	unheld.received[wallet] = 450
	s.expectCredits(wallet, 50, nil)
}
