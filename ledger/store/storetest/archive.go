package storetest

import (
	"context"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/store/archiver"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// ArchiveBudget archives all data of a budget that is older than the retention period.
func (s *Store) ArchiveBudget(budget string, retention time.Duration) {
	s.Helper()
	ctx, a, before := context.Background(), s.Archiver(), s.Now().Add(-retention)
	err := a.Trim(ctx, before, archiver.Followers{})
	var p *archiver.Plan
	if err == nil {
		p, err = a.Plan(ctx, Budget(budget), before, true)
	}
	if err == nil {
		_, err = a.Start(ctx, p)
	}
	noThrottle := func(context.Context, int) error { return nil }
	for err == nil {
		var f *schema.ArchiveFile
		if f, err = a.InProgress(ctx); err != nil || f == nil {
			break
		}
		switch f.Step {
		case schema.ArchivePlanned:
			err = a.Write(ctx, f, noThrottle)
		case schema.ArchiveWritten:
			s.Must(ledger.Checkpoint(f.Budget, f.Number, f.Name(), f.Digest))
			err = a.Cut(ctx, f)
		default:
			err = a.Clear(ctx, f, noThrottle)
		}
	}
	if err != nil {
		s.Fatalf("archive %s: %s", budget, Causes(err))
	}
}
