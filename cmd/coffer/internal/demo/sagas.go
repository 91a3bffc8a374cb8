package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/coffer-ledger/coffer/ledger/saga"
	cofferv1 "github.com/coffer-ledger/coffer/proto/gen/coffer/v1"
	"github.com/coffer-ledger/coffer/rpc/receiver"
)

// payWithSaga starts a saga that holds the benefit, takes the payment and commits. If the card is declined, the saga
// releases the hold. payWithSaga does not wait for the saga to finish.
func (d *runner) payWithSaga(ctx context.Context, o *order) error {
	const definition = `{"name": "payment", "steps": [
		{"name": "benefit", "command": "reserve", "confirm": true, "with": {"benefit_key": %q, "budget": %q, "amount_minor": %d, "currency": %q, "ttl": %q}},
		{"name": "payment", "url": %q, "insecure": true, "timeout": "1s", "retry": {"attempts": 100, "first": "100ms"}, "with": {"card": "${input.card}"}}
	]}`
	card, committed := "good", o.amount
	if o.rnd.IntN(4) == 0 {
		card, committed = "refused", 0
	}
	d.tally.expectRow()
	if _, err := d.client.StartSaga(ctx, &cofferv1.StartSagaRequest{
		SagaId: o.id, Definition: fmt.Sprintf(definition, o.benefit, o.budget, o.amount, currency, longTTL, "http://"+d.shop+sagaPath),
		Input: map[string]string{"card": card}, SigningKey: shopKey(),
	}); err != nil {
		return err
	}
	d.tally.move(o.budget, 0, committed, 0)
	d.tally.inc("saga_" + card)
	return nil
}

// awaitSagas waits until no saga is running or compensating. Messages that were in flight on a killed node are resent
// by another node after a few seconds.
func (d *runner) awaitSagas(ctx context.Context) error {
	d.logf("waiting for the last sagas\n")
	var err error
	pollErr := d.pollUntil(ctx, func() bool {
		for _, open := range []cofferv1.SagaState{cofferv1.SagaState_SAGA_STATE_RUNNING, cofferv1.SagaState_SAGA_STATE_COMPENSATING} {
			var res *cofferv1.ListSagasResponse
			if res, err = d.client.ListSagas(ctx, &cofferv1.ListSagasRequest{State: open, PageSize: 1}); err != nil || len(res.GetSagas()) > 0 {
				return err != nil // stop polling on an error, and keep polling while a saga is open
			}
		}
		return true
	})
	return errors.Join(err, pollErr)
}

// shopKey returns a new key for signing requests to the shop.
func shopKey() *cofferv1.WebhookKey {
	return &cofferv1.WebhookKey{Id: "demo", Secret: receiver.NewSecret()}
}

// startCheckoutSagas starts sagas with three steps: a reserve, a payment and a shipment. The mock shop serves the
// payment and the shipment. Every fourth shipment fails, and its saga is compensated. In one failed saga, the payment
// cannot be cancelled, which leaves the saga stuck.
func (d *runner) startCheckoutSagas(ctx context.Context) error {
	const definition = `{"name": "checkout", "steps": [
		{"name": "benefit", "command": "reserve", "confirm": true, "with": {"benefit_key": "welcome", "budget": %q, "amount_minor": 1250, "currency": %q,
			"ttl": "1h", "attributes": {"customer": "${id}"}}},
		{"name": "payment", "url": %q, "insecure": true, "with": {"amount": "${input.amount}"}},
		{"name": "shipment", "url": %[3]q, "insecure": true}
	]}`
	for i := range 12 {
		if _, err := d.client.StartSaga(ctx, &cofferv1.StartSagaRequest{
			SagaId: fmt.Sprintf("checkout-%02d", i+1), Definition: fmt.Sprintf(definition, onceBudget, currency, "http://"+d.shop+sagaPath),
			Input: map[string]string{"amount": fmt.Sprint(9900 + 100*i)}, SigningKey: shopKey(),
		}); err != nil {
			return err
		}
	}
	return nil
}

// sagaPath is the shop's endpoint for saga messages.
const sagaPath = "/saga"

// handleSagaMessage responds to a saga message on behalf of the shop.
func handleSagaMessage(w http.ResponseWriter, r *http.Request) {
	var b saga.Body
	if raw, err := io.ReadAll(io.LimitReader(r.Body, 1<<20)); err != nil || json.Unmarshal(raw, &b) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	shipmentFails := strings.HasSuffix(b.Saga, "4") || strings.HasSuffix(b.Saga, "8") || strings.HasSuffix(b.Saga, "12")
	switch {
	case b.Message == saga.Try && strings.Contains(string(b.With), `"refused"`):
		http.Error(w, "the card was declined", http.StatusConflict)
	case b.Step == "shipment" && b.Message == saga.Try && shipmentFails:
		http.Error(w, "no delivery capacity today", http.StatusConflict)
	case b.Saga == "checkout-08" && b.Step == "payment" && b.Message == saga.Cancel:
		http.Error(w, "the card has expired: refund the customer manually", http.StatusConflict)
	default:
		_, _ = fmt.Fprintf(w, `{"ref": "%s-%s"}`, b.Step, strings.TrimPrefix(b.Saga, "checkout-"))
	}
}
