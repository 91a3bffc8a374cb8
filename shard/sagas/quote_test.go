package sagas_test

import (
	"testing"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/saga"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
	"github.com/coffer-ledger/coffer/shard/orders"
	"github.com/coffer-ledger/coffer/shard/sagas"
)

func TestStepsWithQuotes(t *testing.T) {
	t.Parallel()
	const (
		benefit = `"benefit_key":"coupon","budget":"SPRING","amount_minor":1000,"currency":"BRL",` +
			`"quote":{"rounding":"DOWN","lines":[{"line_id":"hat","quantity":3,"amount_minor":1000}]}`
		price = `{"name":"price","url":"https://price.example"},`
	)
	for name, steps := range map[string]string{
		"reserve":     `{"name":"a","command":"reserve","confirm":true,"with":{"ttl":"15m",` + benefit + `}}`,
		"hold_order":  `{"name":"a","command":"hold_order","confirm":true,"with":{"ttl":"15m","benefits":[{` + benefit + `}]}}`,
		"from a step": price + `{"name":"a","command":"hold_order","confirm":true,"with":{"ttl":"15m","benefits":"${price.benefits}"}}`,
	} {
		t.Run(name, func(t *testing.T) {
			st := storetest.New(t)
			budget(st)
			n := newNode(t, st, &services{response: `{"benefits":[{` + benefit + `}]}`}, func(next sagas.Executor) sagas.Executor {
				return orders.New(next, st.Store)
			})
			definition := `{"name":"x","steps":[` + steps + `]}`

			if _, _, err := n.Start(t.Context(), request(t, "o", definition)); err != nil {
				t.Fatal(err)
			}
			if s := n.finish(t, st, "o"); s.Status() != saga.Completed {
				t.Fatalf("%s\n%s", s.Status(), story(s))
			}
			st.Must(ledger.Command{
				Op: ledger.OpReverse, Key: ledger.OrderKey{Tenant: tenant, Order: "o", Benefit: "coupon"}, ID: "r",
				Lines: []ledger.RefundLine{{ID: "hat", Quantity: 2}},
			})
			if got := st.Totals(storetest.Budget("SPRING")); got.Reserved != 0 || got.Committed != 1000 || got.Reversed != 666 {
				t.Errorf("after the refund of two hats: %+v", got)
			}
			st.Audit()
		})
	}
}
