package archiver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/internal/hints"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// Write writes a planned file, or reuses an existing one, and verifies its blocks. It fails if the previous file is
// missing from the archive location, as happens when a volume is not mounted. If the store's incarnation has changed
// since planning (the store was restored), the file is named after the new incarnation, because the original store may
// have written a file with the old name.
func (a *Archiver) Write(ctx context.Context, f *schema.ArchiveFile, throttle Throttle) error {
	previous, err := a.lastDone(ctx, f.Number)
	if err != nil {
		return err
	}
	if previous > 0 {
		reader := a.ReadArchive()
		defer reader.Close()
		if _, err := reader.File(ctx, previous); err != nil {
			return fmt.Errorf("write file %d of the archive (%s): %w", f.Number, f.Name(), err)
		}
	}
	next := *f
	err = a.db.Read(ctx, func(r kv.Reader) (err error) {
		next.Incarnation, err = a.db.Incarnation(r)
		return err
	})
	if err == nil && next.Incarnation != f.Incarnation {
		err = a.advance(ctx, f, &next, nil)
	}
	if err != nil {
		return err
	}
	content, err := a.sourceOf(ctx, f, throttle)
	if err != nil {
		return err
	}
	sealed, err := a.Archive().Write(ctx, f.Name(), content)
	reused := errors.Is(err, fs.ErrExist)
	if reused { // it was written before a crash; Clear skips orders that have changed since
		sealed, err = a.Archive().Sum(ctx, f.Name())
	}
	if err != nil {
		return fmt.Errorf("write file %d of the archive (%s): %w", f.Number, f.Name(), err)
	}

	var written []member
	if f.Shared != nil && !reused {
		written = content.selection.members
	}
	if err := a.verifyFile(ctx, &next, written); err != nil {
		return fmt.Errorf("file %d of the archive (%s): %w", f.Number, f.Name(), err)
	}
	next.Step, next.Sealed = schema.ArchiveWritten, sealed
	if err := a.advance(ctx, f, &next, nil); err != nil || reused || f.Shared == nil {
		return err
	}
	return content.selection.requeueActive(ctx)
}

// verifyFile checks the hash chain of each bucket's block range in the file against the plan. The plan of a shared
// file has only estimates of its size, which verifyFile replaces.
func (a *Archiver) verifyFile(ctx context.Context, f *schema.ArchiveFile, written []member) error {
	file, err := a.Archive().Open(ctx, f.Name())
	if err != nil {
		return err
	}
	defer file.Close() //nolint:errcheck // read-only
	if shared := file.Header().Shared; f.Shared != nil && shared != nil {
		f.Shared = shared
	}
	if !file.Header().Equal(&f.Header) {
		return errors.New("the file already exists and belongs to another store; give each store its own archive.files, and give a restored store a new incarnation (coffer store incarnation --next)")
	}
	if f.Shared != nil {
		return a.verifyShared(ctx, file, written)
	}

	for i := range f.Cuts {
		c := &f.Cuts[i]
		hash := c.Before.Hash
		for b, err := range file.Blocks(ctx, c.Bucket, c.From) {
			if err != nil {
				return err
			}
			if h, err := schema.ReadHeader(b.Value); err != nil || h.Prev != hash {
				return fmt.Errorf("the blocks of bucket %d differ from those that were written", c.Bucket)
			}
			hash = schema.BlockHash(b.Key, b.Value)
		}
		if hash != c.After.Hash {
			return fmt.Errorf("the blocks of bucket %d do not end with entry %d", c.Bucket, c.To)
		}
	}
	return nil
}

// advance moves a file to its next step and calls change, if not nil, in the same transaction. It does nothing if
// another process has already advanced the file.
func (a *Archiver) advance(ctx context.Context, f, next *schema.ArchiveFile, change func(tx kv.Tx) error) error {
	err := a.db.Transact(ctx, func(tx kv.Tx, _ kv.Attempt) error {
		stored, err := a.file(tx, f.Number)
		if err != nil || stored.Step != f.Step {
			return err
		}
		if next.Step == schema.ArchiveDone {
			tx.Clear(a.parkedKey(f))
		}
		if change != nil {
			if err := change(tx); err != nil {
				return err
			}
		}
		tx.Set(a.keys.ArchiveFile(f.Number), schema.EncodeArchiveFile(next))
		return nil
	})
	if err == nil {
		*f = *next
	}
	return err
}

// ErrDeletionPaused is returned while a full scan, such as an audit, has paused deletion.
var ErrDeletionPaused = errors.New("an audit is reading the store")

// checkNotPaused returns ErrDeletionPaused if deletion is paused.
func (a *Archiver) checkNotPaused(tx kv.Tx, r kv.Reader) error {
	rows, _, err := r.Range(a.keys.ArchivePauses().All(), kv.RangeOptions{}).Wait()
	if err != nil {
		return err
	}
	for _, row := range rows {
		until, err := schema.DecodePause(row.Value)
		if err != nil {
			return schema.Corrupt("archive pause record", err)
		}
		if until.After(a.db.Now()) {
			return ErrDeletionPaused
		}
		tx.Clear(row.Key) // the pause has expired
	}
	return nil
}

// CheckWritten verifies the checksum of a written file. If the file is missing, CheckWritten resets its step to PLANNED
// and returns an error.
func (a *Archiver) CheckWritten(ctx context.Context, f *schema.ArchiveFile) error {
	sealed, err := a.Archive().Sum(ctx, f.Name())
	if err == nil && sealed != f.Sealed {
		err = errors.New("the file has changed since it was written; restore it, or move it away so that it is rewritten")
	}
	if errors.Is(err, fs.ErrNotExist) {
		replanned := *f
		replanned.Step = schema.ArchivePlanned
		err = errors.Join(err, a.advance(ctx, f, &replanned, nil))
	}
	if err != nil {
		return fmt.Errorf("file %d of the archive (%s): %w; nothing was deleted", f.Number, f.Name(), err)
	}
	return nil
}

// Cut atomically deletes a written file's blocks from the store. The file's CHECKPOINT must already be in the ledger.
// Cut first calls [Archiver.CheckWritten], because the file may have been written long ago.
//
// The blocks of a shared file do not fit into one transaction, so Cut only commits to the file, and Clear deletes them.
func (a *Archiver) Cut(ctx context.Context, f *schema.ArchiveFile) error {
	if err := a.CheckWritten(ctx, f); err != nil {
		return err
	}

	next := *f
	next.Step = schema.ArchiveCut
	checkpoint := ledger.Checkpoint(f.Budget, f.Number, f.Name(), f.Digest)
	return a.advance(ctx, f, &next, func(tx kv.Tx) error {
		if err := a.checkNotPaused(tx, tx); err != nil {
			return err
		}
		_, ok, err := tx.Get(a.keys.Receipt(f.Budget.Tenant, checkpoint.ID)).Wait()
		if err != nil {
			return err
		}
		if !ok {
			return fmt.Errorf("file %d of the archive has no CHECKPOINT yet", f.Number)
		}
		if f.Shared != nil {
			return nil
		}

		buckets, _, err := tx.Snapshot().Range(a.keys.BucketsOf(f.Budget), kv.RangeOptions{}).Wait()
		if err != nil {
			return err
		}
		return db.Interleave(tx, len(buckets), func(r kv.Reader, i int) error {
			k := a.keys.Read(buckets[i].Key, schema.TableBucket)
			id := k.Bucket()
			if err := k.End(); err != nil {
				return schema.Corrupt("bucket key", err)
			}
			begin, err := a.Begin(r, id)
			if err != nil {
				return err
			}
			begin.Until = f.Until
			if c := f.CutOf(id.Index); c != nil {
				if c.From != begin.Seq+1 || c.Before != begin.Point {
					return schema.Corrupt("archive", fmt.Errorf("file %d covers bucket %s from entry %d, but the bucket starts after entry %d", f.Number, id, c.From, begin.Seq))
				}
				begin.Seq, begin.Point = c.To, c.After
				tx.ClearRange(a.keys.BlocksUpTo(id, c.To))
				tx.ClearRange(a.rewindsUpTo(id, c.To))
				tx.Set(a.keys.ArchivedUpTo(id, c.To), schema.EncodeSeen(f.Number))
			}
			tx.Set(a.keys.Begin(id), schema.EncodeBegin(&begin))
			return nil
		})
	})
}

// rewindsUpTo returns the range of the marks of clock steps that end once a bucket is archived through entry seq.
func (a *Archiver) rewindsUpTo(id ledger.BucketID, seq uint64) kv.Range {
	return kv.Range{Begin: a.keys.Rewind(id, 0), End: kv.After(a.keys.Rewind(id, seq+1))}
}

// IndexFiles adds the next finished files to the order index.
func (a *Archiver) IndexFiles(ctx context.Context) error {
	const filesPerCall = 4096
	return hints.IndexFiles(ctx, a.db, a.Archive(), filesPerCall)
}

// Quiet reports whether the store is a restored copy in standby, which must not write archive files.
func (a *Archiver) Quiet(ctx context.Context) (quiet bool, err error) {
	err = a.db.Read(ctx, func(r kv.Reader) error {
		quiet, err = a.db.InStandby(r)
		return err
	})
	return quiet, err
}
