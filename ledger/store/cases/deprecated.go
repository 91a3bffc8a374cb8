package cases

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger/casefile"
	"github.com/coffer-ledger/coffer/ledger/kv"
)

// Named is the former name of [Cases.Find].
//
// Deprecated: Use Find.
func (s *Cases) Named(r kv.Reader, tenant string, id string) (*casefile.Case, error) {
	return s.Find(r, tenant, id)
}

// Relist is the former name of [Cases.Reindex].
//
// Deprecated: Use Reindex.
func (s *Cases) Relist(tx kv.Tx, k []byte) error { return s.Reindex(tx, k) }

// Waiting is the former name of [OpenSummary].
//
// Deprecated: Use OpenSummary.
type Waiting = OpenSummary

// Waiting is the former name of [Cases.CountOpen].
//
// Deprecated: Use CountOpen.
func (s *Cases) Waiting(ctx context.Context) ([]OpenSummary, error) { return s.CountOpen(ctx) }
