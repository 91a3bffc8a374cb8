package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
)

const sagaWallet = "w-sagas"

// behavior is how the participant responds to a saga's try calls.
type behavior int

const (
	accepts behavior = iota
	refuses
	// staysSilent does the work, but responds to every try with an error.
	staysSilent
)

// task is the work that one saga asks of the participant.
type task struct {
	behavior
	topic           string
	done, cancelled bool
}

// participant is a service that follows the saga protocol and records the work that it really did.
type participant struct {
	*agent
	url   string
	tasks map[string]*task
}

func startSagas(a *agent) {
	if !a.has("sagas", 70) {
		return
	}
	p := &participant{agent: &agent{world: a.world, topic: "participant", rng: a.random("participant")}, tasks: map[string]*task{}}
	p.url = a.handle("/participant", p.serve)
	a.createWallet(sagaWallet, plenty, 0)
	for i := range 3 {
		a.spawn(fmt.Sprint("s-", i), a.home, roleShop, func(a *agent) {
			a.pause(0, arrivalPeriod)
			p.order(a)
		})
	}
}

func (p *participant) serve(rw http.ResponseWriter, r *http.Request) {
	var m struct{ Message, Saga string }
	json.NewDecoder(r.Body).Decode(&m)
	t, status := p.tasks[m.Saga], http.StatusOK
	switch {
	case m.Message == "cancel":
		t.done, t.cancelled = false, true
	case t.cancelled || t.behavior == refuses:
		status = http.StatusConflict
	case t.behavior == staysSilent:
		t.done, status = true, http.StatusInternalServerError
	default:
		t.done = true
	}
	if p.suffers("lost answers", 15) {
		status = http.StatusBadGateway
	}
	p.tell(t.topic, "the participant answers %s of %s with %d", m.Message, m.Saga, status)
	rw.WriteHeader(status)
}

// order pays for one piece of work, from a wallet or with a coupon. If the saga is undone, the customer often tries
// again with a second saga that has the same first step.
func (p *participant) order(a *agent) {
	acc, price := a.openAccount(a.topic), a.between(10, 90)
	payer, step := sagaWallet, map[string]any{"name": "pay", "command": "charge", "with": map[string]any{
		"job_id": acc.id, "wallet": sagaWallet, "amount_minor": price, "currency": credits,
	}}
	if a.chance(35) {
		payer, step = couponBudget, map[string]any{"name": "pay", "command": "reserve", "confirm": true, "with": map[string]any{
			"order_id": acc.id, "benefit_key": "coupon:A", "budget": couponBudget, "amount_minor": price, "currency": currency, "ttl": longHold.String(),
		}}
	}
	whole := a.has(cartFeature, 60) && a.random(a.topic+" cart").IntN(3) == 0
	if whole {
		a.note("sagas with a cart")
		payer, step = couponBudget, map[string]any{"name": "pay", "command": "hold_order", "confirm": true, "with": map[string]any{
			"order_id": acc.id, "currency": currency, "ttl": longHold.String(), "benefits": []map[string]any{
				{"benefit_key": "coupon:A", "budget": couponBudget, "amount_minor": price},
				{"benefit_key": "shipping", "budget": shippingBudget, "amount_minor": price},
			},
		}}
	}
	id := acc.id + "-first"
	if !p.run(a, id, step, pick(a, accepts, refuses, refuses, staysSilent)) && a.chance(80) {
		a.note("second sagas")
		id = acc.id + "-second"
		p.run(a, id, step, accepts)
	}
	acc.ended = true
	if p.tasks[id].done {
		if acc.received[payer] = price; whole {
			acc.received[shippingBudget] = price
		}
	}
}

// run starts a saga, waits for its end, and reports whether it completed.
func (p *participant) run(a *agent, id string, pay map[string]any, b behavior) (completed bool) {
	a.counts["sagas"]++
	t := &task{behavior: b, topic: a.topic}
	p.tasks[id] = t
	definition, _ := json.Marshal(map[string]any{"name": "work", "steps": []any{
		pay, map[string]any{"name": "work", "url": p.url, "insecure": true, "timeout": "3s", "retry": map[string]any{"attempts": 3, "longest": "3s"}},
	}})
	must(a, (*api).StartSaga, &cofferv1.StartSagaRequest{SagaId: id, Definition: string(definition), SigningKey: &cofferv1.WebhookKey{Id: "1", Secret: signingSecret}})
	if a.chance(15) {
		a.pause(0, 100*time.Millisecond)
		send(a, func(c *api, ctx context.Context, _ string) (*cofferv1.Saga, error) {
			return c.CompensateSaga(ctx, id, "the customer changed their mind")
		}, "CompensateSaga "+id, ledger.SagaIllegalState)
	}
	a.until("saga "+id+" to end", func() bool {
		state := read(a, (*api).GetSaga, id).GetState()
		completed = state == cofferv1.SagaState_SAGA_STATE_COMPLETED
		return completed || state == cofferv1.SagaState_SAGA_STATE_COMPENSATED
	})
	a.tell(a.topic, "saga %s has ended; completed: %t", id, completed)
	if completed != t.done {
		a.abort("saga %s says completed: %t, but the work is done: %t", id, completed, t.done)
	}
	return completed
}
