package simulation

import (
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// keyDelay is how long a change of a key may take to reach every node.
const keyDelay = 5 * time.Second

// checkOutWithKey holds with an API key that is revoked before the payment, and pays with its successor.
func checkOutWithKey(s *solo) {
	budget := s.ownBudget("sale", plenty, &cofferv1.CreateBudgetRequest{})
	leaked := s.withNewKey()
	must(leaked, (*api).Reserve, s.reserveRequest(budget, 400))
	must(s.operator, (*api).RevokeKey, &cofferv1.RevokeKeyRequest{Name: leaked.role})
	s.sleep(keyDelay)
	mustFail(leaked, (*api).Commit, s.commitRequest("", 0), ledger.Unauthenticated)
	s.expectFunds(budget, plenty-400, 400)

	must(s.withNewKey(), (*api).Commit, s.commitRequest("", 0))
	s.received[budget] = 400
	s.expectFunds(budget, plenty-400, 0)
}

// withNewKey returns an agent that calls with a new key. A token is shown only once, so a lost response costs a name.
func (s *solo) withNewKey() *agent {
	holder, token := *s.agent, ""
	for i := 0; token == ""; i++ {
		holder.role = fmt.Sprint("web-", i)
		request := &cofferv1.CreateKeyRequest{Name: holder.role, Roles: []string{"service"}}
		created, _ := send(s.operator, (*api).CreateKey, request, ledger.APIKeyExists)
		token = created.GetToken()
	}
	holder.site.addClient(holder.role, token)
	s.sleep(keyDelay)
	return &holder
}
