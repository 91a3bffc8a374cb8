package scan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/internal/capped"
	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

const (
	// stepCost is the overhead of one verification step, in entries. It is charged to the rate limit in
	// addition to the replayed entries.
	stepCost = 16
	// maxSteps is the maximum number of steps per bucket and pass.
	maxSteps = 64
	// maxDifferences limits the cache of known differences. A full cache is cleared, and its differences are logged
	// again.
	maxDifferences = 1024
	// maxSummaryLen is the maximum length in bytes of the problem summary in a FREEZE.
	maxSummaryLen = 96
)

// Verifier replays buckets. *audit.Auditor implements it.
type Verifier interface {
	// AllBudgets scans up to limit budgets of all tenants, starting at cursor, and returns those that match filter.
	AllBudgets(ctx context.Context, cursor []byte, limit int, filter func(*ledger.Budget) bool) (views.BudgetPage, error)
	// Unverified reports, for each bucket, whether VerifyNext has entries to replay or a problem to report.
	Unverified(ctx context.Context, buckets []ledger.Bucket, round schema.Round, interval time.Duration) ([]bool, error)
	// VerifyNew replays the new entries of several buckets together.
	VerifyNew(ctx context.Context, ids []ledger.BucketID) ([]audit.Verification, error)
	// VerifyNext replays the next unverified entries of a bucket. floor is the lowest legal available balance. round
	// selects the incremental or the full replay, and a full replay starts at most once per interval.
	VerifyNext(ctx context.Context, id ledger.BucketID, floor int64, round schema.Round, interval time.Duration) (audit.Verification, error)
	// VerifyBucket replays a whole bucket at once, ignoring the progress that VerifyNext has saved.
	VerifyBucket(ctx context.Context, id ledger.BucketID, floor int64) (audit.BucketReplay, error)
	// Definition returns a budget's settings, without its balances.
	Definition(ctx context.Context, id ledger.BudgetID) (*ledger.Budget, error)
	// PassOver makes VerifyNext skip all existing entries of a bucket.
	PassOver(ctx context.Context, id ledger.BucketID) error
	Now() time.Time
}

// Cases stores the cases opened for integrity differences. *reconciler.Reconciler implements it.
type Cases interface {
	// OpenCase opens c unless it is already open.
	OpenCase(ctx context.Context, c casefile.Case) error
	// BucketCases returns the open cases of all buckets.
	BucketCases(ctx context.Context) ([]casefile.Case, error)
	CloseCase(ctx context.Context, c casefile.Case, reason string) error
	// Settled reports whether an operator has closed the case for exactly this difference.
	Settled(ctx context.Context, c casefile.Case) (bool, error)
}

// Integrity is the scanner that replays each bucket's ledger, both incrementally and periodically in full, and
// compares the result with the bucket row. On a difference it logs, opens a case and freezes the budget, which blocks
// new reservations but not commits, releases or refunds. Its methods other than Run are safe for
// concurrent use.
//
// Each difference freezes its budget only once, so a budget that an operator unfreezes stays open until a new
// difference appears. Concurrent scanners send identical commands.
type Integrity struct {
	cfg      IntegrityConfig
	verifier Verifier
	wallets  *audit.Auditor // see FollowWallets
	cases    Cases
	exec     Executor
	log      zerolog.Logger

	// The two sweeps run concurrently so that a full replay does not delay the verification of new entries.
	incremental, fullReplay sweep

	// lastRecheck records, per open case, when a full replay last confirmed the difference.
	lastRecheck map[string]time.Time

	mu        sync.Mutex
	known     capped.Map[string, difference] // by tenant and location
	elsewhere int                            // open cases in the partitions of other nodes
	counters  IntegrityCounters
	lag       uint64 // running count of unverified entries; becomes counters.Lag once all budgets are visited
	// upToDateAt is the start of the last round over all budgets that left no new entry unverified, or of Run.
	upToDateAt time.Time
}

// IntegrityCounters holds the integrity scanner's totals since the process started.
type IntegrityCounters struct {
	// Passes counts completed incremental passes. Failed counts failed passes of both kinds.
	Passes, Failed uint64
	// Looks counts verification steps. Entries counts replayed entries.
	Looks, Entries uint64
	// Frozen and FreezeFailed count successful and failed attempts to freeze a budget.
	Frozen, FreezeFailed uint64
	// Took is the time from the writing of a bad entry to the freezing of its budget, summed over all freezes.
	Took time.Duration
	// Lag is the number of unverified entries that the last incremental sweep over all budgets left behind.
	Lag uint64
}

// IntegrityStatus is a snapshot of the integrity scanner's state.
type IntegrityStatus struct {
	IntegrityCounters
	Running   bool
	SincePass time.Duration
	// Differences is the number of known unresolved differences, including those that other nodes have found.
	Differences int
	// Behind is the time since all new entries were last verified, or zero when not running.
	Behind time.Duration
}

// NewIntegrity returns an integrity scanner.
func NewIntegrity(cfg IntegrityConfig, v Verifier, cases Cases, exec Executor, log zerolog.Logger) (*Integrity, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("integrity config: %w", err)
	}

	g := &Integrity{
		cfg:         cfg,
		verifier:    v,
		cases:       cases,
		exec:        exec,
		log:         log,
		lastRecheck: map[string]time.Time{},
	}

	g.incremental.round, g.fullReplay.round = schema.RoundNew, schema.RoundAll
	for _, s := range []*sweep{&g.incremental, &g.fullReplay} {
		s.loop = newLoop("integrity", cfg.Interval, noStall, func(ctx context.Context) (bool, error) { return g.pass(ctx, s) }, log)
	}
	g.incremental.rate, g.fullReplay.rate = cfg.Rate, cmp.Or(cfg.Rate, defaultReplayRate)
	g.fullReplay.priority = kv.PriorityBatch
	g.incremental.now = time.Now // with a clock, the loop starts passes at fixed times, however long each takes
	return g, nil
}

// Run runs passes until ctx is done, then returns nil. If the scanner is disabled, it returns nil at once. If ctx
// carries a leader term (db.WithTerm), Run fails with FENCED once that term is superseded. Run may be called again.
func (g *Integrity) Run(ctx context.Context) error {
	if !g.cfg.Enabled {
		return nil
	}

	// The partitions may differ from those of the last call, and only a whole round may close their cases.
	g.incremental.rewind()
	g.mu.Lock()
	g.upToDateAt = time.Now()
	maps.DeleteFunc(g.known, func(_ string, d difference) bool { return !ownsCase(ctx, &d.caseFile) })
	g.mu.Unlock()

	ctx, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- g.incremental.run(ctx) }()
	go func() { ended <- g.fullReplay.run(ctx) }()
	err := <-ended
	stop()
	return cmp.Or(err, <-ended)
}

// Pass runs one incremental and one full pass, for tests and tools.
func (g *Integrity) Pass(ctx context.Context) error {
	return errors.Join(g.incremental.once(ctx), g.fullReplay.once(ctx))
}

// Status returns a snapshot of the scanner's state.
func (g *Integrity) Status() IntegrityStatus {
	incremental, full := g.incremental.status(), g.fullReplay.status()
	g.mu.Lock()
	defer g.mu.Unlock()
	s := IntegrityStatus{IntegrityCounters: g.counters, Running: incremental.running, SincePass: max(incremental.sincePass, full.sincePass), Differences: len(g.known) + g.elsewhere}
	s.Passes, s.Failed = incremental.passes, incremental.failed+full.failed
	if s.Running {
		s.Behind = time.Since(g.upToDateAt)
	}
	return s
}

func anyBudget(*ledger.Budget) bool { return true }

// walk verifies up to PassLimit budgets from the sweep's cursor. more reports whether unverified entries remain.
func (g *Integrity) walk(ctx context.Context, s *sweep, read pageReader) (more bool, err error) {
	var errs []error
	for remaining := g.cfg.PassLimit; remaining > 0; {
		s.began = time.Now()
		s.entries.Store(0)
		page, err := read(ctx, s.next, min(remaining, views.LargeBudgetPage), anyBudget)
		if err != nil {
			return false, err
		}

		hasMore, err := g.verifyPage(ctx, s, &page)
		if ctx.Err() != nil || isFenced(err) {
			return false, errors.Join(err, ctx.Err())
		}
		more, errs = more || hasMore, append(errs, err)
		remaining -= max(page.Looked, 1)
		s.next = page.Next

		if s.betweenRounds() && s.round == schema.RoundNew {
			g.mu.Lock()
			g.counters.Lag, g.lag = g.lag, 0
			g.mu.Unlock()
			errs = append(errs, g.closeCases(ctx))
		}

		if err := s.throttle(ctx); err != nil {
			return false, err
		}

		// Full replays fall due in the order in which the last ones ran, so a page without one is no reason to hurry.
		rests := s.round == schema.RoundAll && s.idle
		if s.next == nil || rests {
			break
		}
	}
	return more, errors.Join(errs...)
}

// countStep charges a step's entries and its overhead to the rate limit and the counters.
func (g *Integrity) countStep(s *sweep, step *audit.Verification, overhead int64) {
	replayed := step.To - min(step.From, step.To)
	s.entries.Add(int64(replayed) + overhead)

	g.mu.Lock()
	defer g.mu.Unlock()
	g.counters.Looks++
	g.counters.Entries += replayed
}

// addLag counts the entries that a step has left unverified.
func (g *Integrity) addLag(step *audit.Verification) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.lag += step.Head - min(step.To, step.Head)
}

// verifyBucket runs up to maxSteps rate-limited steps. more reports whether unverified entries remain.
func (g *Integrity) verifyBucket(ctx context.Context, v *views.Budget, id ledger.BucketID, s *sweep) (more bool, err error) {
	floor := v.Policy.Floor()
	var step audit.Verification
	for range maxSteps {
		if err := s.throttle(ctx); err != nil {
			return false, err
		}
		step, err = g.verifier.VerifyNext(ctx, id, floor, s.round, g.cfg.FullEvery)
		if err != nil {
			return false, fmt.Errorf("bucket %s: %w", id, err)
		}
		g.countStep(s, &step, stepCost)
		if step.Problem != "" {
			return false, g.confirmDifference(ctx, v, &step, s.round)
		}
		if !step.More {
			g.markResolved(v.ID, location(id, s.round))
			return false, nil
		}
	}
	if s.round == schema.RoundNew {
		g.addLag(&step)
	}
	return true, nil
}

// location identifies the bucket and the kind of replay (incremental or full) in which a difference
// was found.
func location(id ledger.BucketID, round schema.Round) string {
	return fmt.Sprintf("%s/%d", id, round)
}

// confirmDifference handles a verification step that found a problem. It replays the whole bucket before reporting a
// difference, because the saved verification state may itself be wrong.
func (g *Integrity) confirmDifference(ctx context.Context, v *views.Budget, step *audit.Verification, round schema.Round) error {
	key, err := g.differenceKey(ctx, step, v.Policy.Floor(), round)
	if err != nil {
		return fmt.Errorf("bucket %s: %w", step.Bucket, err)
	}
	d := difference{location: location(step.Bucket, round), key: key}
	if old := g.knownDifference(v.ID, d.location); old.key == d.key {
		if settled, err := g.cases.Settled(ctx, old.caseFile); err != nil || !settled {
			return errors.Join(err, g.reportDifference(ctx, v, old))
		}
	}
	full, err := g.verifier.VerifyBucket(ctx, step.Bucket, v.Policy.Floor())
	if err != nil {
		return fmt.Errorf("bucket %s: %w", step.Bucket, err)
	}
	if full.Problem == "" {
		withBudget(g.log.Warn(), v.ID, v).Str("bucket", step.Bucket.String()).Str("problem", step.Problem).
			Msg("the saved verification state was wrong; the ledger is consistent")
		g.markResolved(v.ID, d.location)
		return nil
	}
	d.caseFile, d.problemCount = full.Case(v.Currency), full.Faults
	if round == schema.RoundNew {
		d.since = step.Since
	}
	settled, err := g.cases.Settled(ctx, d.caseFile)
	if err != nil || !settled {
		return errors.Join(err, g.reportDifference(ctx, v, d))
	}
	g.forget(v.ID, d.location)
	return g.verifier.PassOver(ctx, step.Bucket) // an operator accepted the difference; verify only later entries
}

func (g *Integrity) knownDifference(id ledger.BudgetID, location string) difference {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.known[id.Tenant+"\x00"+location]
}

// markResolved forgets the difference at a location, if any, and logs its resolution.
func (g *Integrity) markResolved(id ledger.BudgetID, location string) {
	if g.forget(id, location) {
		withBudget(g.log.Info(), id, nil).Str("place", location).Msg("integrity difference resolved")
	}
}

func (g *Integrity) forget(id ledger.BudgetID, location string) (existed bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, existed = g.known[id.Tenant+"\x00"+location]
	delete(g.known, id.Tenant+"\x00"+location)
	return existed
}

// freeze freezes an open budget. applied reports whether the FREEZE with this key has taken effect, now or earlier.
// frozeNow reports whether this call made it take effect. If the budget is not open, both are false, and the caller
// tries again in later passes.
func (g *Integrity) freeze(ctx context.Context, id ledger.BudgetID, v *views.Budget, key, problem string) (applied, frozeNow bool, err error) {
	if v == nil || !g.cfg.Freeze || v.State != ledger.BudgetOpen {
		return false, false, nil
	}
	r := g.exec.DoAll(ctx, []ledger.Command{{
		Op: ledger.OpFreeze, Budget: id, Correlation: summarize(problem),
		ID: fmt.Sprintf(ledger.KeyIntegrity+"%016x:%s", ledger.Hash64(0, id.Tenant, id.Funder, id.Key), key),
	}})[0]
	switch {
	case r.Err == nil:
		return true, !r.Result.Replayed, nil
	case errors.Is(r.Err, &ledger.Rejection{Code: ledger.BudgetIllegalState}):
		return false, false, nil // frozen or closed concurrently
	}
	return false, false, r.Err
}

// summarize truncates and sanitizes problem for use in a ledger entry.
func summarize(problem string) string {
	s := "integrity: " + problem
	if len(s) > maxSummaryLen {
		s = s[:maxSummaryLen]
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(s, ""))
}
