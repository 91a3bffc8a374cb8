package simulation

import (
	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// bringIn imports a record, and waits for any approval.
func (s *solo) bringIn(record *cofferv1.ImportRecord, update bool, keep ...string) {
	request := &cofferv1.ImportRecordsRequest{Records: []*cofferv1.ImportRecord{record}, Update: update, Keep: keep}
	s.until("an import", func() bool {
		result := must(s.operator, (*api).ImportRecords, request).GetResults()[0]
		if result.GetOutcome() == cofferv1.ImportOutcome_IMPORT_OUTCOME_UNSPECIFIED {
			s.abort("%v was rejected: %v", record, result.GetError())
		}
		return result.GetError() == nil
	})
}

// moveIn brings a gift card and a code with past uses from another system, and spends the card in both systems.
func moveIn(s *solo) {
	wallet, card := s.ownWallet(nil), s.topic+"-card"
	balance := func(amount int64) *cofferv1.ImportRecord {
		return &cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Balance{Balance: &cofferv1.BalanceRecord{
			Wallet: wallet, BalanceMinor: new(amount), Currency: currency, Code: &cofferv1.CodeRecord{Code: card},
		}}}
	}
	s.bringIn(balance(500), false)
	must(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 120))
	s.received[wallet] = 120
	s.bringIn(balance(500), false)
	s.expectFunds(wallet, 380, 0)
	s.bringIn(balance(300), true)
	s.expectFunds(wallet, 180, 0)

	// A record that only states a balance does not switch the card on again.
	off := balance(300)
	off.GetBalance().Disabled = true
	s.bringIn(off, true)
	s.bringIn(balance(400), true, "state")
	s.expectFunds(wallet, -120, 0)
	s.bringIn(balance(400), true)
	s.bringIn(balance(900), true)
	s.expectFunds(wallet, 780, 0)

	campaign := s.ownBudget("campaign", plenty, &cofferv1.CreateBudgetRequest{Buckets: 2})
	regular, newcomer, late := s.another("regular"), s.another("newcomer"), s.another("late")
	s.bringIn(&cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Code{Code: &cofferv1.CodeRecord{
		Code: campaign, Budget: campaign, Kind: cofferv1.CodeKind_CODE_KIND_SHARED, Used: 9,
		Terms: &cofferv1.CodeTerms{Uses: new(int64(10)), UsesPerCustomer: 1},
	}}}, false)
	s.bringIn(&cofferv1.ImportRecord{Record: &cofferv1.ImportRecord_Usage{Usage: &cofferv1.UsageRecord{
		UsageId: "old", Code: campaign, Attributes: map[string]string{"customer": regular.id},
	}}}, false)
	redeem := func(by *solo) *cofferv1.ReserveRequest {
		request := by.reserveRequest(campaign, 50)
		request.Code = campaign
		return request
	}
	mustFail(s.agent, (*api).Reserve, redeem(regular), ledger.CodeRefused)
	must(s.agent, (*api).Reserve, redeem(newcomer))
	must(s.agent, (*api).Commit, newcomer.commitRequest("", 0))
	newcomer.received[campaign] = 50
	mustFail(s.agent, (*api).Reserve, redeem(late), ledger.CodeRefused)
}
