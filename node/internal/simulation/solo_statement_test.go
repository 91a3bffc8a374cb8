package simulation

import (
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// becomeCardLater gives a wallet its first code after a statement has closed a period. The audit checks the sums on
// both sides of that, and the usage page must show both charges whatever has been archived.
func becomeCardLater(s *solo) {
	wallet, later := s.ownWallet(nil), s.another("later")
	s.give(wallet, "own", &cofferv1.GrantRequest{AmountMinor: 100})
	must(s.agent, (*api).Charge, s.chargeRequest(wallet, "cpu", 30))
	s.received[wallet] = 30

	s.sleep(10 * time.Second)
	closed := timestamppb.New(s.now().Add(-5 * time.Second))
	read(s.agent, (*api).Statement, &cofferv1.StatementRequest{Wallet: wallet, CutoffTime: closed})

	must(s.operator, (*api).CreateCode, &cofferv1.CreateCodeRequest{Budget: wallet, IdempotencyKey: s.key("card")})
	must(s.agent, (*api).Charge, later.chargeRequest(wallet, "gpu", 5))
	later.received[wallet] = 5
	s.expectCredits(wallet, 65, nil)

	rows := read(s.agent, (*api).Statement, &cofferv1.StatementRequest{Wallet: wallet, ByJob: true, NewestFirst: true}).GetRows()
	if len(rows) != 3 || rows[0].GetJobId() != later.id || rows[1].GetAttributes()["kind"] != "cpu" {
		s.abort("the newest rows are %v, want both charges and the grant", rows)
	}

	spent := int64(0)
	for _, day := range read(s.agent, (*api).Statement, &cofferv1.StatementRequest{Wallet: wallet, ByDay: true}).GetDays() {
		spent += day.GetSpentMinor()
	}
	if spent != 35 {
		s.abort("the days add up to %d, want 35", spent)
	}
}
