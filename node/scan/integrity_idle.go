package scan

import (
	"context"
	"slices"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// findVerified sets s.verified to the buckets of a page that shared transactions show to be consistent. An unchanged one
// counts as one entry against the rate limit. The others are verified individually, also after an error.
func (g *Integrity) findVerified(ctx context.Context, s *sweep, budgets []views.Budget) error {
	s.verified, s.idle = map[ledger.BucketID]bool{}, false

	var buckets []ledger.Bucket
	for i := range budgets {
		buckets = append(buckets, budgets[i].Buckets...)
	}
	buckets = slices.DeleteFunc(buckets, func(b ledger.Bucket) bool { return !ownsBucket(ctx, b.ID) })

	unverified, err := g.verifier.Unverified(ctx, buckets, s.round, g.cfg.FullEvery)
	if err != nil {
		return err
	}

	var changed []ledger.BucketID
	for i := range buckets {
		if unverified[i] {
			changed = append(changed, buckets[i].ID)
		} else {
			s.verified[buckets[i].ID] = true
		}
	}

	s.idle = len(changed) == 0
	s.entries.Add(int64(len(s.verified)))
	g.mu.Lock()
	g.counters.Looks += uint64(len(s.verified))
	g.mu.Unlock()

	return g.verifyTogether(ctx, s, changed)
}

// bucketsPerTx is the number of buckets in a transaction of verifyTogether. Each adds up to audit.VerifyBlocks blocks.
const bucketsPerTx = 8

// verifyTogether replays the new entries of buckets in shared transactions, and adds the consistent ones to s.verified. It
// leaves problems, and replays under a rate, to verifyBucket.
func (g *Integrity) verifyTogether(ctx context.Context, s *sweep, ids []ledger.BucketID) error {
	if s.round != schema.RoundNew || s.rate != 0 || !db.IsRemote(ctx) {
		return nil
	}

	groups := slices.Collect(slices.Chunk(ids, db.BatchSize(ctx, bucketsPerTx)))
	verified := make([][]ledger.BucketID, len(groups))
	err := db.Overlap(ctx, len(groups), db.ScanWidth(ctx), func(i int) (err error) {
		verified[i], err = g.verifyGroup(ctx, s, groups[i])
		return err
	})

	for _, id := range slices.Concat(verified...) {
		s.verified[id] = true
	}
	return err
}

// verifyGroup runs up to maxSteps steps, and returns the buckets that are consistent up to their heads.
func (g *Integrity) verifyGroup(ctx context.Context, s *sweep, ids []ledger.BucketID) (verified []ledger.BucketID, _ error) {
	for n := 0; n < maxSteps && len(ids) > 0; n++ {
		steps, err := g.verifier.VerifyNew(ctx, ids)
		if err != nil {
			return verified, err
		}

		ids = nil
		for _, step := range steps {
			if step.Problem != "" {
				continue
			}

			g.countStep(s, &step, sharedStepCost)
			if step.More {
				ids = append(ids, step.Bucket)
			} else {
				verified = append(verified, step.Bucket)
			}
		}
	}
	return verified, nil
}
