package views

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coffer-ledger/coffer/ledger"
	"github.com/coffer-ledger/coffer/ledger/archive"
	"github.com/coffer-ledger/coffer/ledger/kv"
	"github.com/coffer-ledger/coffer/ledger/store/db"
	"github.com/coffer-ledger/coffer/ledger/store/schema"
)

// spendingReads is the number of buckets that Spending reads concurrently.
const spendingReads = 8

// Spending returns a budget's total balances at each of the given times, which must be ascending. Each bucket is read
// in its own transaction, and values for the last second or two may still change.
//
// Each interval in which a bucket changed costs a binary search of its blocks; all other intervals share one read.
// Older times are read from the archive, and an unreadable file yields GONE.
func (s *Views) Spending(ctx context.Context, id ledger.BudgetID, at []time.Time) (*ledger.Budget, []ledger.Balances, error) {
	view, err := s.Budget(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	parts := make([][]ledger.Balances, len(view.Buckets))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(spendingReads)
	for i := range view.Buckets {
		g.Go(func() error {
			var begin schema.Begin
			err := s.db.Read(ctx, func(r kv.Reader) (err error) {
				parts[i] = make([]ledger.Balances, len(at))
				if begin, err = s.Begin(r, view.Buckets[i].ID); err != nil {
					return err
				}
				return s.bucketSpending(r, &view.Buckets[i], &begin, at, parts[i])
			})
			if err != nil || begin.Seq == 0 {
				return err
			}
			archived, _ := slices.BinarySearchFunc(at, begin.Time, time.Time.Compare)
			return s.archivedSpending(ctx, view.Buckets[i].ID, at[:archived], parts[i])
		})
	}
	if err := g.Wait(); err != nil {
		return nil, nil, err
	}
	sum := make([]ledger.Balances, len(at))
	for _, part := range parts {
		for i := range sum {
			var ok bool
			if sum[i], ok = sum[i].Add(part[i]); !ok {
				return nil, nil, schema.Corrupt("budget "+id.String(), errors.New("the sum of its buckets overflows"))
			}
		}
	}
	return &view.Budget, sum, nil
}

// bucketSpending fills in a bucket's balances at each time, newest first. It searches only if the bucket changed
// between two times.
func (s *Views) bucketSpending(r kv.Reader, b *ledger.Bucket, begin *schema.Begin, at []time.Time, out []ledger.Balances) error {
	head, balances, since := b.Seq, b.Balances, time.Time{}
	if head > begin.Seq {
		last, err := s.headerWith(r, b.ID, head)
		if err != nil {
			return err
		}
		since = last.At()
	}
	for i := len(at) - 1; i >= 0; i-- {
		if head > begin.Seq && at[i].Before(since) {
			next, err := s.FirstSince(r, b.ID, head, at[i].UnixMilli()+1)
			if err != nil {
				return err
			}
			if head = next - 1; head > begin.Seq {
				if balances, since, err = s.balancesAfter(r, b.ID, head); err != nil {
					return err
				}
			} else {
				balances = begin.Balances
			}
		}
		out[i] = balances
	}
	return nil
}

// archivedSpending fills in a bucket's balances at times before its last archived entry. It opens only the files that
// cover one of the times.
func (s *Views) archivedSpending(ctx context.Context, id ledger.BucketID, at []time.Time, out []ledger.Balances) error {
	for entry := uint64(1); len(at) > 0; {
		var f *schema.ArchiveFile
		err := s.db.Read(ctx, func(r kv.Reader) (err error) {
			f, err = s.fileWith(r, id, entry)
			return err
		})
		if err != nil {
			return err
		}
		cut := f.CutOf(id.Index)
		n, _ := slices.BinarySearchFunc(at, cut.After.Time, time.Time.Compare)
		if n > 0 {
			if err := s.cutSpending(ctx, f.Number, cut, at[:n], out); err != nil {
				return err
			}
		}
		at, out, entry = at[n:], out[n:], cut.To+1
	}
	return nil
}

// fileWith returns the archive file that contains an entry of a bucket.
func (s *Views) fileWith(r kv.Reader, id ledger.BucketID, entry uint64) (*schema.ArchiveFile, error) {
	rows, _, err := r.Range(s.keys.ArchivedFrom(id, entry), kv.RangeOptions{Limit: 1}).Wait()
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, missingEntry(id, entry)
	}
	_, number, err := s.keys.ReadArchivedUpTo(rows[0])
	if err != nil {
		return nil, err
	}
	k := s.keys.ArchiveFile(number)
	raw, err := db.Wanted(r.Get(k), "file of the archive")
	if err != nil {
		return nil, err
	}
	f, err := s.keys.ReadArchiveFile(k, raw)
	if err == nil && f.CutOf(id.Index) == nil {
		err = missingEntry(id, entry)
	}
	return f, err
}

// cutSpending fills in a bucket's balances at times before the end of one file.
func (s *Views) cutSpending(ctx context.Context, number uint64, cut *archive.Cut, at []time.Time, out []ledger.Balances) error {
	reader := s.ReadArchive()
	defer reader.Close()
	file, err := reader.File(ctx, number)
	if err != nil {
		return err
	}
	var unprefixed schema.Keys
	balances, i := cut.Before.Balances, 0
	for row, err := range file.Blocks(ctx, cut.Bucket, cut.From) {
		if err != nil {
			return fmt.Errorf("read file %d of the archive: %w", number, err)
		}
		b, err := unprefixed.ReadBlock(row.Key, row.Value)
		if err != nil {
			return schema.Corrupt("archived block", err)
		}
		for ; i < len(at) && at[i].Before(b.Time); i++ {
			out[i] = balances
		}
		if i == len(at) {
			break
		}
		balances = b.Entries[len(b.Entries)-1].After
	}
	return nil
}

// balancesAfter returns the balances after entry seq and the time of its block.
func (s *Views) balancesAfter(r kv.Reader, bucket ledger.BucketID, seq uint64) (ledger.Balances, time.Time, error) {
	h, err := s.headerWith(r, bucket, seq)
	if err != nil {
		return ledger.Balances{}, time.Time{}, err
	}
	var e schema.RawEntry
	for range seq - h.First + 1 {
		h.Entries.Entry(&e)
	}
	if h.Entries.Bad {
		return e.After, h.At(), schema.Corrupt("ledger block", fmt.Errorf("entry %d of bucket %s cannot be read", seq, bucket))
	}
	return e.After, h.At(), nil
}
