package bench

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/internal/pause"
	"github.com/coffer-ledger/coffer/ledger"
)

const (
	// saleDiscount is what the code is worth, in minor units.
	saleDiscount = 1000
	// saleTTL is short, because the sale ends only once every abandoned cart has expired and been resold.
	saleTTL = 5 * time.Second
	// salePoll is the time between two reads of the budget.
	salePoll = 250 * time.Millisecond
	// saleStall ends a sale whose balances have stopped changing.
	saleStall = 30 * time.Second
)

// flashSale is the checkout on a budget that pays for Config.Orders orders. The whole load arrives without a warm-up,
// and lasts until the budget is spent. Shoppers who do not pay leave their holds to expire.
type flashSale struct {
	*checkout

	mu     sync.Mutex
	result saleResult
}

// saleResult is the outcome of a flash sale.
type saleResult struct {
	Funded        int64 `json:"funded_minor"`
	Spent         int64 `json:"spent_minor"`
	LastCentSpent bool  `json:"last_cent_spent"`
	// Paid and Abandoned count the served shoppers. Short counts the paid orders that did not get all of their benefits.
	Paid      uint64 `json:"paid"`
	Abandoned uint64 `json:"abandoned"`
	Short     uint64 `json:"short"`
	// RushSeconds is the time until a shopper first found no funds, and RushPerSecond the shoppers served until then.
	// Afterwards the budget limits the rate, not the target.
	RushSeconds   float64 `json:"rush_seconds"`
	RushPerSecond float64 `json:"rush_served_per_second"`
}

func newFlashSale(cfg Config, round int) (workload, error) {
	w := &flashSale{checkout: checkoutOf(cfg, round)}
	w.specs[0].funded = int64(cfg.Orders) * saleDiscount

	return w, nil
}

func (w *flashSale) expect(code ledger.Code) bool { return code == ledger.InsufficientBudget }

func (w *flashSale) task(i uint64) task {
	r := w.rand(i)
	name := w.names.order(i)
	o := w.order(name, "c-"+name, i)
	o.ttl = saleTTL

	t := append(make(task, 0, 4), o.check())
	t = append(t, o.hold("hold", saleDiscount, amount(r)))
	t = append(t, o.hold("revise", saleDiscount, amount(r)))

	abandons := r.IntN(100) < abandonedCheckoutPercent
	if abandons {
		return t
	}
	return append(t, o.commit())
}

// observe counts a shopper whose task ended the given time after the start.
func (w *flashSale) observe(t task, ended fate, after time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()

	s := &w.result
	switch {
	case ended == taskServed && t[len(t)-1].settles:
		s.Paid++
	case ended == taskServed:
		s.Abandoned++
	case ended == taskRejected && s.RushSeconds == 0 && after > 0:
		s.RushSeconds = after.Seconds()
		s.RushPerSecond = float64(s.Paid+s.Abandoned) / s.RushSeconds
	}
}

// awaitEnd returns when the budget is spent, the sale has stalled, or ctx ends.
func (w *flashSale) awaitEnd(ctx context.Context, t Target) {
	var last ledger.Balances
	changed := time.Now()

	for time.Since(changed) < saleStall && pause.For(ctx, salePoll) {
		b, err := t.Balances(ctx, w.specs[0].id)
		switch {
		case err != nil: // an overloaded target may refuse the read
		case b.Committed >= b.Funded:
			return
		case b != last:
			last, changed = b, time.Now()
		}
	}
}

func (w *flashSale) check(ctx context.Context, t Target, tally *tally) ([]Check, error) {
	// No response reports an expiry, so only what was spent can be predicted.
	balances, err := w.checkBalances(ctx, t, tally, (*budgetTally).explainsSpent)
	if err != nil {
		return nil, err
	}

	spec := w.specs[0]
	b, err := t.Balances(ctx, spec.id)
	if err != nil {
		return nil, fmt.Errorf("balances of %s: %w", spec.id, err)
	}

	s := &w.result
	s.Funded, s.Spent, s.Short = spec.funded, b.Committed, tally.short
	s.LastCentSpent = s.Spent == s.Funded

	promised := tally.budget(spec.id).spent
	withinFunds := promised <= spec.funded && b.Reserved+b.Committed <= spec.funded
	sold := checkf("never oversold", withinFunds, "paid orders got %d of %d minor units, and %d are held", promised, spec.funded, b.Reserved)

	return []Check{balances, sold}, nil
}

// rows formats the outcome for a table.
func (s *saleResult) rows() []tableRow {
	if s == nil {
		return nil
	}

	rows := []tableRow{
		{"last cent spent", fmt.Sprintf("%s, %d of %d minor units", yesNo(s.LastCentSpent), s.Spent, s.Funded)},
		{"paid orders", fmt.Sprintf("%d, of which %d lost a benefit", s.Paid, s.Short)},
		{"abandoned carts", formatThousands(s.Abandoned)},
	}
	if s.RushSeconds > 0 {
		rows = append(rows, tableRow{"served while funds lasted", fmt.Sprintf("%.0f a second for %.1f s", s.RushPerSecond, s.RushSeconds)})
	}

	return rows
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
