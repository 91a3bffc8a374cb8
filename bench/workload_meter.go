package bench

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
)

// meterEstimate is what a metered call holds, in minor units. It exceeds every result of amount.
const meterEstimate = 5000

// meter is a gateway that charges for model calls. It holds an estimate on the customer's wallet, and then settles the
// lower actual cost. Calls take turns at Config.Budgets wallets.
type meter struct{ baseWorkload }

func newMeter(cfg Config, round int) (workload, error) {
	w := &meter{newBaseWorkload(cfg, round, 1, ledger.Policy{})}
	w.specs = w.newWallets()

	return w, nil
}

func (w *meter) task(i uint64) task {
	wallet := w.specs[i%uint64(len(w.specs))].id

	return meteredCall(w.names.order(i), wallet, amount(w.rand(i)), holdTTL, []ledger.Attribute{{Name: "model", Value: "small"}})
}

func meteredCall(id string, wallet ledger.BudgetID, cost int64, ttl time.Duration, attributes []ledger.Attribute) task {
	key := ledger.ChargeKey(tenant, id)

	hold := ledger.Command{
		Op: ledger.OpHold, Key: key, Budget: wallet, Amount: meterEstimate, Currency: currency, TTL: ttl, Attributes: attributes,
	}
	settle := ledger.Command{Op: ledger.OpSettle, Key: key, Budget: wallet, Amount: cost}

	return task{
		{op: "hold", commands: []ledger.Command{hold}, effects: []effect{{budget: wallet, held: meterEstimate}}},
		{op: "settle", settles: true, commands: []ledger.Command{settle}, effects: []effect{{budget: wallet, held: -meterEstimate, spent: cost}}},
	}
}

func (w *meter) check(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	balances, err := w.checkBalances(ctx, t, tally, (*budgetTally).explains)
	if err != nil {
		return nil, err
	}

	return []Check{balances}, nil
}
