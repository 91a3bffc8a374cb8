package scan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/regions"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// SpendingConfig configures the scanner that measures spend rates.
type SpendingConfig struct {
	// Enabled turns the scanner on. If false, budgets raise no alerts.
	Enabled bool `yaml:"enabled"`
	// Interval is the time between passes.
	Interval time.Duration `yaml:"interval"`
	// PassLimit and Rate limit the budgets scanned per pass and per second.
	PassLimit int `yaml:"pass_limit"`
	Rate      int `yaml:"rate"`
	// Metrics limits the number of budgets with per-budget metrics. Budgets with alerts come first, then those with
	// the highest spend rate.
	Metrics int `yaml:"metrics"`
}

// DefaultSpendingConfig returns the defaults, with a pass every ten seconds.
func DefaultSpendingConfig() SpendingConfig {
	return SpendingConfig{Enabled: true, Interval: 10 * time.Second, PassLimit: 4096, Rate: 1000, Metrics: 100}
}

// Validate reports every field that is out of range.
func (c SpendingConfig) Validate() error {
	return errors.Join(
		bounds.Check("interval", c.Interval, 10*time.Millisecond, time.Hour),
		bounds.Check("pass_limit", c.PassLimit, 1, 1<<20),
		bounds.Check("rate", c.Rate, 1, 1<<20),
		bounds.Check("metrics", c.Metrics, 0, 10000),
	)
}

// rateTimeConstant is the time constant of the spend rate's moving average.
const rateTimeConstant = 5 * time.Minute

// spendRate is an exponentially weighted moving average of spending, with bias correction (Kingma and Ba, "Adam",
// 2015).
type spendRate struct {
	at     time.Time // time of the last observation
	spent  int64     // total amount spent or held at that time
	rate   float64   // moving average, in minor units per second, before bias correction
	weight float64   // divisor that corrects the bias; grows from 0 towards 1
}

func (p *spendRate) observe(at time.Time, spent int64) {
	if elapsed := at.Sub(p.at).Seconds(); !p.at.IsZero() && elapsed > 0 {
		decay := math.Exp(-elapsed / rateTimeConstant.Seconds())
		p.rate = decay*p.rate + (1-decay)*float64(spent-p.spent)/elapsed
		p.weight = decay*p.weight + 1 - decay
	}
	p.at, p.spent = at, spent
}

// perSecond returns the rate in minor units per second, or 0 if net spending is negative.
func (p *spendRate) perSecond() float64 {
	if p.weight == 0 {
		return 0
	}
	return max(0, p.rate/p.weight)
}

// BudgetSpending is a budget's state as of the last pass.
type BudgetSpending struct {
	ledger.Budget
	Total ledger.Balances
	// Rate is the spend rate in minor units per second.
	Rate float64
}

// spendingState is the scanner's state for one budget.
type spendingState struct {
	BudgetSpending
	spendRate spendRate
	// reported maps each alert that is already in the ledger to its latest idempotency key.
	reported map[string]string
}

// Spending is the scanner that measures spend rates and writes a THRESHOLD entry when a budget reaches an alert
// threshold. Call Run on the leader; the other methods are safe for concurrent use. Commands are idempotent, so two
// scanners may overlap.
type Spending struct {
	cfg SpendingConfig
	// Wallets have their own walker, so that each pass starts with the campaigns however many wallets have alerts.
	walker, wallets budgetWalker
	exec            Executor
	regions         *regions.Regions // nil unless UseRegions was called
	loop            loop

	mu      sync.Mutex
	budgets capped.Map[ledger.BudgetID, *spendingState]
	reached uint64 // number of THRESHOLD entries written
}

// SpendingStatus is a snapshot of the spending scanner's state.
type SpendingStatus struct {
	// Failed and Reached count failed passes and the THRESHOLD entries written since the process started.
	Failed, Reached uint64
	// Budgets lists the budgets with per-budget metrics. It is empty when not running.
	Budgets []BudgetSpending
}

// NewSpending returns a spending scanner.
func NewSpending(cfg SpendingConfig, source Budgets, exec Executor, log zerolog.Logger) (*Spending, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("spending config: %w", err)
	}

	s := &Spending{
		cfg:     cfg,
		walker:  budgetWalker{read: source.Campaigns, limit: cfg.PassLimit, rate: cfg.Rate, concurrent: true},
		wallets: budgetWalker{read: source.WatchedWallets, limit: cfg.PassLimit, rate: cfg.Rate, concurrent: true},
		exec:    exec,
	}
	s.loop = newLoop("spending", cfg.Interval, noStall, s.pass, log)
	return s, nil
}

// Run runs passes until ctx is done, then returns nil. If the scanner is disabled, it returns nil at once. If ctx
// carries a leader term (db.WithTerm), Run fails with FENCED once that term is superseded. Run may be called again.
func (s *Spending) Run(ctx context.Context) error {
	if !s.cfg.Enabled {
		return nil
	}
	s.mu.Lock()
	clear(s.budgets) // the rates are stale if another node has been the leader since the last Run
	s.mu.Unlock()
	return s.loop.run(ctx)
}

// Pass runs a single pass, for tests and tools.
func (s *Spending) Pass(ctx context.Context) error { return s.loop.once(ctx) }

// Status returns the scanner's counters and the top budgets (see SpendingConfig.Metrics).
func (s *Spending) Status() SpendingStatus {
	l := s.loop.status()
	s.mu.Lock()
	defer s.mu.Unlock()
	out := SpendingStatus{Failed: l.failed, Reached: s.reached}
	if !l.running {
		return out
	}

	all := slices.SortedFunc(maps.Values(s.budgets), byInterest)
	for _, b := range all[:min(len(all), s.cfg.Metrics)] {
		out.Budgets = append(out.Budgets, b.BudgetSpending)
	}
	return out
}

// byInterest puts the budgets with alerts first, and then those that spend fastest.
func byInterest(a, b *spendingState) int {
	switch alertsA, alertsB := schema.HasAlerts(&a.Budget), schema.HasAlerts(&b.Budget); {
	case alertsA && !alertsB:
		return -1
	case alertsB && !alertsA:
		return 1
	}
	return cmp.Or(cmp.Compare(b.Rate, a.Rate), cmp.Compare(a.ID.Tenant, b.ID.Tenant), cmp.Compare(a.ID.Funder, b.ID.Funder), cmp.Compare(a.ID.Key, b.ID.Key))
}

// isMonitored reports whether the scanner tracks b. Wallets are tracked only if they have alerts, because there may
// be one per customer.
func isMonitored(b *ledger.Budget) bool {
	return b.State != ledger.BudgetClosed && (b.Kind == ledger.KindPromotion || schema.HasAlerts(b))
}

func (s *Spending) pass(ctx context.Context) (more bool, err error) {
	err = s.walker.pass(ctx, isMonitored, s.checkThresholds, func(int, bool) {})
	if isFenced(err) {
		return false, err
	}
	return false, errors.Join(err, s.wallets.pass(ctx, isMonitored, s.checkThresholds, func(int, bool) {}))
}

// checkThresholds writes a THRESHOLD entry for each alert threshold that a budget has reached. A threshold is recorded
// again only after the budget's funded amount has changed.
func (s *Spending) checkThresholds(ctx context.Context, v *views.Budget) (int, error) {
	b := s.observe(v, time.Now())

	var alerts []alert
	for _, threshold := range v.Reached(v.Total, b.Rate) {
		alerts = append(alerts, alert{threshold, v.ShareThresholdCommand(threshold, v.Total.Funded)})
	}
	ofAllRegions, totalErr := s.totalAlerts(ctx, v)

	sent := 0
	for _, a := range append(alerts, ofAllRegions...) {
		if b.reported[a.name] == a.command.ID {
			continue
		}
		sent++
		reply := s.exec.DoAll(ctx, []ledger.Command{a.command})[0]
		// Ignore the rejection of a budget that has been closed since it was read.
		if reply.Err != nil && !errors.Is(reply.Err, &ledger.Rejection{Code: ledger.BudgetIllegalState}) {
			return sent, reply.Err
		}
		b.reported[a.name] = a.command.ID
		if reply.Err == nil && !reply.Result.Replayed {
			s.mu.Lock()
			s.reached++
			s.mu.Unlock()
		}
	}
	return sent, totalErr
}

// alert is a threshold that a budget has reached, and the command that records it.
type alert struct {
	name    string
	command ledger.Command
}

// UseRegions makes the alerts of a shared budget fire for all regions together too. Call it before Run.
func (s *Spending) UseRegions(store *regions.Regions) { s.regions = store }

// totalAlerts returns the alerts that all regions of a budget have reached together, as last reported.
func (s *Spending) totalAlerts(ctx context.Context, v *views.Budget) (alerts []alert, err error) {
	if s.regions == nil || v.Policy.Region == "" || !schema.HasAlerts(&v.Budget) {
		return nil, nil
	}

	shares, err := s.regions.Shares(ctx, v.ID)
	if err != nil || len(shares) == 1 {
		return nil, err
	}
	peers, err := s.regions.All(ctx)
	if err != nil {
		return nil, err
	}

	total, perSecond := region.Add(shares).Total(), 0.0
	for i := range shares {
		if peers[shares[i].Region].Error == "" { // the rate of a region that is down would never fall
			perSecond += float64(shares[i].Rate) / time.Hour.Seconds()
		}
	}

	for _, threshold := range v.Reached(total, perSecond) {
		alerts = append(alerts, alert{"total " + threshold, v.TotalThresholdCommand(threshold, total.Funded, region.Missing(peers))})
	}
	return alerts, nil
}

// observe updates a budget's spend rate from its current balances.
func (s *Spending) observe(v *views.Budget, now time.Time) *spendingState {
	s.mu.Lock()
	defer s.mu.Unlock()
	b := s.budgets[v.ID]
	if b == nil {
		b = &spendingState{reported: map[string]string{}}
		s.budgets.Put(v.ID, b, maxCachedBudgets)
	}
	b.spendRate.observe(now, v.Total.Funded-v.Total.Available)
	b.BudgetSpending = BudgetSpending{Budget: v.Budget, Total: v.Total, Rate: b.spendRate.perSecond()}
	return b
}
