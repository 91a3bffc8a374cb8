package simulation

import (
	"time"

	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// renewAndRefund renews a subscription with a rollover, and then refunds its first period in two steps.
func renewAndRefund(s *solo) {
	wallet := s.ownWallet(&cofferv1.WalletPolicy{AlertBelowMinor: 50, MoreAlertsBelowMinor: []int64{150}})
	first, day := s.key("first"), durationpb.New(24*time.Hour)
	s.give(wallet, "first", &cofferv1.GrantRequest{AmountMinor: 200, ExpiresIn: day, PriceMinor: new(int64(133))})
	must(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 60))
	s.received[wallet] = 60

	s.give(wallet, "second", &cofferv1.GrantRequest{
		AmountMinor: 200, ExpiresIn: day, PriceMinor: new(int64(150)), Replaces: []string{first}, CarryUpToMinor: 100,
	})
	s.expectCredits(wallet, 300, map[string]int64{"second": 300})

	refund := func(key string, total int64) *cofferv1.VoidGrantResponse {
		return must(s.agent, (*api).VoidGrant, &cofferv1.VoidGrantRequest{
			Wallet: wallet, IdempotencyKey: s.key(key), Grant: first, TotalMinor: &total, Forgive: true,
		})
	}

	refund("some", 80)
	refund("reported twice", 80)
	s.expectCredits(wallet, 220, map[string]int64{"second": 220})

	if forgiven := refund("all", 200).GetForgivenMinor(); forgiven != 60 {
		s.abort("the refund has forgiven %d, want 60", forgiven)
	}
	s.expectCredits(wallet, 200, map[string]int64{"second": 200})
}

// payOverage settles far above a hold in a wallet without a policy, and is billed for the debt.
func payOverage(s *solo) {
	wallet := s.ownWalletIn(credits, "wallet", nil)
	grant := func(key string, amount int64, overage bool) *cofferv1.GrantResponse {
		return must(s.operator, (*api).Grant, &cofferv1.GrantRequest{
			Wallet: wallet, IdempotencyKey: s.key(key), AmountMinor: amount, Currency: credits,
			PriceMinor: new(2 * amount), PriceCurrency: currency, Overage: overage,
		})
	}
	hold := func(id string) *cofferv1.HoldRequest {
		return &cofferv1.HoldRequest{JobId: id, Wallet: wallet, AmountMinor: 50, Currency: credits, Ttl: durationpb.New(longHold)}
	}

	grant("pack", 100, false)
	must(s.agent, (*api).Hold, hold(s.id))
	must(s.agent, (*api).Settle, &cofferv1.SettleRequest{JobId: s.id, AmountMinor: new(int64(370))})
	s.received[wallet] = 370

	s.expectCredits(wallet, -270, nil)
	mustFail(s.agent, (*api).Hold, hold(s.another("next").id), ledger.InsufficientBudget)

	if bill := grant("overage", 500, true); bill.GetOverageMinor() != 270 || bill.GetOveragePriceMinor() != 540 {
		s.abort("%d credits are billed for %d, want 270 for 540", bill.GetOverageMinor(), bill.GetOveragePriceMinor())
	}
	s.expectCredits(wallet, 0, nil)
}

// syncPayments reports a renewal before the invoice that it replaces, and then a dispute of three months that is won.
func syncPayments(s *solo) {
	wallet := s.ownWalletIn(credits, "wallet", nil)
	sync := func(id string, amount, balance int64, request *cofferv1.SyncPaymentRequest) {
		request.PaymentId, request.Wallet, request.Paid = s.key(id), wallet, true
		request.AmountMinor, request.Currency, request.PriceMinor, request.PriceCurrency = amount, credits, 2*amount, currency

		if got := must(s.operator, (*api).SyncPayment, request).GetWallet().GetBalanceMinor(); got != balance {
			s.abort("payment %s leaves a balance of %d, want %d", id, got, balance)
		}
		s.pause(0, 2*time.Second)
	}

	month := durationpb.New(46 * 24 * time.Hour)
	sync("february", 100, 100, &cofferv1.SyncPaymentRequest{ValidFor: month, Replaces: []string{s.key("january")}, CarryUpToMinor: 30})
	sync("january", 80, 130, &cofferv1.SyncPaymentRequest{ValidFor: month})

	start := timestamppb.New(time.Now().Add(-time.Hour))
	quarter := func(reversed ...int64) *cofferv1.SyncPaymentRequest {
		request := &cofferv1.SyncPaymentRequest{StartTime: start, ValidFor: durationpb.New(107 * 24 * time.Hour), Months: 3}
		for _, amount := range reversed {
			request.Reversals = append(request.Reversals, &cofferv1.CreditReversal{Id: "dispute", AmountMinor: amount})
		}
		return request
	}

	sync("quarter", 150, 180, quarter())
	sync("quarter", 150, 160, quarter(240))
	sync("quarter", 150, 180, quarter(240, -240))
}
