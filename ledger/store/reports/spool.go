package reports

import (
	"context"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/internal/spool"
)

// spooled returns reports for one export, which read each archive file once. The caller must clear the spool.
func (s *Reports) spooled(ctx context.Context, q *Query) (*Reports, *spool.Files) {
	copies := spool.New(s.views.Archive())
	if s.views.Archive() == nil || s.isOneWallet(ctx, q) {
		return s, copies
	}
	return New(s.db, s.views.WithArchive(copies), s.coupons).UseIndex(s.index), copies
}

// isOneWallet reports whether q selects a single wallet, which needs only a few rows of the files that it shares.
func (s *Reports) isOneWallet(ctx context.Context, q *Query) bool {
	if q.Budget.IsZero() {
		return false
	}

	b, err := s.views.Definition(ctx, q.Budget) // the export itself reports an error
	return err == nil && b.Kind == ledger.KindWallet
}
