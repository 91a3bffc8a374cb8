package scan

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/store/audit"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// proveAgain is the time from one replay of a whole bucket, to see whether its case can be closed, to the next.
const proveAgain = time.Hour

// difference is what is remembered of one.
type difference struct {
	at   string        // where it is
	key  string        // tells it from others in the same place
	file casefile.Case // what its case says
	// faults is how many there are in one place: with another one the budget freezes again.
	faults int
	// since is when the first of the entries was written among which it was found; zero where that is not known.
	since time.Time
	// filed: the case is there. settled: the FREEZE was taken, now or before.
	filed, settled bool
}

// ofBudgetRows is a difference of a budget's own rows.
func ofBudgetRows(id ledger.BudgetID, kind, problem string) difference {
	return difference{
		at: id.String(), key: fmt.Sprintf("%s:%016x", kind, ledger.Hash64(0, problem)),
		file: casefile.Case{Tenant: id.Tenant, Kind: casefile.ChainBreak, Subject: id.String(), Budget: id, Evidence: problem},
	}
}

// keyOf names the difference that a step has found. One at which the replay of new entries has stopped has the same name
// in both kinds of rounds, so that it freezes its budget once.
func (g *Integrity) keyOf(ctx context.Context, step *audit.Verification, floor int64, round schema.Round) (string, error) {
	if round == schema.RoundAll {
		fresh, err := g.v.VerifyNext(ctx, step.Bucket, floor, schema.RoundNew, g.cfg.FullEvery)
		if err != nil {
			return "", err
		}
		if fresh.Problem != "" {
			step, round = &fresh, schema.RoundNew
		}
	}
	return fmt.Sprintf("%d:%d:%d", step.Bucket.Index, round, step.From), nil
}

// differs tells of a difference, once, opens its case and freezes the budget. v is nil where the budget cannot be read.
func (g *Integrity) differs(ctx context.Context, v *views.Budget, d difference) (err error) {
	id := d.file.Budget
	if old := g.remembered(id, d.at); old.key == d.key && old.file == d.file {
		d = old
	} else {
		ofBudget(g.log.Error(), id, v).Str("place", d.at).Str("problem", d.file.Evidence).Msg("a ledger does not agree with itself")
	}
	if d.filed && d.settled {
		return nil
	}
	if !d.filed {
		if err = g.all.OpenCase(ctx, d.file); fenced(err) {
			return err
		}
		d.filed = err == nil
	}
	frozen, failed := false, error(nil)
	if !d.settled {
		key := d.key
		if d.faults > 1 {
			key += fmt.Sprintf(":%d", d.faults)
		}
		d.settled, frozen, failed = g.freeze(ctx, id, v, key, d.file.Evidence)
	}
	if fenced(failed) {
		return failed
	}
	if frozen {
		ofBudget(g.log.Warn(), id, v).Msg("the budget is frozen: it takes no new reservations")
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.known) >= maxDifferences {
		clear(g.known)
	}
	g.known[id.Tenant+"\x00"+d.at] = d
	if frozen {
		g.count.Frozen++
		if !d.since.IsZero() {
			g.count.Took += max(0, g.v.Now().Sub(d.since))
		}
	}
	if failed != nil {
		g.count.FreezeFailed++
		err = errors.Join(err, fmt.Errorf("budget %s has a difference and could not be frozen: %w", id, failed))
	}
	return err
}

// closeCases closes the cases of buckets that agree with themselves again, all of which the round before has looked at.
func (g *Integrity) closeCases(ctx context.Context) error {
	open, err := g.all.BucketCases(ctx)
	if err != nil {
		return err
	}
	there := map[string]bool{}
	g.mu.Lock()
	for _, d := range g.known {
		there[d.file.Tenant+"\x00"+d.file.Subject] = true
	}
	g.mu.Unlock()
	for _, c := range open {
		name := c.Tenant + "\x00" + c.Subject
		if there[name] {
			delete(g.proved, name)
			continue
		}
		if time.Since(g.proved[name]) < proveAgain {
			continue
		}
		if id, ok := ledger.ParseBucket(c.Budget, c.Subject); ok {
			b, err := g.v.Definition(ctx, c.Budget)
			if err != nil {
				return fmt.Errorf("budget %s: %w", c.Budget, err)
			}
			v, err := g.v.VerifyBucket(ctx, id, b.Policy.Floor())
			if err != nil {
				return fmt.Errorf("bucket %s: %w", id, err)
			}
			if v.Problem != "" {
				g.proved[name] = time.Now()
				continue
			}
		}
		if err := g.all.CloseCase(ctx, c, "the ledger was replayed, and agrees with itself"); err != nil {
			return err
		}
	}
	return nil
}
