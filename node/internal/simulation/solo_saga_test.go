package simulation

import (
	"encoding/json"

	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

// compensateCommit has a saga pay for an order with a total, and then fail to charge an empty wallet.
func compensateCommit(s *solo) {
	budget := s.ownBudget("budget", 1000, &cofferv1.CreateBudgetRequest{})
	empty := s.ownWallet(nil)

	cart := s.cartRequest(1, longHold, benefit("coupon", budget, 100))
	cart.Lines = goods(900)
	must(s.agent, (*api).HoldOrder, cart)

	outlastFaults := map[string]any{"attempts": 50, "longest": "5s"}
	pay := map[string]any{"order_id": s.id, "revision": 1}
	fee := map[string]any{"job_id": s.another("fee").id, "wallet": empty, "amount_minor": 1, "currency": currency}
	definition, _ := json.Marshal(map[string]any{"name": "checkout", "steps": []map[string]any{
		{"name": "pay", "command": "commit_order", "with": pay, "retry": outlastFaults},
		{"name": "fee", "command": "charge", "with": fee},
	}})
	must(s.agent, (*api).StartSaga, &cofferv1.StartSagaRequest{SagaId: s.id, Definition: string(definition)})

	s.until("the saga to be compensated", func() bool {
		return read(s.agent, (*api).GetSaga, s.id).GetState() == cofferv1.SagaState_SAGA_STATE_COMPENSATED
	})
	s.expectFunds(budget, 1000, 0)
	s.expectVerdict(s.id, cofferv1.OrderVerdict_ORDER_VERDICT_UNPAID)
}
