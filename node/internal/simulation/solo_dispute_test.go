package simulation

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// winDisputes has a pack that two wallets share charged back in part and then whole, and both disputes won.
func winDisputes(s *solo) {
	wallet, team := s.ownWallet(&cofferv1.WalletPolicy{AlertBelowMinor: 50}), s.ownWalletNamed("team", nil)
	pack, day := s.key("pack"), durationpb.New(24*time.Hour)
	s.give(wallet, "pack", &cofferv1.GrantRequest{AmountMinor: 200, ExpiresIn: day, PriceMinor: new(int64(133))})
	must(s.agent, (*api).TransferCredits, &cofferv1.TransferCreditsRequest{
		Wallet: wallet, Into: team, IdempotencyKey: s.key("share"), AmountMinor: 40, Currency: currency,
	})
	must(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 130))
	s.received[wallet] = 130

	must(s.agent, (*api).VoidGrant, &cofferv1.VoidGrantRequest{
		Wallet: wallet, IdempotencyKey: s.key("half"), Grant: pack, AmountMinor: new(int64(100)), IntoDebt: true,
	})
	s.expectCredits(wallet, -30, nil)
	s.expectCredits(team, 0, nil)

	s.give(wallet, "gift", &cofferv1.GrantRequest{AmountMinor: 50, ExpiresIn: day, Free: true})
	must(s.agent, (*api).VoidGrant, &cofferv1.VoidGrantRequest{Wallet: wallet, IdempotencyKey: s.key("rest"), Grant: pack})
	s.expectCredits(wallet, -80, nil)

	must(s.agent, (*api).UndoVoid, &cofferv1.UndoVoidRequest{Wallet: wallet, IdempotencyKey: s.key("rest won"), Grant: pack})
	twice := &cofferv1.UndoVoidRequest{Wallet: wallet, IdempotencyKey: s.key("twice"), Grant: pack}
	mustFail(s.agent, (*api).UndoVoid, twice, ledger.GrantIllegalState)
	s.expectCredits(wallet, 20, map[string]int64{"gift": 20})

	must(s.agent, (*api).UndoVoid, &cofferv1.UndoVoidRequest{
		Wallet: wallet, IdempotencyKey: s.key("half won"), Grant: pack, AmountMinor: new(int64(100)), IntoDebt: true,
	})
	s.expectCredits(wallet, 80, map[string]int64{"gift": 50, "pack": 30})
	s.expectCredits(team, 40, map[string]int64{"pack": 40})
}
