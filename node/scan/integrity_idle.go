package scan

import (
	"context"
	"slices"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// pageVerifier is a Verifier that can check many unchanged buckets at once. *audit.Auditor implements it.
type pageVerifier interface {
	// Unverified reports, for each bucket, whether VerifyNext has entries to replay or a problem to report.
	Unverified(ctx context.Context, buckets []ledger.Bucket, round schema.Round, interval time.Duration) ([]bool, error)
}

// findVerified sets s.verified to the buckets of a page that have nothing left to replay. Each such bucket counts
// as one entry against the rate limit. After an error the set is empty, so every bucket is verified individually.
func (g *Integrity) findVerified(ctx context.Context, s *sweep, budgets []views.Budget) error {
	s.verified = map[ledger.BucketID]bool{}
	v, ok := g.verifier.(pageVerifier)
	if !ok {
		return nil
	}
	var buckets []ledger.Bucket
	for i := range budgets {
		buckets = append(buckets, budgets[i].Buckets...)
	}
	buckets = slices.DeleteFunc(buckets, func(b ledger.Bucket) bool { return !ownsBucket(ctx, b.ID) })

	unverified, err := v.Unverified(ctx, buckets, s.round, g.cfg.FullEvery)
	if err != nil {
		return err
	}
	for i := range buckets {
		if !unverified[i] {
			s.verified[buckets[i].ID] = true
		}
	}
	s.entries.Add(int64(len(s.verified)))
	g.mu.Lock()
	defer g.mu.Unlock()
	g.counters.Looks += uint64(len(s.verified))
	return nil
}
