package scan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// recheckInterval is the minimum time between full replays that check whether a bucket's case can be closed.
const recheckInterval = time.Hour

// difference is a known mismatch between a ledger and its stored state.
type difference struct {
	location string // bucket and kind of replay, or budget
	key      string // distinguishes differences at the same location
	caseFile casefile.Case
	// problemCount is the number of problems at the location. If the number grows, the budget is frozen again.
	problemCount int
	// since is the time of the first entry in the range that failed, or zero if unknown.
	since time.Time
	// caseOpened and freezeApplied record whether opening the case and freezing the budget have succeeded.
	caseOpened, freezeApplied bool
}

// budgetRowDifference returns a difference for missing or unreadable rows of a budget.
func budgetRowDifference(id ledger.BudgetID, kind, problem string) difference {
	return difference{
		location: id.String(), key: fmt.Sprintf("%s:%016x", kind, ledger.Hash64(0, problem)),
		caseFile: casefile.Case{Tenant: id.Tenant, Kind: casefile.ChainBreak, Subject: id.String(), Budget: id, Evidence: problem},
	}
}

// differenceKey returns the key of the difference that step found. If the incremental replay is stuck on a
// difference, the full replay uses the same key, so the budget is frozen only once.
func (g *Integrity) differenceKey(ctx context.Context, step *audit.Verification, floor int64, round schema.Round) (string, error) {
	if round == schema.RoundAll {
		incremental, err := g.verifier.VerifyNext(ctx, step.Bucket, floor, schema.RoundNew, g.cfg.FullEvery)
		if err != nil {
			return "", err
		}
		if incremental.Problem != "" {
			step, round = &incremental, schema.RoundNew
		}
	}
	return fmt.Sprintf("%d:%d:%d", step.Bucket.Index, round, step.From), nil
}

// reportDifference logs d once, opens its case and freezes the budget. v is nil if the budget is unreadable.
func (g *Integrity) reportDifference(ctx context.Context, v *views.Budget, d difference) (err error) {
	id := d.caseFile.Budget
	if old := g.knownDifference(id, d.location); old.key == d.key && old.caseFile == d.caseFile {
		d = old
	} else {
		withBudget(g.log.Error(), id, v).Str("place", d.location).Str("problem", d.caseFile.Evidence).Msg("ledger integrity check failed")
	}
	if d.caseOpened && d.freezeApplied {
		return nil
	}
	if !d.caseOpened {
		if err = g.cases.OpenCase(ctx, d.caseFile); isFenced(err) {
			return err
		}
		d.caseOpened = err == nil
	}
	frozeNow, freezeErr := false, error(nil)
	if !d.freezeApplied {
		key := d.key
		if d.problemCount > 1 {
			key += fmt.Sprintf(":%d", d.problemCount)
		}
		d.freezeApplied, frozeNow, freezeErr = g.freeze(ctx, id, v, key, d.caseFile.Evidence)
	}
	if isFenced(freezeErr) {
		return freezeErr
	}
	if frozeNow {
		withBudget(g.log.Warn(), id, v).Msg("the budget is frozen and rejects new reservations")
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.known.Put(id.Tenant+"\x00"+d.location, d, maxDifferences)
	if frozeNow {
		g.counters.Frozen++
		if !d.since.IsZero() {
			g.counters.Took += max(0, g.verifier.Now().Sub(d.since))
		}
	}
	if freezeErr != nil {
		g.counters.FreezeFailed++
		err = errors.Join(err, fmt.Errorf("budget %s has a difference and could not be frozen: %w", id, freezeErr))
	}
	return err
}

// ownsCase reports whether this node verifies the subject of a case.
func ownsCase(ctx context.Context, c *casefile.Case) bool {
	if id, ok := ledger.ParseBucket(c.Budget, c.Subject); ok {
		return ownsBucket(ctx, id)
	}
	return ownsBudget(ctx, c.Budget)
}

// closeCases closes the cases of buckets that are consistent again. It must run after all budgets have
// been verified.
func (g *Integrity) closeCases(ctx context.Context) error {
	openCases, err := g.cases.BucketCases(ctx)
	if err != nil {
		return err
	}
	total := len(openCases)
	openCases = slices.DeleteFunc(openCases, func(c casefile.Case) bool { return !ownsCase(ctx, &c) })

	unresolved := map[string]bool{}
	g.mu.Lock()
	g.elsewhere = total - len(openCases)
	for _, d := range g.known {
		unresolved[d.caseFile.Tenant+"\x00"+d.caseFile.Subject] = true
	}
	g.mu.Unlock()
	for _, c := range openCases {
		caseKey := c.Tenant + "\x00" + c.Subject
		if unresolved[caseKey] {
			delete(g.lastRecheck, caseKey)
			continue
		}
		if time.Since(g.lastRecheck[caseKey]) < recheckInterval {
			continue
		}
		if id, ok := ledger.ParseBucket(c.Budget, c.Subject); ok {
			b, err := g.verifier.Definition(ctx, c.Budget)
			if err != nil {
				return fmt.Errorf("budget %s: %w", c.Budget, err)
			}
			replay, err := g.verifier.VerifyBucket(ctx, id, b.Policy.Floor())
			if err != nil {
				return fmt.Errorf("bucket %s: %w", id, err)
			}
			if replay.Problem != "" {
				g.lastRecheck[caseKey] = time.Now()
				continue
			}
		}
		if err := g.cases.CloseCase(ctx, c, "a full replay found the ledger consistent"); err != nil {
			return err
		}
	}
	return nil
}
