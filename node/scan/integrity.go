package scan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/rs/zerolog"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// Bounds of the integrity loop.
const (
	// lookEntries is how many entries a look at a bucket counts as.
	lookEntries = 16
	// maxSteps is the most steps over one bucket in a pass.
	maxSteps = 64
	// maxDifferences bounds those that are remembered; when full they are told
	// anew.
	maxDifferences = 1024
	// maxTold is the most bytes of a difference that its FREEZE carries.
	maxTold = 96
)

// Verifier replays buckets; *audit.Auditor is one.
type Verifier interface {
	Budgets
	VerifyNext(ctx context.Context, id ledger.BucketID, floor int64, round schema.Round, every time.Duration) (audit.Verification, error)
	VerifyBucket(ctx context.Context, id ledger.BucketID, floor int64) (audit.BucketReplay, error)
	Definition(ctx context.Context, id ledger.BudgetID) (*ledger.Budget, error)
	// PassOver has VerifyNext go on behind all that a bucket has now.
	PassOver(ctx context.Context, id ledger.BucketID) error
	Now() time.Time
}

// Cases keeps the cases of what differs; *reconciler.Reconciler is one.
type Cases interface {
	// OpenCase opens the case of a bucket's difference, or finds that it is open.
	OpenCase(ctx context.Context, c casefile.Case) error
	// BucketCases are the open cases of all buckets, and CloseCase closes one of them.
	BucketCases(ctx context.Context) ([]casefile.Case, error)
	CloseCase(ctx context.Context, c casefile.Case, why string) error
	// Settled reports whether a person has closed the case of the very difference.
	Settled(ctx context.Context, c casefile.Case) (bool, error)
}

// Integrity is the loop that replays every bucket's ledger from where it was
// last verified, and all of it again and again, and compares with the bucket's
// row. A difference is told (log, metric), has a case, and freezes new reservations
// of the budget; commits, releases and refunds go on. Make it with NewIntegrity, run
// it with Run while this node leads; the other methods are safe at any time.
//
// A difference freezes its budget once: whoever unfreezes it has decided, and is
// not overruled before there is another one. Two loops at once find the same
// differences and send the same commands.
type Integrity struct {
	cfg  IntegrityConfig
	v    Verifier
	all  Cases
	exec Executor
	log  zerolog.Logger

	// fresh replays new entries, and whole all of them. They run beside each other, so that a long ledger keeps no new
	// entry waiting.
	fresh, whole sweep

	// proved are the cases whose buckets were replayed for them, and when.
	proved map[string]time.Time

	mu    sync.Mutex
	known map[string]difference // by place
	count IntegrityCounters
	lag   uint64 // of the round that is being made
}

// sweep goes over all budgets in one kind of round.
type sweep struct {
	loop
	round schema.Round
	next  []byte // where the next pass begins, nil: at the first budget

	// began is when the page of budgets was begun, and entries what its steps count as so far.
	began   time.Time
	entries int
}

// IntegrityCounters count since the start.
type IntegrityCounters struct {
	// Passes over new entries that completed, and passes of both kinds that Failed.
	Passes, Failed uint64
	// Looks at buckets, and Entries replayed.
	Looks, Entries uint64
	// Frozen budgets, and those that should have been and could not.
	Frozen, FreezeFailed uint64
	// Took is the time, in all, from new entries that differ until their budgets were frozen.
	Took time.Duration
	// Lag is how many entries were not yet replayed when the last round over all
	// budgets ended.
	Lag uint64
}

// IntegrityStatus is what the loop knows about itself.
type IntegrityStatus struct {
	IntegrityCounters
	Running   bool
	SincePass time.Duration
	// Differences is the number that are there now, as far as is known.
	Differences int
}

// NewIntegrity makes the loop.
func NewIntegrity(cfg IntegrityConfig, v Verifier, all Cases, exec Executor, log zerolog.Logger) (*Integrity, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("integrity config: %w", err)
	}
	g := &Integrity{cfg: cfg, v: v, all: all, exec: exec, log: log, known: map[string]difference{}, proved: map[string]time.Time{}}
	g.fresh.round, g.whole.round = schema.RoundNew, schema.RoundAll
	for _, s := range []*sweep{&g.fresh, &g.whole} {
		s.loop = newLoop("integrity", cfg.Interval, noStall, func(ctx context.Context) (bool, error) { return g.pass(ctx, s) }, log)
	}
	g.fresh.now = time.Now // the time that a pass takes is part of the interval
	return g, nil
}

// Run makes passes until ctx ends, and then returns nil; at once where the loop
// is off. Where ctx has a leader's term (db.WithTerm), it ends with FENCED
// once that term has passed. It may run again afterwards.
func (g *Integrity) Run(ctx context.Context) error {
	if !g.cfg.Enabled {
		return nil
	}
	ctx, stop := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- g.fresh.run(ctx) }()
	go func() { ended <- g.whole.run(ctx) }()
	err := <-ended
	stop()
	return cmp.Or(err, <-ended)
}

// Pass makes one pass of each kind by hand, for tests and tools.
func (g *Integrity) Pass(ctx context.Context) error {
	return errors.Join(g.fresh.once(ctx), g.whole.once(ctx))
}

// Status tells how the loop does.
func (g *Integrity) Status() IntegrityStatus {
	fresh, whole := g.fresh.status(), g.whole.status()
	g.mu.Lock()
	defer g.mu.Unlock()
	s := IntegrityStatus{IntegrityCounters: g.count, Running: fresh.running, SincePass: max(fresh.sincePass, whole.sincePass), Differences: len(g.known)}
	s.Passes, s.Failed = fresh.passes, fresh.failed+whole.failed
	return s
}

func anyBudget(*ledger.Budget) bool { return true }

// pass looks at budgets from where the last pass stopped, up to the last of
// them or its limit. more says that buckets have entries left.
func (g *Integrity) pass(ctx context.Context, s *sweep) (more bool, err error) {
	var faults []error
	for left := g.cfg.PassLimit; left > 0; {
		s.began, s.entries = time.Now(), 0
		page, err := g.v.AllBudgets(ctx, s.next, min(left, views.MaxBudgetPage), anyBudget)
		if err != nil {
			return false, err
		}
		note := func(err error) error {
			if ctx.Err() != nil || fenced(err) {
				return errors.Join(err, ctx.Err())
			}
			if err != nil {
				faults = append(faults, err)
			}
			return nil
		}
		if s.round == schema.RoundAll {
			page.Unreadable = nil // the other sweep tells of a budget's own rows
		}
		for i := range page.Unreadable {
			u := &page.Unreadable[i]
			var v *views.Budget
			if u.Budget != nil {
				v = &views.Budget{Budget: *u.Budget}
			}
			if err := note(g.differs(ctx, v, ofBudgetRows(u.ID, "unreadable", u.Problem))); err != nil {
				return false, err
			}
		}
		for i := range page.Budgets {
			rest, err := g.budget(ctx, &page.Budgets[i], s)
			more = more || rest
			if err := note(err); err != nil {
				return false, err
			}
		}
		left -= max(page.Looked, 1)
		if s.next = page.Next; s.next == nil && s.round == schema.RoundNew {
			g.mu.Lock()
			g.count.Lag, g.lag = g.lag, 0
			g.mu.Unlock()
			if err := note(g.closeCases(ctx)); err != nil {
				return false, err
			}
		}
		if err := keepRate(ctx, s.began, s.entries, g.cfg.Rate); err != nil {
			return false, err
		}
		if s.next == nil {
			break
		}
	}
	return more, errors.Join(faults...)
}

// budget steps over each bucket of a budget.
func (g *Integrity) budget(ctx context.Context, v *views.Budget, s *sweep) (more bool, err error) {
	made := 0
	for i := range v.Buckets {
		if int(v.Buckets[i].ID.Index) < v.Made() {
			made++
		}
		rest, err := g.bucket(ctx, v, v.Buckets[i].ID, s)
		more = more || rest
		if err != nil {
			return more, err
		}
	}
	if s.round == schema.RoundAll {
		return more, nil
	}
	if made != v.Made() {
		problem := fmt.Sprintf("budget %s has %d of its %d bucket rows", v.ID, made, v.Made())
		return more, g.differs(ctx, v, ofBudgetRows(v.ID, "rows", problem))
	}
	g.agrees(v.ID, v.ID.String())
	return more, nil
}

// bucket steps over a bucket at the rate that is set. more says that it has entries left.
func (g *Integrity) bucket(ctx context.Context, v *views.Budget, id ledger.BucketID, s *sweep) (more bool, err error) {
	floor := v.Policy.Floor()
	var step audit.Verification
	for range maxSteps {
		if err := keepRate(ctx, s.began, s.entries, g.cfg.Rate); err != nil {
			return false, err
		}
		step, err = g.v.VerifyNext(ctx, id, floor, s.round, g.cfg.FullEvery)
		if err != nil {
			return false, fmt.Errorf("bucket %s: %w", id, err)
		}
		n := step.To - min(step.From, step.To)
		s.entries += int(n) + lookEntries
		g.mu.Lock()
		g.count.Looks++
		g.count.Entries += n
		g.mu.Unlock()
		if step.Problem != "" {
			return false, g.suspect(ctx, v, &step, s.round)
		}
		if !step.More {
			g.agrees(v.ID, place(id, s.round))
			return false, nil
		}
	}
	if s.round == schema.RoundNew {
		g.mu.Lock()
		g.lag += step.Head - min(step.To, step.Head)
		g.mu.Unlock()
	}
	return true, nil
}

// place names where a difference is.
func place(id ledger.BucketID, round schema.Round) string {
	return fmt.Sprintf("%s/%d", id, round)
}

// suspect looks at a bucket as a whole before it is called different: what was
// recorded of it may be what is wrong.
func (g *Integrity) suspect(ctx context.Context, v *views.Budget, step *audit.Verification, round schema.Round) error {
	key, err := g.keyOf(ctx, step, v.Policy.Floor(), round)
	if err != nil {
		return fmt.Errorf("bucket %s: %w", step.Bucket, err)
	}
	d := difference{at: place(step.Bucket, round), key: key}
	if old := g.remembered(v.ID, d.at); old.key == d.key {
		if settled, err := g.all.Settled(ctx, old.file); err != nil || !settled {
			return errors.Join(err, g.differs(ctx, v, old))
		}
	}
	full, err := g.v.VerifyBucket(ctx, step.Bucket, v.Policy.Floor())
	if err != nil {
		return fmt.Errorf("bucket %s: %w", step.Bucket, err)
	}
	if full.Problem == "" {
		ofBudget(g.log.Warn(), v.ID, v).Str("bucket", step.Bucket.String()).Str("problem", step.Problem).
			Msg("the record of a verification was wrong, the ledger is in order")
		g.agrees(v.ID, d.at)
		return nil
	}
	d.file, d.faults = full.Case(v.Currency), full.Faults
	if round == schema.RoundNew {
		d.since = step.Since
	}
	settled, err := g.all.Settled(ctx, d.file)
	if err != nil || !settled {
		return errors.Join(err, g.differs(ctx, v, d))
	}
	g.forget(v.ID, d.at)
	return g.v.PassOver(ctx, step.Bucket) // a person knows of all this: what comes after it is verified
}

func (g *Integrity) remembered(id ledger.BudgetID, at string) difference {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.known[id.Tenant+"\x00"+at]
}

// agrees ends a difference.
func (g *Integrity) agrees(id ledger.BudgetID, at string) {
	if g.forget(id, at) {
		ofBudget(g.log.Info(), id, nil).Str("place", at).Msg("a difference is gone")
	}
}

func (g *Integrity) forget(id ledger.BudgetID, at string) (was bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, was = g.known[id.Tenant+"\x00"+at]
	delete(g.known, id.Tenant+"\x00"+at)
	return was
}

// freeze refuses new reservations of a budget. Where it is not open there is
// nothing to refuse; that is looked at again, since it may be opened.
func (g *Integrity) freeze(ctx context.Context, id ledger.BudgetID, v *views.Budget, key, problem string) (settled, frozen bool, err error) {
	if v == nil || !g.cfg.Freeze || v.State != ledger.BudgetOpen {
		return false, false, nil
	}
	r := g.exec.DoAll(ctx, []ledger.Command{{
		Op: ledger.OpFreeze, Budget: id, Correlation: told(problem),
		ID: fmt.Sprintf(ledger.KeyIntegrity+"%016x:%s", ledger.Hash64(0, id.Tenant, id.Funder, id.Key), key),
	}})[0]
	switch {
	case r.Err == nil:
		return true, !r.Result.Replayed, nil
	case errors.Is(r.Err, &ledger.Rejection{Code: ledger.BudgetIllegalState}):
		return false, false, nil // somebody else was first
	}
	return false, false, r.Err
}

// told is as much of a difference as an entry carries.
func told(problem string) string {
	s := "integrity: " + problem
	if len(s) > maxTold {
		s = s[:maxTold]
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, strings.ToValidUTF8(s, ""))
}
