package scan

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/bounds"
	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/region"
	"github.com/coffer-ledger/coffer/ledger/store/regions"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// SharesConfig configures the scanner for budgets that are shared between regions.
type SharesConfig struct {
	// Interval is the time between passes.
	Interval time.Duration
	// Sizing decides when funds move to the regions that spend them.
	Sizing region.Sizing
}

// DefaultSharesConfig returns the defaults, with a pass every five seconds.
func DefaultSharesConfig() SharesConfig {
	return SharesConfig{Interval: 5 * time.Second, Sizing: region.DefaultSizing()}
}

// Validate reports every field that is out of range.
func (c SharesConfig) Validate() error {
	return errors.Join(bounds.Check("interval", c.Interval, 10*time.Millisecond, time.Hour), c.Sizing.Validate())
}

const (
	// sharesPassLimit and sharesRate limit the budgets scanned per pass and per second.
	sharesPassLimit, sharesRate = 4096, 1000
	// staleAfter is the age of a region's last report beyond which the region receives no more funds.
	staleAfter = time.Minute
	// passesPerTurn is how long after its last refusal a region keeps scarce funds that another region lacks too.
	passesPerTurn = 2
)

// Shares is the scanner that polls other regions for their shares, applies their changes to budgets and limits, and
// transfers funds to regions that spend faster or refuse orders. Call Run on the leader. Concurrent scanners derive the same
// idempotency keys, so each transfer happens once.
type Shares struct {
	cfg    SharesConfig
	walker budgetWalker
	store  *regions.Regions
	remote RegionCaller
	exec   Executor
	loop   loop
	log    zerolog.Logger

	rates       capped.Map[ledger.BudgetID, *spendRate]
	limitRates  capped.Map[ledger.BudgetID, map[string]*spendRate]
	unreachable []string // regions that did not respond in this pass

	mu     sync.Mutex
	totals map[ledger.BudgetID]region.Sum // each budget's totals as of the last pass
	peers  map[string]region.Region       // the other regions as of the start of the last pass
}

// NewShares returns a scanner for shared budgets.
func NewShares(cfg SharesConfig, source Budgets, store *regions.Regions, remote RegionCaller, exec Executor, log zerolog.Logger) (*Shares, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("regions config: %w", err)
	}

	s := &Shares{
		cfg:    cfg,
		walker: budgetWalker{read: source.Campaigns, limit: sharesPassLimit, rate: sharesRate},
		store:  store,
		remote: remote,
		exec:   exec,
		log:    log,
		totals: map[ledger.BudgetID]region.Sum{},
	}
	s.loop = newLoop("shares", cfg.Interval, noStall, s.pass, log)
	return s, nil
}

// Run runs passes until ctx is done and returns nil. If ctx carries a leader term (db.WithTerm), Run fails with
// FENCED once that term is superseded. Run may be called again.
func (s *Shares) Run(ctx context.Context) error {
	s.mu.Lock()
	clear(s.totals) // the totals are stale if another node has been the leader since the last Run
	s.mu.Unlock()
	return s.loop.run(ctx)
}

// Pass runs a single pass, for tests and tools.
func (s *Shares) Pass(ctx context.Context) error { return s.loop.once(ctx) }

// Status returns the totals of shared budgets as of the last pass, or nil when not running.
func (s *Shares) Status() map[ledger.BudgetID]region.Sum {
	if !s.loop.status().running {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	out := make(map[ledger.BudgetID]region.Sum, len(s.totals))
	for id, sum := range s.totals {
		out[id] = sum
	}
	return out
}

// Peers returns the other regions as of the last pass, or nil when not running.
func (s *Shares) Peers() map[string]region.Region {
	if !s.loop.status().running {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.peers)
}

func (s *Shares) pass(ctx context.Context) (more bool, err error) {
	otherRegions, err := s.store.All(ctx)
	if err != nil || len(otherRegions) == 0 {
		return false, err // no other regions, so skip reading the budgets
	}
	s.mu.Lock()
	s.peers = otherRegions
	s.mu.Unlock()

	s.unreachable = nil
	isShared := func(b *ledger.Budget) bool { return b.Policy.Region != "" }
	visit := func(ctx context.Context, v *views.Budget) (int, error) { return s.syncBudget(ctx, v, otherRegions) }
	return false, s.walker.pass(ctx, isShared, visit, func(int, bool) {})
}

// syncBudget polls and rebalances one shared budget and returns the number of commands sent.
func (s *Shares) syncBudget(ctx context.Context, v *views.Budget, otherRegions map[string]region.Region) (int, error) {
	polled, err := s.pollAll(ctx, v.ID, otherRegions)
	if err != nil {
		return 0, err
	}
	shares, err := s.store.Shares(ctx, v.ID)
	if err != nil {
		return 0, err
	}
	hasChanges := func(other region.Share) bool {
		return len(other.Settings) > 0 || len(shares[0].Codes.RevokedIn(other.Codes)) > 0
	}
	if len(shares[0].Settings) > 0 || slices.ContainsFunc(polled.responses, hasChanges) {
		if err := s.applySettings(ctx, v.ID, polled, polled.complete(shares)); err != nil {
			return 0, err
		}
		if shares, err = s.store.Shares(ctx, v.ID); err != nil {
			return 0, err
		}
	}
	if shares, err = s.collectInTransit(ctx, v.ID, shares); err != nil {
		return 0, err
	}
	polled.addTo(shares)
	if err := s.publishRate(ctx, v.ID, &shares[0]); err != nil {
		return 0, err
	}
	if err := s.publishDemand(ctx, v.ID, &shares[0]); err != nil {
		return 0, err
	}
	sum := region.Add(shares)
	s.mu.Lock()
	s.totals[v.ID] = sum
	s.mu.Unlock()
	if err := s.rebalanceLimits(ctx, v.ID, shares); err != nil {
		return 0, err
	}
	cmds := s.planSurrender(v.ID, shares)
	if len(cmds) == 0 && shares[0].State == ledger.BudgetOpen {
		cmds = s.planTransfers(v.ID, shares)
	}
	err = s.runTransfers(ctx, cmds)
	err = errors.Join(err, s.store.ReportOverspending(ctx, v.ID, shares))

	// This comes last, so that a code that cannot be copied holds up no funds.
	return len(cmds), errors.Join(err, s.adoptDefinitions(ctx, v.ID, shares, polled.complete(shares)))
}

// runTransfers runs the commands from planSurrender or planTransfers.
func (s *Shares) runTransfers(ctx context.Context, cmds []ledger.Command) error {
	if len(cmds) == 0 {
		return nil
	}
	var errs []error
	for i, r := range s.exec.DoAll(ctx, cmds) {
		var rej *ledger.Rejection
		switch {
		case r.Err == nil:
		case errors.As(r.Err, &rej) && isStale(rej) && cmds[i].Op == ledger.OpDefund && !isRecovery(&cmds[i]):
			// An ordinary transfer was planned from stale balances. The next pass plans it again.
		default:
			errs = append(errs, r.Err)
		}
	}
	return errors.Join(errs...)
}

// collectInTransit credits funds that are in transit to this region. It acts only after another region has taken over
// this region's share, because the senders then stop delivering such funds. Once the funds are credited, planSurrender
// can give them up to the region that took over. collectInTransit returns the updated shares.
func (s *Shares) collectInTransit(ctx context.Context, id ledger.BudgetID, shares []region.Share) ([]region.Share, error) {
	local := &shares[0]
	shortfall := region.TakenOver(shares) - local.Balances.Available
	var cmds []ledger.Command
	for i := range shares[1:] {
		other := &shares[i+1]
		if amount := min(shortfall, other.Sent[local.Region]-local.Received[other.Region]); amount > 0 {
			t := ledger.RemainderTransfer(id, other.Region, local.Region, local.Received[other.Region])
			cmds = append(cmds, ledger.Command{Op: ledger.OpFund, Budget: id, ID: t.Key(), Amount: amount, Currency: local.Currency})
			shortfall -= amount
		}
	}
	if len(cmds) == 0 {
		return shares, nil
	}
	for _, r := range s.exec.DoAll(ctx, cmds) {
		// INSUFFICIENT_BUDGET is no error here: it means that the funds have already arrived.
		if r.Err != nil && !errors.Is(r.Err, &ledger.Rejection{Code: ledger.InsufficientBudget}) {
			return nil, r.Err
		}
	}
	return s.store.Shares(ctx, id)
}

// publishRate stores this region's spend rate for other regions and for the next leader.
func (s *Shares) publishRate(ctx context.Context, id ledger.BudgetID, local *region.Share) error {
	average := s.rates[id]
	if average == nil {
		average = resumeRate(local.Rate)
		s.rates.Put(id, average, maxCachedBudgets)
	}
	rate := average.observeHourly(local.At, local.Balances)
	if rate == local.Rate {
		return nil
	}
	local.Rate = rate
	return s.store.Heard(ctx, id, *local)
}

// planSurrender handles funds that another region took over while this region was presumed lost. It returns the
// commands that remove those funds from the local budget. If some of those funds are already spent, the budget is
// overspent: it is frozen, and funds that return later are removed too.
func (s *Shares) planSurrender(id ledger.BudgetID, shares []region.Share) (cmds []ledger.Command) {
	local := &shares[0]
	remaining := max(0, local.Balances.Available)
	for i := range shares[1:] {
		other := &shares[i+1]
		takenOver := other.Received[local.Region] - local.Sent[other.Region]
		if takenOver <= 0 {
			continue
		}
		t := ledger.Recovery(id, local.Region, other.Region, local.Sent[other.Region])
		if takenOver > remaining && local.State == ledger.BudgetOpen {
			s.log.Error().Str("tenant", id.Tenant).Str("budget", id.String()).Str("region", other.Region).Int64("missing_minor", takenOver-remaining).
				Msg("another region has taken over funds that were already spent here; the budget is frozen until you fund it")
			cmds = append(cmds, ledger.Command{Op: ledger.OpFreeze, Budget: id, ID: ledger.KeyGate + t.Key()})
		}
		if amount := min(takenOver, remaining); amount > 0 {
			cmds = append(cmds, ledger.Command{Op: ledger.OpDefund, Budget: id, ID: t.Key(), Amount: amount, Currency: local.Currency})
			remaining -= amount
		}
	}
	return cmds
}

// isRecovery reports whether c gives up funds that another region has taken over; see planSurrender.
func isRecovery(c *ledger.Command) bool {
	t, ok := ledger.TransferOf(c.ID)
	return ok && t.Recovered()
}

// planTransfers returns the commands that send funds to other regions.
func (s *Shares) planTransfers(id ledger.BudgetID, shares []region.Share) (cmds []ledger.Command) {
	local := &shares[0]
	for _, move := range s.plan(shares) {
		if local.Balances.Available <= 0 {
			// The plan also counts funds that are still in transit to this region. Those cannot be sent on yet.
			break
		}
		t := ledger.Levelling(id, move.From, move.To, local.Sent[move.To])
		cmds = append(cmds, ledger.Command{Op: ledger.OpDefund, Budget: id, ID: t.Key(), Amount: min(move.Amount, local.Balances.Available), Currency: local.Currency})
	}
	return cmds
}

// plan returns the moves of funds or limit capacity from shares[0] to the other regions.
func (s *Shares) plan(shares []region.Share) []region.Move {
	local, sum := &shares[0], region.Add(shares)
	parts := make([]region.Part, len(shares))
	for i := range shares {
		v := &shares[i]
		parts[i] = region.Part{
			Region: v.Region, Left: sum.Left(v.Region), Rate: v.Rate, Away: local.At.Sub(v.At) > staleAfter || v.State != ledger.BudgetOpen,
			Drained: region.Drained(shares, v.Region), Demand: v.Demand,
		}
	}
	return s.cfg.Sizing.PlanDemand(local.Region, parts, passesPerTurn*s.cfg.Interval)
}

// rebalanceLimits accepts the capacity of global limits that other regions have sent, and sends surplus capacity to
// them.
func (s *Shares) rebalanceLimits(ctx context.Context, id ledger.BudgetID, shares []region.Share) error {
	var errs []error
	for name := range shares[0].Limits {
		limitShares := region.Limit(shares, name)
		local := &limitShares[0]
		changed := false
		for i := range limitShares[1:] {
			other := &limitShares[i+1]
			if sentToUs := other.Sent[local.Region]; sentToUs > local.Received[other.Region] {
				changed = true
				errs = append(errs, s.store.TakeLimit(ctx, id.Tenant, name, other.Region, sentToUs))
			}
			// A store restored from backup may have lost the record of what it sent.
			if unrecorded := other.Received[local.Region] - local.Sent[other.Region]; unrecorded > 0 {
				changed = true
				errs = append(errs, s.store.GiveLimit(ctx, id.Tenant, name, other.Region, unrecorded))
			}
		}
		if changed || local.State != ledger.BudgetOpen {
			continue // plan in the next pass, from fresh values
		}
		for _, move := range s.plan(limitShares) {
			errs = append(errs, s.store.GiveLimit(ctx, id.Tenant, name, move.To, move.Amount))
		}
	}
	return errors.Join(errs...)
}
