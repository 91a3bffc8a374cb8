package audit

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
	"github.com/coffer-ledger/coffer/ledger/store/views"
)

// An audit pauses the archiver's deletions and renews the pause periodically. If the audit crashes, the pause expires
// after archiverPause.
const (
	archiverPause = time.Minute
	pauseRenewal  = archiverPause / 3
)

// pauseArchiver suspends the archiver's deletions until resume is called. If resume fails, the pause expires by itself.
func (s *Auditor) pauseArchiver(ctx context.Context) (resume func() error, err error) {
	if s.db.ReadOnly {
		return func() error { return nil }, nil // a read-only store has no writers
	}
	k := s.keys.ArchivePause(rand.Uint64())
	renew := func(ctx context.Context) error {
		return s.db.Run(ctx, func(tx kv.Tx, _ kv.Attempt) error {
			tx.Set(k, schema.EncodePause(s.db.Now().Add(archiverPause)))
			return nil
		})
	}
	if err := renew(ctx); err != nil {
		return nil, err
	}
	renewCtx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		t := time.NewTicker(pauseRenewal)
		defer t.Stop()
		for {
			select {
			case <-renewCtx.Done():
				return
			case <-t.C:
				_ = renew(renewCtx) // on failure, the next renewal still happens before the pause expires
			}
		}
	})
	return func() error {
		cancel()
		wg.Wait()
		return s.db.Run(context.WithoutCancel(ctx), func(tx kv.Tx, _ kv.Attempt) error {
			tx.Clear(k)
			return nil
		})
	}, nil
}

// decodeLedgerStarts decodes a budget's Begin rows and returns them by bucket index.
func (s *Auditor) decodeLedgerStarts(rows []kv.KeyValue) (map[uint16]schema.Begin, error) {
	if len(rows) == 0 {
		return nil, nil
	}
	out := make(map[uint16]schema.Begin, len(rows))
	for _, row := range rows {
		id, err := s.keys.ReadBegin(row.Key)
		if err != nil {
			return nil, schema.Corrupt("ledger start key", err)
		}
		if out[id.Index], err = schema.DecodeBegin(row.Value); err != nil {
			return nil, schema.Corrupt("ledger start of bucket "+id.String(), err)
		}
	}
	return out, nil
}

// begin positions the walker at b, the start of the bucket's ledger in the store, just after the archived entries.
func (w *walker) begin(b *schema.Begin) {
	w.seq, w.hash, w.time, w.sum, w.after = b.Seq, b.Hash, schema.UnixMilli(b.Time), b.Balances, b.Balances
}

// readArchive compares the archive file records with the CHECKPOINT receipts, the buckets' Begin rows and the files
// themselves. A file that cannot be opened is listed in Report.Missing and does not fail a check.
func (a *audit) readArchive(ctx context.Context) error {
	wallets := map[uint64]uint64{} // by finished shared file
	var n uint64
	err := a.s.ArchiveFiles(ctx, func(f *schema.ArchiveFile) error {
		if n++; f.Step < schema.ArchiveCut {
			return nil
		}
		a.count(1, checkArchive)
		checkpoint := ledger.Checkpoint(f.Budget, f.Number, f.Name(), f.Digest)
		ok, err := a.exists(ctx, a.s.keys.Receipt(f.Budget.Tenant, checkpoint.ID))
		if err != nil {
			return err
		}
		if !ok {
			a.report(checkArchive, "budget %s of tenant %s has no CHECKPOINT with the digest of archive file %d", f.Budget, f.Budget.Tenant, f.Number)
		}
		if err := a.checkCuts(ctx, f); err != nil {
			return err
		}
		if f.Shared != nil && f.Step == schema.ArchiveDone {
			wallets[f.Number] = f.Shared.Wallets
		}
		a.progress("archive", n)
		return a.visitFile(ctx, f)
	})
	if err == nil && n > 0 {
		err = a.checkWalletCounts(ctx, wallets)
	}
	if err == nil {
		err = a.checkLedgerStarts(ctx)
	}
	if schema.IsCorrupt(err) {
		a.report(checkReadable, "%v: %v", err, schema.Unwrapped(err))
		return nil
	}
	a.count(a.rep.Buckets, checkArchive)
	return err
}

// visitFile checks that an archive file exists and has the recorded header.
func (a *audit) visitFile(ctx context.Context, f *schema.ArchiveFile) error {
	files := a.s.Archive()
	if files == nil {
		return nil
	}
	file, err := files.Open(ctx, f.Name())
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case errors.Is(err, fs.ErrNotExist):
		a.rep.Missing = append(a.rep.Missing, views.Unreachable(f, err).Message)
		return nil
	case err != nil:
		a.rep.Missing = append(a.rep.Missing, views.Unreachable(f, err).Message+": "+err.Error())
		return nil
	}
	defer file.Close() //nolint:errcheck // it was only read
	if !file.Header().Equal(&f.Header) {
		a.report(checkArchive, "archive file %d (%s) has a different header than was recorded", f.Number, f.Name())
	}
	return nil
}

// replayArchive replays the archived blocks up to cutoff, or all of them if cutoff is zero. The walker can then
// continue with the blocks in the store.
func (s *Auditor) replayArchive(ctx context.Context, w *walker, cutoff time.Time) error {
	reader := s.ReadArchive()
	defer reader.Close()
	unprefixed := &schema.Keys{} // keys in archive files have no store prefix
	prefix := w.prefix
	w.s, w.prefix = &Auditor{keys: unprefixed}, unprefixed.Table(schema.TableBlock).Bucket(w.bucket)
	defer func() { w.s, w.prefix = s, prefix }()
	return reader.Blocks(ctx, w.bucket, 1, func(b *archive.Block) bool {
		if h, err := schema.ReadHeader(b.Value); err == nil && !cutoff.IsZero() && h.At().After(cutoff) {
			return false
		}
		w.block(b.Key, b.Value)
		return true
	})
}

// isArchived reports whether the budget's entries with timestamp ms, in Unix milliseconds, are archived.
func (b *budgetAudit) isArchived(ms int64) bool { return ms < schema.UnixMilli(b.until) }

// mayBeIn reports whether the budget can be in state s at this point of the replay. If earlier entries are archived,
// any state is possible until a replayed entry sets the state.
func (b *budgetAudit) mayBeIn(s ledger.BudgetState) bool {
	return b.state == s || b.state == 0 && !b.until.IsZero()
}
