package shard

import (
	"testing"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/storetest"
)

func TestGiftCardLineIsForwarded(t *testing.T) {
	a := execute(DefaultConfig(), nil, storetest.New(t))
	id := a.funded("hot", 1, 1000, ledger.Policy{})

	p := &peers{node: "n2", answer: func(_ int, cmds []ledger.Command) ([]ledger.Reply, error) {
		return a.Local().DoAll(t.Context(), cmds), nil
	}}
	a.SetPeers(p)

	a.must(ledger.Command{
		Op: ledger.OpHoldOrder, Key: ledger.OrderKey{Tenant: tenant, Order: "o"}, TTL: time.Hour,
		Order: &ledger.OrderCommand{
			Revision: 1, Total: new(int64(300)), Currency: "BRL",
			Lines:    []ledger.PricedLine{{ID: "shoes", Quantity: 1, Price: 100}, {ID: "gift", Quantity: 1, Price: 200, GiftCard: true}},
			Benefits: []ledger.CartBenefit{{Key: "coupon", Budget: id, Amount: 10, Currency: "BRL"}},
		},
	})
	if got := len(p.sizes()); got != 1 {
		t.Errorf("%d requests were forwarded, want 1", got)
	}
}
